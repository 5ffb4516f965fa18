"""The states of a finished search, with an index that finds each by its key.

The visited set is given back first. The index takes 6 bytes for each state, and the marks 1; with
symmetry the keys of all states stand beside the rows.
"""

from collections.abc import Callable

from splitbrain.errors import SplitbrainError
from splitbrain.semantics.watchdog import Stopped
from splitbrain.table.encoding.schema import Tables
from splitbrain.table.kernels import recovery as r
from splitbrain.table.kernels.records import Keys
from splitbrain.table.kernels.worklists import FULL
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.bfs import BreadthFirst
from splitbrain.table.search.buffers import WorkerBuffers
from splitbrain.table.search.workers import split

#: How many states each worker looks at between two looks at the limits.
SPAN = 1 << 16
#: The index has so many places for so many states.
PLACES, STATES = 20, 13
#: The bits of an entry of the index that the number of a state and its tag share.
ENTRY_BITS = 31


class IndexedStates:
    """The base of the analyses that run after a breadth-first search."""

    def __init__(self, search: BreadthFirst) -> None:
        workspace = self._workspace = search.workspace
        self._size, self._expanded = workspace.store.size, search.head
        workspace.store.drop_visited()
        self._met: r.Met
        self._index(Block("int8", self._size), 0)

    @property
    def _tables(self) -> Tables:
        """What every kernel is given first."""
        return self._workspace.tables.storage.arrays

    def _index(self, marks: Block, restarts: int) -> None:
        """Make the index of the states, as their rows are packed now."""
        workspace, size = self._workspace, self._size
        layout, rows = workspace.tables.layout, workspace.store.rows
        keys = Block("int64", size, layout.words) if workspace.symmetry else rows
        numbers = Block("int32", size * PLACES // STATES + 1)
        tags = (1 << ENTRY_BITS) - (1 << size.bit_length())
        for begin in range(0, size, SPAN):
            end = min(begin + SPAN, size)
            while workspace.symmetry and not workspace.write_canonical_forms(
                rows.part(begin, end), keys.part(begin, end), end - begin
            ):
                if workspace.tables.layout is not layout:
                    self._index(marks, restarts)
                    return
            r.index_states(keys, begin, end, numbers, tags)
            self._look()
        self._layout = layout
        self._met = r.Met(
            rows=rows,
            parents=workspace.store.parents,
            keys=keys,
            numbers=numbers,
            tags=tags,
            marks=marks,
            restarts=restarts,
        )

    def _look(self) -> None:
        """Raise `Stopped` where a limit is passed."""
        if stopped := self._workspace.clock.stop_reason():
            raise Stopped(stopped)

    def _keys(self, worker: WorkerBuffers) -> Keys:
        """Where the worker writes the keys of successors."""
        rows = (
            Block("int64", *worker.successors.shape)
            if self._workspace.symmetry
            else worker.successors
        )
        return Keys(rows=rows, hashes=Block("int64", len(worker.successors)))

    def _is_missing(self) -> bool:
        """`_resolve`, which also keeps the index valid."""
        missing = self._resolve()
        self._fit()
        return missing

    def _resolve(self) -> bool:
        """Whether some kernel came to an end early. What was missing then is filled in now."""
        full, needs = False, []
        for worker in self._workspace.workers:
            if worker.status.flat[FULL] == r.LOST:
                raise SplitbrainError("internal error: a successor is missing from the visited set")
            if worker.status.flat[FULL]:
                worker.grow()
                full = True
            needs += worker.take_misses()
        if needs:
            self._workspace.misses.resolve_all(needs)
        return full or bool(needs)

    def _fit(self) -> None:
        """Make the index anew where rows are packed otherwise by now."""
        if self._workspace.tables.layout is not self._layout:
            self._index(self._met.marks, self._met.restarts)

    def _over_states(
        self,
        kernel: Callable[[Tables, WorkerBuffers, int, int], int],
        resolve: Callable[[WorkerBuffers, int], bool],
    ) -> None:
        """Let workers go over all states side by side.

        kernel: takes the tables, a worker and a range of states; returns whether it reached the end.
        resolve: is called where something was missing at a state; whether that is done with.
        """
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
                        left[worker] = at + resolve(worker, at), left[worker][1]
                        # Rows may be packed otherwise now.
                        self._met = self._met.replace(rows=workspace.store.rows)
        self._fit()
