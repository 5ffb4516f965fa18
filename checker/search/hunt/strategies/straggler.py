"""Strategies for bugs in flow control, snapshots, transfers and membership changes.

Such bugs need a cluster that works, and one node that has missed something. Random faults mostly
prevent the first.
"""

from collections.abc import Callable, Sequence

from splitbrain.search.hunt.events import EventTable
from splitbrain.search.hunt.plans import ops
from splitbrain.search.hunt.plans.builder import PlanBuilder
from splitbrain.search.hunt.plans.ops import SLOW_AGE, Op, Until
from splitbrain.search.hunt.strategies.base import PlanStrategy
from splitbrain.search.hunt.strategies.upsets import elect_stale_node, upset
from splitbrain.search.hunt.view_fields import last_entry, leads

#: A walk draws one of these as its number of episodes, and an episode as its number of actions.
EPISODE_COUNTS = (2, 3, 4, 5)
ACTION_COUNTS = (1, 1, 2, 3, 4)
#: An episode draws one of these as the state of the straggler. If unheard, it only receives.
STATES = ("cut off", "cut off", "cut off", "connected", "slow", "slow", "unheard")
#: The probability that an admin event occurs at the leader, if other nodes enable it too.
AT_LEADER_PROBABILITY = 0.75
#: The probability of preferring an admin event that only an earlier one has enabled.
FOLLOW_UP_PROBABILITY = 0.5
#: The probability that an admin event concerns the leader, unless it concerns the straggler.
TARGET_LEADER_PROBABILITY = 0.4
#: The probability that the remaining messages of an interrupted action are late or lost.
DELAY_REST_PROBABILITY = 0.3
#: The probability that another node, which may be the leader, becomes the straggler for an episode.
NEW_STRAGGLER_PROBABILITY = 0.2
#: The probability that the leader restarts or is replaced after an episode.
LEADER_CHANGE_PROBABILITIES = (0, 0, 0.25, 0.5)
#: The percentage of the types of messages that are slow, unless the first election has used them.
SLOW_TYPE_PERCENTAGES = (0, 0, 70)
#: The most slow messages that arrive between two episodes.
MAX_SLOW_DELIVERIES = 6
#: The writes that a straggler misses at first. Flow control and compaction need a backlog.
MISSED_WRITE_COUNTS = (0, 0, 1, 2, 3, 4)
#: A walk of admin races draws one of these as their number.
RACE_COUNTS = (1, 2, 4)
#: An absence draws one of these as the events between it and the recovery phase.
SEQUELS = ("none", "none", "none", "new leader", "stale candidate", "return", "disturbed return")


