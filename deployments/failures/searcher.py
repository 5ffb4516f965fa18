"""Runs searches in parallel, and each distinct one only once."""

import math
import time
from collections.abc import Callable, Iterable
from concurrent.futures import ProcessPoolExecutor
from concurrent.futures.process import BrokenProcessPool
from contextlib import ExitStack, suppress
from typing import TYPE_CHECKING, Any

from attrs import define, evolve, field

from splitbrain.catalogue.pool import result_of, submit_all, worker_pool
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


@define
class Searcher:
    """A context manager. `request.limits` apply to a cluster, and its memory to all processes."""

    request: SearchRequest = field(factory=SearchRequest)
    processes: int = 1
    #: Called regularly while searches run.
    tick: Callable[[], None] = lambda: None
    #: Of their kernels, if it has been started.
    compilation: "Compilation | None" = None
    _results: dict[Job, JobResult] = field(factory=dict, init=False)
    _deadline: float = field(default=math.inf, init=False)
    _optional_deadline: float = field(default=math.inf, init=False)
    _is_deep: bool = field(default=False, init=False)
    _pool: ProcessPoolExecutor | None = field(default=None, init=False)
    _stack: ExitStack = field(factory=ExitStack, init=False)

    def __enter__(self) -> "Searcher":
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

    def run(self, jobs: Iterable[Job], optional: bool = False) -> dict[Job, JobResult]:
        """Return the result of each job.

        Args:
            optional: The table has an answer without them.
        """
        jobs = list(dict.fromkeys(jobs))
        # With an explicit engine or state limit, the user asks for this very search.
        cached = (
            self.request.cache and self.request.engine == "auto" and not self.request.limits.states
        )
        for job in jobs:
            if cached and job not in self._results and (result := result_cache.load(job)):
                self._results[job] = result
        pending = [job for job in jobs if job not in self._results]
        deadline = self._optional_deadline if optional else self._deadline
        for job, result in zip(pending, self._search(pending, deadline), strict=True):
            self._results[job] = result
            if cached and result.final:
                result_cache.save(job, result)
        return {job: self._results[job] for job in jobs}

    def _compile(self) -> None:
        """Compile missing kernels once; otherwise each search would start a compiler of its own."""
        # Imported late: cached results need no kernels.
        from splitbrain.checks.compiling import is_optimisation_due, may_draft, start_for_table

        draft = may_draft(self.request) and not (self._is_deep or is_optimisation_due())
        compilation = self.compilation or start_for_table(draft)
        self.compilation = None
        if compilation is None:
            return
        with suppress(SplitbrainError), compilation:
            while time.time() < self._deadline and not compilation.is_done(_TICK):
                self.tick()

    def _search(self, jobs: list[Job], deadline: float) -> Iterable[JobResult]:
        if jobs and self.request.engine != "reference":
            self._compile()
        memory = self.request.limits.memory
        limits = evolve(self.request.limits, memory=memory and memory // self.processes)
        request = evolve(self.request, workers=1, limits=limits)
        # No search may use up the time of those that wait behind it.
        calls = [
            (job, request, deadline, 0.5 if len(jobs) - number > self.processes else 1.0)
            for number, job in enumerate(jobs)
        ]
        if self.processes == 1 or not jobs:
            for call in calls:
                self.tick()
                yield _run_until(*call)
            return
        self._pool = self._pool or self._stack.enter_context(worker_pool(self.processes))
        futures = submit_all(self._pool, _run_until, calls)
        for job, future in zip(jobs, futures, strict=True):
            try:
                yield result_of(future, self.tick)
            except BrokenProcessPool:
                self._pool = None
                yield JobResult.undetermined(job, "the search was killed: is there enough memory?")


def _run_until(job: Job, request: SearchRequest, deadline: float, share: float) -> JobResult:
    seconds = round((deadline - time.time()) * share, 1)
    if seconds <= 0:
        return JobResult.undetermined(job, "the time limit was reached: raise --time-limit")
    limits = evolve(request.limits, seconds=None if math.isinf(seconds) else seconds)
    return run_job(job, evolve(request, limits=limits))
