"""Runs `--search hunt`: divides the walks among processes, and reports the earliest findings.

Each process takes the walks whose numbers have one remainder. A finding counts once all earlier walks
are done, and this process then takes its walk again, so no result depends on the number of workers.
"""

import os
import sys
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import ExitStack
from math import inf
from time import monotonic
from typing import Any

import attrs

from splitbrain.checks.engines import SearchResult
from splitbrain.checks.hunt_findings import Findings, describe_unrepeated
from splitbrain.checks.hunt_workers import REPORT_INTERVAL_SECONDS, Job, Worker
from splitbrain.checks.plan import Plan
from splitbrain.checks.task import Task
from splitbrain.errors import ModelError
from splitbrain.loading.transfer import MARK, TransferError
from splitbrain.search.api import HUNTING, Counts, Exploration
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.hunt.findings import UnrepeatedError
from splitbrain.search.hunt.hunter import Finding, Hunter
from splitbrain.search.hunt.statistics import OPERATIONS, PHASES, RECOVERED, UNREPEATED
from splitbrain.search.portfolio import with_findings
from splitbrain.search.repeating import TRIES
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import run_until_stopped
from splitbrain.spec.knobs import value_text
from splitbrain.spec.panics import no_panic
from splitbrain.spec.properties import Property
from splitbrain.spec.recovery import RECOVERS, is_stall_group
from splitbrain.traces.scope import amount

#: This process hunts alone at first, because many hunts end before a worker has started.
ALONE_SECONDS = 1.0
#: The share of the time limit that a hunt in real code may spend on shortening.
SHORTENING_SHARE = 0.2
#: The note that follows the count of findings that did not repeat.
CAUSES = (
    "the usual causes are garbage collection, global state, uncontrolled clocks and random numbers,"
    " and threads"
)


def hunt(
    plan: Plan, task: Task, wanted: Sequence[Property], depth: int | None, is_hunt: bool = False
) -> SearchResult:
    """Walk until a limit or, as the request says, until a finding. is_hunt: see `Hunter`."""
    begun = monotonic()
    # Every walk looks for panics, and none can decide a property of progress.
    wanted = [prop for prop in wanted if not (prop.is_progress or prop is no_panic(prop.name))]
    coordinator = _Coordinator(plan, task, wanted, depth, is_hunt)
    stopped = run_until_stopped(coordinator.run)

    own_names = {prop.name for prop in plan.protocol.properties}
    properties, findings = coordinator.findings.for_report(tuple(task.properties), own_names)
    notes = tuple(coordinator.notes(findings))
    exploration = Exploration(coordinator.counts(), stopped, monotonic() - begun, {}, notes=notes)
    monitor = task._replace(properties=properties).monitor()
    monitor.non_vacuous |= coordinator.statistics.evaluated
    exploration = with_findings(exploration, monitor, findings)
    return SearchResult(exploration, monitor, "reference", 1 + len(coordinator.workers))


