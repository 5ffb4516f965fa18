"""Runs `--search hunt`: decides when the hunt ends, and reports its earliest findings.

`team.py` divides the walks among processes. A finding waits in `queue.py` until all earlier
walks are done, and this process then takes its walk again, so no result depends on the workers.
The exception is a suspicion that resembles an earlier one; see `search/hunt/sampling/triage.py`.
"""

from collections.abc import Sequence
from contextlib import ExitStack
from functools import partial
from math import inf
from time import monotonic
from typing import Any

import attrs

from splitbrain.checks.execution.engines import SearchResult
from splitbrain.checks.execution.task import Task
from splitbrain.checks.field_watch import FieldWatch
from splitbrain.checks.hunt_runner.findings import Findings
from splitbrain.checks.hunt_runner.groups import grouped
from splitbrain.checks.hunt_runner.queue import FindingQueue
from splitbrain.checks.hunt_runner.replays import SavedRunReplays
from splitbrain.checks.hunt_runner.summary import NO_FAILOVER, HuntSummary
from splitbrain.checks.hunt_runner.team import HuntTeam
from splitbrain.checks.hunt_runner.unevaluated import unevaluated
from splitbrain.checks.hunt_runner.workers import HuntJob
from splitbrain.checks.plan import Plan
from splitbrain.loading.fingerprint import fingerprint
from splitbrain.search.api import ENDLESS, HUNTING, Counts, Exploration
from splitbrain.search.hunt.goals import with_goals
from splitbrain.search.hunt.hunter import Hunter
from splitbrain.search.hunt.modes import Mode
from splitbrain.search.hunt.self_test import SelfTest
from splitbrain.search.hunt.testbeds import Testbed
from splitbrain.search.reductions.verified import has_users_code
from splitbrain.search.runs import Run
from splitbrain.search.side_hunt.schedule import with_findings
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import run_until_stopped
from splitbrain.spec.properties import Property
from splitbrain.spec.real_code.panics import no_panic

#: This process hunts alone at first, because many hunts end before a worker has started.
ALONE_SECONDS = 1.0
#: The walks beyond its limit that a hunt may take until it has exercised the code.
MAX_FURTHER_WALKS = 300
FURTHER_WALKS_AT_ONCE = 10
#: The most combinations of settings whose calls are watched.
WATCHED_TESTBEDS = 8
HUNG_WORKER = "a worker did not finish its last walk, so the code may hang"


def hunt(
    plan: Plan,
    task: Task,
    wanted: Sequence[Property],
    depth: int | None,
    mode: Mode,
    goals: tuple[str, ...] = (),
) -> SearchResult:
    """Walk until a limit or, as the request says, until a finding.

    Args:
        goals: See `with_goals`.
    """
    begun = monotonic()
    # Every walk looks for panics.
    wanted = [prop for prop in wanted if prop is not no_panic(prop.name)]
    if not mode.restarts_walks:
        wanted = [prop for prop in wanted if not prop.is_progress]
    watch = FieldWatch()
    wanted = watch.watching(with_goals(wanted, goals))
    coordinator = _Coordinator(plan, task, wanted, depth, mode, goals)
    stopped = run_until_stopped(coordinator.run)
    if stopped and stopped.kind == "time" and coordinator.team.has_hung_worker:
        stopped = attrs.evolve(stopped, during=stopped.during or HUNG_WORKER)
    if stopped and stopped.kind in ("time", "walks") and not stopped.during:
        stopped = run_until_stopped(coordinator.watch_calls) or stopped
    task.meter.work = coordinator.statistics.work
    watch.changed |= coordinator.team.changed_fields
    watch.record(task.meter)

    own_names = {prop.name for prop in plan.protocol.properties}
    properties, findings = coordinator.findings.for_report(tuple(task.properties), own_names)
    monitor = task._replace(properties=properties).monitor()
    monitor.non_vacuous |= coordinator.statistics.evaluated
    summary = coordinator.summary(stopped)
    outcome = summary.outcome(list(unevaluated(monitor)))
    if mode.has_live_nodes:
        outcome = outcome._replace(groups=grouped(findings))
    exploration = Exploration(
        coordinator.counts(),
        stopped,
        seconds=monotonic() - begun,
        runs={},
        notes=tuple(summary.notes(findings)),
        hunt=outcome,
    )
    exploration = with_findings(exploration, monitor, findings)
    return SearchResult(exploration, monitor, "reference", 1 + len(coordinator.team.workers))


