"""Divides the walks of a hunt among this process and its workers, and notices a worker that fails."""

import sys
from collections.abc import Sequence
from contextlib import ExitStack
from time import monotonic

from splitbrain.checks.hunt_runner.queue import FindingQueue
from splitbrain.checks.hunt_runner.workers import (
    REPORT_INTERVAL_SECONDS,
    SILENT_SECONDS,
    HuntJob,
    Worker,
)
from splitbrain.loading.fingerprint import Fingerprint
from splitbrain.loading.job_process import pack
from splitbrain.loading.transfer import TransferError
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.hunt.hunter import Hunter
from splitbrain.semantics.watchdog import Watchdog
from splitbrain.spec.subject import subject_of


class HuntTeam:
    """Each process takes the walks whose numbers have one remainder. Their results go to the queue."""

    def __init__(
        self,
        hunter: Hunter,
        queue: FindingQueue,
        names: Sequence[str],
        watchdog: Watchdog,
        max_walks: int,
    ) -> None:
        """names: those of the wanted properties."""
        self._hunter = hunter
        self._queue = queue
        self._names = names
        self._watchdog = watchdog
        self.max_walks = max_walks
        self.workers: list[Worker] = []
        #: The next walk of each remainder that this process takes.
        self._own_walks = [0]
        self._stride = 1
        #: The latest walk of each silent worker that this process has taken too.
        self._probed_walks: dict[Worker, int] = {}
        #: Whether a worker has not finished the walk in which the time ended.
        self.has_hung_worker = False
        #: See `WorkerReport`.
        self.changed_fields = set[str]()
        self._has_reported_refusal = False

    def advance(self) -> int:
        """Take a walk, and read the workers' reports. Returns the first walk that is not finished."""
        has_walked = self._take_own_walk()
        for worker in self.workers:
            wait_seconds = 0 if has_walked else REPORT_INTERVAL_SECONDS / len(self.workers)
            self._receive(worker, wait_seconds)
        in_workers = [worker.next_walk for worker in self.workers if not worker.has_ended]
        return min(*self._own_walks, *in_workers, self.max_walks)

    def _take_own_walk(self) -> bool:
        """Returns False if no further walk of this process can change the result."""
        number = min(self._own_walks)
        if number >= min([self.max_walks, *self._queue.final_walks()]):
            return False
        known = self._queue.findings
        names = {*self._names, NO_FAILURE.name}.difference(known)
        self._queue.add_own_walk(number, self._hunter.walk(number, names, known=known))
        self._own_walks[self._own_walks.index(number)] += self._stride
        return True

    def start_workers(
        self, stack: ExitStack, job: HuntJob, fingerprint: Fingerprint | None, processes: int
    ) -> None:
        """This process is one of them, and takes the walks of any worker that cannot be started."""
        (next_walk,) = self._own_walks
        self._stride = processes
        first_walks = range(next_walk + 1, next_walk + self._stride)
        runs_real_code = not subject_of(job.protocol).is_pure
        try:
            parcel = pack(job, fingerprint, job.properties)
            for first in first_walks:
                worker = Worker(stack, parcel, first, self._stride, runs_real_code=runs_real_code)
                self.workers.append(worker)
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
            self._warn_of_end(worker)
            self._own_walks.append(worker.next_walk)
        elif monotonic() - worker.heard_at > SILENT_SECONDS:
            self._probe(worker)

    def _warn_of_end(self, worker: Worker) -> None:
        if not worker.refusal:
            print("warning: a worker has ended; this process takes its walks", file=sys.stderr)
        elif not self._has_reported_refusal:
            self._has_reported_refusal = True
            print(f"warning: the hunt has no workers: {worker.refusal}", file=sys.stderr)

    def _add_reports(self, worker: Worker, wait_seconds: float) -> None:
        for report in worker.reports(wait_seconds):
            self._queue.add_report(report)
            self._hunter.statistics.add(report.statistics)
            self.changed_fields.update(report.changed_fields)

    def _await_last_walks(self) -> None:
        """At the time limit, wait for one more report of each worker. No probe would follow a hang."""
        watchdog = self._watchdog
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
            if worker.report_count == count and worker.next_walk < self.max_walks:
                self.has_hung_worker = True

    def _probe(self, worker: Worker) -> None:
        """Take a walk that a worker has not reported. Only this process can report a hung call."""
        number = worker.next_walk
        if worker in self._probed_walks:
            number = max(number, self._probed_walks[worker] + self._stride)
        if number < self.max_walks:
            self._probed_walks[worker] = number
            self._hunter.walk(number, self._names, known=self._queue.findings, counts=False)
