"""Steers a cluster by its views: elects a chosen node, or replicates until a condition holds."""

from collections.abc import Callable, Collection, Sequence

from splitbrain.search.hunt.background import BackgroundWork
from splitbrain.search.hunt.events import Event
from splitbrain.search.hunt.scheduler import Scheduler
from splitbrain.search.hunt.walk import PendingMessage

#: How often a candidate times out, because its first terms may be taken.
MAX_CAMPAIGNS = 3
#: The most deliveries of one exchange for each node, because a pair can exchange messages forever.
MAX_DELIVERIES_PER_NODE = 16
#: The probability that a former leader steps down by a restart instead of a message.
STEP_DOWN_BY_REBOOT_PROBABILITY = 0.2


class Steering:
    """Needs `leads` in the views, and uses `term`, `log` and `version` if they exist."""

    def __init__(self, scheduler: Scheduler) -> None:
        self._scheduler = scheduler
        self._walk = scheduler.walk
        self._table = scheduler.table
        self.background = BackgroundWork(scheduler.walk)
        #: Messages that were sent before this step count as lost, until `deliver` is given one.
        self.since_step = 0
        #: Selects further messages that an exchange leaves in flight.
        self.is_held: Callable[[PendingMessage], bool] = lambda message: False
        #: The probability that an exchange delivers a random message instead of the oldest.
        self.reorder_probability = 0.0

    def leads(self, node: int) -> bool:
        """Whether a node believes that it leads."""
        return bool(getattr(self._walk.view(node), "leads", False))

    def term(self, node: int) -> int:
        """The term of a node; 0 if that is unknown."""
        return _number(getattr(self._walk.view(node), "term", 0))

    def version(self, node: int) -> int:
        """The number of entries that a node has applied; 0 if that is unknown."""
        return _number(getattr(self._walk.view(node), "version", 0))

    def last_entry(self, node: int) -> tuple[int, int]:
        """The term and index of a node's last entry, by which Raft's voters compare logs."""
        log = getattr(self._walk.view(node), "log", None)
        match log:
            case (*_, (int(term), _)):
                return term, len(log)
        return 0, 0

    def has_diverged(self, node: int, leader: int) -> bool:
        """Whether a node has entries that the leader will overwrite."""
        log = getattr(self._walk.view(node), "log", None)
        leader_log = getattr(self._walk.view(leader), "log", None)
        if not (isinstance(log, tuple) and isinstance(leader_log, tuple)):
            return False
        return log != leader_log[: len(log)]

    def leader(self) -> int | None:
        """The leader of the latest term, if any node leads."""
        return max(filter(self.leads, self._table.servers), key=self.term, default=None)

    def fire(self, events: Sequence[Event], node: int) -> bool:
        """Take one of these events at a node. Returns whether one was possible."""
        enabled = [event for event in events if self._scheduler.is_enabled(event, node)]
        if not self._scheduler.attempt_any(enabled, node):
            return False
        self.background.finish(node)
        return True

    def tick(self, node: int) -> None:
        """Fire the periodic timers of a node, such as a leader's heartbeat."""
        for event in self._table.periodic:
            if event.handler not in self.background.timers:
                self.fire([event], node)

    def reboot(self, node: int) -> None:
        """Crash a node, harm its disk and restart it. Each step is skipped if its budget is spent."""
        self._scheduler.reboot(node)
        self.background.finish(node)

    def deliver(self, message: PendingMessage) -> bool:
        """Deliver a message. In a FIFO channel, those ahead of it are lost or else delivered."""
        walk = self._walk
        if walk.system.environment.network == "fifo":
            for other in [m for m in walk.in_flight if m.channel == message.channel]:
                if other is message:
                    break
                if not walk.handle(other, "drop") and not walk.handle(other):
                    return False
        if not walk.handle(message):
            return False
        self.background.finish(message.receiver)
        return True

    def exchange(self, group: Collection[int], until: Callable[[], bool] | None = None) -> None:
        """Deliver the recent messages within a group, until none is left or a condition holds."""
        walk = self._walk
        for _ in range(MAX_DELIVERIES_PER_NODE * len(group)):
            if until and until():
                return
            messages = [m for m in walk.messages_within(group) if m.sent_at_step >= self.since_step]
            messages = [message for message in messages if not self.is_held(message)]
            if walk.chance(self.reorder_probability):
                walk.random.shuffle(messages)
            if not any(self.deliver(message) for message in messages):
                return

    def elect(self, candidate: int, group: Sequence[int]) -> bool:
        """Let a node campaign in a group, and stop at the step in which it wins, if it does."""
        self._step_down(candidate)
        for _ in range(MAX_CAMPAIGNS):
            old_term = self.term(candidate)
            was_behind = any(self.term(node) > old_term for node in group)
            self.since_step = self._walk.next_step
            if not self.fire(self._table.elections, candidate):
                return False
            self.exchange(group, until=lambda: self.leads(candidate))
            if self.leads(candidate):
                return True
            has_expired_leases = self._expire_leases(candidate, group)
            if not (has_expired_leases or was_behind):
                return False
        return False

    def _expire_leases(self, candidate: int, group: Sequence[int]) -> bool:
        """A voter that still follows a leader may refuse to vote until its own timer expires."""
        has_fired = False
        for node in group:
            is_follower = getattr(self._walk.view(node), "follows", None) is not None
            if node != candidate and is_follower and self.fire(self._table.elections, node):
                has_fired = True
        return has_fired

    def _step_down(self, node: int) -> None:
        """End a node's leadership, and change its log as little as possible."""
        walk = self._walk
        if self.leads(node) and not walk.chance(STEP_DOWN_BY_REBOOT_PROBABILITY):
            # The oldest message from a later term is usually a request for a vote.
            for message in [m for m in walk.in_flight if m.receiver == node]:
                if self.leads(node) and self._term_of(message) > self.term(node):
                    self.deliver(message)
        if self.leads(node):
            self.reboot(node)

    def _term_of(self, message: PendingMessage) -> int:
        _, state = self._walk.run[message.sent_at_step]
        view = self._walk.system.model_cache.view(state.locals[message.sender])
        return _number(getattr(view, "term", 0))


def _number(value: object) -> int:
    return value if isinstance(value, int) else 0
