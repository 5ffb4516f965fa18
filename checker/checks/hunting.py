"""Runs `--search hunt`: divides the walks among processes, and reports the earliest findings.

Each process takes the walks whose numbers have one remainder. A finding counts once all earlier walks
are done, and this process then takes its walk again, so no result depends on the number of workers.
The exception is a suspicion that resembles an earlier one; see `search/hunt/sampling/triage.py`.
"""

import sys
from collections import defaultdict
from collections.abc import Sequence
from contextlib import ExitStack
from functools import partial
from math import inf
from time import monotonic
from typing import Any

import attrs

from splitbrain.checks.engines import SearchResult
from splitbrain.checks.hunt_findings import Findings, unrepeated_finding
from splitbrain.checks.hunt_groups import grouped
from splitbrain.checks.hunt_summary import NO_FAILOVER, HuntSummary
from splitbrain.checks.hunt_workers import REPORT_INTERVAL_SECONDS, SILENT_SECONDS, Job, Worker
from splitbrain.checks.plan import Plan
from splitbrain.checks.task import Task
from splitbrain.checks.unevaluated import unevaluated
from splitbrain.errors import ModelError
from splitbrain.loading.transfer import TransferError
from splitbrain.search.api import ENDLESS, HUNTING, Counts, Exploration
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.hunt.baseline import Baseline
from splitbrain.search.hunt.causes import Sighting
from splitbrain.search.hunt.findings import UnrepeatedError
from splitbrain.search.hunt.goals import with_goals
from splitbrain.search.hunt.hunter import Hunter
from splitbrain.search.hunt.modes import Mode
from splitbrain.search.hunt.saved_runs import ReplayOutcome, replay
from splitbrain.search.hunt.self_test import SelfTest
from splitbrain.search.hunt.statistics import UNREPEATED
from splitbrain.search.hunt.testbeds import Testbed
from splitbrain.search.hunt.trial import Finding
from splitbrain.search.hunt_outcome import SavedRun, Unrepeated
from splitbrain.search.portfolio import with_findings
from splitbrain.search.repeating import FRESH_NODE_TRIES
from splitbrain.search.runs import Run
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import run_until_stopped
from splitbrain.spec.panics import no_panic
from splitbrain.spec.properties import Property
from splitbrain.spec.recovery import RECOVERS, is_stall_group

