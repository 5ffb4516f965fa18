"""The operations of a `StepStrategy`: try an event, choose a group, and let it settle."""

from collections.abc import Collection, Sequence
from itertools import product
from math import inf
from typing import Any, NamedTuple

import attrs

from splitbrain.search.hunt.events import EventTable, HuntEvent
from splitbrain.search.hunt.scale import Scale
from splitbrain.search.hunt.swarm import Swarm
from splitbrain.search.hunt.walk import PendingMessage, Walk
from splitbrain.semantics.outages import MESSAGE_LOST
from splitbrain.semantics.state import Move
from splitbrain.traces.faults import ENDS, NETWORK_STEPS

#: The most steps in which a group settles, because some protocols never become quiescent.
MAX_SETTLING_STEPS = 150
#: The probability that a false suspicion concerns the leader. Suspecting a follower changes little.
SUSPECT_LEADER_PROBABILITY = 0.5
#: The probability that a partition follows the border of a group, so that one side keeps a quorum.
CUT_AT_BORDER_PROBABILITY = 0.7
#: The probability that a kind of fault ends before quiescence. `at_rest` also covers lasting faults.
REPAIR_PROBABILITY = 0.7
#: The probability of one more loss before an outage ends. It is not tuned: with one half, as many
#: outages lose nothing as lose something.
LOSS_PROBABILITY = 0.5


class Extent(NamedTuple):
    """How far a group settles. A message that is not admitted stays in flight."""

    #: Only messages that were sent in this step or later are delivered.
    since_step: int = 0
    max_steps: int = MAX_SETTLING_STEPS
    #: The greatest `PendingMessage.hop` that is delivered.
    max_hops: float = inf
    #: The nodes that receive no message of the last hop.
    miss_last_hop: frozenset[int] = frozenset()
    #: A class of messages that is not delivered.
    withheld_type: type | None = None

    def admits(self, message: PendingMessage) -> bool:
        """Whether the hop and the type of a message allow its delivery."""
        if type(message.envelope.message) is self.withheld_type:
            return False
        if message.receiver in self.miss_last_hop:
            return message.hop < self.max_hops
        return message.hop <= self.max_hops


#: Settles until nothing happens any more.
COMPLETELY = Extent()


