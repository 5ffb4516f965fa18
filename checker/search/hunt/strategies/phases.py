"""A strategy that varies whole rounds of a protocol instead of single deliveries.

Uniform choices rarely complete two quorums in a large cluster. A *phase* therefore disturbs one node
with a timeout, request or fault, forms a group around it, usually a bare quorum, and lets that group
settle (Drăgoi et al., OOPSLA 2020).
"""

from splitbrain.search.hunt.events import HuntEvent
from splitbrain.search.hunt.scheduler import Extent, Scheduler
from splitbrain.search.hunt.strategies.base import StepStrategy

#: A walk ends after this many consecutive phases without a disturbance. One with steps counts half.
MAX_IDLE_PHASES = 2
#: The most consecutive phases that are undone.
MAX_ROLLBACKS = 4
#: The probability that a phase has a disturbance. The others only deliver old messages to a new group.
DISTURBANCE_PROBABILITY = 0.9
#: The probability that a partial phase withholds one type of message, as if a stage had failed.
WITHHOLD_TYPE_PROBABILITY = 0.15
#: The probability that a partial phase counts steps instead of hops, which also interrupts polls.
COUNT_STEPS_PROBABILITY = 0.25
MAX_PARTIAL_STEPS_PER_NODE = 6
#: The shares of a group that miss the last hop, so that a broadcast reaches all, most or few.
MISSED_SHARES = (0, 0.4, 0.7)
#: The hops of a partial phase. Two complete an election, and the third is the leader's first message.
PARTIAL_HOPS = (0, 1, 2, 2, 3, 3, 4)


class Phases(StepStrategy):
    """Runs phases until no disturbance is possible any more."""

    def __init__(self, scheduler: Scheduler) -> None:
        super().__init__(scheduler)
        if scheduler.swarm.reboot_probability == 1:
            # The reboots between phases need the whole budget.
            for event in self.table.faults("crash", "restart"):
                self.scheduler.remaining_quotas[event] = 0

    def run(self) -> None:
        walk = self.walk
        scheduler = self.scheduler
        idle_phases = 0.0
        rollbacks = 0
        while idle_phases < MAX_IDLE_PHASES:
            savepoint = walk.savepoint()
            steps_before = walk.steps_taken
            group_before = self.scheduler.group
            node_before = scheduler.last_disturbed
            quotas_before = dict(scheduler.remaining_quotas)

            was_useful = self._run_phase()

            if scheduler.remaining_quotas != quotas_before:
                idle_phases = 0
            elif walk.steps_taken > steps_before:
                idle_phases += 0.5
            else:
                idle_phases += 1

            # A failed election has spent one of the few terms of the scope.
            may_roll_back = not was_useful and rollbacks < MAX_ROLLBACKS
            if may_roll_back and walk.chance(self.scheduler.swarm.rollback_probability):
                walk.roll_back(savepoint)
                self.scheduler.group = group_before
                scheduler.last_disturbed = node_before
                scheduler.remaining_quotas = quotas_before
                rollbacks += 1
            else:
                rollbacks = 0
        self.maybe_reunite()

    def _run_phase(self) -> bool:
        """Returns False if a timeout or request reached no quorum although it was not interrupted."""
        walk = self.walk
        swarm = self.scheduler.swarm
        since_step = walk.next_step if walk.chance(swarm.skip_old_messages_probability) else 0
        event = None
        if walk.chance(DISTURBANCE_PROBABILITY):
            event = self.scheduler.disturb(walk.nodes)
        self._change_group(event)

        is_partial = walk.chance(swarm.partial_phase_probability)
        extent = self._partial_extent(since_step) if is_partial else Extent(since_step)
        if event is None or event.is_fault:
            self.scheduler.settle(extent)
        else:
            reached_quorum = self._settle_or_retry(event, extent)
            if not reached_quorum and not is_partial:
                return False

        while walk.chance(swarm.further_disturbance_probability):
            if not self.scheduler.disturb(self.scheduler.group):
                break
            self.scheduler.settle(extent)
        return True

    def _change_group(self, disturbance: HuntEvent | None) -> None:
        scheduler = self.scheduler
        previous_group = scheduler.group
        disturbed = self.scheduler.last_disturbed
        if scheduler.swarm.uses_whole_cluster:
            scheduler.group = self.walk.nodes
        else:
            scheduler.group = scheduler.draw_group(around=disturbed if disturbance else None)
        scheduler.maybe_reboot_overlap(previous_group, sparing=disturbed)

    def _settle_or_retry(self, event: HuntEvent, extent: Extent) -> bool:
        """Returns whether enough steps followed the event for a quorum to have taken part."""
        walk = self.walk
        needed_steps = self.table.quorum_size - 1
        first_step = walk.next_step
        self.scheduler.settle(extent)
        if walk.next_step - first_step >= needed_steps:
            return True
        # A candidate whose term was already taken succeeds with its next one.
        if walk.chance(self.scheduler.swarm.retry_probability):
            if self.scheduler.attempt(event, self.scheduler.last_disturbed):
                first_step = walk.next_step
            self.scheduler.settle(extent)
        return walk.next_step - first_step >= needed_steps

    def _partial_extent(self, since_step: int) -> Extent:
        group = self.scheduler.group
        message_types = self.table.message_types
        if message_types and self.walk.chance(WITHHOLD_TYPE_PROBABILITY):
            return Extent(since_step, withheld_type=self.random.choice(message_types))
        if not message_types or self.walk.chance(COUNT_STEPS_PROBABILITY):
            steps = self.random.randrange(MAX_PARTIAL_STEPS_PER_NODE * len(group))
            return Extent(since_step, max_steps=steps)
        missed_share = self.random.choice(MISSED_SHARES)
        missed = frozenset(node for node in group if self.walk.chance(missed_share))
        return Extent(since_step, max_hops=self.random.choice(PARTIAL_HOPS), miss_last_hop=missed)
