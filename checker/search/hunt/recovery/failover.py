"""Continues a recovery phase without the leader that it has established.

Few walks end with a leader that all nodes follow, and none does if an election needs many ticks.
"""

from collections.abc import Container

from splitbrain.search.hunt.recovery.endings import Ending, can_stop_leader
from splitbrain.search.hunt.recovery.failover_scope import FAILOVER_VERSION, needs_every_node
from splitbrain.search.hunt.recovery.phase import Phase, Stall
from splitbrain.search.hunt.walk import WalkEndedError
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System

#: The rounds of heartbeats before the leader stops. A node that has never heard of it could elect
#: another without noticing any failure.
SETTLING_ROUNDS = 3


class _PhaseWithoutLeader(Phase):
    title = "recovery from a crash of the leader"
    is_failover = True

    def describe_stopped(self) -> str:
        return f"the cluster had recovered, but its leader crashed and {super().describe_stopped()}"


class FailoverPhase(Phase):
    """A phase whose core, once it has recovered, must do so again without its leader."""

    def __init__(
        self,
        system: System,
        state: ClusterState,
        ending: Ending,
        known_failures: Container[str] = (),
    ) -> None:
        """known_failures: the `known_groups` of the phase without the leader."""
        super().__init__(system, state, ending)
        self._end_of_walk = state
        self._known_failures = known_failures
        #: Whether a phase without the leader has had a result.
        self.has_tested_failover = False

    def run(self, known_groups: Container[str] = (), is_brief: bool = False) -> Stall | None:
        stall = super().run(known_groups, is_brief)
        if stall is None and self.has_recovered and self._is_failover_due():
            stall = self._fail_over(is_brief)
            self.has_recovered = stall is None
        return stall

    def _is_failover_due(self) -> bool:
        system = self.system
        # A failover doubles the cost of a phase, so only one ending of each core has it.
        if system.subject.harness.recovery < FAILOVER_VERSION or self.ending.loses_messages:
            return False
        has_spare_node = 2 * (len(self.ending.core) - 1) > len(system.ids)
        return has_spare_node and not needs_every_node(system, system.views(self._end_of_walk))

    def _fail_over(self, is_brief: bool) -> Stall | None:
        try:
            for _ in range(SETTLING_ROUNDS):
                self._begin_round()
                self._rounds.tick()
        except WalkEndedError:
            if self._panicked is None:
                return None
            return self._panic_stall(self._panicked)._replace(is_in_failover=True)
        leader = self._progress.agreed_leader()
        if leader is None or not can_stop_leader(
            self.system, self._end_of_walk, self.ending, leader
        ):
            return None
        survivors = tuple(node for node in self.ending.core if node != leader)
        ending = Ending(survivors, loses_messages=False)
        second = _PhaseWithoutLeader(self.system, self.walk.state, ending)
        stall = second.run(self._known_failures, is_brief)
        self.walk.steps_taken += second.walk.steps_taken
        self.has_tested_failover = second.has_recovered or stall is not None
        if stall is None:
            return None
        # The first recovery precedes round 1, as the restarts of any phase do.
        earlier_steps = len(self.walk.run) - 1
        return stall._replace(
            ending=self.ending,
            run=(*self.walk.run, *stall.run[1:]),
            round_starts=[earlier_steps + step for step in stall.round_starts],
            is_in_failover=True,
        )
