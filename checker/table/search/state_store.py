"""The states of one search, in arrays that grow."""

from splitbrain.host.memory import resident
from splitbrain.table.encoding.capacities import NORMAL, Capacities
from splitbrain.table.encoding.packing import RowLayout, repack_rows
from splitbrain.table.kernels import visited_set as v
from splitbrain.table.kernels.records import Shard
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.workers import WorkerPool, split

#: The normal maximum load factor, in tenths.
FULL_TENTHS = 7
#: The maximum load factor in the unlikely case that a whole chunk is new.
BRIM_TENTHS = 9
#: Shard sizes above which keys spread evenly enough that no shard fills up at those load factors.
SAFE = 1 << 10
EVEN = 1 << 14
#: Visited sets with at least this many slots grow more slowly, and are moved in pieces.
LARGE = 1 << 20
#: To reach the expected size, a visited set may grow by up to LEAP times, to at most LEAP_SLOTS slots.
LEAP = 8
LEAP_SLOTS = 1 << 24
#: The most slots in a cache line. Shards are aligned to it.
LINE = 8
#: In how many pieces a large array is moved.
PIECES = 16
#: How many rows are repacked in place at a time.
BUFFERED = 1 << 13


class NoRoomError(Exception):
    """Growing the store would exceed the memory limit."""


