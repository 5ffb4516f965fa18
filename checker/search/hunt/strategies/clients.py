"""A strategy for stale reads and lost writes in real code that declares `clients`."""

from splitbrain.search.hunt.events import EventTable
from splitbrain.search.hunt.plans import ops
from splitbrain.search.hunt.plans.builder import PlanBuilder
from splitbrain.search.hunt.plans.ops import Until
from splitbrain.search.hunt.strategies.base import PlanStrategy
from splitbrain.search.hunt.view_fields import last_entry, latest_leader

#: The percentages of messages that are late, so that old replies can be mistaken for new ones.
DELAY_PERCENTAGES = (0, 10, 20, 30, 40, 40)
#: The probabilities that an admin event, such as a leadership transfer, precedes an operation.
ADMIN_EVENT_PROBABILITIES = (0, 0, 0.2, 0.5)
#: The probability that the node which misses a write is the leader.
PAUSE_LEADER_PROBABILITY = 0.7
#: The probability that a node restarts before a read, and so may reuse the id of an earlier request.
REBOOT_BEFORE_READ_PROBABILITY = 0.15
#: The probability that one node stops some background work, such as applying entries.
SLOW_NODE_PROBABILITY = 0.5
#: How often periodic timers fire while an operation has no answer.
MAX_RETRANSMISSIONS = 2
#: The most operations with late messages that precede a scenario.
MAX_DELAYED_OPERATIONS = 5
#: The most rounds of periodic timers in an election, which may wait for a lease or count ticks.
MAX_ELECTION_ROUNDS = 3


class Clients(PlanStrategy):
    """Runs operations, and then reads at a node whose data is likely to be stale."""

    recovery_probability = 0.4

    @staticmethod
    def weight(table: EventTable) -> float:
        if not table.operations:
            return 0
        return 2 if table.can_be_steered else 1.5

    def __init__(self, plan: PlanBuilder) -> None:
        super().__init__(plan)
        self._writes = plan.on_own_key(self.roles.updates)
        self._reads = plan.on_own_key(self.roles.reads) or self._writes
        self._retry_timers = self.roles.periodic
        if plan.system.subject.recovery is None:
            # The roles of the timers are only guessed.
            self._retry_timers = [*self.roles.periodic, *self.roles.elections]
        self._admin_probability = self.random.choice(ADMIN_EVENT_PROBABILITIES)
        plan.network["reorder"] = self.random.choice((0, 30))
        #: The nodes that run, and the one that probably leads them.
        self._group = plan.nodes
        self._leader = 0
        self._has_elected = False

    def run(self) -> None:
        plan = self.plan
        choice = self.random.choice
        scenarios = [self.read_at_paused_node] * 3
        scenarios += [self.read_at_new_leader, self.read_after_reboot]
        for _ in range(choice((1, 2, 3))):
            self.complete_write()
            plan.work_promptly()
            if plan.chance(SLOW_NODE_PROBABILITY):
                plan.slow_down(choice(plan.nodes))
            plan.network["delay"] = choice(DELAY_PERCENTAGES)
            for _ in range(self.random.randint(0, MAX_DELAYED_OPERATIONS)):
                self._operate(choice((self._writes, self._reads, self._reads)), choice(plan.nodes))
            del plan.network["delay"]
            run_scenario = choice(scenarios)
            run_scenario()
            self._group = plan.nodes
            if choice((True, True, False)):
                plan.release_all()
            plan.exchange(plan.nodes)

    def read_at_paused_node(self) -> None:
        """A node misses a write. It then takes a read, and only after that its old messages."""
        plan = self.plan
        choice = self.random.choice
        paused = self._leader if plan.chance(PAUSE_LEADER_PROBABILITY) else choice(plan.nodes)
        self._group = plan.others(paused) or plan.nodes
        self.complete_write()
        plan.hold_all()
        if plan.chance(REBOOT_BEFORE_READ_PROBABILITY):
            plan.reboot(paused)
            # A restarted node may accept reads only after it has heard of a leader.
            plan.tick(self._leader)
            plan.add(plan.delivery(plan.nodes, [paused]))
        plan.fire(self._reads, paused)
        if choice((True, True, True, False)):
            plan.add(plan.delivery(plan.nodes, [paused], age=1, reorder=0))
        else:
            # The read overtakes the old messages, or reaches only some of the other nodes.
            plan.exchange([node for node in plan.nodes if node == paused or choice((True, False))])

    def read_at_new_leader(self) -> None:
        """A leader disappears as it answers a write, and its successor takes a read at once."""
        plan = self.plan
        self._operate(self._writes, self._leader, settles=False)
        self._group = plan.others(self._leader) or plan.nodes
        self._elect()
        if self.random.choice((True, False)):
            plan.hold_all()
        self._operate(self._reads, self._leader)

    def read_after_reboot(self) -> None:
        """Nodes restart directly after a write, which must still be there."""
        nodes = self.plan.nodes
        self._operate(self._writes, self.random.choice(nodes), settles=False)
        for node in self.random.sample(nodes, self.random.randint(1, len(nodes))):
            self.plan.reboot(node)
        self._elect()
        self._operate(self._reads, self.random.choice(nodes))

    def complete_write(self) -> None:
        """Complete a write in the group, after an election if that is necessary."""
        self._elect()
        self.plan.exchange(self._group)
        self._operate(self._writes, self._leader)

    def _elect(self) -> None:
        """Run until the group has a leader, and no longer."""
        plan = self.plan
        group = self._group
        views = plan.views() if self._has_elected else self.roles.initial_views
        self._has_elected = True
        leader = latest_leader(views, group)
        if leader is not None:
            self._leader = leader
            return
        shuffled = self.random.sample(group, len(group))
        self._leader = max(shuffled, key=lambda node: last_entry(views[node]))
        plan.campaign(self._leader, group)
        has_leader = Until("leads", group)
        round = [
            ops.fire_all(self.roles.periodic, group),
            ops.fire(self.roles.elections, group),
            plan.delivery(group, group, has_leader),
        ]
        plan.add(ops.repeat(round, MAX_ELECTION_ROUNDS, has_leader))

    def _operate(self, operations: list[int], node: int, *, settles: bool = True) -> None:
        """Call one of these operations, if possible at this node, and wait for its answer.

        settles: whether the remaining messages are delivered after the answer.
        """
        plan = self.plan
        group = self._group
        if plan.chance(self._admin_probability):
            plan.fire(self.roles.admin_events, *group)
            plan.exchange(group, count=self.random.randrange(4 * len(group)))
        calls = [ops.fire(operations, [node]), ops.fire(operations, group)]
        answered = Until("answered")
        delivery = plan.delivery(group, group, answered)
        retransmission = [ops.fire(self._retry_timers, [node, self._leader]), delivery]
        plan.add(
            ops.repeat(calls, until=Until("stepped")),
            delivery,
            ops.repeat(retransmission, MAX_RETRANSMISSIONS, answered),
        )
        if settles:
            plan.exchange(group)
