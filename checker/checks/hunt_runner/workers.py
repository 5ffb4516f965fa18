"""The other processes of a hunt. A worker reports the numbers of its walks with findings."""

import json
import sys
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from contextlib import ExitStack, suppress
from itertools import count
from time import monotonic
from typing import Any, NamedTuple, TextIO

import attrs

from splitbrain.checks.field_watch import FieldWatch
from splitbrain.checks.hunt_runner.findings import unrepeated_finding
from splitbrain.errors import ModelError
from splitbrain.host.exiting import exit_quickly
from splitbrain.host.pipes import await_exits
from splitbrain.host.signals import interrupt_at_end_of
from splitbrain.loading.job_process import JobProcess, Parcel, read_job
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.hunt.baseline import Baseline
from splitbrain.search.hunt.causes import Sighting
from splitbrain.search.hunt.findings import Investigation, UnrepeatedError
from splitbrain.search.hunt.goals import with_goals
from splitbrain.search.hunt.hunter import Hunter
from splitbrain.search.hunt.modes import Mode
from splitbrain.search.hunt.settings import Options
from splitbrain.search.hunt.statistics import Statistics
from splitbrain.search.hunt.trial import Finding
from splitbrain.search.hunt_outcome import Unrepeated
from splitbrain.semantics.environment import Environment
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.real_code.harness import Harness
from splitbrain.spec.subject import subject_of

#: The longest time between two reports of a worker, unless one walk takes longer.
REPORT_INTERVAL_SECONDS = 0.1
#: How often a worker reports one finding. The main process takes the walk again, which may diverge.
REPORTS_PER_FINDING = 2
#: How long the workers may take to exit, which includes the time that their drivers get.
EXIT_SECONDS = 3.0
#: If a worker reports nothing for this long, the code may hang in one of its next walks.
SILENT_SECONDS = 5.0
OTHER_PROCESS = "its walk took other steps in another process"


class HuntJob(NamedTuple):
    """The input of a worker."""

    protocol: Protocol
    harness: Harness
    environment: Environment
    #: All properties, because they determine the system, and the names of those to evaluate.
    properties: tuple[Property, ...]
    wanted: list[str]
    options: Options
    baseline: Baseline
    seed: int
    depth: int | None
    mode: Mode
    has_walk_limit: bool = False
    #: Those of `wanted` that are only evidence; see `with_goals`.
    goals: tuple[str, ...] = ()


class WorkerReport(NamedTuple):
    """The walks of a worker since its previous report."""

    last_walk: int
    #: The findings of the last walk, as they are reported if the main process cannot repeat them.
    found: list[Unrepeated]
    #: The message of a failure among them.
    failure: str
    #: The findings that did not even repeat in the worker.
    unrepeated: list[Unrepeated]
    statistics: Statistics
    sightings: list[Sighting]
    #: The fields that an `--invariant` reads, and that have changed in any of its walks so far.
    changed_fields: Sequence[str] = ()

    def encode(self) -> str:
        """One line of JSON."""
        statistics = attrs.asdict(self.statistics, recurse=False)
        return json.dumps(self._asdict() | {"statistics": statistics}, default=list)

    @classmethod
    def decode(cls, line: bytes) -> WorkerReport:
        """The inverse of `encode`."""
        fields = json.loads(line)
        statistics = Statistics()
        # Adding converts JSON's arrays and objects to sets and counters.
        statistics.add(Statistics(**fields.pop("statistics")))
        for key in ("found", "unrepeated"):
            fields[key] = [Unrepeated(*values) for values in fields[key]]
        fields["sightings"] = [Sighting(*values) for values in fields["sightings"]]
        return cls(**fields, statistics=statistics)


