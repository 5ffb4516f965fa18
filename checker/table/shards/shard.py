"""Shards of the visited set. Each key belongs to one shard, which reports whether it is new."""

from collections.abc import Iterator, Sequence
from functools import lru_cache
from itertools import accumulate, pairwise
from pathlib import Path
from typing import Protocol

from splitbrain.table.encoding.capacities import Capacities
from splitbrain.table.kernels import shards as k
from splitbrain.table.kernels.records import Keys
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.state_store import StateStore
from splitbrain.table.shards.recycling import recycled
from splitbrain.table.shards.storage import (
    INLINE,
    Bits,
    FileExtent,
    ScratchFile,
    StoredRows,
    joined,
    layout_of,
    spans,
)

#: The number of keys that are read or inserted at once.
PIECE = 1 << 15


def route(keys: Block, bits: Bits, shards: int) -> tuple[list[Block], Block]:
    """Split keys by shard, keeping their order. Also returns each key's index in the result."""
    out = recycled("int64", *keys.shape)
    places = recycled("int32", len(keys))
    ends = Block("int64", shards)
    k.sort_by_shard(keys, _routes(bits), out, places, ends)
    return [out.part(begin, end) for begin, end in pairwise((0, *ends.flat))], places


@lru_cache(maxsize=2)
def _routes(bits: Bits) -> Block:
    """Tables for a tabulation hash of the fields, so that a key keeps its shard in every layout."""
    layout = layout_of(bits)
    codes = [0] * (64 * layout.words)
    for field, width in enumerate(bits):
        first = 64 * layout.places.word.flat[field] + layout.places.shift.flat[field]
        for bit in range(width):
            codes[first + bit] = pow(0x1E3779B97F4A7C15, 1 + 64 * field + bit, 2**31 - 1)
    routes = Block("int32", 8 * layout.words, 256)
    for byte in range(len(routes)):
        row = [0]
        for code in codes[8 * byte : 8 * byte + 8]:
            row += [lower ^ code for lower in row]
        routes.set_row(byte, row)
    return routes


class KeySet:
    """A set of keys in memory."""

    def __init__(self, bits: Bits, expected: int = 0, memory: int | None = None) -> None:
        """memory: the limit of this process, at which growth raises NoRoomError."""
        capacities = Capacities(places=2 * expected + 16, states=2 * expected)
        self.store = StateStore(
            layout_of(bits), INLINE, keeps_rows=False, memory=memory, capacities=capacities
        )

    def add(self, rows: Block) -> Block:
        """Insert keys in order. Returns a flag for each: whether it was new."""
        is_new = Block("int8", len(rows))
        store = self.store
        hashes = Block("int64", min(len(rows), PIECE))
        for begin, end in spans(len(rows), PIECE):
            store.make_room(end - begin)
            keys = Keys(rows=rows.part(begin, end), hashes=hashes)
            store.size = k.insert_new_keys(store.visited, store.size, keys, is_new.part(begin, end))
        return is_new


class KeyShard(Protocol):
    """A part of the visited set. Keys arrive in the layout `bits`, and may be overwritten."""

    @property
    def used(self) -> int:
        """The bytes that the keys occupy."""

    def insert(self, batches: Sequence[StoredRows], bits: Bits) -> list[Block]:
        """Insert keys in order. Returns a flag for each: whether it was new."""

    def restore(self, keys: Block, bits: Bits) -> object:
        """Insert keys that are known to be new."""


class MemoryShard:
    """A `KeyShard` in a hash table."""

    def __init__(self, bits: Bits, memory: int | None) -> None:
        self._keys = KeySet(bits, memory=memory)

    @property
    def used(self) -> int:
        """The size of the table in bytes."""
        return self._keys.store.used

    def insert(self, batches: Sequence[StoredRows], bits: Bits) -> list[Block]:
        return [self.restore(batch.read(bits), bits) for batch in batches]

    def restore(self, keys: Block, bits: Bits) -> Block:
        """Insert keys. Returns a flag for each: whether it was new."""
        store = self._keys.store
        if tuple(store.layout.bits) != bits:
            store.repack(store.layout, layout_of(bits))
        return self._keys.add(keys)


class DiskShard:
    """A `KeyShard` in a file, with delayed duplicate detection.

    Each insertion reads the file once. A Bloom filter of the incoming keys selects the stored keys
    that may equal one of them; only these enter the hash table, which compares whole keys. Memory use
    therefore follows the number of incoming keys, not the size of the shard.
    """

    def __init__(self, bits: Bits, directory: Path) -> None:
        self._bits = bits
        self._file = ScratchFile(directory)
        self._extents: list[FileExtent] = []

    @property
    def used(self) -> int:
        """The size of the file in bytes."""
        return self._file.size

    def insert(self, batches: Sequence[StoredRows], bits: Bits) -> list[Block]:
        """Insert keys in order, in one pass. Returns a flag for each: whether it was new."""
        blocks = [batch.read(bits) for batch in batches]
        keys = joined(blocks)
        bounds = [0, *accumulate(map(len, blocks))]
        del blocks
        is_new = self._insert(keys, bits) if len(keys) else Block("int8", 0)
        return [is_new.part(begin, end) for begin, end in pairwise(bounds)]

    def _insert(self, keys: Block, bits: Bits) -> Block:
        self._repack(bits)
        known = KeySet(bits, len(keys))
        bloom = Block("int64", len(keys) // 2 + 1024)
        k.add_to_filter(bloom, keys)
        for stored in self._filtered(bloom, keys.shape[1]):
            known.add(stored)
        is_new = known.add(keys)
        del known, bloom
        self.restore(keys.part(0, k.keep_new_keys(keys, is_new)), bits)
        return is_new

    def _filtered(self, bloom: Block, words: int) -> Iterator[Block]:
        """The stored keys that pass a filter, in batches that share one buffer."""
        buffer = Block("int64", PIECE + PIECE // 4, words)
        held = 0
        for extent in self._extents:
            if held + extent.shape[0] > len(buffer):
                yield buffer.part(0, held)
                held = 0
            held += k.keep_filtered(
                bloom, extent.read_into(buffer.part(held, held + extent.shape[0]))
            )
        yield buffer.part(0, held)

    def restore(self, keys: Block, bits: Bits) -> None:
        """Append keys that are known to be new."""
        self._repack(bits)
        if self._extents and self._extents[-1].shape[0] + len(keys) <= PIECE:
            # Otherwise each small level would add one read to every later level.
            tail = self._extents.pop()
            keys = joined([tail.read(), keys])
            self._file.size = tail.offset
        self._extents += [self._file.append(keys.part(*span)) for span in spans(len(keys), PIECE)]

    def _repack(self, bits: Bits) -> None:
        if bits != self._bits:
            file = ScratchFile(self._file.path)
            self._extents = [
                file.append(StoredRows(self._bits, old).read(bits)) for old in self._extents
            ]
            self._bits = bits
            self._file = file
