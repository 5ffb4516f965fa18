"""All states of a sharded search in breadth-first order, as immutable pages."""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator, Sequence
from operator import attrgetter

import attrs

from splitbrain.table.native.buffer import Block
from splitbrain.table.shards.storage import (
    Bits,
    Handle,
    HandleItem,
    StoreAll,
    StoredRows,
    joined,
    layout_of,
    spans,
)


@attrs.frozen
class Page:
    """Consecutive states, from index `skip` of the stored arrays.

    Parents are stored as 32-bit offsets from `base`, so state numbers have no upper limit.
    units: the sleep sets, until the states are expanded; without them no step sleeps.
    """

    count: int
    base: int
    rows: StoredRows
    parents: Handle
    units: Handle | None = None
    skip: int = 0
    #: The number of the first state, once the page is in a `PageLog`.
    first: int = 0
    #: The host that has written the page, and reads it fastest.
    host: int = 0

    @property
    def size(self) -> int:
        """The bytes of the stored rows and parents."""
        if isinstance(rows := self.rows.handle, HandleItem):
            return rows.size + 4 * self.count
        return self.count * (8 * layout_of(self.rows.bits).words + 4)

    def clipped(self, begin: int, end: int) -> Page:
        """The part of the page within these state numbers."""
        begin = max(begin, self.first)
        end = min(end, self.first + self.count)
        skip = self.skip + begin - self.first
        return attrs.evolve(self, first=begin, count=end - begin, skip=skip)

    def select(self, stored: Block) -> Block:
        """The page's part of one of its stored arrays."""
        return stored.part(self.skip, self.skip + self.count)


def even_size(count: int, size: int) -> int:
    """The size near `size` that divides `count` states into equal pages."""
    return max(-(-count // max(round(count / size), 1)), 1)


def write_pages(
    store: StoreAll, rows: Block, parents: Block, bits: Bits, size: int, base: int = 0
) -> list[Page]:
    """Store states in pages of at most `size`."""
    pages = []
    for at, end in spans(len(rows), size):
        stored_rows, stored_parents = store((rows.part(at, end), parents.part(at, end)))
        pages.append(Page(end - at, base, StoredRows(bits, stored_rows), stored_parents))
    return pages


def read_rows(pages: Sequence[Page], bits: Bits) -> Block:
    """The rows of one or more pages, in the given layout."""
    return joined([page.select(page.rows.read(bits)) for page in pages])


def read_units(pages: Sequence[Page]) -> Block:
    """The sleep sets of one or more pages."""
    return joined(
        [p.select(p.units.read()) if p.units else Block("int64", p.count, 2) for p in pages]
    )


class PageLog:
    """The index of all pages."""

    def __init__(self) -> None:
        self._pages: list[Page] = []

    @property
    def size(self) -> int:
        """The number of states."""
        return self._pages[-1].first + self._pages[-1].count if self._pages else 0

    def extend(self, pages: Iterable[Page], limit: int | None = None) -> None:
        """Append pages, or their first `limit` states."""
        end = None if limit is None else self.size + limit
        for page in pages:
            if count := page.count if end is None else min(page.count, end - self.size):
                self._pages.append(attrs.evolve(page, first=self.size, count=count))

    def _indices(self, begin: int, end: int) -> range:
        if begin >= end:
            return range(0)
        pages = self._pages
        first = attrgetter("first")
        return range(bisect_right(pages, begin, key=first) - 1, bisect_left(pages, end, key=first))

    def between(self, begin: int, end: int) -> list[Page]:
        """The pages of the states [begin, end)."""
        return [self._pages[at].clipped(begin, end) for at in self._indices(begin, end)]

    def groups(self, begin: int, end: int, size: int) -> Iterator[list[Page]]:
        """The states [begin, end) in groups of at most `size`, of whole pages if possible.

        A single page may be half as large again, because a host that reads a part receives all of it.
        """
        while begin < end:
            pages = self.between(begin, min(begin + size, end))
            if len(pages) > 1 and begin + size < end:
                pages.pop()
            whole = self.between(begin, min(begin + 2 * size, end))[0]
            if size < whole.count <= 3 * size // 2:
                pages = [whole]
            begin = pages[-1].first + pages[-1].count
            yield pages

    def drop_units(self, begin: int, end: int) -> None:
        """Release the sleep sets of the pages that end within (begin, end]."""
        for at in self._indices(begin, end):
            page = self._pages[at]
            if page.first + page.count <= end:
                self._pages[at] = attrs.evolve(page, units=None)

    def lineage(self, number: int, bits: Bits) -> list[list[int]]:
        """The rows on the path from an initial state to the state of this number."""
        rows = []
        while number >= 0:
            (page,) = self.between(number, number + 1)
            rows.append(page.rows.read(bits).row(page.skip))
            number = page.base + page.parents.read().flat[page.skip]
        return rows[::-1]
