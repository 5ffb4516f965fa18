"""Runs searches in parallel, and each distinct one only once."""

import math
import time
from collections.abc import Callable, Collection, Iterable, Iterator
from concurrent.futures import Future, ProcessPoolExecutor
from concurrent.futures.process import BrokenProcessPool
from contextlib import ExitStack, suppress
from typing import TYPE_CHECKING, Any, NamedTuple

from attrs import define, evolve, field

from splitbrain.catalogue.pool import first_done, result_of, submit_all, worker_pool
from splitbrain.errors import SplitbrainError
from splitbrain.failures import result_cache
from splitbrain.failures.jobs import Job, JobResult, run_job
from splitbrain.search.request import SearchRequest

if TYPE_CHECKING:
    from splitbrain.table.native.cache import Compilation

#: The default time limit of one cluster in seconds, without and with `--deep`.
SECONDS = 180.0
DEEP_SECONDS = 900.0
#: Optional searches end after this share of the limit, which leaves time for all others.
_OPTIONAL_SHARE = 0.8
_TICK = 0.2


class _Call(NamedTuple):
    """The arguments of `_run_until`."""

    job: Job
    request: SearchRequest
    deadline: float
    share: float


@define
class Searcher:
    """A context manager. `request.limits` apply to a cluster, and its memory to all processes."""

    request: SearchRequest = field(factory=SearchRequest)
    processes: int = 1
    #: Called regularly while searches run.
    tick: Callable[[], None] = lambda: None
    #: Of their kernels, if it has been started.
    compilation: Compilation | None = None
    _results: dict[Job, JobResult] = field(factory=dict, init=False)
    #: The jobs that have not begun, the next one first, each with its deadline.
    _waiting: dict[Job, float] = field(factory=dict, init=False)
    _running: dict[Future[JobResult], Job] = field(factory=dict, init=False)
    _deadline: float = field(default=math.inf, init=False)
    _optional_deadline: float = field(default=math.inf, init=False)
    _is_deep: bool = field(default=False, init=False)
    _pool: ProcessPoolExecutor | None = field(default=None, init=False)
    _stack: ExitStack = field(factory=ExitStack, init=False)

    def __enter__(self) -> Searcher:
        return self

    def __exit__(self, *error: Any) -> None:
        self._stack.__exit__(*error)

    def start_cluster(self, deep: bool = False) -> None:
        """Restart the time limit, and forget the searches that a limit cut short."""
        seconds = self.request.limits.seconds
        default = DEEP_SECONDS if deep else SECONDS
        self._is_deep = deep
        now = time.time()
        seconds = default if seconds is None else seconds
        self._deadline = now + seconds
        self._optional_deadline = now + _OPTIONAL_SHARE * seconds
        self._results = {job: result for job, result in self._results.items() if result.final}
        # These are left over if the check of the previous cluster has failed.
        self._waiting.clear()
        self._running.clear()

    def run(self, jobs: Iterable[Job], optional: bool = False) -> dict[Job, JobResult]:
        """Return the result of each job. They take precedence over those in the queue.

        Args:
            optional: The table has an answer without them.
        """
        jobs = list(dict.fromkeys(jobs))
        if optional:
            # Their time may run out, so they keep the caller's order.
            self._add(jobs, self._optional_deadline)
        else:
            self.enqueue(jobs, first=self._by_size(jobs))
        while not all(job in self._results for job in jobs):
            self._advance()
        return {job: self._results[job] for job in jobs}

    def enqueue(self, jobs: Collection[Job], first: Iterable[Job] = ()) -> bool:
        """Let jobs run while the caller waits for any. Returns whether some have no result yet.

        Args:
            first: Those among them that go to the front of the queue, in this order.
        """
        self._add(self._by_size(jobs), self._deadline)
        urgent = {job: self._waiting[job] for job in first if job in self._waiting}
        self._waiting = urgent | self._waiting
        return any(job not in self._results for job in jobs)

    def as_finished(self, jobs: Iterable[Job]) -> Iterator[Job]:
        """Yield each of these enqueued jobs once it has a result."""
        remaining = list(jobs)
        while remaining:
            if job := next((job for job in remaining if job in self._results), None):
                remaining.remove(job)
                yield job
            else:
                self._advance()

    @property
    def _uses_cache(self) -> bool:
        # With an explicit engine or state limit, the user asks for this very search.
        request = self.request
        return request.cache and request.engine == "auto" and not request.limits.states

    def _by_size(self, jobs: Iterable[Job]) -> list[Job]:
        """The longest come first, so that the processes finish together.

        If time may run out, the shortest do, which leaves the fewest cells undetermined.
        """
        has_time = self.request.limits.seconds is None and not self._is_deep
        return sorted(jobs, key=lambda job: job.size_rank, reverse=has_time and self.processes > 1)

    def _add(self, jobs: Iterable[Job], deadline: float) -> None:
        was_idle = not (self._waiting or self._running)
        for job in jobs:
            if job in self._results or job in self._waiting or job in self._running.values():
                continue
            if self._uses_cache and (result := result_cache.load(job)):
                self._results[job] = result
            else:
                self._waiting[job] = deadline
        if was_idle and self._waiting and self.request.engine != "reference":
            self._compile()

    def _compile(self) -> None:
        """Compile missing kernels once; otherwise each search would start a compiler of its own."""
        # Imported late: cached results need no kernels.
        from splitbrain.checks.execution.compiling import (
            is_optimisation_due,
            may_draft,
            start_for_table,
        )

        draft = may_draft(self.request) and not (self._is_deep or is_optimisation_due())
        compilation = self.compilation or start_for_table(draft)
        self.compilation = None
        if compilation is None:
            return
        with suppress(SplitbrainError), compilation:
            while time.time() < self._deadline and not compilation.is_done(_TICK):
                self.tick()

    def _advance(self) -> None:
        """Wait for one more result.

        The pool gets a job only when a process is free, because its own queue cannot be reordered.
        """
        if self.processes == 1:
            self.tick()
            call = self._next_call()
            self._record(call.job, _run_until(*call))
            return
        try:
            self._advance_in_pool()
        except BrokenProcessPool as error:
            # A pool that has lost a process takes no further jobs, so the next cluster gets a new one.
            self._pool = None
            raise SplitbrainError(
                "a worker process has died, so this cluster has no verdict. If the system killed it"
                " for lack of memory, use fewer processes: `audit --jobs 1` or `check --workers 1`"
            ) from error

    def _advance_in_pool(self) -> None:
        while self._waiting and len(self._running) < self.processes:
            call = self._next_call()
            self._running[self._submit(call)] = call.job
        for future in first_done(self._running, self.tick):
            job = self._running.pop(future)
            self._record(job, result_of(future))

    def _next_call(self) -> _Call:
        # No search may use up the time of those that wait behind it.
        share = 0.5 if len(self._waiting) > self.processes else 1.0
        job = next(iter(self._waiting))
        deadline = self._waiting.pop(job)
        memory = self.request.limits.memory
        limits = evolve(self.request.limits, memory=memory and memory // self.processes)
        return _Call(job, evolve(self.request, workers=1, limits=limits), deadline, share)

    def _submit(self, call: _Call) -> Future[JobResult]:
        if self._pool is None:
            self._pool = self._stack.enter_context(worker_pool(self.processes))
        return submit_all(self._pool, _run_until, [call])[0]

    def _record(self, job: Job, result: JobResult) -> None:
        self._results[job] = result
        if self._uses_cache and result.final:
            result_cache.save(job, result)


def _run_until(job: Job, request: SearchRequest, deadline: float, share: float) -> JobResult:
    seconds = round((deadline - time.time()) * share, 1)
    if seconds <= 0:
        return JobResult.undetermined(job, "the time limit was reached: raise --time-limit")
    limits = evolve(request.limits, seconds=None if math.isinf(seconds) else seconds)
    return run_job(job, evolve(request, limits=limits))
