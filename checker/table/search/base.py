"""Code shared by all table searches."""

from collections import Counter
from collections.abc import Callable, Iterator
from typing import Protocol

import attrs

from splitbrain.errors import CallError
from splitbrain.search.api import Counts, Exploration, Progress
from splitbrain.search.failure import find_failure
from splitbrain.search.monitor import Monitor
from splitbrain.search.reductions.sleep_sets import may_sleep
from splitbrain.search.reductions.symmetry import Symmetry
from splitbrain.search.request import SearchRequest
from splitbrain.search.runs import Run
from splitbrain.semantics.calls.merged_views import can_track_reads
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Stopped, Watchdog
from splitbrain.semantics.world import World
from splitbrain.spec.locality import Fields
from splitbrain.table.encoding.capacities import NORMAL, Capacities
from splitbrain.table.encoding.interning import TableLimitError
from splitbrain.table.encoding.packing import RowLayout
from splitbrain.table.encoding.schema import OUTSIDE
from splitbrain.table.kernels.canonical import write_canonical_forms
from splitbrain.table.kernels.evaluate import count_outside
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.buffers import SuccessorBuffers, WorkerBuffers
from splitbrain.table.search.clock import SearchClock
from splitbrain.table.search.evaluation import PropertyEvaluation
from splitbrain.table.search.misses import MissResolver
from splitbrain.table.search.retries import RetryGuard
from splitbrain.table.search.runs import RunFinder
from splitbrain.table.search.state_store import NoRoomError, StateStore
from splitbrain.table.search.workers import WorkerPool
from splitbrain.table.tabulate.properties import PropertyTables
from splitbrain.table.tabulate.tables import SystemTables

#: State numbers are 32 bits wide, and the last chunk needs headroom.
MOST_STATES = 2**31 - 2**24


@attrs.frozen
class SearchContext:
    """The inputs of a search. See `TableExplorer`."""

    system: System
    monitor: Monitor
    request: SearchRequest
    symmetry: Symmetry | None
    progress: Progress | None
    watchdog: Watchdog
    enough: Callable[[int], StopReason | None] | None = None
    capacities: Capacities = NORMAL
    earlier_tables: SystemTables | None = None


class TableSearch(Protocol):
    """A kind of search: breadth first, depth first, or random walks."""

    workspace: Workspace

    def __init__(self, context: SearchContext, counts: Counts) -> None: ...

    def exhaust(self) -> StopReason | None:
        """Run the search. Returns the reason for stopping, or None if it is complete."""

    def trail(self) -> Run:
        """The run to the state being expanded, or () while initial states are added."""

    def update_counts(self) -> None:
        """Update the counts that `Workspace` does not track."""


