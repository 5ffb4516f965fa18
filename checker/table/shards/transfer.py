"""Keeps the hosts' copies of the tables current by sending only the entries that have changed."""

from collections.abc import Mapping
from pickle import PickleBuffer, dumps
from typing import Any, NamedTuple

import numpy as np

from splitbrain.table.encoding.schema import Tables
from splitbrain.table.native.buffer import LINE, Block
from splitbrain.table.shards.expander import TablesSnapshot


def reduce_block(block: Block) -> tuple[Any, ...]:
    """Pickle an array, out of band with protocol 5. The unpickled one must not be written to.

    Arrays of bytes hold flags, which are sent as bits.
    """
    if block.kind == "int8":
        return _rebuild_flags, (block.shape, np.packbits(np.asarray(block.flat)).tobytes())
    return _rebuild_block, (block.kind, block.shape, PickleBuffer(block.flat))


def _rebuild_flags(shape: tuple[int, ...], bits: bytes) -> Block:
    block = Block("int8", *shape)
    np.asarray(block.flat)[:] = np.unpackbits(np.frombuffer(bits, np.uint8), count=len(block.flat))
    return block


def _rebuild_block(kind: str, shape: tuple[int, ...], data: Any) -> Block:
    address = np.frombuffer(data, np.uint8).ctypes.data
    block = Block.over(kind, shape, memoryview(data).cast("B"), address)
    return block.copy_to(Block(kind, *shape)) if address % LINE else block


def pickled_size(value: Any) -> int:
    """The bytes of a pickled value. Arrays are not copied."""
    buffers: list[PickleBuffer] = []
    head = dumps(value, 5, buffer_callback=buffers.append)
    return len(head) + sum(buffer.raw().nbytes for buffer in buffers)


class Patch(NamedTuple):
    """New values for some entries of an array, as NumPy arrays."""

    indices: Any
    values: Any


class Replica:
    """A copy of a snapshot. The coordinator keeps one too, to know the state of the others."""

    def __init__(self) -> None:
        self._fields: dict[str, Any] = {}

    def changes(self, snapshot: TablesSnapshot) -> dict[str, Any]:
        """The changes that make this copy equal to a snapshot."""
        fields = {name: getattr(snapshot.tables, name) for name in Tables.types}
        fields |= {f".{name}": getattr(snapshot, name) for name in TablesSnapshot._fields[1:]}
        changes: dict[str, Any] = {}
        for name, value in fields.items():
            old = self._fields.get(name)
            if isinstance(old, Block) and old.shape == value.shape:
                entries = np.asarray(value.flat)
                if len(indices := np.flatnonzero(entries != np.asarray(old.flat))):
                    changes[name] = Patch(indices, entries[indices])
            elif isinstance(value, Block) or value != old:
                changes[name] = value
        return changes

    def apply(self, changes: Mapping[str, Any]) -> TablesSnapshot:
        """Apply changes, and return the resulting snapshot."""
        fields = self._fields
        for name, change in changes.items():
            if isinstance(change, Patch):
                np.asarray(fields[name].flat)[change.indices] = change.values
            elif isinstance(change, Block):
                fields[name] = change.copy_to(Block(change.kind, *change.shape))
            else:
                fields[name] = change
        tables = Tables(**{name: fields[name] for name in Tables.types})
        return TablesSnapshot(tables, *(fields[f".{name}"] for name in TablesSnapshot._fields[1:]))
