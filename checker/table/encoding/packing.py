"""Packs a state into a row of 64-bit words.

A row has a field for each local state, the world, the history and each channel's content. No field
straddles two words. When a field overflows, all rows are repacked.
"""

from collections.abc import Sequence
from heapq import heapify, heappop, heapreplace
from operator import le

from splitbrain.table.native.buffer import Block
from splitbrain.table.native.kernel import inlined, kernel
from splitbrain.table.native.record import Int64_1D, Int64_2D, Record

#: Bits used per word. Leaving out the sign bit avoids unsigned arithmetic.
WIDTH = 63
#: The maximum field width, because masks are stored as int32.
WIDEST = 31
#: How many rows are repacked together; they stay in the first-level cache.
BATCH = 256
#: The values of a field for which counting first makes room. Its width may allow billions.
FIRST_COUNTED_VALUES = 1 << 10


class FieldPlaces(Record):
    """Field positions for kernels: a field is (row[word] >> shift) & mask."""

    word: Int64_1D
    shift: Int64_1D
    mask: Int64_1D


class RowLayout:
    """The positions of fields with the widths `bits`, in a row of `words` 64-bit words."""

    def __init__(self, bits: Sequence[int]) -> None:
        self.bits = list(bits)
        self._most = [1 << width for width in bits]
        places, self.words = _placed(self.bits)
        self._fields = [
            (word, shift, (1 << width) - 1)
            for (word, shift), width in zip(places, self.bits, strict=True)
        ]
        word, shift, mask = (Block.from_values("int64", x) for x in zip(*self._fields, strict=True))
        self.places = FieldPlaces(word=word, shift=shift, mask=mask)

    def grown(self, counts: Sequence[int]) -> RowLayout:
        """The layout with the fewest words for these counts of values. Spare bits go to the fields that
        are closest to overflowing, with a preference for those that just overflowed."""
        bits = _widths(counts)
        _, words = _placed(bits)
        full = [
            (-count / (1 << width) * (2 if width > self.bits[field] else 1), field)
            for field, (count, width) in enumerate(zip(counts, bits, strict=True))
            if width
        ]
        heapify(full)
        while full:
            rate, field = full[0]
            bits[field] += 1
            if bits[field] <= WIDEST and _placed(bits)[1] == words:
                heapreplace(full, (rate / 2, field))
            else:
                bits[field] -= 1
                heappop(full)
        return RowLayout(bits)

    def fits(self, counts: Sequence[int]) -> bool:
        """Whether each field can hold its count of distinct values."""
        return all(map(le, counts, self._most))

    def count_values(self, field: int, rows: Block, count: int) -> int:
        """The distinct values of a field in the first rows."""
        word, shift, mask = self._fields[field]
        size = FIRST_COUNTED_VALUES
        while True:
            seen = Block("int64", size)
            distinct: int = count_distinct(rows, count, word, shift, mask, seen)
            if distinct >= 0:
                return distinct
            size *= 8

    def pack(self, values: Sequence[int]) -> list[int]:
        row = [0] * self.words
        for (word, shift, _), value in zip(self._fields, values, strict=True):
            row[word] |= value << shift
        return row

    def mask(self, wanted: Sequence[int]) -> list[int]:
        """The bits of a row that belong to the fields that are wanted."""
        row = [0] * self.words
        for (word, shift, mask), field in zip(self._fields, wanted, strict=True):
            row[word] |= mask << shift if field else 0
        return row

    def unpack(self, row: Sequence[int], count: int | None = None) -> list[int]:
        """The fields of a row, or only the first `count`."""
        return [row[w] >> s & m for w, s, m in self._fields[:count]]


def _widths(counts: Sequence[int]) -> list[int]:
    return [max(count - 1, 0).bit_length() for count in counts]


def _placed(bits: Sequence[int]) -> tuple[list[tuple[int, int]], int]:
    """Place fields by first fit. Returns each (word, shift), and the number of words."""
    used = [0]
    places = []
    for width in bits:
        word = 0
        while width and used[word] + width > WIDTH:
            word += 1
            if word == len(used):
                used.append(0)
        places.append((word, used[word]))
        used[word] += width
    return places, len(used)


@kernel
def count_distinct(
    rows: Int64_2D, count: int, word: int, shift: int, mask: int, seen: Int64_1D
) -> int:
    """The distinct values of a field in the first rows; -1 if the zeroed `seen` is too short."""
    distinct = 0
    for at in range(count):
        value = (rows[at, word] >> shift) & mask
        if value >= seen.shape[0]:
            return -1
        distinct += 1 - seen[value]
        seen[value] = 1
    return distinct


@kernel
def repack_rows(
    rows: Int64_2D,
    begin: int,
    end: int,
    before: FieldPlaces,
    new_rows: Int64_2D,
    after: FieldPlaces,
) -> None:
    """Copy the rows from `begin` to `end` into zeroed rows with another layout."""
    _move_fields(rows, begin, end, before, new_rows, after, 0)


@inlined
def _move_fields(
    rows: Int64_2D,
    begin: int,
    end: int,
    before: FieldPlaces,
    new_rows: Int64_2D,
    after: FieldPlaces,
    offset: int,
) -> None:
    """Copy each rows[at] to the zeroed new_rows[offset + at].

    Adjacent fields that move by the same distance are copied together, for a batch of rows at a time.
    """
    fields = before.word.shape[0]
    for batch in range((end - begin + BATCH - 1) // BATCH):
        first = begin + batch * BATCH
        f = 0
        while f < fields:
            source = before.word[f]
            target = after.word[f]
            mask = 0
            distance = after.shift[f] - before.shift[f]
            while f < fields and (
                before.mask[f] == 0
                or (
                    before.word[f] == source
                    and after.word[f] == target
                    and after.shift[f] - before.shift[f] == distance
                )
            ):
                mask |= before.mask[f] << before.shift[f]
                f += 1
            left = max(distance, 0)
            right = max(-distance, 0)
            for at in range(first, min(first + BATCH, end)):
                new_rows[offset + at, target] |= ((rows[at, source] & mask) >> right) << left


@kernel
def repack_in_place(
    rows: Int64_2D, before: FieldPlaces, after: FieldPlaces, buffer: Int64_2D
) -> None:
    """Convert rows to a layout of the same width. Fresh pages would cost more than the copying."""
    begin = 0
    while begin < rows.shape[0]:
        count = min(buffer.shape[0], rows.shape[0] - begin)
        for x in range(rows.shape[1]):
            for at in range(count):
                buffer[at, x] = rows[begin + at, x]
                rows[begin + at, x] = 0
        _move_fields(buffer, 0, count, before, rows, after, begin)
        begin += count
