"""The states of one search, in arrays that grow."""

from splitbrain.host.memory import resident
from splitbrain.table.encoding.capacities import NORMAL, Capacities
from splitbrain.table.encoding.packing import RowLayout, repack_rows
from splitbrain.table.kernels import visited_set as v
from splitbrain.table.kernels.records import Shard
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.workers import WorkerPool, split

#: How full the visited set may be, in tenths; and how full a chunk of successors may make it if they
#: should all be new, which they hardly ever are.
FULL_TENTHS, BRIM_TENTHS = 7, 9
#: From how many places of a worker on its shard cannot be full while the whole set is not, for keys are
#: spread evenly; and from how many on that is so even where the set is filled to the brim.
SAFE, EVEN = 1 << 10, 1 << 14
#: From how many places on the visited set takes much memory.
LARGE = 1 << 20
#: The most places in a line of the cache, at the beginning of which shards begin.
LINE = 8
#: In how many pieces a large array is moved.
PIECES = 16
#: How many rows are repacked in place at a time.
BUFFERED = 1 << 13


class NoRoomError(Exception):
    """The next states would not fit into the memory that the search may take."""


class StateStore:
    """States by number, and the set of those met.

    rows: (room, words) int64. parents: (room,) int32, -1 for an initial state. slots, numbers: see
    splitbrain.table.kernels.visited_set. size: how many states there are. Nothing beyond it is ever
    touched, so room costs nothing until it is used. layout: how the rows are packed; that of the
    tables may be ahead. whole: whether rows and parents are all there, as the layout says, also
    where a search was ended while they were moved.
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
        """keeps_rows: whether the states are kept, besides the set. numbered: whether the set tells
        which state it was that has a key. memory: the most bytes that this process may take."""
        self.layout = layout
        self.size = self._dropped = 0
        self.whole = True
        self._pool, self._capacities, self._memory = pool, capacities, memory
        self._keeps_rows, self._numbered = keeps_rows, numbered
        self.rows = Block("int64", capacities.states if keeps_rows else 0, layout.words)
        self.parents = Block("int32", len(self.rows))
        lines = max(capacities.places // pool.workers // LINE, 1)
        self._clear_slots(lines * LINE * pool.workers, layout.words)

    # -- the visited set -----------------------------------------------------------------------

    @property
    def room(self) -> int:
        """How many states the visited set may hold. A search that enters one state after another stops
        before it has more, and calls `make_room`."""
        return self._capacity(len(self.slots) // self._pool.workers)

    def ranges(self) -> list[tuple[int, int]]:
        """The places of the visited set that each worker owns."""
        return split(0, len(self.slots), self._pool.workers)

    def shards(self) -> list[Shard]:
        """What each worker owns of the visited set."""
        return [self._shard(low, high) for low, high in self.ranges()]

    def _shard(self, low: int, high: int) -> Shard:
        return Shard(slots=self.slots, numbers=self.numbers, low=low, high=high)

    def _clear_slots(self, places: int, words: int) -> None:
        """Begin an empty visited set."""
        self.slots = Block("int64", places, words)
        self.numbers = Block("int32", places if self._numbered else 0)

    def _capacity(self, share: int, mostly_known: bool = False) -> int:
        """How many states a visited set may hold in which each worker has so many places. This alone
        decides when a search must make room, and when the set grows."""
        places = share * self._pool.workers
        # A shard without a free place would be searched for ever, and all states may be in one.
        if share < SAFE:
            return min(places * FULL_TENTHS // 10, share - 1)
        return places * (BRIM_TENTHS if mostly_known and share >= EVEN else FULL_TENTHS) // 10

    def _places_for(self, more: int = 0, mostly_known: bool = False) -> int:
        """How many places the visited set needs where so many more states may be met: as many as now,
        or twice as many (while it is small, four times, so that it need not grow so often). Every
        worker has the same share of them."""
        workers = self._pool.workers
        share = len(self.slots) // workers
        while (
            self.size > self._capacity(share)
            or self.size + more > self._capacity(share, mostly_known)
        ):  # fmt: skip
            factor = 2 if share * workers >= LARGE else 4
            share = -(-self._capacities.grown(share, factor=factor) // LINE) * LINE
        return share * workers

    # -- room ----------------------------------------------------------------------------------

    @property
    def _bytes_per_place(self) -> int:
        """What a place in the visited set takes."""
        return 8 * self.slots.shape[1] + (4 if self._numbered else 0)

    @property
    def _bytes_per_row(self) -> int:
        """What a state takes besides its share of the visited set: its row and its parent."""
        return 8 * self.rows.shape[1] + 4 if self._keeps_rows else 0

    @property
    def used(self) -> int:
        """How many bytes the states met so far take."""
        return (
            self.size * self._bytes_per_row
            + self._bytes_per_place * len(self.slots)
            + self._dropped
        )

    def make_room(self, more: int, *, mostly_known: bool = False) -> None:
        """Make room for so many more states. mostly_known: hardly any of them will be new, so that the
        visited set may have less room to spare. Raises NoRoomError where that would take more memory
        than there may be."""
        places = self._places_for(more, mostly_known)
        if places > len(self.slots) and self._memory is not None:
            # What a few states take is nothing beside a larger visited set.
            needed = self._bytes_per_place * places + self._bytes_per_row * more
            if resident() + needed > self._memory:
                raise NoRoomError
        states = self.size + more
        if self._keeps_rows and states > len(self.rows):
            room = self._capacities.grown(len(self.rows), states, 4)
            # Both are there before anything is moved: memory may be refused.
            rows, parents = Block("int64", room, self.rows.shape[1]), Block("int32", room)
            self.whole = False
            self.rows, self.parents = move(self.rows, rows), move(self.parents, parents)
            self.whole = True
        if places > len(self.slots):
            self._grow(places)

    def _grow(self, places: int) -> None:
        """Move the visited set into a larger one, piece by piece: each is released once it is moved, so
        that hardly more than the larger one is in memory."""
        old, before = self._shard(0, len(self.slots)), self.ranges()
        self._clear_slots(places, self.slots.shape[1])
        after = self.shards()
        # What is small may be in memory twice: to take it in pieces would take longer.
        pieces = PIECES if old.high >= LARGE else 1
        for piece in range(pieces):
            calls = [
                (old, low, *split(low, high, pieces)[piece], larger)
                for (low, high), larger in zip(before, after, strict=True)
            ]
            self._pool.run(_move_keys, calls)

    def repack(self, old: RowLayout, new: RowLayout) -> None:
        """Move the fields of all rows and keys to where the new layout wants them."""
        self.whole = False
        if self._dropped and old.words == new.words:
            self._repack_in_place(old, new)
        elif self._keeps_rows:
            self.rows = repacked(self.rows, self.size, old, new, self._pool)
        self.layout = new
        self.whole = True
        places, numbers = len(self.slots), self.numbers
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

    # -- states from a checkpoint ----------------------------------------------------------------

    def restore(self, rows: Block, parents: Block, size: int) -> None:
        """Hold the first so many of these states. `insert_keys` is to be called next."""
        self.rows, self.parents, self.size = rows, parents, size
        self._clear_slots(self._places_for(), rows.shape[1])

    def insert_keys(self, keys: Block) -> None:
        """Enter the keys of all states into the visited set, which is empty."""
        self._pool.run(
            v.insert_keys, [(shard, keys, Block("int32", 0), self.size) for shard in self.shards()]
        )


def _move_keys(old: Shard, low: int, first: int, last: int, larger: Shard) -> None:
    """Move the keys in the places [first, last) of the shard that begins at `low`.

    The worker releases their pages itself, because the system reuses them on the same processor.
    """
    v.rehash(old.replace(low=first, high=last), larger)
    old.slots.release(low, last)


def enlarged(block: Block, room: int) -> Block:
    """Move the numbers of a block to a new one with more room, which is returned."""
    return move(block, Block(block.kind, room, *block.shape[1:]))


def move(block: Block, larger: Block) -> Block:
    """Move all numbers to the beginning of a larger block, which is returned, piece by piece: each is
    released once it is moved."""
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