class _Coordinator:
    """The main process of a hunt, which also takes walks itself."""

    def __init__(
        self,
        plan: Plan,
        task: Task,
        wanted: Sequence[Property],
        depth: int | None,
        mode: Mode,
        goals: tuple[str, ...] = (),
    ) -> None:
        self._plan = plan
        self._task = task
        self._request = task.request
        self._wanted = wanted
        self._goals = goals
        self._depth = depth
        self._mode = mode
        self._hunter = Hunter(
            self._new_system, wanted, self._request.seed, depth, mode, plan.options
        )
        self._hunter.sampler.must_stop = task.watchdog.stop_reason
        self._hunter.must_stop = self._must_stop_restarts
        self._hunter.before_renewal = self.watch_calls
        self._is_watched = False
        self._hunter.is_claimed = plan.is_claimed
        self._hunter.has_walk_limit = self._request.limits.walks != ENDLESS
        #: The sums over all processes.
        self.statistics = self._hunter.statistics
        self.findings = Findings(task.watchdog, self._shortening_seconds())
        self._queue = FindingQueue(
            self._hunter,
            self.findings,
            wanted,
            goals=goals,
            mode=mode,
            until=self._request.until,
            model_name=type(plan.protocol).__name__,
        )
        names = [prop.name for prop in wanted]
        self.team = HuntTeam(
            self._hunter, self._queue, names, task.watchdog, self._request.limits.walks
        )
        self._replays = SavedRunReplays(self._hunter, self._queue)
        self._self_test = SelfTest()
        self._can_share = mode.has_workers and plan.can_share_walks
        # It is taken before the first walk, in which real code may change its global variables.
        self._fingerprint = fingerprint(attrs.evolve(plan.protocol)) if self._can_share else None

    def _new_system(self, **settings: Any) -> System:
        plan = self._plan
        if settings:
            system = attrs.evolve(plan, protocol=plan.subject.with_parameters(settings)).system()
        else:
            system = plan.for_single_runs().system()
        system.watchdog = self._task.watchdog
        return system

    def _shortening_seconds(self) -> float:
        limit = self._request.limits.seconds
        share = self._mode.shortening_share
        if limit is None or share is None:
            return inf
        return share * limit

    def run(self) -> StopReason:
        """Hunt, and return the reason for stopping."""
        if self._mode.tests_adapter:
            self._self_test.run_without_faults(self._hunter.testbed({}).system)
            self._hunter.sampler.warn = partial(self._self_test.warn, "plans")
            self._hunter.after_walk = self._examine_walk
        self._replays.replay_all(self._plan.saved_runs)
        if self.findings:
            self.findings.continue_shortening()
            return StopReason("violated")
        with ExitStack() as stack:
            stopped = self._walk_until_stopped(stack)
        if stopped.kind == "time":
            # These findings count although an earlier walk might still have replaced them.
            stopped = self._queue.accept_before(self.team.max_walks) or stopped
        self.findings.finish_shortening()
        return stopped

    def watch_calls(self) -> None:
        """Once, raise ModelError for a mistake in the user's code that would hide a violation."""
        plan = self._plan
        if self._is_watched or self.findings:
            return
        self._is_watched = True
        if not has_users_code(plan.protocol, plan.properties):
            return
        # Imported late, because shipped models need no parser.
        from splitbrain.checks.watch.calls import Record, watch_calls

        testbeds = self._hunter.testbeds_with_calls()[:WATCHED_TESTBEDS]
        records = [Record(each.system, each.watcher.monitor, plan.properties) for each in testbeds]
        watch_calls(records, is_sample=True)

    def _walk_until_stopped(self, stack: ExitStack) -> StopReason:
        watchdog = self._task.watchdog
        share_at = monotonic() + ALONE_SECONDS if self._can_share else inf
        while not (stopped := watchdog.stop_reason()):
            if monotonic() >= share_at:
                share_at = inf
                self.team.start_workers(
                    stack, self._job(), self._fingerprint, self._request.workers
                )
            first_unfinished = self.team.advance()
            if stopped := self._queue.accept_before(first_unfinished):
                return stopped
            if first_unfinished == self.team.max_walks and not self._allow_further_walks():
                return StopReason("walks", self.team.max_walks)
            if self._has_spent_work():
                return StopReason("walks", first_unfinished)
            if 0 < watchdog.seconds_left() <= self.findings.reserved_seconds:
                self.findings.finish_shortening()
            self._task.meter.show(self.counts())
        return stopped

    def _has_spent_work(self, unfinished_work: int = 0) -> bool:
        """Whether a limit on work is reached. Only without workers is that always at the same walk."""
        limit = self._request.limits.work
        if limit is None:
            return False
        return self.statistics.work + unfinished_work >= limit

    def _must_stop_restarts(self, work: int) -> bool:
        self._task.meter.show(self.counts())
        return bool(self._task.watchdog.stop_reason()) or self._has_spent_work(work)

    def _allow_further_walks(self) -> bool:
        """Raise the limit if a few walks may have lacked evidence by chance. Returns whether it has."""
        further = self.team.max_walks - self._request.limits.walks
        if not self._request.seeks_evidence or self.findings or further >= MAX_FURTHER_WALKS:
            return False
        monitor = self._task.monitor()
        monitor.non_vacuous |= self.statistics.evaluated
        summary = self.summary(None)
        lacks_evidence = any(summary.missing_evidence()) or any(unevaluated(monitor))
        lacks_evidence |= summary.untested_failover() == NO_FAILOVER
        if not lacks_evidence or any(summary.lasting_gaps()):
            return False
        self.team.max_walks += FURTHER_WALKS_AT_ONCE
        return True

    def _examine_walk(self, testbed: Testbed, run: Run) -> None:
        new_system = partial(self._new_system, **testbed.settings)
        self._self_test.examine_walk(testbed.system, run, new_system)

    def _job(self) -> HuntJob:
        """What a worker needs to take the same walks."""
        plan = self._plan
        return HuntJob(
            # A copy has no driver and no caches, which cannot be sent.
            protocol=attrs.evolve(plan.protocol),
            harness=plan.subject.harness,
            environment=plan.environment,
            properties=plan.properties,
            wanted=[prop.name for prop in self._wanted],
            options=plan.options,
            baseline=self._hunter.baseline,
            seed=self._request.seed,
            depth=self._depth,
            mode=self._mode,
            has_walk_limit=self._hunter.has_walk_limit,
            goals=self._goals,
        )

    def counts(self) -> Counts:
        """The statistics in the form that all searches have."""
        statistics = self.statistics
        return Counts(
            transitions=statistics.coverage.total(),
            depth=statistics.longest_run,
            coverage=dict.fromkeys(self._task.coverage, 0) | statistics.coverage,
            walks=statistics.walks,
            views=len(statistics.local_states),
            tallies=dict(statistics.tallies),
            phase=HUNTING,
            violated=bool(self.findings),
        )

    def summary(self, stopped: StopReason | None) -> HuntSummary:
        """The source of the report's notes."""
        return HuntSummary(
            plan=self._plan,
            system=self._task.system,
            stopped=stopped,
            statistics=self.statistics,
            self_test=self._self_test,
            mode=self._mode,
            lacked_time=self.findings.lacked_time,
            unrepeated=list(self._queue.unrepeated.values()),
            confirmed_names=set(self.findings),
            unexamined=self._queue.unexamined(self.team.max_walks),
            goals=self._goals,
            further_walks=self.team.max_walks - self._request.limits.walks,
            unfollowed=self._replays.unfollowed,
            accepted=len(self._hunter.baseline.signatures),
            notes_on_saved_runs=self._replays.notes,
        )
