"""The messages that a crash or a partition may lose. Such a loss spends no budget.

**Lossy links** may lose a message while its receiver is down or its link is cut. A FIFO channel loses
its oldest message, so the losses of one outage are contiguous.

With a failure detector, a link is a connection, whose failure both ends notice:

1. An outage begins, and the detector reports it to each end that is not down.
2. Once a further report would change neither end, messages may be lost. A FIFO channel loses all
   at once, so that a message behind the gap was sent after the reports.
3. The outage ends. If it ends before step 2, all messages arrive, as they do over TCP.

No state records the reports. The detector repeats them anyway, so an end that would ignore another
one is in the same state as if it had just had it.

**An abrupt crash** may lose the messages from and to a node while it is down, without any report.
Reliable links resend after a restart. They lose only messages from the node, which then stays down.

In a FIFO or set network, a crashed sender loses all that is left in a channel at once. That omits the
runs in which one message of the channel is lost and another arrives later, as after the restart. A
set network would otherwise have a state for each subset of all that the node has ever sent.

**A fading crash** loses nothing. With it, any delivery in a set network may be that of the last copy,
even if the receiver ignores the message, because no transport resends a message that has arrived.
"""

from collections.abc import Collection, Iterable
from functools import cache
from itertools import islice
from typing import Any, NamedTuple

import attrs

from splitbrain.errors import CallError
from splitbrain.semantics.calls.handlers import ModelCache
from splitbrain.semantics.calls.invoke import Effect
from splitbrain.semantics.environment import Environment
from splitbrain.semantics.reductions.observations import Observes, Reductions
from splitbrain.semantics.shares import is_unlimited
from splitbrain.semantics.state import Action
from splitbrain.semantics.world import Pair, World
from splitbrain.spec.protocol import Handler
from splitbrain.spec.values import Id
from splitbrain.traces.faults import budgets_with

#: The kind and the name of the step. No handler can have this name.
MESSAGE_LOST = "message-lost"
#: The note of a delivery after which a set network no longer has the message.
LAST_COPY = "the last copy"
#: A handler that still reacts after this many equal reports is taken to react forever. A counter of
#: missed heartbeats that a search can afford is far lower.
MAX_REPEATED_REPORTS = 64


def loss_can_matter(
    environment: Environment, handlers: Iterable[Handler], observed: Observes
) -> bool:
    """Whether lossy links can give another verdict than reliable ones."""
    budget = environment.budget
    if not budget.has_outages or all(handler.kind != "deliver" for handler in handlers):
        return False
    reductions = Reductions(attrs.evolve(environment, links="lossy"), observed)
    if reductions.implicit_losses:
        return False
    can_end = budget.has_passing_outages or bool(budget.restarts)
    return can_end or not reductions.discards_dead_letters


def abrupt_crash_can_matter(
    environment: Environment, handlers: Iterable[Handler], observed: Observes
) -> bool:
    """Whether abrupt crashes can give another verdict than clean ones."""
    budget = environment.budget
    if not budget.has_crashes or all(handler.kind != "deliver" for handler in handlers):
        return False
    if not Reductions(environment, observed).hides_delays:
        return True
    # Only a later message of the same channel can reveal a loss.
    return (
        environment.network == "fifo" and environment.links != "reliable" and bool(budget.restarts)
    )


def has_detector(environment: Environment, handlers: Iterable[Handler]) -> bool:
    """Whether a failure detector reports outages to the model."""
    return environment.detector != "none" and any(handler.kind == "suspect" for handler in handlers)


def lasting_crashes(world: World) -> frozenset[Id]:
    """The crashed nodes that are down throughout each cycle that has this fault state."""
    budget = world.budget
    can_crash_forever = any(is_unlimited(getattr(budget, name)) for name in budgets_with("crashes"))
    if can_crash_forever and is_unlimited(budget.restarts):
        return world.dead() | world.gone
    return world.crashed()


def is_delivery_from(action: Action, senders: Collection[Id]) -> bool:
    """Whether a step delivers a message of one of these nodes."""
    return (
        action.kind == "deliver" and action.envelope is not None and action.envelope.src in senders
    )


class ChannelLoss(NamedTuple):
    """How one channel may lose messages in one fault state."""

    after: World
    #: Whether one step loses all its messages.
    empties: bool
    #: The reports that must precede it, each as an observer and its suspect.
    reports: tuple[Pair, ...] = ()


