"""Compiled: delta compression of rows. Neighbours in breadth-first order differ in few bytes.

Each word is XORed with the same word of the previous row. The result is one mask byte per word, which
marks its non-zero bytes, then PADDING bytes, then all the non-zero bytes.

moves: (256, 5), by mask: the bytes that are filled by a move down by 1, 2 and then 4 bytes; all the
bytes that are filled in the end; and their number.
"""

from splitbrain.table.native.instructions import load_word, store_word
from splitbrain.table.native.kernel import inlined, kernel
from splitbrain.table.native.record import Int64_1D, Int64_2D

#: Bytes after the masks and after the data, because whole words are read and written.
PADDING = 8
FILLED = 3
COUNT = 4
LOW_BITS = 0x7F7F7F7F7F7F7F7F


@inlined
def nonzero_bytes(word: int) -> int:
    """A mask with one bit for each byte that is not zero."""
    tops = (((word & LOW_BITS) + LOW_BITS) | word) & ~LOW_BITS
    return ((tops * 0x0002040810204081) >> 56) & 255


@inlined
def moved_down(word: int, targets: int, bits: int) -> int:
    """Fill the target bytes, which are zero, from `bits` bits higher up."""
    moving = (word >> bits) & targets
    return word ^ moving ^ (moving << bits)


@inlined
def moved_up(word: int, targets: int, bits: int) -> int:
    """The inverse of `moved_down`."""
    moving = word & targets
    return word ^ moving ^ (moving << bits)


@kernel
def compress_rows(rows: Int64_2D, moves: Int64_2D, out: Int64_1D) -> int:
    """Returns the number of bytes written, at most 9 per word plus twice the padding."""
    width = rows.shape[1]
    words = rows.shape[0] * rows.shape[1]
    end = words + PADDING
    for k in range(words):
        word = load_word(rows, 8 * k)
        if k >= width:
            word ^= load_word(rows, 8 * (k - width))
        mask = nonzero_bytes(word)
        store_word(out, k, mask)
        word = moved_down(word, moves[mask, 0], 8)
        word = moved_down(word, moves[mask, 1], 16)
        word = moved_down(word, moves[mask, 2], 32)
        store_word(out, end, word)
        end += moves[mask, COUNT]
    store_word(out, end, 0)
    return end + PADDING


@kernel
def decompress_rows(data: Int64_1D, moves: Int64_2D, rows: Int64_2D) -> None:
    """The inverse of `compress_rows`. `rows` must have the original shape."""
    width = rows.shape[1]
    words = rows.shape[0] * rows.shape[1]
    at = words + PADDING
    for k in range(words):
        mask = load_word(data, k) & 255
        word = load_word(data, at) & moves[mask, FILLED]
        at += moves[mask, COUNT]
        word = moved_up(word, moves[mask, 2], 32)
        word = moved_up(word, moves[mask, 1], 16)
        word = moved_up(word, moves[mask, 0], 8)
        if k >= width:
            word ^= load_word(rows, 8 * (k - width))
        store_word(rows, 8 * k, word)