class Scheduler:
    """Takes the steps of one walk for its strategies.

    Every step lies within the scope: an event that a guard, bound or budget forbids is skipped.
    Any method that takes a step raises WalkEndedError once the walk has reached its length.
    """

    def __init__(self, walk: Walk, table: EventTable, scale: Scale) -> None:
        self.walk = walk
        self.table = table
        self.scale = scale
        #: The random parameters of the walk. A strategy may replace them.
        self.swarm = Swarm.draw(walk.random, table, len(walk.nodes))
        #: How often each event may still be a disturbance, and the node of the latest one.
        self.remaining_quotas = dict(self.swarm.quotas)
        self.last_disturbed = 0
        #: The nodes that `settle` runs. A strategy sets it; it begins empty.
        self.group: list[int] = []
        #: The eager events that the current pass over the group has yet to try, with their nodes.
        self._untried: list[tuple[HuntEvent, int]] = []
        #: The timeouts that have fired while settling, each with the `id()` of its local state.
        self._fired: set[tuple[HuntEvent, int]] = set()

    # -- single events ---------------------------------------------------------------------

    def enabled(self, node: int) -> list[HuntEvent]:
        """The events that no guard or limit rules out at a node."""
        return self.table.enabled(self.walk.state.locals[node])

    def enables_any(self, events: Collection[HuntEvent], node: int) -> bool:
        """Whether one of these events is enabled at a node."""
        return not set(events).isdisjoint(self.enabled(node))

    def likely_leader(self) -> int:
        """A server whose set of enabled events is the rarest. If all are alike, a random one."""
        enabled = [self.enabled(node) for node in self.walk.nodes]
        servers = self.walk.random.sample(self.table.servers, len(self.table.servers))
        return min(servers, key=lambda node: enabled.count(enabled[node]))

    def likely_candidates(self) -> list[int]:
        """All nodes, beginning with those that can campaign and have a view that few others have."""
        walk = self.walk
        views = [_fields_without_id(walk.view(node)) for node in walk.nodes]
        nodes = walk.random.sample(walk.nodes, len(walk.nodes))
        nodes.sort(key=lambda node: views.count(views[node]))
        nodes.sort(key=lambda node: not self.enables_any(self.table.elections, node))
        return nodes

    def attempt(self, event: HuntEvent, node: int, partners: Collection[int] = ()) -> bool:
        """Try an event at a node, and return whether it changed the state.

        partners: if given, the only nodes with which it may take a joint step.
        """
        walk = self.walk
        if not self.scale.allows(walk, event, node):
            return False
        if event.kind == "cut":
            return self._partition_around(node)
        if event.kind in ("drop", "duplicate"):
            incoming = [m for m in walk.deliverable(walk.nodes) if m.receiver == node]
            if not incoming:
                return False
            return walk.handle(walk.random.choice(incoming), event.kind)
        if event.kind == MESSAGE_LOST:
            return self._lose_message()
        if event.kind in ("restart", "heal") and walk.system.outages.lose_messages:
            self._maybe_lose_messages()
        process = None if event.kind in NETWORK_STEPS else walk.system.ids[node]
        moves = walk.system.moves_of(walk.state, event.kind, event.name, process)
        if event.kind == "meet" and partners:
            moves = [(a, after) for a, after in moves if walk.index_of[a.reads[0]] in partners]
        elif event.kind in ("suspect", "expire") and moves:
            moves = self._detector_reports(event, moves)
        return walk.take_one(moves)

    def attempt_any(self, events: Sequence[HuntEvent], node: int) -> bool:
        """Try events at a node in random order until one occurs. Returns whether one did."""
        shuffled = self.walk.random.sample(events, len(events))
        return any(self.attempt(event, node) for event in shuffled)

    def reboot(self, node: int) -> None:
        """Crash and restart a node, and harm its disk in between, as far as the budgets allow."""
        for event in self.table.faults("crash", "disk-lost", "disk-damaged", "restart"):
            self.attempt(event, node)

    def _lose_message(self) -> bool:
        """Lose a random message to an outage. Returns whether there was one."""
        walk = self.walk
        before = walk.state
        messages = walk.deliverable(walk.nodes)
        # Until it is lost, a message that has arrived may keep the cluster from settling.
        silenced = walk.system.outages.silenced(before.world)
        messages += [each for each in walk.delivered if each.envelope.src in silenced]
        for message in walk.random.sample(messages, len(messages)):
            walk.handle(message, MESSAGE_LOST)
            if walk.state is not before:
                return True
        return False

    def _maybe_lose_messages(self) -> None:
        """A reboot is too short for a disturbance, so the end of an outage draws its own losses."""
        while self.walk.chance(LOSS_PROBABILITY):
            if not self._lose_message():
                return

    def _detector_reports(self, event: HuntEvent, moves: list[Move]) -> list[Move]:
        """The false reports among the moves if the event is a fault, and otherwise the true ones."""
        # Only a false report spends a budget, and so changes the fault state.
        world = self.walk.state.world
        if not event.is_fault:
            return [(action, after) for action, after in moves if after.world is world]
        moves = [(action, after) for action, after in moves if after.world is not world]
        if self.walk.chance(SUSPECT_LEADER_PROBABILITY):
            leader = self.walk.system.ids[self.likely_leader()]
            return [(action, after) for action, after in moves if action.peer == leader] or moves
        return moves

    def _partition_around(self, node: int) -> bool:
        walk = self.walk
        system = walk.system
        inside = [system.ids[member] for member in self.draw_group(around=node)]
        outside = [id for id in system.ids if id not in inside]
        border = frozenset((*product(inside, outside), *product(outside, inside)))
        cuts = None
        if walk.chance(CUT_AT_BORDER_PROBABILITY):
            cuts = system.cuts_within(walk.state, border)
        if not cuts:
            cuts = system.cuts_from(walk.state)
        if not cuts or not system.is_within(walk.state):
            return False
        links = cuts[walk.random.randrange(len(cuts))]
        return walk.take(system.cut(walk.state, links))

    # -- disturbances: the events that do not occur while a group settles ------------------

    def disturb(self, group: list[int]) -> HuntEvent | None:
        """Take a random event at a node of a group. Returns None if none is possible."""
        weights = self._available_weights()
        while weights:
            (event,) = self.walk.random.choices(list(weights), list(weights.values()))
            del weights[event]
            for node in self._nodes_to_try(event, group):
                if self.attempt(event, node):
                    self.last_disturbed = node
                    self.remaining_quotas[event] -= 1
                    return event
        return None

    def _available_weights(self) -> dict[HuntEvent, float]:
        swarm = self.swarm
        budget = self.walk.state.world.budget
        return {
            event: weight
            for event, weight in swarm.weights.items()
            if weight and self.remaining_quotas[event] and event not in swarm.eager_events
            if not event.budget or getattr(budget, event.budget)
        }

    def _nodes_to_try(self, event: HuntEvent, group: list[int]) -> list[int]:
        nodes = [node for node in group if event in self.enabled(node)]
        self.walk.random.shuffle(nodes)
        if not event.is_fault:
            return sorted(nodes, key=lambda node: node not in self.swarm.preferred_nodes)
        # A fault often matters most at the leader, or at a node that has just acted.
        favourites = (self.walk.last_actor, self.last_disturbed, self.likely_leader(), None)
        favourite = self.walk.random.choice(favourites)
        nodes.sort(key=lambda node: node != favourite)
        if event.kind in (*NETWORK_STEPS, MESSAGE_LOST):
            # An event of the whole network that fails for one node fails for all.
            return nodes[:1]
        return nodes

    # -- groups ----------------------------------------------------------------------------

    def draw_group(self, around: int | None, avoiding: int | None = None) -> list[int]:
        """A possible successor of `group`, usually a bare quorum of running servers.

        Args:
            around: A node to include.
            avoiding: A node to include only if there are too few others.
        """
        walk = self.walk
        table = self.table
        world = walk.state.world
        ids = walk.system.ids
        servers = walk.random.sample(table.servers, len(table.servers))
        size = table.quorum_size
        if walk.chance(self.swarm.any_size_probability):
            size = walk.random.randint(1, len(servers))
        # Each sort is stable, so later criteria take precedence.
        if walk.chance(self.swarm.least_overlap_probability):
            servers.sort(key=lambda node: node in self.group)
        if world.blocked and around is not None:
            servers.sort(key=lambda node: (ids[around], ids[node]) in world.blocked)
        servers.sort(
            key=lambda node: (not world.steps(ids[node]), node != around, node == avoiding)
        )
        non_servers = [
            node
            for node in table.non_servers
            if node == around or walk.chance(self.swarm.non_server_probability)
        ]
        return [*servers[:size], *non_servers, *table.components]

    def maybe_reboot_overlap(self, previous_group: list[int], sparing: int) -> None:
        """Perhaps reboot a server of both groups. Safety rests on the memory of such servers."""
        overlap = [n for n in self.group if n in previous_group and n in self.table.servers]
        if overlap and self.walk.chance(self.swarm.reboot_probability):
            others = [node for node in overlap if node != sparing]
            self.reboot(self.walk.random.choice(others or overlap))

    # -- settling --------------------------------------------------------------------------

    def settle(self, extent: Extent = COMPLETELY) -> None:
        """Deliver messages and fire eager events within the group, until none has an effect."""
        self._untried = []
        self._fired = set()
        for _ in range(extent.max_steps):
            self.maybe_redeliver(self.group)
            if self.walk.chance(self.swarm.early_timer_probability) and self._fire_eager_event():
                continue
            if self.deliver_one(self.group, extent):
                continue
            if not self._fire_eager_event():
                return

    def come_to_rest(self) -> None:
        """End most faults, and let the whole cluster become quiescent."""
        self.group = self.walk.nodes
        self.swarm = self.swarm.with_all_timers_eager(self.table)
        # A node that waits for its readiness probe does not keep the cluster from resting.
        for event in self.table.faults(*(kind for kind in ENDS if kind != "ready")):
            if self.walk.chance(REPAIR_PROBABILITY):
                for node in self.walk.nodes:
                    self.attempt(event, node)
        self.settle()

    def maybe_redeliver(self, group: Collection[int]) -> None:
        """Perhaps deliver a message of a set network to a member of a group again."""
        walk = self.walk
        if walk.delivered and walk.chance(self.swarm.redelivery_probability):
            message = walk.random.choice(walk.delivered)
            if message.receiver in group:
                walk.handle(message)

    def deliver_one(self, group: Collection[int], extent: Extent = COMPLETELY) -> bool:
        """Deliver one message within a group, in the swarm's order. Returns whether there was one."""
        walk = self.walk
        order = self.swarm.delivery_order
        messages = walk.deliverable(frozenset(group), extent.since_step)
        if extent.withheld_type or extent.max_hops < inf:
            messages = [message for message in messages if extent.admits(message)]
        # The last message of the list is tried first.
        if order == "priority":
            priorities = self.swarm.priorities
            messages.sort(key=lambda m: (priorities[m.receiver], priorities[m.sender]))
        elif order == "oldest":
            messages.reverse()
        while messages:
            index = walk.random_index(len(messages)) if order == "random" else -1
            if walk.handle(messages.pop(index)):
                return True
        return False

    def _fire_eager_event(self) -> bool:
        """Events are tried in passes, so that one without effect is not retried after every step."""
        if self._fire_untried_event():
            return True
        eager = self.swarm.eager_events
        self._untried = [
            (event, node) for node in self.group for event in self.enabled(node) if event in eager
        ]
        self.walk.random.shuffle(self._untried)
        return self._fire_untried_event()

    def _fire_untried_event(self) -> bool:
        walk = self.walk
        messages_before = len(walk.in_flight)
        while self._untried:
            event, node = self._untried.pop()
            # A timeout fires once in each local state, or heartbeats would never end.
            firing = (event, id(self.table.identity(walk.state.locals[node])))
            if firing in self._fired or event not in self.enabled(node):
                continue
            if event.kind == "timeout":
                self._fired.add(firing)
            if self.attempt(event, node, self.group) or len(walk.in_flight) > messages_before:
                return True
        return False


def _fields_without_id(view: Any) -> list[Any]:
    if not attrs.has(type(view)):
        return []
    return [getattr(view, field.name) for field in attrs.fields(type(view)) if field.name != "id"]
