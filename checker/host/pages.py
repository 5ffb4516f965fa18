"""Memory that comes from the system in whole pages."""

import errno
import mmap
from contextlib import suppress
from typing import Any

#: The size of a large page. Large pages are quicker to obtain, and to read at random.
LARGE_PAGE = 1 << 21
#: ERROR_COMMITMENT_LIMIT, for which Windows has no errno.
_PAGING_FILE_FULL = 1455


def allocate(size: int) -> mmap.mmap:
    """Map zeroed memory, in large pages if the system has them. Raises MemoryError."""
    options: dict[str, Any] = {"flags": mmap.MAP_PRIVATE} if hasattr(mmap, "MAP_PRIVATE") else {}
    try:
        memory = mmap.mmap(-1, size, **options)
    except OSError as error:
        if error.errno == errno.ENOMEM or getattr(error, "winerror", 0) == _PAGING_FILE_FULL:
            raise MemoryError(f"cannot allocate {size} bytes") from error
        raise
    if size >= LARGE_PAGE:
        _advise(memory, "MADV_HUGEPAGE", 0, size)
    return memory


def release(memory: mmap.mmap, address: int, begin: int, end: int) -> None:
    """Return the whole pages between two addresses to the system, if it takes them.

    address: where the mapping starts. The content of those pages is undefined afterwards.
    """
    # A large page would have to be split to release a part of it.
    page = LARGE_PAGE if len(memory) >= LARGE_PAGE else mmap.PAGESIZE
    first = -(-begin // page) * page
    last = end // page * page
    if first < last:
        _advise(memory, "MADV_DONTNEED", first - address, last - first)


def _advise(memory: mmap.mmap, advice: str, start: int, length: int) -> None:
    with suppress(AttributeError, OSError):
        memory.madvise(getattr(mmap, advice), start, length)
