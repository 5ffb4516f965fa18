"""Runs a group of nodes fairly, with the timers that an adapter declares in its `Recovery`.

A stored trace does not contain its recovery phase, which a replay runs again with this class. A change
to the steps or to the random draws here therefore changes the result of stored traces.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterable

from splitbrain.search.hunt.view_fields import leads, may_follow, reported
from splitbrain.search.hunt.walk import PendingMessage, Walk
from splitbrain.semantics.event_names import family_of
from splitbrain.spec.protocol import Handler
from splitbrain.spec.real_code.recovery import Recovery

#: The rounds without a message from its leader after which a node may start an election.
ELECTION_TIMEOUT_ROUNDS = 3
#: The probability that all nodes wait twice as long after an election begins. A slow election can then
#: end, and candidates do not take turns forever.
LONG_TIMEOUT_PROBABILITY = 0.4
#: The most hops of messages after a timer, because a stuck pair can exchange messages forever.
MAX_HOPS = 6


class Rounds:
    """A round fires the periodic timers, and then an election timer if a node has lost its leader."""

    def __init__(self, walk: Walk, timers: Recovery, group: list[int]) -> None:
        self.walk = walk
        self.timers = timers
        #: The nodes that run.
        self.group = group
        #: Whether election timeouts vary in length, as random timers do.
        self.varies_timeouts = False
        #: Called with the node after each timeout, request and delivery.
        self.after_input: Callable[[int], None] = lambda node: None
        self._is_fifo = walk.system.environment.network == "fifo"
        #: The rounds since each node heard from its leader. The first round may have an election.
        self._silent_rounds = Counter(dict.fromkeys(group, ELECTION_TIMEOUT_ROUNDS - 1))
        self._round = 0
        #: The round in which each node last got a message that its leader sent unprompted.
        self._contact_rounds: dict[int, int] = {}
        self._handlers: dict[tuple[str, ...], list[Handler]] = {}

    def leaders(self) -> list[int]:
        """The nodes of the group that believe that they lead."""
        return [node for node in self.group if leads(self.walk.view(node))]

    def follows(self, node: int, leader: int) -> bool:
        """Whether a node is in the term of a leader, and knows no other leader."""
        leader_view = self.walk.view(leader)
        if not leads(leader_view):
            return False
        view = self.walk.view(node)
        if not may_follow(view, self.walk.system.ids[leader]):
            return False
        return bool(reported(view, "term") == reported(leader_view, "term"))

    def restart(self, node: int) -> None:
        """Start a node that is down."""
        walk = self.walk
        walk.take_one(walk.system.moves_of(walk.state, "restart", "restart", walk.system.ids[node]))

    def fire_one(self, names: Collection[str], nodes: Iterable[int]) -> int | None:
        """Take one of these timeouts or requests at one of these nodes, and return that node."""
        for handler, node in self._in_random_order(names, nodes):
            if self._fire(handler, node):
                return node
        return None

    def fire_all(self, names: Collection[str], nodes: Iterable[int]) -> None:
        """Take each of these timeouts at each of these nodes where it is enabled."""
        for handler, node in self._in_random_order(names, nodes):
            self._fire(handler, node)

    def _in_random_order(
        self, names: Collection[str], nodes: Iterable[int]
    ) -> list[tuple[Handler, int]]:
        key = tuple(names)
        if key not in self._handlers:
            table = self.walk.system.model_cache.table
            self._handlers[key] = [h for h in table if h.name in key or family_of(h.name) in key]
        pairs = [(handler, node) for node in nodes for handler in self._handlers[key]]
        return self.walk.random.sample(pairs, len(pairs))

    def _fire(self, handler: Handler, node: int) -> bool:
        walk = self.walk
        # Most timers are disabled, which their guard shows more quickly.
        if not walk.system.model_cache.guard(handler, walk.state.locals[node]):
            return False
        process = walk.system.ids[node]
        moves = walk.system.moves_of(walk.state, handler.kind, handler.name, process, limited=False)
        if not walk.take_one(moves):
            return False
        self.after_input(node)
        return True

    def deliver(self) -> None:
        """Deliver the messages within the group, then the replies to them, and so on."""
        for _ in range(MAX_HOPS):
            messages = self.walk.messages_within(self.group)
            # Channels take turns at random, and each keeps its order.
            turns = {message.channel: self.walk.random.random() for message in messages}
            messages.sort(key=lambda message: turns[message.channel])
            if not self._deliver_each(messages):
                return

    def _deliver_each(self, messages: list[PendingMessage]) -> bool:
        """Deliver messages that are in the order of their channels. Returns whether any arrived."""
        blocked_channels = set()
        any_arrived = False
        for message in messages:
            if self._is_fifo and message.channel in blocked_channels:
                continue
            if not self.walk.handle(message):
                blocked_channels.add(message.channel)
                continue
            any_arrived = True
            self.after_input(message.receiver)
            if self.follows(message.receiver, message.sender):
                self._silent_rounds[message.receiver] = 0
                if message.hop == 1:
                    self._contact_rounds[message.receiver] = self._round
        return any_arrived

    def tick(self) -> None:
        """The first half of a round: fire every periodic timer."""
        self._round += 1
        leaders = self.leaders()
        for node in self.group:
            if node in leaders:
                self._silent_rounds[node] = 0
            else:
                self._silent_rounds[node] += 1
        self.fire_all(self.timers.periodic, self.group)
        self.deliver()

    def gets_heartbeats(self, node: int) -> bool:
        """Whether a node's leader has recently sent it a message other than a reply."""
        contact_round = self._contact_rounds.get(node)
        return contact_round is not None and self._round - contact_round < ELECTION_TIMEOUT_ROUNDS

    def start_election(self, candidates: Iterable[int]) -> None:
        """The second half of a round: fire an election timer at one candidate that has timed out."""
        timed_out = [
            node for node in candidates if self._silent_rounds[node] >= ELECTION_TIMEOUT_ROUNDS
        ]
        candidate = self.fire_one(self.timers.election, timed_out)
        if candidate is None:
            return
        self._silent_rounds[candidate] = 0
        if self.varies_timeouts and self.walk.chance(LONG_TIMEOUT_PROBABILITY):
            self._silent_rounds = Counter(dict.fromkeys(self.group, -ELECTION_TIMEOUT_ROUNDS))
        self.deliver()

    def run_round(self) -> None:
        """Run one round, in which any node may start an election."""
        self.tick()
        self.start_election(self.group)
