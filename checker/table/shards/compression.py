"""Compressed rows, for the network and the object store of a cluster.

LZ4 reaches a similar ratio, but takes about as long as Ray takes to send the bytes that it saves.
"""

from functools import cache
from typing import NamedTuple

from splitbrain.table.kernels.deltas import PADDING, compress_rows, decompress_rows
from splitbrain.table.native.buffer import Block
from splitbrain.table.shards.recycling import recycled


class Compressed(NamedTuple):
    """A `Handle` that contains its rows."""

    shape: tuple[int, ...]
    data: Block

    def read(self) -> Block:
        """Return a copy of the rows."""
        rows = recycled("int64", *self.shape)
        decompress_rows(self.data, _moves(), rows)
        return rows


def compress(rows: Block) -> Compressed:
    """Compress a two-dimensional array of words."""
    out = recycled("int64", _words(9 * len(rows.flat) + 2 * PADDING))
    return Compressed(rows.shape, out.part(0, _words(compress_rows(rows, _moves(), out))))


def _words(size: int) -> int:
    return -(-size // 8)


@cache
def _moves() -> Block:
    """The `moves` of the kernels. A byte moves down by the number of zero bytes below it."""
    moves = Block("uint64", 256, 5)
    for mask in range(256):
        places = [place for place in range(8) if mask >> place & 1]
        targets = [
            sum(
                255 << 8 * (place - (place - goal) % (2 * step))
                for goal, place in enumerate(places)
                if (place - goal) & step
            )
            for step in (1, 2, 4)
        ]
        moves.set_row(mask, [*targets, 256 ** len(places) - 1, len(places)])
    return Block.over("int64", moves.shape, moves.flat.cast("B"), moves.words[0])
