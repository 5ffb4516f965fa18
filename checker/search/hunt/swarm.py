"""The parameters that each walk draws for itself (Groce et al., Swarm testing, ISSTA 2012).

A bug often needs some events to be absent, so one mix of all events finds less than many partial ones.
A value that is repeated in a tuple below is drawn more often.
"""

from random import Random
from typing import Literal

import attrs

from splitbrain.search.hunt.events import EventTable, HuntEvent
from splitbrain.semantics.storage import FLUSH

#: A quota that is never used up.
UNLIMITED = 1 << 30
#: The probability that no partition heals and no paused node resumes during a walk.
LASTING_FAULTS_PROBABILITY = 0.25

DeliveryOrder = Literal["random", "oldest", "newest", "priority"]
_ORDERS: tuple[DeliveryOrder, ...] = ("random", "random", "oldest", "oldest", "newest", "priority")
_WEIGHTS = (0, 1, 1, 1, 1, 1, 1, 3, 3, 3, 3, 10)


@attrs.frozen(kw_only=True)
class Swarm:
    """The parameters of one walk."""

    #: The relative frequency of each event as a disturbance.
    weights: dict[HuntEvent, float]
    #: How often each event may be a disturbance.
    quotas: dict[HuntEvent, int]
    #: The events that fire while a group settles. They are never disturbances.
    eager_events: frozenset[HuntEvent]
    #: The nodes at which timeouts and requests are tried first.
    preferred_nodes: list[int]

    #: Whether the group of every phase is the whole cluster.
    uses_whole_cluster: bool
    #: The probability that a group has a random size instead of that of a quorum.
    any_size_probability: float
    #: The probability that a group overlaps the previous one as little as possible.
    least_overlap_probability: float
    #: The probability with which each node that is not a server joins a group.
    non_server_probability: float
    #: The probability that a member of two consecutive groups restarts between them.
    reboot_probability: float

    #: The probability that a phase ends before its group has settled.
    partial_phase_probability: float
    #: The probability that a phase leaves the messages of earlier phases in flight.
    skip_old_messages_probability: float
    #: The probability of another disturbance within the same group.
    further_disturbance_probability: float
    #: The probability that a disturbance which reached no quorum is repeated.
    retry_probability: float
    #: The probability that a phase which reached no quorum is undone.
    rollback_probability: float

    #: The probability that an eager event overtakes the messages in flight.
    early_timer_probability: float
    #: The probability that a set network delivers an old message again before a step.
    redelivery_probability: float
    delivery_order: DeliveryOrder
    #: The priority of each node, as in PCT (Burckhardt et al., ASPLOS 2010).
    priorities: list[float]

    @classmethod
    def draw(cls, random: Random, table: EventTable, node_count: int) -> Swarm:
        """Draw the parameters. The order of the draws determines the walks of a seed."""
        choice = random.choice
        unlimited_eagerness = choice((1, 1, 0.8, 0.5))
        limited_eagerness = choice((0, 0, 0.5, 1))
        weights = _draw_weights(random, table)
        quotas = {event: choice(_possible_quotas(event, table)) for event in table.events}
        eager_events = frozenset(
            event
            for event in table.events
            if random.random() < _eagerness(event, unlimited_eagerness, limited_eagerness)
        )
        preferred_count = min(choice((0, 0, 2, 3)), node_count)
        # Under synchronous timing, a message to a node outside the group holds back every timer.
        whole_cluster_probability = 0.8 if table.is_synchronous else 0.05
        return cls(
            weights=weights,
            quotas=quotas,
            eager_events=eager_events,
            preferred_nodes=random.sample(range(node_count), preferred_count),
            uses_whole_cluster=random.random() < whole_cluster_probability,
            any_size_probability=choice((0, 0, 0.2, 0.5)),
            least_overlap_probability=choice((0, 0.5, 1)),
            non_server_probability=choice((0, 0.5, 1)),
            reboot_probability=choice((0, 0, 0.3, 1)),
            partial_phase_probability=choice((0, 0.3, 0.3, 0.6)),
            skip_old_messages_probability=choice((0, 0.5, 1)),
            further_disturbance_probability=choice((0, 0, 0.3, 0.5)),
            retry_probability=choice((0, 0.5, 1)),
            rollback_probability=choice((0, 0.8, 1, 1)),
            early_timer_probability=choice((0, 0.1, 0.5)),
            redelivery_probability=choice((0, 0, 0.05)),
            delivery_order=choice(_ORDERS),
            priorities=[random.random() for _ in range(node_count)],
        )

    def with_all_timers_eager(self, table: EventTable) -> Swarm:
        """These parameters, changed so that settling leads to a quiescent state."""
        eager = frozenset(event for event in table.events if not (event.is_fault or event.budget))
        return attrs.evolve(
            self, eager_events=eager, early_timer_probability=0, redelivery_probability=0
        )


def _draw_weights(random: Random, table: EventTable) -> dict[HuntEvent, float]:
    weights = {event: random.choice(_WEIGHTS) / table.family_size[event] for event in table.events}
    if random.random() < LASTING_FAULTS_PROBABILITY:
        weights.update(dict.fromkeys(table.faults("heal", "resume"), 0))
    return weights


def _possible_quotas(event: HuntEvent, table: EventTable) -> tuple[int, ...]:
    """A model's scope is chosen to be small. That of real code is wide, so a walk uses less of it."""
    if not table.is_live:
        return (1, 2, *[UNLIMITED] * 8)
    if event.kind == "restart":
        return (UNLIMITED,)
    if event.is_fault:
        return (0, 0, 1, 1, 2, UNLIMITED)
    return (1, 2, 3, UNLIMITED, UNLIMITED)


def _eagerness(event: HuntEvent, if_unlimited: float, if_limited: float) -> float:
    """The probability that an event is eager."""
    if event.is_fault or event.budget:
        return 0
    if event.handler is FLUSH:
        # A crash can lose only the writes that were not flushed at once.
        return 0.3
    if not event.has_limit:
        return if_unlimited
    if event.kind == "timeout":
        # It is probably an election timeout, which would use up the terms.
        return if_limited / 4
    return if_limited
