"""Buffers that kernels write to: those of each worker, and those for successors."""

from struct import iter_unpack
from typing import Any

from splitbrain.table.encoding.capacities import Capacities
from splitbrain.table.encoding.packing import RowLayout
from splitbrain.table.encoding.schema import STATE_MISSES
from splitbrain.table.kernels.records import Keys, Scratch, Successors
from splitbrain.table.kernels.worklists import EVENTS, FULL, MISSES, miss_count
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.state_store import repacked
from splitbrain.table.search.workers import WorkerPool
from splitbrain.table.tabulate.tables import Miss


class WorkerBuffers:
    """One worker's `Scratch`. In a breadth-first search it also owns [begin, end) of the successor
    buffer, filled up to `top`.

    Attributes:
        slept: See `splitbrain.table.kernels.bfs.Chunk`.
    """

    def __init__(
        self,
        fields: int,
        words: int,
        members: int,
        counters: int,
        capacities: Capacities,
        bounded: bool,
    ) -> None:
        """
        Args:
            fields, words: Per row.
            members: The most interchangeable processes.
            counters: The length of `status`.
            bounded: Whether a miss may hold a whole state.
        """
        self._capacities = capacities
        self.status = Block("int64", counters)
        self.found = Block("int64", 2)
        self.slept = Block("int64", 0)
        self.begin = self.top = self.end = 0
        #: How many misses `read_misses` has returned.
        self._read = 0
        self.scratch = Scratch(
            fields=Block("int64", 2 * fields),
            ranks=Block("int64", members, 2),
            misses=Block("int64", capacities.needs, 1 + fields if bounded else 5),
            places=Block("int64", fields),
            words=Block("int64", min(capacities.recent, 1 << 14), 4),
            polls=Block("int64", fields, 3),
            steps=Block("int64", min(capacities.recent, 1 << 12), 2),
            passed=Block("int64", min(capacities.recent, 1 << 12)),
            status=self.status,
            found=self.found,
            units=Block("int64", 3),
            **self._made(capacities.successors, words, members),
        )

    def _made(self, successors: int, words: int, members: int) -> dict[str, Any]:
        rows = Block("int64", successors, words)
        actions = Block("int32", successors)
        return {
            "recent": Block("int64", self._capacities.recent if members else 1, 2 * words),
            "successors": Successors(rows=rows, actions=actions, units=Block("int64", 0, 2)),
            "events": Block("int64", successors, 6),
            "slept": Block("int32", successors + 1),
        }

    @property
    def successors(self) -> Block:
        """The rows of the successors of one state."""
        return self.scratch.successors.rows  # type: ignore[no-any-return]

    def _resize(self, successors: int, words: int) -> None:
        members = len(self.scratch.ranks)
        self.scratch = self.scratch.replace(**self._made(successors, words, members))

    def repack(self, old: RowLayout, new: RowLayout) -> None:
        """Resize the rows for a new layout, discarding their content."""
        self._resize(len(self.successors), new.words)

    def grow(self) -> None:
        """Enlarge the buffers after an overflow."""
        self._resize(self._capacities.grown(len(self.successors)), self.successors.shape[1])
        self.clear()

    def clear(self) -> None:
        """Reset the misses, the events and the overflow flag."""
        self.status.flat[MISSES] = self.status.flat[FULL] = self.status.flat[EVENTS] = 0
        self._read = 0

    @property
    def is_blocked(self) -> bool:
        """Whether there is no room for more successors or misses."""
        status = self.status.flat
        return bool(status[FULL]) or status[MISSES] >= len(self.scratch.misses)

    def take_misses(self) -> list[Miss]:
        """Return and clear the recorded misses."""
        misses = self._misses(0, self.status.flat[MISSES])
        self.clear()
        return misses

    def read_misses(self) -> list[Miss]:
        """Return the misses that this has not returned before. The worker may be recording more."""
        begin = self._read
        self._read = miss_count(self.status)
        return self._misses(begin, self._read)

    def _misses(self, begin: int, end: int) -> list[Miss]:
        width = self.scratch.misses.shape[1]
        misses = iter_unpack(f"{width}q", self.scratch.misses.flat[width * begin : width * end])
        if width > 5:
            misses = (miss if miss[0] in STATE_MISSES else miss[:5] for miss in misses)
        return list(dict.fromkeys(misses))


class SuccessorBuffers:
    """Successors and their visited-set keys. Only the first `used` rows are still needed."""

    def __init__(
        self, capacity: int, words: int, pool: WorkerPool, *, symmetry: bool, sleep_sets: bool
    ) -> None:
        self._pool = pool
        self._symmetry = symmetry
        self.used = 0
        rows = Block("int64", capacity, words)
        actions = Block("int32", capacity)
        units = Block("int64", capacity if sleep_sets else 0, 2)
        self.successors = Successors(rows=rows, actions=actions, units=units)
        self._hold(rows, Block("int64", capacity))

    def _hold(self, rows: Block, hashes: Block) -> None:
        # Without symmetry, a row is its own key.
        keys = Block("int64", *rows.shape) if self._symmetry else rows
        self.successors = self.successors.replace(rows=rows)
        self.keys = Keys(rows=keys, hashes=hashes)

    @property
    def rows(self) -> Block:
        return self.successors.rows  # type: ignore[no-any-return]

    def __len__(self) -> int:
        return len(self.rows)

    def repack(self, old: RowLayout, new: RowLayout) -> None:
        """Convert the used rows to a new layout."""
        rows = repacked(self.rows, self.used, old, new, self._pool)
        self._hold(rows, self.keys.hashes)
