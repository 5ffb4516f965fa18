"""Strategies for bugs in flow control, snapshots, transfers and membership changes.

Such bugs need a cluster that works, and one node that has missed something. Random faults mostly
prevent the first.
"""

from collections.abc import Callable, Sequence

from splitbrain.search.hunt.events import Event, EventTable
from splitbrain.search.hunt.scheduler import Scheduler
from splitbrain.search.hunt.steering import Steering
from splitbrain.search.hunt.strategies.base import Strategy
from splitbrain.search.hunt.walk import PendingMessage

#: A walk draws one of these as its number of episodes, and an episode as its number of actions.
EPISODE_COUNTS = (2, 3, 4, 5)
ACTION_COUNTS = (1, 1, 2, 3, 4)
#: An episode draws one of these as the state of the straggler. If unheard, it only receives.
STATES = ("cut off", "cut off", "cut off", "connected", "slow", "slow", "unheard")
#: The probability that an admin event occurs at the leader, if other nodes enable it too.
AT_LEADER_PROBABILITY = 0.75
#: The probability of preferring an admin event that only an earlier one has enabled.
FOLLOW_UP_PROBABILITY = 0.4
#: The probability that the remaining messages of an interrupted action are late or lost.
DELAY_REST_PROBABILITY = 0.3
#: The probability that another node, which may be the leader, becomes the straggler for an episode.
NEW_STRAGGLER_PROBABILITY = 0.2
#: The probability that the leader restarts or is replaced after an episode.
LEADER_CHANGE_PROBABILITIES = (0, 0, 0.25, 0.5)
#: The probability that a type of message is slow, unless the first election has used it.
SLOW_TYPE_PROBABILITIES = (0, 0, 0.7)
#: The writes that a straggler misses at first. Flow control and compaction need a backlog.
MISSED_WRITE_COUNTS = (0, 0, 1, 2, 2, 3)