class StateStore:
    """The states by number, and the visited set (see splitbrain.table.kernels.visited_set).

    Attributes:
        parents: -1 for an initial state.
        size: The number of states.
        layout: May lag behind that of the tables.
        whole: False while rows are moved or repacked, so an interruption can be detected.
    """

    def __init__(
        self,
        layout: RowLayout,
        pool: WorkerPool,
        *,
        keeps_rows: bool = True,
        numbered: bool = False,
        memory: int | None = None,
        capacities: Capacities = NORMAL,
    ) -> None:
        """
        Args:
            keeps_rows: Store states as well as keys.
            numbered: Map keys to state numbers.
            memory: The limit for this process, in bytes.
        """
        self.layout = layout
        self.size = self._dropped = 0
        self.whole = True
        #: The number of states that the search will probably reach; 0 if that is unknown.
        self.expected = 0
        self._pool = pool
        self._capacities = capacities
        self._memory = memory
        self._keeps_rows = keeps_rows
        self._numbered = numbered
        self.rows = Block("int64", capacities.states if keeps_rows else 0, layout.words)
        self.parents = Block("int32", len(self.rows))
        lines = max(capacities.places // pool.workers // LINE, 1)
        self._clear_slots(lines * LINE * pool.workers, layout.words)

    @property
    def room(self) -> int:
        """The number of states that the visited set can hold before `make_room` is required."""
        return self._capacity(len(self.slots) // self._pool.workers)

    def ranges(self) -> list[tuple[int, int]]:
        """The slots of the visited set that each worker owns."""
        return split(0, len(self.slots), self._pool.workers)

    def shards(self) -> list[Shard]:
        return [self._shard(low, high) for low, high in self.ranges()]

    def _shard(self, low: int, high: int) -> Shard:
        return Shard(slots=self.slots, numbers=self.numbers, low=low, high=high)

    def _clear_slots(self, places: int, words: int) -> None:
        self.slots = Block("int64", places, words)
        self.numbers = Block("int32", places if self._numbered else 0)

    def _capacity(self, share: int, mostly_known: bool = False) -> int:
        """The number of states that fit if each worker has `share` slots."""
        places = share * self._pool.workers
        # Probing a full shard would never end, and all states may hash to one small shard.
        if share < SAFE:
            return min(places * FULL_TENTHS // 10, share - 1)
        return places * (BRIM_TENTHS if mostly_known and share >= EVEN else FULL_TENTHS) // 10

    def _places_for(self, more: int = 0, mostly_known: bool = False) -> int:
        """The slots needed for `more` additional states, in equal shares per worker."""
        workers = self._pool.workers
        share = len(self.slots) // workers
        while (
            self.size > self._capacity(share)
            or self.size + more > self._capacity(share, mostly_known)
        ):  # fmt: skip
            factor = 2 if share * workers >= LARGE else 4
            share = -(-self._capacities.grown(share, factor=factor) // LINE) * LINE
        return share * workers

    @property
    def _bytes_per_place(self) -> int:
        return 8 * self.slots.shape[1] + (4 if self._numbered else 0)

    @property
    def _bytes_per_row(self) -> int:
        """The size of a state's row and parent."""
        return 8 * self.rows.shape[1] + 4 if self._keeps_rows else 0

    @property
    def used(self) -> int:
        """The bytes used by the states and the visited set."""
        return (
            self.size * self._bytes_per_row
            + self._bytes_per_place * len(self.slots)
            + self._dropped
        )

    def make_room(self, more: int, *, mostly_known: bool = False) -> None:
        """Grow for `more` states, or raise NoRoomError.

        Args:
            mostly_known: Allow a higher load factor.
        """
        places = self._places_for(more, mostly_known)
        # Only the growth of the visited set is large enough to need a check of the memory.
        if places > len(self.slots):
            if not self._fits(places, more):
                raise NoRoomError
            most = min(LEAP * len(self.slots), LEAP_SLOTS)
            while 2 * places <= most and self._is_outgrown(places):
                places *= 2
        states = self.size + more
        if self._keeps_rows and states > len(self.rows):
            room = self._capacities.grown(len(self.rows), states, 4)
            # Allocate both before moving anything, because allocation may fail.
            rows = Block("int64", room, self.rows.shape[1])
            parents = Block("int32", room)
            self.whole = False
            self.rows = move(self.rows, rows)
            self.parents = move(self.parents, parents)
            self.whole = True
        if places > len(self.slots):
            self._grow(places)

    def _fits(self, places: int, more: int) -> bool:
        """Whether the memory limit allows a new visited set, and `more` further states."""
        needed = self._bytes_per_place * places + self._bytes_per_row * more
        return self._memory is None or resident() + needed <= self._memory

    def _is_outgrown(self, places: int) -> bool:
        """Whether the expected states need more slots, and there is plenty of memory for those."""
        capacity = self._capacity(places // self._pool.workers)
        return capacity < self.expected and self._fits(4 * places, self.expected)

    def _grow(self, places: int) -> None:
        """Rehash into a larger set, releasing the old one in pieces to limit peak memory."""
        old = self._shard(0, len(self.slots))
        before = self.ranges()
        self._clear_slots(places, self.slots.shape[1])
        after = self.shards()
        # A small set is faster to move in one piece.
        pieces = PIECES if old.high >= LARGE else 1
        for piece in range(pieces):
            calls = [
                (old, low, *split(low, high, pieces)[piece], larger)
                for (low, high), larger in zip(before, after, strict=True)
            ]
            self._pool.run(_move_keys, calls)

    def repack(self, old: RowLayout, new: RowLayout) -> None:
        """Convert all rows and keys to a new layout."""
        self.whole = False
        if self._dropped and old.words == new.words:
            self._repack_in_place(old, new)
        elif self._keeps_rows:
            self.rows = repacked(self.rows, self.size, old, new, self._pool)
        self.layout = new
        self.whole = True
        places = len(self.slots)
        numbers = self.numbers
        count = v.compact(self._shard(0, places))
        self.slots.release(count, places)
        keys = repacked(self.slots.part(0, count), count, old, new, self._pool)
        self._clear_slots(places, new.words)
        self._pool.run(v.insert_keys, [(shard, keys, numbers, count) for shard in self.shards()])

    def _repack_in_place(self, old: RowLayout, new: RowLayout) -> None:
        """Repack through a small buffer: fresh pages cost more than the copying."""
        buffer = Block("int64", BUFFERED, new.words)
        zeros = Block("int64", *buffer.shape)
        for begin in range(0, self.size, BUFFERED):
            rows = self.rows.part(begin, min(begin + BUFFERED, self.size))
            repack_rows(rows, 0, len(rows), old.places, zeros.copy_to(buffer), new.places)
            buffer.part(0, len(rows)).copy_to(rows)

    def drop_visited(self) -> None:
        """Free the visited set once the search has ended. `used` still counts it."""
        self._dropped = self._bytes_per_place * len(self.slots)
        self._clear_slots(0, self.layout.words)

    def restore(self, rows: Block, parents: Block, size: int) -> None:
        """Adopt the first `size` of these states. Call `insert_keys` next."""
        self.rows = rows
        self.parents = parents
        self.size = size
        self._clear_slots(self._places_for(), rows.shape[1])

    def insert_keys(self, keys: Block) -> None:
        """Insert the keys of all states into the empty visited set."""
        self._pool.run(
            v.insert_keys, [(shard, keys, Block("int32", 0), self.size) for shard in self.shards()]
        )


def _move_keys(old: Shard, low: int, first: int, last: int, larger: Shard) -> None:
    """Move the keys in the slots [first, last) of the shard that begins at `low`.

    The worker releases their pages itself, because the system reuses them on the same processor.
    """
    v.rehash(old.replace(low=first, high=last), larger)
    old.slots.release(low, last)


def enlarged(block: Block, room: int) -> Block:
    """Move a block into a new one of length `room`."""
    return move(block, Block(block.kind, room, *block.shape[1:]))


def move(block: Block, larger: Block) -> Block:
    """Copy a block into `larger` and return that, releasing the source in pieces."""
    for piece in range(PIECES):
        begin, end = (len(block) * p // PIECES for p in (piece, piece + 1))
        block.part(begin, end).copy_to(larger.part(begin, end))
        block.release(0, end)
    return larger


def repacked(rows: Block, size: int, old: RowLayout, new: RowLayout, pool: WorkerPool) -> Block:
    """Copy rows to a block of the same length, the first `size` of them packed in the new layout."""
    copy = Block("int64", len(rows), new.words)
    pool.run(
        repack_rows,
        [
            (rows, begin, end, old.places, copy, new.places)
            for begin, end in split(0, size, pool.workers)
        ],
    )
    return copy