class Outages:
    """Which channels of one system may lose messages, and who must notice that."""

    def __init__(
        self, environment: Environment, handlers: Collection[Handler], observed: Observes
    ) -> None:
        self._environment = environment
        self._has_detector = has_detector(environment, handlers)
        is_lossy = environment.links == "lossy"
        self._links_lose = is_lossy and loss_can_matter(environment, handlers, observed)
        is_abrupt = environment.has_abrupt_crashes
        #: Whether an abrupt crash has the step.
        self.crashes_lose = is_abrupt and abrupt_crash_can_matter(environment, handlers, observed)
        #: Whether the system has the step.
        self.lose_messages = self._links_lose or self.crashes_lose
        budget = environment.budget
        has_only_crashes = self.crashes_lose and not budget.has_passing_outages
        #: Whether some loss waits for the failure detector.
        self.are_noticed = self._links_lose and self._has_detector and not has_only_crashes
        hides_delays = Reductions(environment, observed).hides_delays
        #: Whether a delivery can take a message out of a set network.
        self.have_last_copies = environment.has_last_copies and not hides_delays
        #: Whether any step of this module exists.
        self.remove_messages = self.lose_messages or self.have_last_copies
        #: Many states share one fault state.
        self.loss = cache(self._loss)

    @property
    def need_senders(self) -> bool:
        """Whether the loss of a message depends on its sender."""
        return self.are_noticed or self.crashes_lose or self.have_last_copies

    def _loss(
        self, world: World, src: Id, dst: Id, processes: tuple[Id, ...]
    ) -> ChannelLoss | None:
        """None if the channel loses nothing. A paused receiver keeps its buffers."""
        network = self._environment.network
        crashed = world.crashed() if self.crashes_lose else frozenset()
        if self._environment.links == "reliable":
            if src not in crashed:
                return None
            return ChannelLoss(world.without_restart_of(src), empties=network != "bag")
        is_connection = network == "fifo" and self._has_detector
        is_broken = self._links_lose and (dst in world.down or (src, dst) in world.blocked)
        if dst in crashed or (is_broken and src in crashed):
            # Every run with a clean crash remains, so this keeps the finer steps of lossy links.
            return ChannelLoss(world, empties=is_connection)
        if src in crashed:
            return ChannelLoss(world, empties=network != "bag")
        if is_broken:
            reports = self._reports(world, src, dst, processes)
            return ChannelLoss(world, empties=is_connection, reports=tuple(reports))
        return None

    def can_end_copies(self, world: World, src: Id, dst: Id) -> bool:
        """Whether a last copy can arrive on this channel."""
        return self.have_last_copies and world.steps(dst) and (src, dst) not in world.blocked

    def silenced(self, world: World) -> frozenset[Id]:
        """The nodes whose messages a set network must stop repeating in a fair run."""
        if self.have_last_copies or (self.crashes_lose and self._environment.network == "set"):
            return lasting_crashes(world)
        return frozenset()

    def _reports(self, world: World, src: Id, dst: Id, processes: Collection[Id]) -> list[Pair]:
        if not self.are_noticed or src not in processes or dst not in processes:
            return []
        return [
            (observer, peer)
            for observer, peer in ((src, dst), (dst, src))
            if observer not in world.down and not world.answers(observer, peer, world.detector)
        ]


def is_news(local: Any, effects: Iterable[Effect]) -> bool:
    """Whether a report with these effects changes a state. It may send the same messages again."""
    return any(effect.local is not local or effect.others for effect in effects)


def reacts_forever(model: ModelCache) -> bool:
    """Whether some suspicion of a search stays news, so that its link could lose no message."""
    calls = [call for call in model.calls if call.handler and call.handler.kind == "suspect"]
    arguments = [result[:-1] for call in calls for result in call.results.values()]
    return not all(_settles(model, *each) for each in arguments)


def _settles(model: ModelCache, local: Any, peer: Id, *shared: Any) -> bool:
    """Whether repeating a report leads to a state in which it is no news."""
    waiting = [(local, shared)]
    for state, components in islice(waiting, MAX_REPEATED_REPORTS):
        try:
            effects = model.report("suspect", state, peer, *components)
        except CallError:
            # The state lies beyond the bounds, or the search would have reported this.
            continue
        if not is_news(state, effects):
            return True
        for effect in effects:
            changed = dict(effect.others)
            after = tuple(each and changed.get(each.id, each) for each in components)
            waiting.append((effect.local, after))
    return False