class Straggler(PlanStrategy):
    """Runs episodes of writes and admin events, in which one node is cut off, slow or unheard."""

    #: The probability that an admin event with a target concerns the straggler.
    target_straggler_probability = 0.6

    @staticmethod
    def weight(table: EventTable) -> float:
        return 3 if table.can_be_steered else 0

    def __init__(self, plan: PlanBuilder) -> None:
        super().__init__(plan)
        choice = self.random.choice
        plan.network["reorder"] = choice((0, 0, 20, 100))
        self._straggler = choice(plan.nodes)
        #: The node that led when the views were last read, or that has campaigned since.
        self._leader = choice(plan.others(self._straggler) or plan.nodes)
        #: The nodes that receive messages, and those that are also heard.
        self._group = plan.nodes
        self._heard = plan.nodes
        self._writes = plan.on_own_key(self.roles.writes)
        #: The probability that the next action begins before the messages of the last have arrived.
        self._overlap_probability = choice((0, 0.2, 0.5))
        self._leader_change_probability = choice(LEADER_CHANGE_PROBABILITIES)
        self._slow_type_percentage = choice(SLOW_TYPE_PERCENTAGES)
        # A bug needs few kinds of admin events, and each further kind can undo their effect.
        families = self.roles.by_family(self.roles.admin_events)
        family_count = min(choice((1, 1, 2, 2, 3, 4)), len(families))
        self._families = self.random.sample(families, family_count)
        self._weights = {
            self._write: choice((0, 1, 4)),
            self._request: choice((0, 0, 2)),
            self._administer: choice((3, 6)),
            self._race_admin_events: choice((0, 2, 6)),
            self._administer_everywhere: choice((0, 0, 2)),
            self._interrupt_admin_event: choice((0, 0, 3)),
            self._upset: choice((0, 0, 1)),
            self._tick: choice((0, 1)),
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
        self.plan.campaign(self._leader, self._group)
        self._deliver()
        if self._slow_type_percentage:
            self.plan.add(ops.slow_types(self._slow_type_percentage))

    def _run_episode(self) -> None:
        count = self.random.choice(ACTION_COUNTS)
        actions = self.random.choices(list(self._weights), list(self._weights.values()), k=count)
        if self._is_cut_off():
            actions = [self._write] * self.random.choice(MISSED_WRITE_COUNTS) + actions
        self._find_leader()
        self._act(actions)
        self._maybe_change_leader()

    def _act(self, actions: Sequence[Callable[[], None]]) -> None:
        for act in actions:
            act()
            self._exchange()

    def _maybe_change_leader(self) -> None:
        if not self.plan.chance(self._leader_change_probability):
            return
        if self.random.choice((True, False)):
            leader = self.plan.leader()
            self._elect([node for node in self._heard if node != leader])
            return
        # Its timers may make recent work durable first.
        self._tick()
        self._exchange()
        self.plan.reboot(self._leader)

    def _deliver_slow_messages(self) -> None:
        """Orders, snapshots and forwarded requests arrive when they are out of date."""
        plan = self.plan
        if self._slow_type_percentage:
            slow = plan.delivery(plan.nodes, plan.nodes, count=1, age=SLOW_AGE)
            replies = plan.delivery(self._heard, self.random.choice((self._group, plan.nodes)))
            plan.add(ops.repeat([slow, replies], MAX_SLOW_DELIVERIES))

    def _is_cut_off(self) -> bool:
        return self._heard != self.plan.nodes

    def _cut_off(self) -> None:
        self._group = self.plan.others(self._straggler)
        self._heard = self._group

    def _begin_episode(self) -> None:
        plan = self.plan
        state = self.random.choice(STATES)
        if plan.chance(NEW_STRAGGLER_PROBABILITY):
            self._straggler = self.random.choice(plan.nodes)
        if state == "cut off":
            self._cut_off()
            return
        if state == "slow":
            plan.slow_down(self._straggler)
        else:
            plan.work_promptly()
        self._reconnect()
        if state == "unheard":
            self._heard = plan.others(self._straggler)

    def _reconnect(self) -> None:
        """The straggler gets all messages that it has missed, or none and then a heartbeat."""
        if self._is_cut_off() and self.random.choice((True, True, False)):
            self.plan.hold_all()
            self._tick()
        self._group = self.plan.nodes
        self._heard = self.plan.nodes
        self._exchange()

    def _exchange(self) -> None:
        if not self.plan.chance(self._overlap_probability):
            self._deliver()
            return
        self._deliver(count=self.random.randrange(2 * len(self.plan.nodes)))
        if self.plan.chance(DELAY_REST_PROBABILITY):
            self.plan.hold_all()

    def _deliver(self, **options: int) -> None:
        self.plan.add(self.plan.delivery(self._heard, self._group, None, **options))

    def _find_leader(self) -> None:
        """Learn the leader of the connected nodes, after an election if they have none."""
        leader = self.plan.leader()
        if leader is not None and leader in self._group:
            self._leader = leader
        else:
            self._elect(self._heard)

    def _elect(self, candidates: list[int]) -> None:
        plan = self.plan
        views = plan.views()
        shuffled = self.random.sample(candidates, len(candidates))
        self._leader = max(shuffled, key=lambda n: last_entry(views[n]), default=self._straggler)
        if leads(views[self._leader]):
            plan.depose(self._leader, plan.nodes)
        plan.elect(self._leader, self._heard)
        self._exchange()

    # -- actions ---------------------------------------------------------------------------

    def _write(self) -> None:
        self.plan.add(self._writing())

    def _tick(self) -> None:
        self.plan.tick(self._leader)

    def _request(self) -> None:
        """Any request, such as a read that the straggler forwards."""
        self.plan.fire(self.plan.on_own_key(self.roles.requests), self._leader, self._straggler)

    def _campaign(self) -> None:
        self.plan.fire(self.roles.elections, self._straggler_or_any_node())

    def _reboot(self) -> None:
        self.plan.reboot(self._straggler_or_any_node())

    def _deliver_late_message(self) -> None:
        self.plan.exchange(self.plan.nodes, count=1, age=1, reorder=100)

    def _race_admin_events(self) -> None:
        self._administer()
        self._deliver(count=self.random.choice((0, 0, 1, 3)))
        self._administer()

    def _upset(self) -> None:
        upset(self.plan)

    def _administer_everywhere(self) -> None:
        """Nodes with the same log take their snapshots at about the same time."""
        if self._families:
            events = self.random.choice(self._families)
            for node in self._group:
                self.plan.fire(events, node)

    def _interrupt_admin_event(self) -> None:
        """Only the leader learns that an admin event has taken effect, and may have a later write."""
        plan = self.plan
        self._administer()
        plan.add(plan.delivery([self._leader], self._group))
        if self.random.choice((True, False)):
            self._write()
        plan.add(plan.delivery(self._heard, [self._leader], Until("commits", [self._leader])))
        plan.hold_all()

    def _administer(self) -> None:
        """Take the first admin event that is possible, or else a write."""
        plan = self.plan
        node = self._leader
        if not plan.chance(AT_LEADER_PROBABILITY):
            node = self._straggler_or_any_node()
        choices = []
        if self.roles.follow_ups and plan.chance(FOLLOW_UP_PROBABILITY):
            choices.append(ops.fire(self.roles.follow_ups, [node]))
        for events in self.random.sample(self._families, min(len(self._families), 3)):
            if plan.chance(self.target_straggler_probability):
                events = self.roles.preferring(events, plan.system.ids[self._straggler])
            elif plan.chance(TARGET_LEADER_PROBABILITY):
                events = self.roles.preferring(events, plan.system.ids[self._leader])
            # An earlier action may have moved the leadership.
            choices += [ops.fire(events, [node]), ops.fire(events, self._group)]
        choices.append(self._writing())
        plan.add(ops.repeat(choices, until=Until("stepped")))

    def _writing(self) -> Op:
        places = [ops.fire(self._writes, [self._leader]), ops.fire(self._writes, self._group)]
        return ops.repeat(places, until=Until("stepped"))

    def _straggler_or_any_node(self) -> int:
        return self.random.choice((self._straggler, self.random.choice(self.plan.nodes)))


class Absence(Straggler):
    """Runs one short episode. In a long walk, later events often repair the harm of earlier ones."""

    target_straggler_probability = 0.7

    @staticmethod
    def weight(table: EventTable) -> float:
        return 8 if table.can_be_steered and table.admin_events else 0

    def run(self) -> None:
        choice = self.random.choice
        self._overlap_probability = 0
        self._leader_change_probability = 1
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
        actions = [self._administer] * 4
        actions += [self._interrupt_admin_event, self._administer_everywhere]
        self._act(self.random.choices(actions, k=choice((1, 1, 2, 3))))
        sequel = choice(SEQUELS)
        if sequel == "new leader":
            self._maybe_change_leader()
        elif sequel == "stale candidate":
            elect_stale_node(self.plan)
        elif sequel == "return":
            self._reconnect()
        elif sequel == "disturbed return":
            # An event strikes while the straggler catches up.
            self._overlap_probability = 1
            self._reconnect()
            self._act([choice(list(self._weights))])


class AdminRaces(Straggler):
    """Admin events overlap in a connected cluster, because their messages or one node are slow."""

    recovery_probability = 0.4

    @staticmethod
    def weight(table: EventTable) -> float:
        return min(len({event.family for event in table.admin_events}) / 2, Absence.weight(table))

    def run(self) -> None:
        plan = self.plan
        choice = self.random.choice
        families = self.roles.by_family(self.roles.admin_events)
        self._slow_type_percentage = choice((0, 100))
        self._elect_first_leader()
        if not self._slow_type_percentage:
            plan.slow_down(self._straggler)
        for _ in range(choice(RACE_COUNTS)):
            target = plan.system.ids[self._straggler_or_any_node()]
            for events in self.random.sample(families, min(len(families), 3)):
                plan.fire(self.roles.preferring(events, target), *plan.nodes)
                self._deliver(count=choice((0, 0, 3, 50)))
            self._deliver()
            self._deliver_slow_messages()
            plan.add(ops.fire_all(self.roles.periodic, plan.others(self._straggler)))
