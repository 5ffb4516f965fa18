"""The processes that take a `SideWalker`'s walks while the search runs. They take only ordered
walks."""

import json
import sys
from contextlib import ExitStack, suppress
from time import monotonic

import attrs

from splitbrain.checks.hunt_runner.workers import (
    REPORT_INTERVAL_SECONDS,
    SILENT_SECONDS,
    HuntJob,
    hunter_for,
)
from splitbrain.checks.plan import Plan
from splitbrain.host.exiting import exit_quickly
from splitbrain.loading.fingerprint import fingerprint
from splitbrain.loading.job_process import JobProcess, pack, read_job
from splitbrain.loading.transfer import TransferError
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.hunt.baseline import Baseline
from splitbrain.search.hunt.modes import Mode
from splitbrain.search.side_hunt.schedule import is_large_cluster
from splitbrain.search.side_hunt.walker import SEED, WalkSummary
from splitbrain.semantics.watchdog import Watchdog

#: Each process memoises for itself, so more of them would repeat too many calls to the model.
MAX_PROCESSES = 8


def _process_count(plan: Plan, mode: Mode) -> int:
    """Episodes, and the walks of a large cluster, are most of the work. Elsewhere half of the cores
    keep up with the search."""
    workers = plan.request.workers
    is_most_of_the_work = mode.takes_only_rounds or is_large_cluster(plan.system().ids)
    wanted = workers if is_most_of_the_work else max(workers // 2, 1)
    return min(wanted, MAX_PROCESSES)


class SideWorkers:
    """Deals the walks out in turn. The caller takes those of a process that is missing or silent."""

    def __init__(self, stack: ExitStack, plan: Plan, mode: Mode) -> None:
        """The processes end with the stack."""
        job = HuntJob(
            protocol=attrs.evolve(plan.protocol),
            harness=plan.subject.harness,
            environment=plan.environment,
            properties=plan.properties,
            wanted=[prop.name for prop in plan.properties if not prop.is_progress],
            options={},
            baseline=Baseline(),
            seed=SEED,
            depth=plan.request.limits.depth,
            mode=mode,
        )
        self._processes: list[JobProcess] = []
        with suppress(TransferError, OSError):
            parcel = pack(job, fingerprint(job.protocol), job.properties)
            for _ in range(_process_count(plan, mode)):
                self._processes.append(JobProcess(stack, __name__, parcel))
        self._first_unordered = 0
        self._takers: dict[int, JobProcess] = {}
        self._summaries: dict[int, WalkSummary] = {}

    def order(self, walks: range) -> None:
        """See `Helpers`."""
        new = range(max(walks.start, self._first_unordered), walks.stop)
        if not new:
            return
        self._first_unordered = new.stop
        for index, process in enumerate(self._processes):
            share = new[index :: len(self._processes)]
            self._takers.update(dict.fromkeys(share, process))
            process.pipes.send(f"{share.start} {share.stop} {share.step}\n".encode())
            # This also writes the order.
            self._receive(process, 0)

    def summary(self, walk: int, watchdog: Watchdog) -> WalkSummary | None:
        """See `Helpers`."""
        process = self._takers.pop(walk, None)
        # Only this process can report a call that does not return.
        deadline = monotonic() + SILENT_SECONDS
        while walk not in self._summaries and process in self._processes:
            if watchdog.stop_reason():
                break
            self._receive(process, REPORT_INTERVAL_SECONDS)
            if process.has_ended or monotonic() > deadline:
                self._processes.remove(process)
        return self._summaries.pop(walk, None)

    def _receive(self, process: JobProcess, wait_seconds: float) -> None:
        for line in process.lines(wait_seconds):
            walk, steps, found = json.loads(line)
            self._summaries[walk] = WalkSummary(steps, found)


def serve() -> None:
    """In a worker: read a job from stdin, and then one range of walks from each line."""
    job, _, output = read_job()
    hunter = hunter_for(job)
    names = {*job.wanted, NO_FAILURE.name}
    for line in sys.stdin.buffer:
        for walk in range(*map(int, line.split())):
            steps_before = hunter.statistics.steps
            found = hunter.walk(walk, names)
            steps = hunter.statistics.steps - steps_before
            print(json.dumps([walk, steps, [*found]]), file=output, flush=True)
            # The main process counts this walk before any later one.
            names -= found.keys() - {NO_FAILURE.name}
    exit_quickly(0)
