"""The recovery phase of a sampled walk, as plans. It is a filter for `../recovery/`, which decides.

It has the same endings and stages, but elects a leader at once, and reads the views only now and then.
"""

from random import Random
from typing import Any

from splitbrain.search.hunt.plans import ops
from splitbrain.search.hunt.plans.builder import PlanBuilder
from splitbrain.search.hunt.plans.ops import Until
from splitbrain.search.hunt.plans.roles import EventRoles
from splitbrain.search.hunt.recovery import progress
from splitbrain.search.hunt.recovery.endings import Ending, choose_ending, majorities
from splitbrain.search.hunt.recovery.membership import Membership
from splitbrain.search.hunt.sampling.sampled_walk import SampledWalk, budgets_of, rebooted_nodes
from splitbrain.search.hunt.view_fields import (
    last_entry,
    latest_leader,
    leads,
    log,
    may_follow,
    term,
    version,
)
from splitbrain.semantics.calls.invoke import call
from splitbrain.spec.real_code.recovery import needs_leader

#: The rounds before each reading of the views. After the last, the cluster is suspect.
ROUNDS_BEFORE_LOOKS = (1, 1, 1, 1, 1, 2, 2, 3, 4, 6, 8, 12, 16)
#: A brief phase has this many of those looks.
BRIEF_LOOKS = 9


def draw_ending(walk: SampledWalk, roles: EventRoles, random: Random) -> Ending:
    """An ending within the budgets that the walk has left."""
    system = roles.system
    nodes = range(len(system.ids))
    crashes: Any = system.environment.budget.crashes
    crashes_left = crashes - len(rebooted_nodes(walk.trail))
    cores = [
        core
        for core in majorities(system, nodes, walk.views)
        if len(nodes) - len(core) <= crashes_left
    ]
    losses = (False, True) if budgets_of(system)["drops"] else (False,)
    possible = [Ending(core, loses_messages) for core in cores for loses_messages in losses]
    return choose_ending(possible, walk.views, random)


