"""The tables of one system, which grow when an axis does."""

from collections.abc import Set
from math import prod
from operator import mul
from typing import Any

from splitbrain.host.memory import resident
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.watchdog import Stopped
from splitbrain.table.encoding import schema as a
from splitbrain.table.encoding.capacities import Capacities
from splitbrain.table.encoding.schema import AWAKE, AXES, FLAGS, TABLES, Tables
from splitbrain.table.encoding.writing import copy_table
from splitbrain.table.native.buffer import WIDTHS, Block

#: Before the tables take this much more memory, its limit is tested.
SUDDEN_BYTES = 1 << 24
#: A table of `schema.SPARSE` takes at most a sixteenth of that limit.
LIMIT_BYTES_PER_ENTRY = 64


class Arena:
    """Owns `tables`. The record is replaced, not modified, so running kernels keep a valid one."""

    def __init__(self, sizes: dict[str, int], capacities: Capacities, memory: int | None) -> None:
        """
        Args:
            sizes: The length of each axis.
            memory: The limit for this process, in bytes.
        """
        self._memory = memory
        self._dense_entries = capacities.dense
        if memory:
            self._dense_entries = min(capacities.dense, memory // LIMIT_BYTES_PER_ENTRY)
        self._capacities = capacities
        self.sizes = dict.fromkeys(AXES, 0)
        self._blocks = {name: Block("int32", *[0] * len(axes)) for name, axes in TABLES.items()}
        #: The strides of each table.
        self._steps: dict[str, tuple[int, ...]] = {}
        #: The tables of `schema.SPARSE` that have stopped growing.
        self.outgrown: set[str] = set()
        self.sizes |= sizes
        self._lay_out(_shapes(self.sizes, sizes.keys()))
        fields: dict[str, Any] = {n: 0 for n, expected in Tables.types.items() if expected is int}
        fields |= {"lists": Block("int64", 0), "combinations": Block("int64", 0, 2), **self._blocks}
        fields |= {"sights": Block("int64", 0, 2), "group_masks": Block("int64", 0, 0)}
        fields["said"] = Block("int64", 0, 0)
        fields |= dict.fromkeys(("local_groups", "trie", "polls", "sparse"), Block("int64", 0, 0))
        fields |= dict.fromkeys(("classes", "roots"), Block("int32", 0, 0))
        fields["bounds"] = Block("int64", 0)
        fields["assumptions"] = Block("int64", 0)
        fields["own_units"] = Block("int64", sizes["i"])
        fields["units"] = Block("int64", AWAKE, a.UNIT_COLUMNS)
        self.tables = Tables(**fields)

    def get(self, name: str, *index: int) -> int:
        return self._blocks[name].flat[sum(map(mul, index, self._steps[name]))]

    def put(self, name: str, value: int, *index: int) -> None:
        self._blocks[name].flat[sum(map(mul, index, self._steps[name]))] = value

    def forget(self, name: str) -> None:
        """Make all entries of a table unknown."""
        block = self._blocks[name]
        block.flat[:] = Block.from_values("int32", [-1] * len(block.flat)).flat

    def update(self, **fields: int | Block) -> None:
        self.tables = self.tables.replace(**fields)

    def make_room(self, wanted: dict[str, int]) -> None:
        """Grow the axes to at least these lengths. Raises Stopped at the memory limit."""
        larger = {
            axis: self._capacities.grown(self.sizes[axis], size, 1.5)
            for axis, size in wanted.items()
            if size > self.sizes[axis]
        }
        if not larger:
            return
        shapes = _shapes(self.sizes | larger, larger.keys())
        for name in a.SPARSE.keys() & shapes.keys():
            if prod(shapes[name]) > self._dense_entries:
                self.outgrown.add(name)
                del shapes[name]
        self._require_memory(WIDTHS["int32"] * sum(map(prod, shapes.values())))
        self.sizes |= larger
        self.update(**self._lay_out(shapes))

    def _require_memory(self, more_bytes: int) -> None:
        # The watchdog notices small steps in time.
        if self._memory and more_bytes > SUDDEN_BYTES and resident() + more_bytes > self._memory:
            raise Stopped(StopReason("memory", self._memory))

    def _lay_out(self, shapes: dict[str, tuple[int, ...]]) -> dict[str, Block]:
        """Give these tables new shapes, and return them."""
        for name, shape in shapes.items():
            table = self._blocks[name]
            grown = self._blocks[name] = Block("int32", *shape)
            copy_table(_with_four_axes(table), _with_four_axes(grown), -(name not in FLAGS))
            self._steps[name] = _steps(shape)
        return {name: self._blocks[name] for name in shapes}


def _shapes(sizes: dict[str, int], changed: Set[str]) -> dict[str, tuple[int, ...]]:
    """The shapes of the tables that have one of these axes."""
    sizes = sizes | {"j": sizes["i"]}
    return {
        name: tuple([sizes[axis] for axis in axes])
        for name, axes in TABLES.items()
        if not changed.isdisjoint(axes)
    }


def _steps(shape: tuple[int, ...]) -> tuple[int, ...]:
    return tuple(prod(shape[axis + 1 :]) for axis in range(len(shape)))


def _with_four_axes(table: Block) -> Block:
    return table.shaped(*[1] * (4 - len(table.shape)), *table.shape)