class Workspace:
    """The tables, states, buffers and helper objects of one search."""

    def __init__(
        self,
        search: TableSearch,
        context: SearchContext,
        counts: Counts,
        *,
        keeps_rows: bool = True,
        counters: int = 3,
    ) -> None:
        """
        Args:
            keeps_rows: See `StateStore`.
            counters: The length of `Scratch.status`.
        """
        limits = context.request.limits
        self.limits = attrs.evolve(limits, states=min(limits.states or MOST_STATES, MOST_STATES))
        self.request = attrs.evolve(context.request, limits=self.limits)
        self.system = context.system
        self.monitor = context.monitor
        self.symmetry = context.symmetry
        self.capacities = context.capacities
        self.counts = counts
        if context.earlier_tables:
            context.earlier_tables.begin_pass()
        self.tables = context.earlier_tables or self._new_tables()
        property_tables = PropertyTables(self.tables, self.monitor, keep=self.symmetry is not None)
        #: Whether a breadth-first search may use sleep sets.
        self.steps_may_sleep = may_sleep(self.system, self.monitor.properties, self.request)
        layout = self.tables.layout
        workers = self.request.workers
        self.pool = WorkerPool(workers)
        self.store = StateStore(
            layout, self.pool, keeps_rows=keeps_rows, symmetry=self.symmetry is not None,
            memory=self.limits.memory, capacities=self.capacities,
        )  # fmt: skip
        self.workers = [
            WorkerBuffers(
                len(layout.bits),
                layout.words,
                len(self.system.ids) if self.symmetry else 0,
                counters,
                self.capacities,
                bounded=bool(self.system.constraints),
            )
            for _ in range(workers)
        ]
        self._coverage = Block("int64", 0)
        self._search = search
        self.clock = SearchClock(context.watchdog, context.progress, self.update_counts)
        self.retries = RetryGuard(type(search).__name__, self._sizes)
        self.misses = MissResolver(
            self.tables, [self.store, *self.workers], self.clock, counts, self.retries
        )
        self.run_finder = RunFinder(self.system, self.symmetry, self.tables, self.store)
        self.evaluation = PropertyEvaluation(
            self.request, self.monitor, property_tables, self.store, self.run_finder, self.misses,
            self.retries,
        )  # fmt: skip

    def _new_tables(self) -> SystemTables:
        properties = self.monitor.properties
        tells_events = any("action" in prop.words for prop in properties)
        whole = [p for prop in properties for p in (prop, prop.about) if p and not p.is_local]
        # Whole views are needed if they are compared or renamed.
        narrows_views = (
            not self.request.takes_walks
            and self.symmetry is None
            and bool(whole or self.system.constraints)
            and can_track_reads(properties, self.system.folds)
        )
        return SystemTables(
            self.system,
            self.symmetry,
            self.capacities,
            tells_events,
            narrows_views,
            view_fields=None if whole else self._history_fields(),
            memory=self.limits.memory,
        )

    def _history_fields(self) -> Fields:
        """The fields that histories read; None if some part of the search needs whole views."""
        merged_views = self.system.merged_views
        declared = [merged_views.fields(fold) and fold.triggers for fold in self.system.folds]
        # Random walks count views, and checkpoints store their numbers.
        if self.request.takes_walks or self.request.checkpoints or self.system.constraints:
            return None
        return None if None in declared else tuple({name for f in declared for name in f or ()})

    def _sizes(self) -> tuple[int, ...]:
        """Sizes of which at least one changes whenever the search makes progress."""
        store = self.store
        return (
            store.size, len(store.slots), len(store.keys), len(self.tables.storage.combinations),
            len(self.tables.storage.sights), self.evaluation.said,
            len(self.workers[0].successors), len(self.evaluation.events),
        )  # fmt: skip

    @property
    def coverage(self) -> Block:
        """The number of transitions for each action, grown to cover all known actions."""
        names = len(self.tables.interners.names.items)
        if names > len(self._coverage):
            self._coverage = self._coverage.copy_to(Block("int64", names))
        return self._coverage

    def update_counts(self) -> Counts:
        self.counts.distinct = self.store.size
        self._search.update_counts()
        taken = Counter[str]()
        for name, times in zip(
            self.tables.interners.action_names, self._coverage.flat, strict=False
        ):
            if times:
                taken[name] += times
        self.counts.coverage |= taken
        return self.counts

    def state_at(self, fraction: float) -> ClusterState:
        """See `Counts.state_at`."""
        return self.tables.decode(self.store.rows.row(int(fraction * self.store.size)))

    def count_parts(self, states: int) -> int:
        """See `Counts.count_parts`. The interners also have values that no state has."""
        processes = len(self.system.ids)
        # The fault state lies between the local states and the history.
        fields = (*range(processes), processes + 1)
        return sum(self.tables.layout.count_values(f, self.store.rows, states) for f in fields)

    def find_end(self, *, level_done: bool = False) -> StopReason | None:
        """Why the search ends before the next state is expanded: see `SearchRequest.find_end`."""
        return self.request.find_end(self.monitor, self.store.size, level_done=level_done)

    def count_bounded(self) -> int:
        """How many of the states of a complete search are beyond the bounds of the model."""
        if not self.system.bounds:
            return 0
        bounded = at = 0
        worker = self.workers[0]
        rows = self.store.rows
        while at < self.store.size:
            bounded += count_outside(
                self.tables.storage.arrays, worker.scratch, rows, at, self.store.size
            )
            at = worker.found.flat[0]
            if at < self.store.size:
                # The result was discarded when a property or bound read another view field.
                self.misses.resolve_all([(OUTSIDE, *self.tables.layout.unpack(rows.row(at)))], at)
        return bounded

    def distinct_worlds(self) -> Iterator[World]:
        """The fault states of the stored states. The interners also have some that no state has."""
        processes = len(self.system.ids)
        seen = set()
        for at in range(self.store.size):
            row = self.store.rows.row(at)
            number = self.tables.layout.unpack(row, processes + 1)[processes]
            if number not in seen:
                seen.add(number)
                yield self.tables.decode(row).world

    def set_layout(self, layout: RowLayout) -> None:
        """Switch to a new layout, and repack all rows."""
        before = self.tables.layout
        self.tables.set_layout(layout)
        self.misses.repack(before, layout)

    def write_canonical_forms(self, rows: Block, keys: Block, count: int = 1) -> bool:
        """Write `count` canonical forms. Returns False if it resolved misses and must be repeated."""
        worker = self.workers[0]
        write_canonical_forms(self.tables.storage.arrays, worker.scratch, rows, count, keys)
        misses = worker.take_misses()
        if misses:
            self.misses.resolve_all(misses)
        return not misses

    def write_initial_state(
        self, number: int, state: ClusterState, buffers: SuccessorBuffers
    ) -> None:
        """Write an initial state and its key to row 0 of the buffers."""
        fields = self.tables.enter_initial(number, state)
        self.misses.flush()
        while True:
            buffers.rows.set_row(0, self.tables.layout.pack(fields))
            if not self.symmetry or self.write_canonical_forms(buffers.rows, buffers.keys.rows):
                return


def run_search(
    search: TableSearch,
    finish: Callable[[StopReason | None], StopReason | None] = lambda stopped: stopped,
) -> Exploration:
    """Search until completion, a limit or an interrupt. Partial results are kept.

    `finish` takes the stop reason, or None if complete, and returns the final one.
    """
    workspace = search.workspace
    failure = None
    try:
        if not workspace.request.takes_walks:
            workspace.counts.state_at = workspace.state_at
            workspace.counts.count_parts = workspace.count_parts
        stopped = finish(search.exhaust())
    except KeyboardInterrupt:
        stopped = StopReason("interrupted")
    except Stopped as error:
        stopped = error.reason
    except NoRoomError:
        stopped = StopReason("memory", workspace.limits.memory)
    except MemoryError:
        stopped = StopReason("memory")
    except CallError as error:
        trail = search.trail()
        failure = find_failure(workspace.system, workspace.monitor, trail)
        if failure is None and trail and workspace.system.environment.heals_at_rest:
            # Such a state is not quiescent, but the tables have no entry for a failed call.
            raise TableLimitError(
                f"{error.place}: {error.what}, in a test for quiescence that ignores limits. The"
                " table engine cannot continue with --heal at-rest: choose --engine reference"
            ) from error
        if failure is None:
            raise
        stopped = StopReason("failed")
    finally:
        workspace.counts.release_states()
        workspace.update_counts()
        workspace.pool.close()
    return Exploration(
        workspace.counts, stopped, workspace.clock.seconds, workspace.evaluation.runs,
        workspace.store.used, failure,
    )  # fmt: skip