class Straggler(Strategy):
    """Runs episodes of writes and admin events, in which one node is cut off, slow or unheard."""

    uses_small_scopes = False
    #: The probability that an admin event with a target concerns the straggler.
    target_straggler_probability = 0.6

    @staticmethod
    def weight(table: EventTable) -> float:
        return 2 if table.can_be_steered else 0

    def __init__(self, scheduler: Scheduler) -> None:
        super().__init__(scheduler)
        choice = self.random.choice
        self._steering = Steering(scheduler)
        self._steering.reorder_probability = choice((0, 0, 0.2, 1))
        self._straggler = choice(self.table.servers)
        self._group = self.walk.nodes
        #: The probability that the next action begins before the messages of the last have arrived.
        self._overlap_probability = choice((0, 0.2, 0.5))
        self._leader_change_probability = choice(LEADER_CHANGE_PROBABILITIES)
        self._unheard: int | None = None
        self._slow_type_probability = 0.0
        self._is_slow_type: dict[str, bool] = {}
        self._steering.is_held = self._is_held
        # A bug needs few kinds of admin events, and each further kind can undo their effect.
        families = self._all_families()
        self._families = self.random.sample(
            families, min(choice((1, 2, 2, 3, 3, 4)), len(families))
        )
        #: The admin events that the first leader does not enable, such as promoting a learner.
        self._follow_ups: list[Event] = []
        self._weights = {
            self._write: choice((0, 1, 4)),
            self._request: choice((0, 0, 2)),
            self._administer: choice((3, 6)),
            self._race_admin_events: choice((0, 2, 6)),
            self._steering.tick: choice((0, 1)),
            self._campaign: choice((0, 0, 1)),
            self._reboot: choice((0, 0, 1)),
            self._deliver_late_message: choice((0, 1, 2)),
        }

    def run(self) -> None:
        self._elect_first_leader()
        for _ in range(self.random.choice(EPISODE_COUNTS)):
            self._begin_episode()
            self._run_episode()
            if self.random.choice((True, False)):
                self._deliver_slow_messages()
        # Otherwise the recovery phase begins with the straggler still behind.
        if self.random.choice((True, False)):
            self._reconnect()

    def _elect_first_leader(self) -> None:
        self._elect([node for node in self.table.servers if node != self._straggler])
        if (leader := self._steering.leader()) is not None:
            enabled = self.scheduler.enabled(leader)
            families = {event.family for event in enabled}
            self._follow_ups = [e for e in self.table.admin_events if e.family not in families]
        self._slow_type_probability = self.random.choice(SLOW_TYPE_PROBABILITIES)

    def _run_episode(self) -> None:
        count = self.random.choice(ACTION_COUNTS)
        actions = self.random.choices(list(self._weights), list(self._weights.values()), k=count)
        if self._is_cut_off():
            actions = [self._write] * self.random.choice(MISSED_WRITE_COUNTS) + actions
        self._act(actions)
        self._maybe_change_leader()

    def _act(self, actions: Sequence[Callable[[int], None]]) -> None:
        """Take actions at the current leader."""
        for act in actions:
            leader = self._leader()
            if leader is None:
                return
            act(leader)
            self._exchange()

    def _maybe_change_leader(self) -> None:
        leader = self._steering.leader()
        if leader is None or not self.walk.chance(self._leader_change_probability):
            return
        if self.random.choice((True, False)):
            self._elect([node for node in self._group if node != leader])
            return
        # Its timers may make recent work durable first.
        self._steering.tick(leader)
        self._exchange()
        self._steering.reboot(leader)

    def _is_held(self, message: PendingMessage) -> bool:
        if message.sender == self._unheard:
            return True
        type_name = message.type_name
        if type_name not in self._is_slow_type:
            self._is_slow_type[type_name] = self.walk.chance(self._slow_type_probability)
        return self._is_slow_type[type_name]

    def _deliver_slow_messages(self) -> None:
        """Orders, snapshots and forwarded requests arrive when they are out of date."""
        slow = [m for m in self.walk.in_flight if self._is_slow_type.get(m.type_name)]
        for message in slow:
            # A FIFO channel loses the messages that another overtakes.
            if message in self.walk.in_flight:
                self._steering.deliver(message)
                self._steering.exchange(self.walk.nodes)

    def _is_cut_off(self) -> bool:
        return self._group != self.walk.nodes or self._unheard is not None

    def _cut_off(self) -> None:
        self._group = [node for node in self.walk.nodes if node != self._straggler]

    def _begin_episode(self) -> None:
        background = self._steering.background
        state = self.random.choice(STATES)
        if self.walk.chance(NEW_STRAGGLER_PROBABILITY):
            self._straggler = self.random.choice(self.table.servers)
        if state == "cut off":
            self._cut_off()
            return
        if state == "slow":
            background.slow_down(self._straggler)
        else:
            background.end_slowness()
        self._reconnect()
        if state == "unheard":
            self._unheard = self._straggler

    def _reconnect(self) -> None:
        """The straggler gets all messages that it has missed, or none and then a heartbeat."""
        steering = self._steering
        was_cut_off = self._is_cut_off()
        self._unheard = None
        self._group = self.walk.nodes
        for node in self._group:
            steering.background.finish(node)
        leader = steering.leader()
        if was_cut_off and leader is not None and self.random.choice((True, True, False)):
            steering.since_step = self.walk.next_step
            steering.tick(leader)
        self._exchange()

    def _exchange(self) -> None:
        if not self.walk.chance(self._overlap_probability):
            self._steering.exchange(self._group)
            return
        self._deliver_some(self.random.randrange(2 * len(self.walk.nodes)))
        if self.walk.chance(DELAY_REST_PROBABILITY):
            self._steering.since_step = self.walk.next_step

    def _deliver_some(self, steps: int) -> None:
        end = self.walk.next_step + steps
        self._steering.exchange(self._group, until=lambda: self.walk.next_step >= end)

    def _leader(self) -> int | None:
        """The leader of the connected nodes, after an election if they have none."""
        if self._steering.leader() not in self._group:
            self._steering.exchange(self._group)
        if self._steering.leader() not in self._group:
            self._elect(self._group)
        return self._steering.leader()

    def _elect(self, candidates: list[int]) -> None:
        steering = self._steering
        candidates = self.random.sample(candidates, len(candidates))
        candidate = max(candidates, key=steering.last_entry, default=self._straggler)
        steering.elect(candidate, self._group)
        steering.exchange(self._group)

    # -- actions ---------------------------------------------------------------------------

    def _write(self, leader: int) -> None:
        self._steering.fire(self.table.writes, leader)

    def _request(self, leader: int) -> None:
        """Any request, such as a read that the straggler forwards."""
        self._steering.fire(self.table.requests, self.random.choice((leader, self._straggler)))

    def _campaign(self, leader: int) -> None:
        self._steering.fire(self.table.elections, self._straggler_or_any_node())

    def _reboot(self, leader: int) -> None:
        self._steering.reboot(self._straggler_or_any_node())

    def _deliver_late_message(self, leader: int) -> None:
        late = [m for m in self.walk.in_flight if m.sent_at_step < self._steering.since_step]
        if late:
            self._steering.deliver(self.random.choice(late))

    def _race_admin_events(self, leader: int) -> None:
        self._administer(leader)
        self._deliver_some(self.random.choice((0, 0, 1, 3)))
        self._administer(leader)

    def _administer(self, leader: int) -> None:
        if self.walk.chance(FOLLOW_UP_PROBABILITY) and self._steering.fire(
            self._follow_ups, leader
        ):
            return
        nodes = [leader, self._straggler_or_any_node()]
        if not self.walk.chance(AT_LEADER_PROBABILITY):
            nodes.reverse()
        for family in self.random.sample(self._families, len(self._families)):
            events = self._events_of(family)
            if any(self._steering.fire(events, node) for node in nodes):
                return
        self._write(leader)

    def _all_families(self) -> list[str]:
        return list(dict.fromkeys(event.family for event in self.table.admin_events))

    def _events_of(self, family: str) -> list[Event]:
        events = [event for event in self.table.admin_events if event.family == family]
        if not self.walk.chance(self.target_straggler_probability):
            return events
        name = f"{family}({self.walk.system.ids[self._straggler]})"
        return [event for event in events if event.name == name] or events

    def _straggler_or_any_node(self) -> int:
        return self.random.choice((self._straggler, self.random.choice(self.table.servers)))


class Absence(Straggler):
    """Runs one short episode. In a long walk, later events often repair the harm of earlier ones."""

    target_straggler_probability = 0.8

    @staticmethod
    def weight(table: EventTable) -> float:
        return 3.5 if table.can_be_steered and table.admin_events else 0

    def run(self) -> None:
        choice = self.random.choice
        self._families = self._all_families()
        self._overlap_probability = 0
        self._leader_change_probability = choice((0, 1))
        past = choice(("new", "ordinary", "administered", "administered", "raced"))
        if past == "new":
            self._cut_off()
        self._elect_first_leader()
        if past == "administered":
            self._act([self._administer])
        elif past == "raced":
            self._act([self._race_admin_events])
        self._deliver_slow_messages()

        self._cut_off()
        self._act([self._write] * choice(MISSED_WRITE_COUNTS))
        self._act([self._administer] * choice((1, 1, 2)))
        self._maybe_change_leader()
        if choice((True, False, False)):
            # An event strikes while the straggler catches up.
            self._overlap_probability = 1
            self._reconnect()
            self._act([choice(list(self._weights))])