#: This process hunts alone at first, because many hunts end before a worker has started.
ALONE_SECONDS = 1.0
#: The walks beyond its limit that a hunt may take until it has exercised the code.
MAX_FURTHER_WALKS = 300
FURTHER_WALKS_AT_ONCE = 10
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
    coordinator = _Coordinator(plan, task, with_goals(wanted, goals), depth, mode, goals)
    stopped = run_until_stopped(coordinator.run)
    if stopped and stopped.kind == "time" and coordinator.has_hung_worker:
        stopped = attrs.evolve(stopped, during=stopped.during or HUNG_WORKER)
    task.tally.current_work = coordinator.statistics.work
    task.system.subject.form_evidence.ambiguous |= coordinator.statistics.ambiguous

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
    return SearchResult(exploration, monitor, "reference", 1 + len(coordinator.workers))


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
        self._max_walks = task.request.limits.walks
        self._depth = depth
        self._witness_names = {prop.name for prop in wanted if prop.kind == "reachable"}
        self._mode = mode
        self._hunter = Hunter(
            self._new_system, wanted, self._request.seed, depth, mode, plan.options
        )
        self._hunter.sampler.must_stop = task.watchdog.stop_reason
        self._hunter.must_stop = self._must_stop_restarts
        self._hunter.is_claimed = plan.is_claimed
        self._hunter.has_walk_limit = self._max_walks != ENDLESS
        #: The sums over all processes.
        self.statistics = self._hunter.statistics
        self.findings = Findings(task.watchdog, self._shortening_seconds())
        self.workers: list[Worker] = []
        #: The next walk of each remainder that this process takes.
        self._own_walks = [0]
        self._stride = 1
        #: The findings that wait for earlier walks, by the number of their walk and their name. Each
        #: has the form in which it is reported if its walk does not repeat.
        self._pending: dict[int, dict[str, Unrepeated]] = defaultdict(dict)
        #: The stuck clusters that wait in the same way, by the number of their walk.
        self._sightings: dict[int, Sighting] = {}
        #: The message of a failure in a worker, which may not recur in this process.
        self._worker_failure = ""
        self._unrepeated: dict[str, Unrepeated] = {}
        self._self_test = SelfTest()
        self._notes_on_saved_runs: list[str] = []
        #: A note on each saved run that could not be followed, unless it is accepted.
        self._unfollowed: list[str] = []
        #: The latest walk of each silent worker that this process has taken too.
        self._probed_walks: dict[Worker, int] = {}
        #: Whether a worker has not finished the walk in which the time ended.
        self.has_hung_worker = False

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
        # The whole baseline is needed to decide whether another failure is new.
        others = [saved for saved in self._plan.saved_runs if not self._adds_to_baseline(saved)]
        for saved in others:
            self._replay(saved)
        if self.findings:
            self.findings.continue_shortening()
            return StopReason("violated")
        with ExitStack() as stack:
            stopped = self._walk_until_stopped(stack)
        if stopped.kind == "time":
            # These findings count although an earlier walk might still have replaced them.
            stopped = self._accept_before(self._max_walks) or stopped
        self.findings.finish_shortening()
        return stopped

    def _walk_until_stopped(self, stack: ExitStack) -> StopReason:
        watchdog = self._task.watchdog
        can_share = self._mode.has_workers and self._plan.can_share_walks
        share_at = monotonic() + ALONE_SECONDS if can_share else inf
        while not (stopped := watchdog.stop_reason()):
            if monotonic() >= share_at:
                share_at = inf
                self._start_workers(stack)
            has_walked = self._take_own_walk()
            for worker in self.workers:
                wait_seconds = 0 if has_walked else REPORT_INTERVAL_SECONDS / len(self.workers)
                self._receive(worker, wait_seconds)

            in_workers = [worker.next_walk for worker in self.workers if not worker.has_ended]
            first_unfinished = min(*self._own_walks, *in_workers, self._max_walks)
            if stopped := self._accept_before(first_unfinished):
                return stopped
            if first_unfinished == self._max_walks and not self._allow_further_walks():
                return StopReason("walks", self._max_walks)
            if self._has_spent_work():
                return StopReason("walks", first_unfinished)
            if 0 < watchdog.seconds_left() <= self.findings.reserved_seconds:
                self.findings.finish_shortening()
            if self._task.progress:
                self._task.progress(self.counts())
        return stopped

    def _has_spent_work(self, unfinished_work: int = 0) -> bool:
        """Whether a limit on work is reached. Only without workers is that always at the same walk."""
        limit = self._request.limits.work
        if limit is None:
            return False
        return self.statistics.work + unfinished_work >= limit

    def _must_stop_restarts(self, work: int) -> bool:
        if self._task.progress:
            self._task.progress(self.counts())
        return bool(self._task.watchdog.stop_reason()) or self._has_spent_work(work)

    def _allow_further_walks(self) -> bool:
        """Raise the limit if a few walks may have lacked evidence by chance. Returns whether it has."""
        further = self._max_walks - self._request.limits.walks
        if not self._request.seeks_evidence or self.findings or further >= MAX_FURTHER_WALKS:
            return False
        monitor = self._task.monitor()
        monitor.non_vacuous |= self.statistics.evaluated
        summary = self.summary(None)
        lacks_evidence = any(summary.missing_evidence()) or any(unevaluated(monitor))
        lacks_evidence |= summary.untested_failover() == NO_FAILOVER
        if not lacks_evidence or any(summary.lasting_gaps()):
            return False
        self._max_walks += FURTHER_WALKS_AT_ONCE
        return True

    def _take_own_walk(self) -> bool:
        """Returns False if no further walk of this process can change the result."""
        number = min(self._own_walks)
        final_walks = [n for n, names in self._pending.items() if any(map(self._is_final, names))]
        if number >= min([self._max_walks, *final_walks]):
            return False
        names = {prop.name for prop in (*self._wanted, NO_FAILURE)}.difference(self.findings)
        for name, finding in self._hunter.walk(number, names, known=self.findings).items():
            objection = "its walk took other steps when it was repeated"
            self._pending[number][name] = unrepeated_finding(name, finding, objection)
        self._sightings.update({each.walk: each for each in self._hunter.take_sightings()})
        self._own_walks[self._own_walks.index(number)] += self._stride
        return True

    def _examine_walk(self, testbed: Testbed, run: Run) -> None:
        new_system = partial(self._new_system, **testbed.settings)
        self._self_test.examine_walk(testbed.system, run, new_system)

    # -- saved runs ------------------------------------------------------------------------

    def _adds_to_baseline(self, saved: SavedRun) -> bool:
        """Accept the failure of a run, if it is the one that the user has accepted."""
        if not saved.is_accepted:
            return False
        hunter = self._hunter
        result = replay(hunter, saved)
        if result.outcome is not ReplayOutcome.SAME_FAILURE:
            return False
        signatures = [
            hunter.accepted_signature(name, finding) for name, finding in result.findings.items()
        ]
        hunter.baseline = Baseline((*hunter.baseline.signatures, *signatures))
        return True

    def _replay(self, saved: SavedRun) -> None:
        result = replay(self._hunter, saved)
        note = result.describe(saved)
        self._notes_on_saved_runs.append(note)
        if result.outcome is ReplayOutcome.NOT_FOLLOWED and not saved.is_accepted:
            self._unfollowed.append(f"{saved.file} was not tested")
        for name, finding in result.findings.items():
            is_accepted = self._hunter.is_accepted(name, finding, strictly=True)
            if not is_accepted and name not in self.findings:
                self._confirm(name, finding)

    def _recovery_names(self) -> list[str]:
        return [prop.name for prop in self._wanted if prop.kind == RECOVERS.kind]

    # -- workers ---------------------------------------------------------------------------

    def _start_workers(self, stack: ExitStack) -> None:
        """This process takes the walks of any worker that cannot be started."""
        plan = self._plan
        job = Job(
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
        (next_walk,) = self._own_walks
        self._stride = self._request.workers
        first_walks = range(next_walk + 1, next_walk + self._stride)
        try:
            for first_walk in first_walks:
                self.workers.append(Worker(stack, job, first_walk, self._stride))
        except (TransferError, OSError) as error:
            print(f"warning: the hunt has fewer workers than requested: {error}", file=sys.stderr)
        stack.callback(Worker.stop_all, self.workers)
        stack.callback(self._await_last_walks)
        self._own_walks += first_walks[len(self.workers) :]

    def _receive(self, worker: Worker, wait_seconds: float) -> None:
        if worker.has_ended:
            return
        self._add_reports(worker, wait_seconds)
        if worker.has_ended:
            print("warning: a worker has ended; this process takes its walks", file=sys.stderr)
            self._own_walks.append(worker.next_walk)
        elif monotonic() - worker.heard_at > SILENT_SECONDS:
            self._probe(worker)

    def _add_reports(self, worker: Worker, wait_seconds: float) -> None:
        for report in worker.reports(wait_seconds):
            for found in report.found:
                self._pending[report.last_walk][found.name] = found
            self._sightings.update({each.walk: each for each in report.sightings})
            self.statistics.add(report.statistics)
            self._worker_failure = report.failure or self._worker_failure
            for unrepeated in report.unrepeated:
                self._count_unrepeated(unrepeated)

    def _await_last_walks(self) -> None:
        """At the time limit, wait for one more report of each worker. No probe would follow a hang."""
        watchdog = self._task.watchdog
        if watchdog.stop_reason() is None:
            return
        running = [worker for worker in self.workers if not worker.has_ended]
        for worker in running:
            self._add_reports(worker, 0)
        report_counts = {worker: worker.report_count for worker in running}
        deadline = monotonic() + SILENT_SECONDS
        for worker, count in report_counts.items():
            while worker.report_count == count and not watchdog.is_aborted():
                self._add_reports(worker, REPORT_INTERVAL_SECONDS)
                if worker.has_ended or monotonic() > deadline:
                    break
            # A worker continues beyond the limit on walks, where nothing counts.
            if worker.report_count == count and worker.next_walk < self._max_walks:
                self.has_hung_worker = True

    def _probe(self, worker: Worker) -> None:
        """Take a walk that a worker has not reported. Only this process can report a hung call."""
        number = worker.next_walk
        if worker in self._probed_walks:
            number = max(number, self._probed_walks[worker] + self._stride)
        if number < self._max_walks:
            self._probed_walks[worker] = number
            names = [prop.name for prop in self._wanted]
            self._hunter.walk(number, names, known=self.findings, counts=False)

    # -- findings --------------------------------------------------------------------------

    def _is_final(self, name: str) -> bool:
        """Whether this finding ends the hunt."""
        if name == NO_FAILURE.name:
            return True
        return self._request.until == "violated" and name not in self._witness_names

    def _is_decided(self, prop: Property) -> bool:
        if prop.kind == RECOVERS.kind:
            return any(map(is_stall_group, self.findings))
        return prop.name in self.findings

    def _accept_before(self, first_unfinished: int) -> StopReason | None:
        """Accept the findings of the walks before this one. Returns why they end the hunt, if so."""
        decidable = [prop for prop in self._wanted if prop.name not in self._goals]
        may_end_early = decidable and self._request.until != "explored"
        for number in sorted({*self._pending, *self._sightings}):
            if number >= first_unfinished:
                break
            if sighting := self._sightings.pop(number, None):
                self._examine_cause(sighting)
            for name, fallback in sorted(self._pending[number].items()):
                if name not in self.findings:
                    self._accept(number, name, fallback)
            # If a limit interrupts the lines above, the findings remain as unexamined ones.
            del self._pending[number]
            if any(map(self._is_final, self.findings)):
                return StopReason("violated")
            if may_end_early and all(map(self._is_decided, decidable)):
                return StopReason("decided" if self._witness_names else "violated")
        return None

    def _examine_cause(self, sighting: Sighting) -> None:
        """Add a finding with a known symptom, if the earlier ones do not explain it."""
        if not self.findings.suggests_another_cause(sighting):
            return
        found = self._hunter.walk(sighting.walk, self._recovery_names(), counts=False)
        # The cluster may recover in a whole phase.
        if finding := found.get(sighting.symptom):
            self._confirm(sighting.symptom, finding)

    def _accept(self, number: int, name: str, fallback: Unrepeated) -> None:
        try:
            finding = self._found_again(number, name)
        except UnrepeatedError:
            if not self._mode.tolerates_unrepeated:
                raise
            self._count_unrepeated(fallback)
            return
        self._confirm(name, finding)

    def _confirm(self, name: str, finding: Finding) -> None:
        """A hunt on live nodes continues if the finding does not repeat."""
        try:
            self.findings.add(self._hunter, name, finding)
        except UnrepeatedError as error:
            if not self._mode.tolerates_unrepeated:
                raise
            self._count_unrepeated(unrepeated_finding(name, finding, str(error)))
            # Later walks would otherwise reuse the results that did not repeat.
            self._hunter.renew()

    def _count_unrepeated(self, unrepeated: Unrepeated) -> None:
        self.statistics.tallies[UNREPEATED] += 1
        self._unrepeated.setdefault(unrepeated.name, unrepeated)

    def _found_again(self, number: int, name: str) -> Finding:
        names = [name]
        if is_stall_group(name):
            names = self._recovery_names()
        tries = FRESH_NODE_TRIES if self._mode.has_live_nodes else 1
        for _ in range(tries):
            if finding := self._hunter.walk(number, names, counts=False).get(name):
                return finding
            self._hunter.renew()
        if name == NO_FAILURE.name and self._worker_failure:
            raise ModelError(
                f"{self._worker_failure}\n  This did not recur when the walk was repeated."
            )
        raise UnrepeatedError(
            f"{type(self._plan.protocol).__name__} is not deterministic: walk {number + 1}"
            f" violated {names[0]} only once. Look for clocks, random numbers and set order"
        )

    # -- the report ------------------------------------------------------------------------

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
        pending = [each for number, each in self._pending.items() if number < self._max_walks]
        return HuntSummary(
            plan=self._plan,
            system=self._task.system,
            stopped=stopped,
            statistics=self.statistics,
            self_test=self._self_test,
            mode=self._mode,
            lacked_time=self.findings.lacked_time,
            unrepeated=list(self._unrepeated.values()),
            confirmed_names=set(self.findings),
            unexamined={each.property_name for found in pending for each in found.values()},
            goals=self._goals,
            further_walks=self._max_walks - self._request.limits.walks,
            unfollowed=self._unfollowed,
            accepted=len(self._hunter.baseline.signatures),
            notes_on_saved_runs=self._notes_on_saved_runs,
        )
