"""Handles to arrays in memory or in append-only files."""

import os
import weakref
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import lru_cache
from io import BufferedIOBase
from pathlib import Path
from tempfile import TemporaryFile
from threading import Lock
from typing import Any, NamedTuple, Protocol, Self

from zlib_ng.zlib_ng import crc32

from splitbrain.errors import AssumptionError
from splitbrain.host.files import sync
from splitbrain.table.encoding.packing import RowLayout
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.state_store import repacked
from splitbrain.table.search.workers import WorkerPool
from splitbrain.table.shards.compression import Compressed, compress

#: The widths of the fields of a row, which determine its `RowLayout`.
Bits = tuple[int, ...]
layout_of = lru_cache(maxsize=64)(RowLayout)
#: Runs kernels in the calling thread.
INLINE = WorkerPool(1)


class Handle(Protocol):
    """A reference to a stored value."""

    def read(self) -> Any:
        """Return the value."""


#: Stores an array, which must not change afterwards.
Store = Callable[[Block], Handle]


class Held(NamedTuple):
    """A value in this process."""

    value: Any

    def read(self) -> Any:
        return self.value


class HandleItem(NamedTuple):
    """One of several handles that are stored as one value."""

    whole: Handle
    at: int
    #: The bytes of its content.
    size: int

    def read(self) -> Any:
        return self.whole.read()[self.at].read()


#: Stores several arrays, and returns a handle for each.
StoreAll = Callable[[Sequence[Block]], list[Handle]]


def separately(store: Store) -> StoreAll:
    """Store each array on its own."""
    return lambda blocks: list(map(store, blocks))


def together(share: Callable[[Any], Handle]) -> StoreAll:
    """Share all arrays as one value, because each value has a fixed cost on a cluster.

    Arrays of rows are compressed.
    """

    def store(blocks: Sequence[Block]) -> list[Handle]:
        items = [compress(block) if len(block.shape) == 2 else Held(block) for block in blocks]
        whole = share(items)
        arrays = [item.data if isinstance(item, Compressed) else item.value for item in items]
        return [HandleItem(whole, at, array.flat.nbytes) for at, array in enumerate(arrays)]

    return store


class StoredRows(NamedTuple):
    """Stored rows or keys, with the layout in which they were written."""

    bits: Bits
    handle: Handle

    def read(self, bits: Bits) -> Block:
        """Return the rows in the given layout."""
        rows: Block = self.handle.read()
        if bits == self.bits:
            return rows
        return repacked(rows, len(rows), layout_of(self.bits), layout_of(bits), INLINE)


class DamagedError(AssumptionError):
    """A file no longer contains what the search wrote to it."""


class File:
    """A file of states that other processes may read. Only its creator appends to it."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.size = 0
        self._lock = Lock()

    @classmethod
    def create(cls, directory: Path) -> Self:
        """Create a file with a random name. It follows the umask, for workers of another user."""
        path = directory / f"states.{os.urandom(8).hex()}"
        path.touch(exist_ok=False)
        return cls(path)

    def __reduce__(self) -> tuple[Any, ...]:
        return File, (self.path,)

    @contextmanager
    def opened(self, mode: str) -> Iterator[BufferedIOBase]:
        """Open the file for one operation; network file systems publish data on close."""
        with self._lock, self.path.open(mode) as stream:
            assert isinstance(stream, BufferedIOBase)
            yield stream

    def append(self, block: Block) -> FileExtent:
        """Write an array. Raises OSError, whose filename is this file's path."""
        with self._writing() as stream:
            offset = stream.seek(self.size)
            self.size += stream.write(block.flat)
        return FileExtent(self, offset, block.kind, block.shape, crc32(block.flat))

    def sync(self) -> None:
        """Wait until the content is durable."""
        with self._writing() as stream:
            sync(stream.fileno())

    @contextmanager
    def _writing(self) -> Iterator[BufferedIOBase]:
        try:
            with self.opened("r+b") as stream:
                yield stream
                stream.flush()
        except OSError as error:
            error.filename = str(self.path)
            raise

    def damaged(self, why: str) -> DamagedError:
        """The error for unreadable content."""
        return DamagedError(f"{self.path}: this file of states is damaged: {why}")


class ScratchFile(File):
    """A nameless file in a directory. Its space is freed with its last extent, or with the process."""

    def __init__(self, path: Path) -> None:
        super().__init__(path)
        self._stream = TemporaryFile(dir=path)  # noqa: SIM115
        # Closing the raw file does not retry a write that has failed.
        weakref.finalize(self, self._stream.raw.close)

    @contextmanager
    def opened(self, mode: str) -> Iterator[BufferedIOBase]:
        """Lock the open file for one operation."""
        with self._lock:
            yield self._stream

    def damaged(self, why: str) -> DamagedError:
        return DamagedError(f"{self.path}: a temporary file is damaged: {why}. Check the disk")


class FileExtent(NamedTuple):
    """An array in a file."""

    file: File
    offset: int
    kind: str
    shape: tuple[int, ...]
    checksum: int

    def read(self) -> Block:
        """Return a copy of the array. Raises DamagedError."""
        return self.read_into(Block(self.kind, *self.shape))

    def read_into(self, block: Block) -> Block:
        """Fill and return a block of the same shape. Raises DamagedError."""
        try:
            with self.file.opened("rb") as stream:
                stream.seek(self.offset)
                size = stream.readinto(block.flat)
        except OSError as error:
            raise self.file.damaged(f"it cannot be read ({error.strerror})") from error
        if size != block.flat.nbytes:
            raise self.file.damaged("it is truncated")
        if crc32(block.flat) != self.checksum:
            raise self.file.damaged(f"the checksum at byte {self.offset} does not match")
        return block


def joined(blocks: Sequence[Block]) -> Block:
    """Concatenate one or more arrays. A single array is not copied."""
    if len(blocks) == 1:
        return blocks[0]
    whole = Block(blocks[0].kind, sum(map(len, blocks)), *blocks[0].shape[1:])
    at = 0
    for block in blocks:
        whole.flat[at : at + len(block.flat)] = block.flat
        at += len(block.flat)
    return whole


def spans(count: int, size: int) -> list[tuple[int, int]]:
    """Split `range(count)` into spans of at most `size`."""
    return [(begin, min(begin + size, count)) for begin in range(0, count, size)]
