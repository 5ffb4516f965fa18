"""The states of one search, in arrays that grow."""

from splitbrain.host.memory import resident
from splitbrain.table.encoding.capacities import NORMAL, Capacities
from splitbrain.table.encoding.packing import RowLayout, repack_in_place, repack_rows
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
#: Visited sets with at least this many slots grow more slowly.
LARGE = 1 << 20
#: To reach the expected size, a visited set may grow by up to LEAP times, to at most LEAP_SLOTS slots.
LEAP = 8
LEAP_SLOTS = 1 << 24
#: The slots in a cache line. Shards are aligned to it.
LINE = 16
#: The bits of a slot that the number of a state and its tag share.
ENTRY_BITS = 31
#: In how many pieces a large array is moved.
PIECES = 16
#: How many rows a worker repacks or hashes at a time.
BUFFERED = 1 << 13


class NoRoomError(Exception):
    """Growing the store would exceed the memory limit, or the range of state numbers."""


class StateStore:
    """The states by number, and the visited set (see splitbrain.table.kernels.visited_set).

    Attributes:
        rows: The states. Without `keeps_rows`, their keys.
        parents: -1 for an initial state. Empty without `keeps_rows`.
        canonical_forms: The keys of the states, or empty if the rows are the keys.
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
        symmetry: bool = False,
        memory: int | None = None,
        capacities: Capacities = NORMAL,
    ) -> None:
        """
        Args:
            keeps_rows: Store states and their parents, and not only keys.
            symmetry: Whether keys are canonical forms.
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
        self._keeps_forms = keeps_rows and symmetry
        self.rows, self.parents, self.canonical_forms = self._arrays(capacities.states)
        #: Empty until the visited set is filled.
        self._shards: list[Shard] = []
        lines = max(capacities.places // pool.workers // LINE, 1)
        self._clear_slots(lines * LINE * pool.workers)

    def _arrays(self, states: int) -> tuple[Block, Block, Block]:
        """New rows, parents and canonical forms."""
        return (
            Block("int64", states, self.layout.words),
            Block("int32", states if self._keeps_rows else 0),
            Block("int64", states if self._keeps_forms else 0, self.layout.words),
        )

    @property
    def keys(self) -> Block:
        """The key of each state, by its number."""
        return self.canonical_forms if self._keeps_forms else self.rows

    @property
    def room(self) -> int:
        """The number of states that the store can hold before `make_room` is required."""
        return min(self._capacity(len(self.slots) // self._pool.workers), len(self.rows))

    def shards(self) -> list[Shard]:
        """Each worker's part of the visited set. They are valid until the store grows or is repacked.

        The set is filled only now, because the layout often changes several times between two uses.
        """
        if not self._shards:
            # There are fewer states than slots.
            number_bits = min((len(self.slots) - 1).bit_length(), ENTRY_BITS)
            tag_mask = (1 << ENTRY_BITS) - (1 << number_bits)
            shards = [
                Shard(slots=self.slots, tag_mask=tag_mask, keys=self.keys, low=low, high=high)
                for low, high in split(0, len(self.slots), self._pool.workers)
            ]
            batch = min(self.size, BUFFERED)
            calls = [(shard, self.size, Block("int64", batch, 2)) for shard in shards]
            self._pool.run(v.fill_shard, calls)
            self._shards = shards
        return self._shards

    @property
    def visited(self) -> Shard:
        """The whole visited set of a search with one worker."""
        (shard,) = self.shards()
        return shard

    def _clear_slots(self, places: int) -> None:
        # New pages cost nothing until they are written, by which time the old ones are free.
        self.slots = Block("int32", places)
        self._shards = []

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
    def _bytes_per_state(self) -> int:
        """The size of a state's row, parent and canonical form."""
        rows = 2 if self._keeps_forms else 1
        return 8 * self.layout.words * rows + (4 if self._keeps_rows else 0)

    @property
    def used(self) -> int:
        """The bytes used by the states and the visited set."""
        return self.size * self._bytes_per_state + self.slots.flat.nbytes + self._dropped

    def make_room(self, more: int, *, mostly_known: bool = False) -> None:
        """Grow for `more` states, or raise NoRoomError.

        Args:
            mostly_known: Allow a higher load factor.
        """
        states = self.size + more
        if states >= 1 << ENTRY_BITS:
            raise NoRoomError
        places = self._places_for(more, mostly_known)
        # Only the growth of the visited set is sudden enough to need a check of the memory.
        if places > len(self.slots):
            if not self._fits(places, more):
                raise NoRoomError
            most = min(LEAP * len(self.slots), LEAP_SLOTS)
            while 2 * places <= most and self._is_outgrown(places):
                places *= 2
            self._clear_slots(places)
        if states > len(self.rows):
            room = self._capacities.grown(len(self.rows), states, 4)
            # Allocate all before moving anything, because allocation may fail.
            rows, parents, canonical_forms = self._arrays(room)
            self.whole = False
            self.rows = move(self.rows, rows)
            self.parents = move(self.parents, parents)
            self.canonical_forms = move(self.canonical_forms, canonical_forms)
            self._shards = [shard.replace(keys=self.keys) for shard in self._shards]
            self.whole = True

    def _fits(self, places: int, more: int) -> bool:
        """Whether the memory limit allows a new visited set, and `more` further states."""
        if not self._keeps_rows:
            # No watchdog guards the shards on a host, so count all keys until the next growth.
            more = max(more, self._capacity(places // self._pool.workers) - self.size)
        needed = self.slots.flat.itemsize * places + self._bytes_per_state * more
        if self._shards:
            needed -= self.slots.flat.nbytes
        return self._memory is None or resident() + needed <= self._memory

    def _is_outgrown(self, places: int) -> bool:
        """Whether the expected states need more slots, and there is plenty of memory for those."""
        capacity = self._capacity(places // self._pool.workers)
        return capacity < self.expected and self._fits(4 * places, self.expected)

    def repack(self, old: RowLayout, new: RowLayout) -> None:
        """Convert all rows and keys to a new layout."""
        self._clear_slots(len(self.slots))
        if self._keeps_forms:
            self.canonical_forms = self._repacked(self.canonical_forms, old, new)
        self.whole = False
        self.rows = self._repacked(self.rows, old, new)
        self.layout = new
        self.whole = True

    def _repacked(self, rows: Block, old: RowLayout, new: RowLayout) -> Block:
        if old.words != new.words:
            return repacked(rows, self.size, old, new, self._pool)
        shares = split(0, self.size, self._pool.workers)
        batch = min(self.size, BUFFERED)
        calls = [
            (rows.part(*share), old.places, new.places, Block("int64", batch, new.words))
            for share in shares
        ]
        self._pool.run(repack_in_place, calls)
        return rows

    def drop_visited(self) -> None:
        """Free the visited set once the search has ended. `used` still counts it."""
        self._dropped += self.slots.flat.nbytes
        self._clear_slots(0)

    def drop_canonical_forms(self) -> None:
        """Keep only rows and parents from now on."""
        self._keeps_forms = False
        self.canonical_forms = Block("int64", 0, self.layout.words)

    def restore(self, rows: Block, parents: Block, size: int) -> None:
        """Adopt the first `size` of these states. With symmetry, write their `keys` next."""
        if self._keeps_forms:
            self.canonical_forms = Block("int64", *rows.shape)
        self.rows = rows
        self.parents = parents
        self.size = size
        self._clear_slots(self._places_for())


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
