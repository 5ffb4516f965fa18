"""The states of a finished search, indexed by key.

The index replaces the visited set. Only visited states are looked up in it, so it rarely has to compare
keys. With the marks it takes 7 bytes per state.
"""

from collections.abc import Callable, Iterable, Iterator

from splitbrain.errors import SplitbrainError
from splitbrain.semantics.watchdog import Stopped
from splitbrain.semantics.world import World
from splitbrain.spec.properties import Excuse, Property
from splitbrain.table.encoding.schema import Tables
from splitbrain.table.kernels import recovery as r
from splitbrain.table.kernels.records import Keys
from splitbrain.table.kernels.worklists import FULL
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.base import Workspace
from splitbrain.table.search.bfs import TableBreadthFirst
from splitbrain.table.search.buffers import WorkerBuffers
from splitbrain.table.search.workers import split

#: States per worker between two checks of the limits.
SPAN = 1 << 16
#: The ratio of index slots to states.
PLACES = 20
STATES = 13
#: The bits of an entry of the index that the number of a state and its tag share.
ENTRY_BITS = 31


def look(workspace: Workspace) -> None:
    """Raise `Stopped` if a limit is exceeded."""
    if stopped := workspace.clock.stop_reason():
        raise Stopped(stopped)


def resolve_misses(workspace: Workspace) -> bool:
    """Resolve the workers' misses and overflows. Returns whether there were any."""
    full = False
    needs = []
    for worker in workspace.workers:
        if worker.status.flat[FULL] == r.LOST:
            raise SplitbrainError("internal error: a successor is missing from the visited set")
        if worker.status.flat[FULL]:
            worker.grow()
            full = True
        needs += worker.take_misses()
    if needs:
        workspace.misses.resolve_all(needs)
    return full or bool(needs)


class IndexedStates:
    """The base of the analyses that run after a breadth-first search."""

    def __init__(self, search: TableBreadthFirst) -> None:
        workspace = self._workspace = search.workspace
        self._size = workspace.store.size
        self._expanded = search.head
        workspace.store.drop_visited()
        self._met: r.Met
        self._index(Block("int8", self._size), 0)

    @property
    def _tables(self) -> Tables:
        return self._workspace.tables.storage.arrays

    def _index(self, marks: Block, restarts: int) -> None:
        """Build the index for the current layout."""
        workspace = self._workspace
        size = self._size
        layout = workspace.tables.layout
        rows = workspace.store.rows
        keys = workspace.store.keys
        numbers = Block("int32", size * PLACES // STATES + 1)
        tags = (1 << ENTRY_BITS) - (1 << size.bit_length())
        for begin in range(0, size, SPAN):
            end = min(begin + SPAN, size)
            r.index_states(keys, begin, end, numbers, tags)
            self._look()
        self._layout = layout
        system = workspace.system
        # The loss of a message in an outage spends no budget.
        spends_budget = system.environment.budget.is_finite and not system.outages.remove_messages
        self._met = r.Met(
            rows=rows,
            parents=workspace.store.parents,
            keys=keys,
            numbers=numbers,
            tags=tags,
            marks=marks,
            restarts=restarts,
            faults_change_world=int(spends_budget),
        )

    def _look(self) -> None:
        look(self._workspace)

    def _excused_among(self, prop: Property, numbers: Iterable[int]) -> Iterator[int]:
        """Those of these states in which a property may fail, because no majority works."""
        if prop.excuse is None:
            return
        workspace = self._workspace
        tables = workspace.tables
        world_field = tables.interners.n
        may_excuse = [self._may_excuse(prop.excuse, each) for each in tables.interners.worlds.items]
        # The channels follow the fault state and the histories.
        field_count = None if "messages" in prop.words else world_field + 2
        known: dict[tuple[int, ...], bool] = {}
        for count, at in enumerate(numbers):
            if count % SPAN == 0:
                self._look()
            row = workspace.store.rows.row(at)
            fields = tuple(tables.layout.unpack(row, field_count))
            if not may_excuse[fields[world_field]]:
                continue
            if fields not in known:
                known[fields] = workspace.monitor.is_excused(prop, tables.decode(row))
            if known[fields]:
                yield at

    def _may_excuse(self, excuse: Excuse, world: World) -> bool:
        system = self._workspace.system
        has_failed_disks = bool(system.environment.budget.failed_disks)
        return has_failed_disks or excuse.may_apply(system.situation_of(world))

    def _keys(self, worker: WorkerBuffers) -> Keys:
        """A buffer for the keys of a worker's successors."""
        rows = (
            Block("int64", *worker.successors.shape)
            if self._workspace.symmetry
            else worker.successors
        )
        return Keys(rows=rows, hashes=Block("int64", len(worker.successors)))

    def _is_missing(self) -> bool:
        """`resolve_misses`, which also keeps the index valid."""
        missing = resolve_misses(self._workspace)
        self._fit()
        return missing

    def _fit(self) -> None:
        """Rebuild the index if the layout has changed."""
        if self._workspace.tables.layout is not self._layout:
            self._index(self._met.marks, self._met.restarts)

    def _over_states(
        self,
        kernel: Callable[[Tables, WorkerBuffers, int, int], int],
        resolve: Callable[[WorkerBuffers, int], bool],
    ) -> None:
        """Run a kernel over all states in parallel. It returns whether it finished its range. If not,
        `resolve` handles the state at which it stopped, and returns whether to skip that state."""
        workspace = self._workspace
        workers = workspace.workers
        for begin in range(0, self._size, SPAN * len(workers)):
            end = min(begin + SPAN * len(workers), self._size)
            left = dict(zip(workers, split(begin, end, len(workers)), strict=True))
            while left:
                self._look()
                # Reading the tables writes pending entries, so worker threads must not do it.
                calls = [(self._tables, worker, *piece) for worker, piece in left.items()]
                for worker, done in zip(
                    tuple(left), workspace.pool.run(kernel, calls), strict=True
                ):
                    at = worker.found.flat[0]
                    if done:
                        del left[worker]
                    else:
                        following = at + 1 if resolve(worker, at) else at
                        left[worker] = following, left[worker][1]
                        # The rows may have been repacked.
                        self._met = self._met.replace(rows=workspace.store.rows)
        self._fit()
