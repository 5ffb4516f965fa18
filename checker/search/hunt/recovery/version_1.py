"""The recovery phase of 0.5.0, with which its stored traces replay. No hunt uses it.

It may exceed the budgets, has no idle stage and no read, and takes any new entry for its write.
"""

from splitbrain.search.hunt.recovery.endings import Ending, possible_cores
from splitbrain.search.hunt.recovery.membership import Membership
from splitbrain.search.hunt.recovery.phase import Phase
from splitbrain.search.hunt.recovery.progress import (
    ACCEPT,
    APPLY,
    COMMIT,
    GOAL,
    LEADER,
    Progress,
    last_index,
    version,
)
from splitbrain.search.hunt.recovery.requests import RETRY_ROUNDS
from splitbrain.search.hunt.recovery.rounds import Rounds
from splitbrain.semantics.calls.invoke import call
from splitbrain.semantics.network import Flight
from splitbrain.semantics.shares import process_share
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.real_code.recovery import needs_leader


def endings_v1(system: System, state: ClusterState) -> list[Ending]:
    """The endings by the kinds of faults in the scope, however many the run has used."""
    budget = system.environment.budget
    available = [
        node
        for node, id in enumerate(system.ids)
        if id not in state.world.down
        or (budget.restarts and process_share(budget.restarts, id) is not None)
    ]
    losses = [False, True] if budget.drops or system.environment.network == "set" else [False]
    cores = possible_cores(system, state, available)
    return [Ending(core, loses_messages) for core in cores for loses_messages in losses]


class _ProgressV1(Progress):
    def __init__(self, rounds: Rounds, membership: Membership) -> None:
        super().__init__(rounds, membership)
        #: The leader that has accepted the write, and its term.
        self._writer: tuple[int, int] | None = None
        self._base_index = 0
        self._retry_round = 0

    def missing_stage(self, round: int) -> str:
        if needs_leader(self.recovery):
            leader = self.agreed_leader()
            if leader is None:
                return LEADER
            if self.recovery.write and (stage := self._missing_write_stage(leader, round)):
                return stage
        goal = self.recovery.goal
        if goal and call(goal, self.core_views()) is not True:
            return GOAL
        return ""

    def _missing_write_stage(self, leader: int, round: int) -> str:
        leadership = (leader, self.term(leader))
        members = [leader, *self.membership.voters(leader).intersection(self.rounds.group)]
        is_new_leader = self._writer != leadership
        is_overdue = round >= self._retry_round and not any(self._have_applied(members))
        if is_new_leader or is_overdue:
            base_index = last_index(self.rounds, leader, members)
            if self.rounds.fire_one([self.recovery.write], [leader]) is not None:
                if is_new_leader:
                    self._base_index = base_index
                self._writer = leadership
                self._retry_round = round + RETRY_ROUNDS
                self.rounds.deliver()
        if self._writer != leadership:
            return ACCEPT
        applied = self._have_applied(members)
        if all(applied):
            return ""
        return APPLY if any(applied) else COMMIT

    def _have_applied(self, members: list[int]) -> list[bool]:
        return [version(self.rounds, node) > self._base_index for node in members]


class PhaseV1(Phase):
    """It loses all messages or none, and tries one timing."""

    progress_class = _ProgressV1
    max_steps_per_node_round = 30

    def initial_messages(self, state: ClusterState) -> Flight:
        return () if self.ending.loses_messages else state.flight

    def has_quorum(self) -> bool:
        core = self.ending.core
        return all(self.membership.has_majority(core, node) for node in core)

    def ends_with_other_timings(self) -> bool:
        return False

    def describe_losses(self) -> str:
        return "the messages in flight were lost"