class _Coordinator:
    """The main process of a hunt, which also takes walks itself."""

    def __init__(
        self, plan: Plan, task: Task, wanted: Sequence[Property], depth: int | None, is_hunt: bool
    ) -> None:
        self._plan = plan
        self._task = task
        self._request = task.request
        self._wanted = wanted
        self._depth = depth
        self._witness_names = {prop.name for prop in wanted if prop.kind == "reachable"}
        self._is_live = not plan.subject.merges_states
        self._is_live_hunt = is_hunt and self._is_live
        self._hunter = Hunter(
            self._new_system, wanted, self._request.seed, depth, is_hunt, plan.options
        )
        #: The sums over all processes.
        self.statistics = self._hunter.statistics
        self.findings = Findings(task.watchdog, self._shortening_seconds())
        self.workers: list[Worker] = []
        #: The next walk of each remainder that this process takes.
        self._own_walks = [0]
        self._stride = 1
        #: The names of the findings that wait for earlier walks, by the number of their walk.
        self._pending: dict[int, set[str]] = defaultdict(set)
        #: The message of a failure in a worker, which may not recur in this process.
        self._worker_failure = ""
        self._unrepeated_example = ""

    def _new_system(self, **settings: Any) -> System:
        plan = self._plan
        if settings:
            return attrs.evolve(plan, protocol=plan.subject.with_parameters(settings)).system()
        return plan.for_single_runs().system()

    def _shortening_seconds(self) -> float:
        """Shortening a run of a model is quick, and its result should not depend on the machine."""
        limit = self._request.limits.seconds
        if limit is None or not self._is_live_hunt:
            return inf
        return SHORTENING_SHARE * limit

    def run(self) -> StopReason:
        """Hunt, and return the reason for stopping."""
        with ExitStack() as stack:
            stopped = self._walk_until_stopped(stack)
        if stopped.kind == "time":
            # These findings count although an earlier walk might still have replaced them.
            stopped = self._accept_before(self._request.limits.walks) or stopped
        self.findings.finish_shortening()
        return stopped

    def _walk_until_stopped(self, stack: ExitStack) -> StopReason:
        watchdog = self._task.watchdog
        max_walks = self._request.limits.walks
        share_at = monotonic() + ALONE_SECONDS if self._can_share() else inf
        while not (stopped := watchdog.stop_reason()):
            if monotonic() >= share_at:
                share_at = inf
                self._start_workers(stack)
            has_walked = self._take_own_walk()
            for worker in self.workers:
                wait_seconds = 0 if has_walked else REPORT_INTERVAL_SECONDS / len(self.workers)
                self._receive(worker, wait_seconds)

            in_workers = [worker.next_walk for worker in self.workers if not worker.has_ended]
            first_unfinished = min(*self._own_walks, *in_workers, max_walks)
            if stopped := self._accept_before(first_unfinished):
                return stopped
            if first_unfinished == max_walks:
                return StopReason("walks", max_walks)
            if 0 < watchdog.seconds_left() <= self.findings.reserved_seconds:
                self.findings.finish_shortening()
            if self._task.progress:
                self._task.progress(self.counts())
        return stopped

    def _take_own_walk(self) -> bool:
        """Returns False if no further walk of this process can change the result."""
        number = min(self._own_walks)
        final_walks = [n for n, names in self._pending.items() if any(map(self._is_final, names))]
        if number >= min([self._request.limits.walks, *final_walks]):
            return False
        names = {prop.name for prop in (*self._wanted, NO_FAILURE)}.difference(self.findings)
        self._note(number, self._hunter.walk(number, names, known=self.findings))
        self._own_walks[self._own_walks.index(number)] += self._stride
        return True

    # -- workers ---------------------------------------------------------------------------

    def _can_share(self) -> bool:
        if self._request.workers == 1 or not self._hunter.is_hunt or MARK in os.environ:
            return False
        # A search from the end of a run has an initial state that only this process knows.
        return type(self._plan) is Plan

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
            seed=self._request.seed,
            depth=self._depth,
            is_live=self._is_live,
        )
        (next_walk,) = self._own_walks
        self._stride = self._request.workers
        first_walks = range(next_walk + 1, next_walk + self._stride)
        try:
            for first_walk in first_walks:
                self.workers.append(Worker(stack, job, first_walk, self._stride))
        except (TransferError, OSError) as error:
            print(f"warning: the hunt has fewer workers than requested: {error}", file=sys.stderr)
        self._own_walks += first_walks[len(self.workers) :]

    def _receive(self, worker: Worker, wait_seconds: float) -> None:
        if worker.has_ended:
            return
        for report in worker.reports(wait_seconds):
            self._note(report.last_walk, report.found)
            self.statistics.add(report.statistics)
            self._worker_failure = report.failure or self._worker_failure
            self._unrepeated_example = self._unrepeated_example or report.unrepeated
        if worker.has_ended:
            print("warning: a worker has ended; this process takes its walks", file=sys.stderr)
            self._own_walks.append(worker.next_walk)

    # -- findings --------------------------------------------------------------------------

    def _note(self, number: int, names: Iterable[str]) -> None:
        for name in names:
            self._pending[number].add(name)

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
        may_end_early = self._wanted and self._request.until != "explored"
        for number in sorted(self._pending):
            if number >= first_unfinished:
                break
            for name in sorted(self._pending.pop(number)):
                if name not in self.findings:
                    self._accept(number, name)
            if any(map(self._is_final, self.findings)):
                return StopReason("violated")
            if may_end_early and all(map(self._is_decided, self._wanted)):
                return StopReason("decided" if self._witness_names else "violated")
        return None

    def _accept(self, number: int, name: str) -> None:
        """A hunt on live nodes continues if the finding does not repeat."""
        finding = None
        try:
            finding = self._found_again(number, name)
            self.findings.add(self._hunter, name, finding)
        except UnrepeatedError as error:
            if not self._is_live_hunt:
                raise
            self.statistics.tallies[UNREPEATED] += 1
            self._unrepeated_example = describe_unrepeated(self._hunter, name, finding, str(error))
            # Later walks would otherwise reuse the results that did not repeat.
            self._hunter.renew()

    def _found_again(self, number: int, name: str) -> Finding:
        names = [name]
        if is_stall_group(name):
            names = [prop.name for prop in self._wanted if prop.kind == RECOVERS.kind]
        tries = TRIES if self._is_live else 1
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

    def notes(self, findings: Mapping[str, Finding]) -> Iterator[str]:
        """The statistics in words."""
        tallies = self.statistics.tallies
        if any(finding.system and not finding.failure for finding in findings.values()):
            yield "traces were confirmed on long-lived nodes"
        if self.findings.lacked_time:
            yield "shortening ended early: it gets a fifth of --time-limit"
        if self._is_live_hunt:
            yield from self._notes_on_settings(findings)
        if tallies[PHASES]:
            yield f"recovery: {tallies[RECOVERED]:,} of {tallies[PHASES]:,} phases made progress"
        if self._plan.subject.clients:
            answered = tallies[OPERATIONS["done"]]
            refused = tallies[OPERATIONS["refused"]]
            unknown = tallies[OPERATIONS["called"]] - answered - refused
            yield f"client operations: {answered:,} answered, {refused:,} refused, {unknown:,} unknown"
        if tallies[UNREPEATED]:
            note = f"{amount(tallies[UNREPEATED], 'findings')} did not repeat on fresh nodes"
            if self._unrepeated_example:
                note += f", such as {self._unrepeated_example}"
            yield note
            yield CAUSES

    def _notes_on_settings(self, findings: Mapping[str, Finding]) -> Iterator[str]:
        for name, finding in findings.items():
            if finding.settings:
                # Shortening may have had no time to try the defaults.
                verb = "uses" if self.findings.lacked_time else "needs"
                values = [f"{key}={value_text(value)}" for key, value in finding.settings.items()]
                yield f"the run of {name} {verb} {', '.join(values)}"
        knobs = self._plan.model.knobs()
        parameters = [knob.name for knob in knobs if knob.name == "nodes" or not knob.bounds]
        if varied := [name for name in parameters if name in self.statistics.varied]:
            yield f"parameters that varied: {', '.join(varied)}"
        if fixed := [name for name in parameters if name not in self.statistics.varied]:
            yield f"parameters that never varied: {', '.join(fixed)}"
