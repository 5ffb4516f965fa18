"""Storage for the arrays in `schema.Tables`. Python writes them only while no kernel runs."""

from array import array
from collections.abc import Sequence
from itertools import chain

from splitbrain.table.encoding import schema as a
from splitbrain.table.encoding.arena import Arena
from splitbrain.table.encoding.capacities import Capacities
from splitbrain.table.encoding.interning import TableLimitError
from splitbrain.table.encoding.poll_map import PollMap
from splitbrain.table.encoding.writing import locate_units
from splitbrain.table.native.buffer import Block

#: Tables hold an offset in `Lists` as an int32.
MAX_LIST_NUMBERS = 1 << 31


class Lists:
    """Variable-length lists, concatenated in `block` and addressed by offset."""

    def __init__(self, capacities: Capacities) -> None:
        self._capacities = capacities
        self.block = Block("int64", capacities.numbers)
        self._used = 0
        self._interned: dict[tuple[int, ...], int] = {}
        # The first list is empty, so that 0 stands for effects that do nothing.
        self.append((0,))

    def append(self, numbers: Sequence[int]) -> int:
        """Add a list, and return its offset."""
        at = self.reserve(len(numbers))
        self.block.flat[at : at + len(numbers)] = array("q", numbers)
        return at

    def intern(self, numbers: Sequence[int]) -> int:
        """Return the offset of an equal interned list, adding it if necessary."""
        key = tuple(numbers)
        found = self._interned.get(key)
        if found is None:
            found = self._interned[key] = self.append(numbers)
        return found

    def reserve(self, count: int) -> int:
        """Allocate `count` numbers, and return their offset."""
        at = self._used
        self._used = at + count
        if self._used > MAX_LIST_NUMBERS:
            raise MemoryError
        if self._used > len(self.block):
            larger = Block("int64", self._capacities.grown(len(self.block), self._used))
            self.block = self.block.copy_to(larger)
        return at


class Combinations:
    """A hash map for entries too sparse for a table, mirrored in a dict for Python."""

    def __init__(self, capacities: Capacities) -> None:
        self._block = Block("int64", capacities.numbers, 2)
        self._pending: list[int] = []
        self._values: dict[int, int] = {}

    def __len__(self) -> int:
        return len(self._values)

    def get(self, kind: int, x: int, y: int) -> int:
        """The value of a pair of numbers, or -1."""
        return self._values.get(a.memo_key(kind, x, y), -1)

    def put(self, kind: int, x: int, y: int, value: int) -> None:
        """Add the value of a pair of numbers that has none yet."""
        if x >> a.HALF or y >> a.HALF:
            raise TableLimitError("too many distinct views or replies for the tables")
        self.insert(a.memo_key(kind, x, y), value)

    def forget(self, *kinds: int) -> None:
        """Remove all entries of these kinds. No kernel may be running."""
        self._values = {k: v for k, v in self._values.items() if a.kind_of(k) not in kinds}
        self._pending = list(chain.from_iterable(self._values.items()))
        self._block = Block("int64", len(self._block), 2)

    def lookup(self, key: int) -> int:
        """The value of an encoded key, or -1."""
        return self._values.get(key, -1)

    def insert(self, key: int, value: int) -> None:
        """Add the value of an encoded key that has none yet."""
        self._pending.extend((key, value))
        self._values[key] = value

    @property
    def block(self) -> Block:
        """The map as kernels read it. New entries are written here, so no kernel may be running."""
        if pending := self._pending:
            if 2 * len(self._values) > len(self._block):
                larger = Block("int64", 1 << (2 * len(self._values)).bit_length(), 2)
                a.memo_move(self._block, larger)
                self._block = larger
            if len(pending) == 2:
                a.memo_put(self._block, *pending)
            else:
                a.memo_move(Block.from_values("int64", pending, len(pending) // 2, 2), self._block)
            pending.clear()
        return self._block


class Storage:
    """All arrays of one system's tables."""

    def __init__(self, sizes: dict[str, int], capacities: Capacities, memory: int | None) -> None:
        """For the arguments, see `Arena`."""
        self.arena = Arena(sizes, capacities, memory)
        self._sparse = Combinations(capacities)
        self.lists = Lists(capacities)
        self.combinations = Combinations(capacities)
        #: Property inputs other than views and histories.
        self.sights = Combinations(capacities)
        self.polls = PollMap(capacities)
        #: The record for which `locate_units` has last run.
        self._located: a.Tables | None = None

    def put_sparse(self, name: str, c: int, x: int, y: int, value: int) -> None:
        """Store an entry of a table in `Arena.outgrown`, for a channel and two numbers."""
        kind = a.SPARSE[name]
        place = x * self.arena.tables.n**2 + c
        if self._sparse.get(kind, place, y) < 0:
            self._sparse.put(kind, place, y, value)

    @property
    def arrays(self) -> a.Tables:
        """The up-to-date `Tables` to pass to kernels."""
        arena = self.arena
        lists = self.lists.block
        combinations = self.combinations.block
        tables = arena.tables
        sights = self.sights.block
        polls = self.polls.block
        sparse = self._sparse.block
        if (
            tables.lists is not lists
            or tables.combinations is not combinations
            or tables.sights is not sights
            or tables.polls is not polls
            or tables.sparse is not sparse
        ):
            arena.update(
                lists=lists, combinations=combinations, sights=sights, polls=polls, sparse=sparse
            )
        if arena.tables is not self._located:
            self._located = arena.tables
            locate_units(arena.tables)
        return arena.tables
