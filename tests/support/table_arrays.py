"""Blocks and tables as NumPy arrays, which tests inspect and corrupt."""

from typing import Any

from splitbrain.table.encoding.arena import Arena
from splitbrain.table.native.buffer import CODES, Block
from splitbrain.table.search.checkpoint import array_of

__all__ = ["array_of", "block_of", "table_of"]


def block_of(array: Any) -> Block:
    """The numbers of an array of NumPy's."""
    made = Block(array.dtype.name, *array.shape)
    made.flat[:] = memoryview(array.ravel()).cast("B").cast(CODES[made.kind])
    return made


def table_of(arena: Arena, name: str) -> Any:
    """A table: not a copy."""
    return array_of(getattr(arena.tables, name))


def clear_local_words(search) -> None:
    """Make the tables of local properties say that no state decides anything."""
    local = search.workspace.evaluation.tables.local
    local._word = lambda leaf: 0
