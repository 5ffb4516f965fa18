"""Chooses the engine for a search.

By default the reference engine starts, because a small search ends before kernels could be loaded. A
large one restarts on the table engine, which visits states in the same order and reuses memoised calls.
"""

from collections.abc import Callable
from contextlib import ExitStack, suppress
from functools import partial
from time import monotonic
from typing import TYPE_CHECKING, NamedTuple

import attrs

from splitbrain.checks.execution import fallback
from splitbrain.checks.execution.task import Task
from splitbrain.errors import KernelError
from splitbrain.search.api import Counts, Exploration, Progress
from splitbrain.search.monitor import Monitor
from splitbrain.search.request import Engine

if TYPE_CHECKING:
    from splitbrain.search.reference import ReferenceSearch
    from splitbrain.table.explorer import TableExplorer
    from splitbrain.table.tabulate.tables import SystemTables

#: Seconds of searching before missing kernels are compiled in the background.
COMPILE_AFTER_SECONDS = 0.3
#: Beyond this many states, a search without a time limit waits for the compiler.
STATES_BEFORE_WAITING = 10_000


class SearchResult(NamedTuple):
    """The result of a search."""

    exploration: Exploration
    monitor: Monitor
    engine: Engine
    workers: int = 1
    #: In seconds.
    compiling: float = 0.0
    #: See `splitbrain.checks.execution.passes`.
    passes: int = 1
    #: For the next of those passes.
    tables: SystemTables | None = None
    #: Continues this pass, if it has given way and has kept its states.
    go_on: Callable[[], SearchResult] | None = None


def search(task: Task) -> SearchResult:
    """Run a search. Raises TableLimitError if the table engine is required but cannot run it."""
    engine = task.request.engine
    either = engine == "auto" and task.request.checkpoints is None
    budget = task.system.environment.budget
    partitions = task.system.partitions
    if engine == "reference" or (either and budget.partitions and not partitions.listable):
        return _reference(task)
    if either and fallback.is_active:
        return _reference(task)
    begun = monotonic()
    if not either:
        return _large_search(task, begun, either)
    part = task.part(task.request.reference_states)
    if part is None:
        return _reference(task)
    limits, ending = part
    first = _reference(task.limited(limits), goes_on=True)
    if first.exploration.stopped != ending:
        return first
    try:
        found = _large_search(task, begun, either)
    except KernelError as error:
        fallback.activate(error)
        found = _reference(task)
    before = first.exploration
    after = found.exploration
    if after.halted and after.counts.distinct < before.counts.distinct:
        # The second engine was stopped before it caught up with the first.
        stopped = attrs.evolve(before, stopped=after.stopped, seconds=after.seconds)
        task.meter.counts = before.counts
        return first._replace(exploration=stopped, compiling=found.compiling)
    return found


def _large_search(task: Task, begun: float, either: bool) -> SearchResult:
    """Search on the table engine. With `either`, the reference engine is the fallback."""
    # The table engine is imported lazily, to save small searches tens of milliseconds.
    from splitbrain.checks.execution.compiling import (
        compile_missing,
        may_draft,
        search_and_optimise,
    )
    from splitbrain.table.native.cache import compiled

    draft = may_draft(task.request)
    if either and not compiled(task.code, draft) and (found := _meanwhile(task, draft)):
        return found
    compiling = -monotonic()
    if not compile_missing(task, draft):
        # A limit has been reached, so this stops at once and reports it.
        return _reference(task)._replace(compiling=compiling + monotonic())
    compiling += monotonic()
    from splitbrain.table.encoding.interning import TableLimitError

    spent = monotonic() - begun - compiling
    try:
        found, waited = search_and_optimise(task, _tables)
        spent -= waited
        compiling += waited
    except TableLimitError as error:
        if task.request.checkpoints:
            raise TableLimitError(
                f"{error}. The reference engine has no checkpoints: omit --checkpoint and --resume"
            ) from error
        if not either:
            raise
        if task.meter.counts.distinct:
            task.meter.begin_pass("only the slower reference engine can search this model")
        found = _reference(task)
    exploration = attrs.evolve(found.exploration, seconds=found.exploration.seconds + spent)
    return found._replace(exploration=exploration, compiling=compiling)


def _reference(task: Task, poll: Progress | None = None, *, goes_on: bool = False) -> SearchResult:
    # Imported late: a search that starts on the table engine needs neither.
    from splitbrain.search.exhaustive import Explorer
    from splitbrain.search.walks import Walker

    monitor = task.monitor()
    exhaustive = partial(Explorer, enough=task.pace.begin(task, monitor), goes_on=goes_on)
    explorer = (Walker if task.request.takes_walks else exhaustive)(
        task.system,
        monitor,
        task.request,
        key=task.symmetry.key if task.symmetry else None,
        label=lambda action: task.system.event_names.key(action.kind, action.name),
        views=task.system.views,
        progress=task.progress_of(monitor, poll),
        watchdog=task.watchdog,
    )
    return SearchResult(_explored(task, explorer), monitor, "reference")


class _CompiledError(Exception):
    """The missing kernels have been compiled."""


def _meanwhile(task: Task, draft: bool) -> SearchResult | None:
    """Search on the reference engine during compilation. Returns None if that finishes first."""
    from splitbrain.checks.execution.compiling import wait_for
    from splitbrain.table.native.cache import Compilation

    begun = monotonic()
    with ExitStack() as stack:
        compilation: Compilation | None = None

        def look(counts: Counts) -> None:
            nonlocal compilation
            if fallback.is_active:
                return
            try:
                if compilation is not None:
                    is_large = counts.distinct > STATES_BEFORE_WAITING
                    waits = is_large and task.request.limits.seconds is None
                    if wait_for(compilation, task) if waits else compilation.is_done():
                        raise _CompiledError
                elif monotonic() - begun > COMPILE_AFTER_SECONDS:
                    compilation = stack.enter_context(Compilation(task.code, draft))
            except KernelError as error:
                # Continue this search on the reference engine.
                fallback.activate(error)

        with suppress(_CompiledError):
            return _reference(task, look)
    return None


def _tables(task: Task, poll: Progress | None) -> SearchResult:
    from splitbrain.table.explorer import TableExplorer

    monitor = task.monitor()
    workers = task.request.workers if task.request.has_levels else 1
    explorer = TableExplorer(
        task.system,
        monitor,
        attrs.evolve(task.request, workers=workers),
        symmetry=task.symmetry,
        progress=task.progress_of(monitor, poll),
        watchdog=task.watchdog,
        enough=task.pace.begin(task, monitor),
        earlier_tables=task.earlier_tables,
        may_wait=task.continuation is not None,
    )
    return _on_tables(task, explorer, workers)


def _on_tables(task: Task, explorer: TableExplorer, workers: int) -> SearchResult:
    exploration = _explored(task, explorer)
    tables = explorer.tables if task.needs_passes else None
    go_on = partial(_on_tables, task, explorer, workers) if explorer.is_waiting else None
    return SearchResult(exploration, explorer.monitor, "table", workers, tables=tables, go_on=go_on)


def _explored(task: Task, explorer: ReferenceSearch | TableExplorer) -> Exploration:
    """Run the search, and add the findings of its side hunt."""
    explorer.counts.coverage.update(dict.fromkeys(task.coverage, 0))
    task.meter.counts = explorer.counts
    return task.pace.complete(explorer.explore())
