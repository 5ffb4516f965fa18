"""A strategy for bugs that no scenario foresees: many random steps, under partitions that change.

Each walk draws its own weights, many of which are 0 (Groce et al., Swarm testing, ISSTA 2012).
"""

from splitbrain.search.hunt.events import EventTable
from splitbrain.search.hunt.plans import ops
from splitbrain.search.hunt.plans.builder import WIPE_PROBABILITY, PlanBuilder
from splitbrain.search.hunt.plans.ops import Nodes, Op
from splitbrain.search.hunt.strategies.base import PlanStrategy

#: A walk draws one of these as its number of segments, in each of which the links are constant.
SEGMENT_COUNTS = (2, 5, 10, 20, 40, 60)
#: It draws those from this many. The same partitions then recur, and the plan stays short.
DISTINCT_SEGMENTS = 5
#: A segment draws one of these as its number of random ops.
SEGMENT_LENGTHS = (5, 15, 40, 80)
#: The average number of segments that end with a sample.
LOOKS_PER_WALK = 2
#: The weights from which each kind of op draws its own.
RARE = (0, 0, 1, 3)
OCCASIONAL = (0, 0, 1, 3, 10)
COMMON = (0, 3, 10, 30)
#: The probability that the minority of a partition can still send, or still receive.
ONE_WAY_PROBABILITY = 0.4
#: The probabilities that a segment makes a node slow, or else all nodes fast again.
SLOWNESS_PROBABILITIES = (0, 0.2, 0.5)


class LongWalk(PlanStrategy):
    """Mixes all events and deliveries. It needs no field of the views."""

    length_factor = 8

    @staticmethod
    def weight(table: EventTable) -> float:
        if not table.is_live:
            return 0
        return 2.5 if table.can_be_steered else 1

    def __init__(self, plan: PlanBuilder) -> None:
        super().__init__(plan)
        choice = self.random.choice
        plan.network["reorder"] = choice((0, 0, 10, 100))
        self._delay_percentage = choice((0, 0, 3, 15))
        #: The most messages that arrive without another event between them.
        self._burst = choice((1, 1, 3, 20))
        self._partition_probability = choice((0, 0.5, 0.9))
        self._election_probability = choice((0, 0.3, 0.8))
        self._loss_probability = choice((0, 0.5, 1))
        self._slowness_probability = choice(SLOWNESS_PROBABILITIES)
        self._segment_count = choice(SEGMENT_COUNTS)
        self._events = self._draw_events()
        event_weight = sum(weight for _, weight in self._events)
        self._delivery_weight = 1 + int(event_weight * choice((0.5, 1, 3)))

    def run(self) -> None:
        plan = self.plan
        choice = self.random.choice
        if choice((True, True, False)):
            plan.campaign(choice(plan.nodes), plan.nodes)
        if choice((True, False, False, False)):
            plan.exchange(plan.nodes)
            plan.add(ops.slow_types(50))
        count = self._segment_count
        segments = [plan.as_one_op(self._add_segment) for _ in range(min(count, DISTINCT_SEGMENTS))]
        plan.add(ops.mix([(segment, 1) for segment in segments], count))

    def _draw_events(self) -> list[tuple[Op, int]]:
        plan = self.plan
        roles = self.roles
        choice = self.random.choice
        nodes = plan.nodes
        late = plan.delivery(nodes, nodes, count=1, reorder=100, age=choice((1, 1, 2, 4)))
        weighted = [
            (ops.fire(roles.elections, nodes), choice((0, 1, 1, 3, 10))),
            (ops.reboot(nodes, wipes=plan.chance(WIPE_PROBABILITY)), choice(RARE)),
            (late, choice(OCCASIONAL)),
        ]
        for family in roles.by_family(roles.periodic):
            weighted.append((ops.fire(family, nodes), choice(COMMON)))
        for family in roles.by_family(sorted({*roles.writes, *roles.updates, *roles.reads})):
            weighted.append((ops.fire(plan.on_own_key(family), nodes), choice((0, 3, 3, 10))))
        for family in roles.by_family(roles.admin_events):
            weighted.append((ops.fire(family, nodes), choice(OCCASIONAL)))
        return weighted

    def _add_segment(self) -> None:
        plan = self.plan
        choice = self.random.choice
        links = self._draw_links()
        if plan.chance(self._slowness_probability):
            plan.slow_down(choice(plan.nodes))
        elif plan.chance(self._slowness_probability):
            plan.work_promptly()
        if plan.chance(self._election_probability):
            majority = min(links[0], key=len)
            plan.campaign(choice(majority), majority)
        weighted = [*self._events]
        for senders, receivers in links:
            op = plan.delivery(senders, receivers, count=self._burst, delay=self._delay_percentage)
            weighted.append((op, self._delivery_weight))
        plan.add(ops.mix(weighted, choice(SEGMENT_LENGTHS)))
        if plan.chance(LOOKS_PER_WALK / self._segment_count):
            plan.add(ops.look())
        if plan.chance(self._loss_probability):
            plan.hold_all()

    def _draw_links(self) -> list[tuple[Nodes, Nodes]]:
        """Pairs of senders and their receivers. The first pair connects a majority."""
        nodes = self.plan.nodes
        quorum_size = self.roles.table.quorum_size
        if len(nodes) == quorum_size or not self.plan.chance(self._partition_probability):
            return [(nodes, nodes)]
        shuffled = self.random.sample(nodes, len(nodes))
        size = self.random.choice((quorum_size, quorum_size, len(nodes) - 1))
        majority = shuffled[:size]
        minority = shuffled[size:]
        if self.plan.chance(ONE_WAY_PROBABILITY):
            return [self.random.choice(((majority, nodes), (nodes, majority)))]
        return [(majority, majority), (minority, minority)]