class QuickRecovery:
    """One phase. It depends only on the walk and the ending."""

    def __init__(self, walk: SampledWalk, roles: EventRoles, ending: Ending) -> None:
        assert roles.system.subject.recovery
        self._recovery = roles.system.subject.recovery
        self._walk = walk
        self._roles = roles
        self._ending = ending
        self._core = list(ending.core)
        self._plan = PlanBuilder(walk, roles, Random(0))
        self._plan.network.clear()
        self._membership = Membership(self._plan)
        self._leadership: tuple[int, int] | None = None
        #: The leader's version at the previous look. It may keep committing entries of its own.
        self._idle_version: int | None = None
        self._has_caught_up = "catch_up" in self._recovery.waive
        self._has_met_goal = self._recovery.goal is None
        #: The greatest index that does not contain the write, once that is submitted.
        self._base_index: int | None = None
        self._history_length = 0
        self._has_read = False
        #: The last index at the first look, and the sum of the nodes' indexes up to there.
        self._backlog_index = 0
        self._replicated = 0
        self._look_count = 0
        self._campaign_count = 0

    def missing_stage(self, *, is_brief: bool = False) -> str:
        """Run the phase. Returns "" unless a quorum seems to be stuck. Raises WalkEndedError."""
        plan = self._plan
        core = self._core
        lost = budgets_of(plan.system)["drops"] if self._ending.loses_messages else 0
        plan.add(ops.lift_limits(), ops.slow_types(0), ops.prompt([], plan.nodes))
        plan.hold_all()
        plan.add(ops.release(core, core, skipped=lost), ops.prompt(self._roles.background, core))
        plan.exchange(core)
        if latest_leader(self._walk.views, core) is None:
            # This saves a look. The messages in flight may still have elected a leader.
            plan.add(ops.repeat([plan.as_one_op(self._campaign)], until=Until("leads", core)))
        round = [ops.fire_all(self._roles.periodic, core), plan.delivery(core, core)]
        stage = ""
        for count in ROUNDS_BEFORE_LOOKS[: BRIEF_LOOKS if is_brief else None]:
            plan.add(ops.repeat(round, count))
            if not self._membership.is_quorum(core):
                return ""
            self._look_count += 1
            stage = self._advance()
            if not stage or self._is_working_off_backlog(stage):
                return ""
        return stage

    def _is_working_off_backlog(self, stage: str) -> bool:
        """Whether a long phase still replicates old entries. Its end would take many more steps."""
        views = [self._walk.views[node] for node in self._core]
        if not self._backlog_index:
            self._backlog_index = max(max(len(log(view)), version(view)) for view in views)
        indexes = [index for view in views for index in (len(log(view)), version(view))]
        before = self._replicated
        self._replicated = sum(min(index, self._backlog_index) for index in indexes)
        needs_entries = stage in (progress.CATCH_UP, progress.COMMIT, progress.APPLY)
        return needs_entries and self._look_count >= BRIEF_LOOKS and self._replicated > before

    def _advance(self) -> str:
        """Return the first stage that is not reached, and add the ops that may reach it."""
        recovery = self._recovery
        if not needs_leader(recovery):
            return self._check_goal()
        leader = self._agreed_leader()
        if leader is None:
            return progress.LEADER
        if not recovery.write:
            return self._check_goal()
        leadership = (leader, term(self._walk.views[leader]))
        if leadership != self._leadership:
            self._leadership = leadership
            self._base_index = None
            self._has_read = False
            self._history_length = len(self._walk.history)
        learners = self._membership.declared_learners(leader) or ()
        named = {leader, *self._membership.voters(leader), *learners}
        members = [node for node in self._core if node in named]
        if stage := self._check_catch_up(leader, members):
            return stage
        stage = self._check_write(leader, members) or self._check_goal()
        if not self._has_met_goal:
            return stage
        # The reads share a request to the driver with the write.
        read_stage = self._check_reads(leader, members)
        return stage or read_stage

    def _agreed_leader(self) -> int | None:
        """If there is none, this adds an election."""
        plan = self._plan
        views = plan.views()
        leader = latest_leader(views, self._core)
        if leader is None:
            self._campaign()
            return None
        voters = self._membership.voters(leader).intersection(self._core) - {leader}
        dissenters = [node for node in sorted(voters) if not self._follows(node, leader)]
        if not dissenters:
            return leader
        if self._look_count > 1:
            plan.fire(self._roles.elections, *dissenters)
            plan.exchange(self._core)
        return None

    def _campaign(self) -> None:
        """The nodes take turns, beginning with the newest log."""
        views = self._walk.views
        candidates = sorted(self._core, key=lambda node: last_entry(views[node]), reverse=True)
        self._plan.campaign(candidates[self._campaign_count % len(candidates)], self._core)
        self._plan.exchange(self._core)
        self._campaign_count += 1

    def _follows(self, node: int, leader: int) -> bool:
        view = self._walk.views[node]
        if leads(view) or term(view) != term(self._walk.views[leader]):
            return False
        return may_follow(view, self._plan.system.ids[leader])

    def _check_catch_up(self, leader: int, members: list[int]) -> str:
        views = self._walk.views
        target = self._idle_version or version(views[leader])
        self._idle_version = version(views[leader])
        self._has_caught_up |= all(version(views[node]) >= target for node in members)
        return "" if self._has_caught_up else progress.CATCH_UP

    def _check_write(self, leader: int, members: list[int]) -> str:
        if "write" in self._recovery.waive:
            return ""
        views = self._walk.views
        versions = [version(views[node]) for node in members]
        is_first = self._base_index is None
        if self._base_index is None:
            self._base_index = max(len(log(views[leader])), *versions)
        outcomes = self._outcomes(leader, self._roles.writes)
        if max(versions) <= self._base_index:
            stage = progress.COMMIT
        elif min(versions) <= self._base_index:
            # Another write might repair the node that lacks this one.
            return progress.APPLY
        elif outcomes and "done" not in outcomes and "answer" not in self._recovery.waive:
            stage = progress.ANSWER
        else:
            return ""
        if is_first or self._is_retry_due():
            self._submit(self._roles.writes, leader)
        return stage

    def _check_goal(self) -> str:
        if self._recovery.goal and not self._has_met_goal:
            views = tuple(self._walk.views[node] for node in self._core)
            result = call(self._recovery.goal, views)
            self._has_met_goal = bool(result) and not isinstance(result, str)
        return "" if self._has_met_goal else progress.GOAL

    def _check_reads(self, leader: int, members: list[int]) -> str:
        roles = self._roles
        reads = roles.reads
        if self._recovery.read:
            reads = roles.indexes(
                e for e in roles.table.requests if e.family == self._recovery.read
            )
        if not reads or "read" in self._recovery.waive:
            return ""
        stage = ""
        for node in members:
            outcomes = self._outcomes(node, reads)
            # A follower may redirect its clients, and any node may disable reads.
            sufficient = {"done"} if node == leader else {"done", "refused"}
            if self._has_read and (not outcomes or outcomes & sufficient):
                continue
            stage = progress.READ
            if not self._has_read or self._is_retry_due():
                self._submit(reads, node)
        self._has_read = True
        return stage

    def _is_retry_due(self) -> bool:
        return self._look_count % 2 == 0

    def _submit(self, requests: list[int], node: int) -> None:
        self._plan.fire(requests, node)
        self._plan.exchange(self._core)

    def _outcomes(self, node: int, requests: list[int]) -> set[str]:
        """Those of the operations that a node has received under the current leader."""
        id = self._plan.system.ids[node]
        names = {self._roles.table.events[index].family for index in requests}
        recent = self._walk.history[self._history_length :]
        events = [event for event in recent if event.node == id and event.name in names]
        numbers = {event.number for event in events if event.outcome == "called"}
        return {event.outcome for event in events if event.number in numbers}
