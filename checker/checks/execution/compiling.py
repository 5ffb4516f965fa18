"""Decides when kernels are compiled, and waits for the compiler.

The first searches of an installation run on drafts (see `splitbrain.table.native.kernel_cache`).
Optimised code is compiled once the drafts have cost about as much time as that takes.
"""

import sys
from collections.abc import Callable
from contextlib import suppress
from time import monotonic, process_time

from splitbrain.checks.execution.task import Task
from splitbrain.errors import KernelError
from splitbrain.search.api import COMPILING, Counts, Progress
from splitbrain.search.request import SearchRequest
from splitbrain.table.native import cache
from splitbrain.table.native.kernel import reload_kernels

#: Kernels are optimised once one search has spent this many CPU seconds on drafts.
ONE_SEARCH_SECONDS = 3.0
#: Kernels are also optimised once earlier processes have spent this many CPU seconds on drafts.
ALL_SEARCHES_SECONDS = 12.0
#: A search with a shorter time limit never stops for the optimiser.
MIN_TIME_LIMIT_SECONDS = 30.0


def may_draft(request: SearchRequest) -> bool:
    """Whether a search may start on drafts. Other searches are expected to be long."""
    return request.engine == "auto" and not request.is_stored


def is_optimisation_due() -> bool:
    """Whether earlier processes have searched on drafts for long enough."""
    with suppress(KernelError):
        return cache.earlier_seconds_on_drafts() > ALL_SEARCHES_SECONDS
    return False


def start_for_table(draft: bool) -> cache.Compilation | None:
    """Start to compile the missing kernels of a failure table, which all its searches share."""
    if cache.compiled("recovery", draft):
        return None
    # After a failure, each search reports it and uses the reference engine.
    with suppress(KernelError):
        return cache.Compilation("recovery", draft)
    return None


def compile_missing(task: Task, draft: bool) -> bool:
    """Compile the missing kernels. Returns False if a limit is reached first. Raises KernelError."""
    if cache.compiled(task.code, draft):
        return True
    print("compiling the search kernels (only once) ...", file=sys.stderr, flush=True)
    task.meter.show(Counts(phase=COMPILING))
    with cache.Compilation(task.code, draft) as compilation:
        if not wait_for(compilation, task):
            return False
    reload_kernels()
    return True


def wait_for(compilation: cache.Compilation, task: Task) -> bool:
    """Return whether the compilation has ended before a limit of the task."""
    while not compilation.is_done(0.1):
        if task.watchdog.stop_reason():
            return False
    return True


def search_and_optimise[T](
    task: Task, search: Callable[[Task, Progress | None], T]
) -> tuple[T, float]:
    """Run a search on the table engine, and replace its drafts once that pays.

    Returns its result, and the seconds for which it has waited for the compiler.
    """
    if cache.compiled(task.code):
        return search(task, None), 0.0
    begun = process_time()
    limit = task.request.limits.seconds
    waited = 0.0
    patience = 0.0 if is_optimisation_due() else ONE_SEARCH_SECONDS
    is_pending = limit is None or limit >= MIN_TIME_LIMIT_SECONDS
    # Neither does one with a limit on its work, which is mostly spent on calls to the model.
    is_pending &= task.request.limits.work is None

    def poll(counts: Counts) -> None:
        nonlocal is_pending, waited
        if is_pending and process_time() - begun >= patience:
            is_pending = False
            now = monotonic()
            # If the compiler fails, the drafts still work.
            with suppress(KernelError):
                compile_missing(task, draft=False)
            waited = monotonic() - now

    try:
        return search(task, poll), waited
    finally:
        cache.add_seconds_on_drafts(process_time() - begun)