class Worker(JobProcess):
    """The handle of a process that takes every `stride`-th walk, from `first_walk` on."""

    def __init__(
        self,
        stack: ExitStack,
        parcel: Parcel,
        first_walk: int,
        stride: int,
        *,
        runs_real_code: bool,
    ) -> None:
        super().__init__(stack, __name__, parcel, first_walk, stride)
        self._runs_real_code = runs_real_code
        self._first_walk = first_walk
        self._stride = stride
        #: The first of its walks that it has not reported.
        self.next_walk = first_walk
        #: When it was last known to make progress.
        self.heard_at = monotonic()
        self.report_count = 0

    def reports(self, wait_seconds: float) -> Iterator[WorkerReport]:
        """The reports that have arrived."""
        for line in self.lines(wait_seconds):
            report = WorkerReport.decode(line)
            self.next_walk = report.last_walk + self._stride
            self.heard_at = monotonic()
            self.report_count += 1
            yield report

    @staticmethod
    def stop_all(workers: Iterable[Worker]) -> None:
        """Let the workers end their drivers normally, before the stack kills them."""
        children = []
        for worker in workers:
            # A worker without a report may still be starting, and the result has none of its walks.
            if worker._runs_real_code and worker.next_walk != worker._first_walk:
                children.append((worker._process, worker.pipes))
        await_exits(children, EXIT_SECONDS)


def serve() -> None:
    """In a worker: read a job from stdin, and hunt until the end of stdin."""
    job, (first_walk, stride), output = read_job()
    with suppress(KeyboardInterrupt):
        interrupt_at_end_of(sys.stdin.fileno())
        _take_walks(job, first_walk, stride, output)
    exit_quickly(0)


def _take_walks(job: HuntJob, first_walk: int, stride: int, output: TextIO) -> None:
    watch = FieldWatch()
    hunter = hunter_for(job._replace(properties=watch.watching(job.properties)))
    names = {*job.wanted, NO_FAILURE.name}
    times_reported = Counter[str]()
    reported_at = monotonic()

    def show_life(work: int) -> bool:
        """Restarts or a round take so long that the main process would suspect a hang."""
        nonlocal reported_at
        if monotonic() - reported_at >= REPORT_INTERVAL_SECONDS:
            report = WorkerReport(number - stride, [], "", [], Statistics(), [])
            print(report.encode(), file=output, flush=True)
            reported_at = monotonic()
        return False

    hunter.must_stop = show_life
    for number in count(first_walk, stride):
        known = {name for name, times in times_reported.items() if times >= REPORTS_PER_FINDING}
        found = hunter.walk(number, names - known, known)
        confirmed, unrepeated = _split_by_confirmation(hunter, found)
        for each in confirmed:
            # The main process may discard a finding that resembles an accepted one.
            if all(accepted.name != each.name for accepted in job.baseline.signatures):
                times_reported[each.name] += 1
        is_due = monotonic() - reported_at >= REPORT_INTERVAL_SECONDS
        if found or is_due or hunter.is_long(number + stride):
            failures = [found[each.name].failure for each in confirmed]
            message = "".join(failure.message for failure in failures if failure)
            report = WorkerReport(
                number, confirmed, message, unrepeated, hunter.statistics, hunter.take_sightings()
            )
            report = report._replace(changed_fields=sorted(watch.changed))
            print(report.encode(), file=output, flush=True)
            hunter.statistics = Statistics(evaluated=hunter.statistics.evaluated)
            reported_at = monotonic()


def hunter_for(job: HuntJob) -> Hunter:
    """In a `JobProcess`: the hunter that takes the same walks as that of the main process."""
    protocol = subject_of(job.protocol).with_harness(job.harness)

    def new_system(**settings: Any) -> System:
        model = protocol
        if job.mode.has_live_nodes:
            model = subject_of(protocol).with_parameters(settings)
        return System.checking(model, job.environment, job.properties)

    wanted = [prop for prop in job.properties if prop.name in job.wanted]
    wanted = with_goals(wanted, job.goals)
    hunter = Hunter(new_system, wanted, job.seed, job.depth, job.mode, job.options)
    hunter.baseline = job.baseline
    hunter.has_walk_limit = job.has_walk_limit
    return hunter


def _split_by_confirmation(
    hunter: Hunter, found: dict[str, Finding]
) -> tuple[list[Unrepeated], list[Unrepeated]]:
    """The findings that repeat in this process, and the others."""
    confirmed = []
    unrepeated = []
    for name, finding in found.items():
        try:
            Investigation(hunter, name, finding).confirm()
        except UnrepeatedError as error:
            unrepeated.append(unrepeated_finding(name, finding, str(error)))
            continue
        except ModelError:
            # The main process meets the error again, and reports it.
            pass
        confirmed.append(unrepeated_finding(name, finding, OTHER_PROCESS))
    if unrepeated:
        # Later walks would otherwise reuse the results that did not repeat.
        hunter.renew()
    return confirmed, unrepeated
