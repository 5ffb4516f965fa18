"""Reuses the memory of short-lived arrays, because the system clears every page that it hands out."""

import ctypes
import weakref
from collections import defaultdict
from math import prod

from splitbrain.table.native.buffer import LINE, WIDTHS, Block

#: Memory to which nothing refers, by its size, which is a power of two. None: recycling is off.
_unused: defaultdict[int, list[Block]] | None = None


def start_recycling() -> None:
    """Keep unused memory until this process ends. On disk it is better spent on larger rounds."""
    global _unused
    _unused = defaultdict(list)


def recycled(kind: str, *shape: int) -> Block:
    """An array with arbitrary content. Its memory may be reused once no view of it is left."""
    if _unused is None:
        return Block(kind, *shape)
    size = WIDTHS[kind] * prod(shape)
    room = max(1 << size.bit_length(), LINE)
    unused = _unused[room]
    try:
        memory = unused.pop()
    except IndexError:
        memory = Block("int8", room)
    owner = (ctypes.c_char * room).from_buffer(memory.flat)
    weakref.finalize(owner, unused.append, memory)
    return Block.over(kind, shape, memoryview(owner).cast("B")[:size], ctypes.addressof(owner))
