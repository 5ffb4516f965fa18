"""Checkpoints of a sharded search: the usual chain, with lists of pages in place of states."""

from collections.abc import Mapping
from functools import cache
from pathlib import Path
from typing import Any

from splitbrain.search.checkpoints.policy import CheckpointPolicy
from splitbrain.table.encoding.packing import RowLayout
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.checkpoint import PAGES, Checkpoint
from splitbrain.table.search.checkpoint_files import CheckpointPart, read_parts
from splitbrain.table.shards.pages import Page, write_pages
from splitbrain.table.shards.storage import (
    DamagedError,
    File,
    FileExtent,
    StoredRows,
    layout_of,
    separately,
    spans,
)
from splitbrain.table.shards.window import WindowedSearch

#: The states per page when a checkpoint of the in-memory search is converted.
PAGE_SIZE = 1 << 14


class PagedCheckpoint(Checkpoint):
    """Behaves like `Checkpoint` until the search is detached."""

    def __init__(self, search: WindowedSearch, policy: CheckpointPolicy) -> None:
        super().__init__(search.workspace, policy)
        self._search = search
        #: The number of states whose pages are listed in the chain.
        self._listed = 0

    @property
    def directory(self) -> Path:
        """The directory of the checkpoint and the pages."""
        return self._policy.directory

    def exists(self) -> bool:
        """Whether there is something to resume from."""
        return self._policy.exists()

    def is_due(self) -> bool:
        """Whether the interval has passed, or the first pages are not listed yet."""
        return super().is_due() or (self._search.is_detached and not self._listed)

    def fits(self, memory: int) -> bool:
        """Whether the in-memory search can load this checkpoint into `memory` bytes."""
        size = sum(part.file.stat().st_size for part in self._parts)
        return PAGES not in self._parts[-1].meta and 8 * size < memory

    def first_damaged_part(self) -> int | None:
        """Read all pages. Returns the number of the first part that lists a damaged one."""
        for number, part in enumerate(self._chain.read()):
            try:
                for page in _pages(part):
                    for extent in _extents(page):
                        extent.read()
            except DamagedError:
                return number
        return None

    def _size(self) -> int:
        return self._search.pages.size if self._search.is_detached else super()._size()

    def _append(self, meta: Mapping[str, Any], log: Block, begin: int, end: int) -> None:
        replaced = () if self._chain.is_begun else self._files_of_earlier_search()
        if self._search.is_detached:
            self._append_pages(meta, log, end)
        else:
            super()._append(meta, log, begin, end)
        for file in replaced:
            file.unlink(missing_ok=True)

    def _files_of_earlier_search(self) -> set[Path]:
        """The files of the pages that an earlier search or pass of this check has listed."""
        if self.directory not in self._policy.stage.directories:
            return set()
        pages = (page for part in read_parts(self.directory) for page in _pages(part))
        return {_extents(page)[0].file.path for page in pages}

    def _append_pages(self, meta: Mapping[str, Any], log: Block, end: int) -> None:
        pages = self._search.pages.between(self._listed, end)
        for path in {_extents(page)[0].file.path for page in pages}:
            File(path).sync()
        super()._append({**meta, PAGES: list(map(_describe, pages))}, log, 0, 0)
        self._listed = end

    def _restore_states(self, parts: list[CheckpointPart], layout: RowLayout) -> None:
        pages = self._search.pages
        if not self._search.is_detached:
            super()._restore_states(parts, layout)
            return
        self._workspace.misses.flush()
        if PAGES in parts[-1].meta:
            pages.extend(page for part in parts for page in _pages(part))
            self._listed = pages.size
            return
        store = separately(File.create(self.directory).append)
        for part in parts:
            for span in spans(part.length("rows"), PAGE_SIZE):
                rows = part.numbers("rows", span)
                parents = part.numbers("parents", span)
                pages.extend(write_pages(store, rows, parents, tuple(part.meta["bits"]), PAGE_SIZE))

    def _confirm(self, at: int, fields: list[int] | None, action: int) -> None:
        if not self._search.is_detached:
            super()._confirm(at, fields, action)
            return
        with self._search.window(self._search.pages.between(at, at + 1)):
            super()._confirm(0, fields, action)


def _extents(page: Page) -> tuple[FileExtent, FileExtent]:
    rows = page.rows.handle
    parents = page.parents
    assert isinstance(rows, FileExtent) and isinstance(parents, FileExtent)
    return rows, parents


def _describe(page: Page) -> dict[str, Any]:
    rows, parents = _extents(page)
    return {
        "file": rows.file.path.name,
        "length": rows.shape[0],
        "rows": (rows.offset, rows.checksum),
        "parents": (parents.offset, parents.checksum),
        "bits": bytes(page.rows.bits).hex(),
        "base": page.base,
        "skip": page.skip,
        "count": page.count,
    }


def _pages(part: CheckpointPart) -> list[Page]:
    file = cache(lambda name: File(part.file.absolute().with_name(name)))
    return [_page(entry, file(entry["file"])) for entry in part.meta.get(PAGES, ())]


def _page(entry: Mapping[str, Any], file: File) -> Page:
    def extent(name: str, kind: str, *width: int) -> FileExtent:
        offset, checksum = entry[name]
        return FileExtent(file, offset, kind, (entry["length"], *width), checksum)

    bits = tuple(bytes.fromhex(entry["bits"]))
    rows = StoredRows(bits, extent("rows", "int64", layout_of(bits).words))
    return Page(entry["count"], entry["base"], rows, extent("parents", "int32"), skip=entry["skip"])
