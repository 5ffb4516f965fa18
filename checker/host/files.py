"""Ownership, locks, durability and names of files."""

import errno
import os
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path


def portable(path: str | os.PathLike[str]) -> str:
    """A path as reports and stored files spell it: with forward slashes on every platform."""
    return os.fspath(path).replace(os.sep, "/")


def relative(path: str | os.PathLike[str], start: str | os.PathLike[str] = ".") -> str:
    """A portable path from a folder to a file; an absolute one if they are on different drives."""
    try:
        return portable(os.path.relpath(path, start))
    except ValueError:
        return portable(os.path.abspath(path))


def is_safe(status: os.stat_result) -> bool:
    """Whether a file or folder belongs to this user or to root, and nobody else can write it.

    Always true on Windows, which reports no owner and keeps a user's folders private.
    """
    if not hasattr(os, "geteuid"):
        return True
    return status.st_uid in (0, os.geteuid()) and not status.st_mode & 0o022


def sync(descriptor: int) -> None:
    """Wait until a file is on the disk, if its file system supports that. Raises OSError."""
    with suppress(ImportError, AttributeError, OSError):
        import fcntl

        # On macOS, fsync leaves the data in the drive's cache.
        fcntl.fcntl(descriptor, fcntl.F_FULLFSYNC)  # type: ignore[attr-defined, unused-ignore]
        return
    try:
        os.fsync(descriptor)
    except OSError as error:
        if error.errno not in (errno.EINVAL, errno.ENOTSUP, errno.ENOSYS):
            raise


def sync_directory(directory: Path) -> None:
    """Wait until the names in a directory are on the disk, if the system supports that."""
    with suppress(OSError):
        descriptor = os.open(directory, os.O_RDONLY)
        try:
            sync(descriptor)
        finally:
            os.close(descriptor)


@contextmanager
def locked(directory: Path) -> Iterator[None]:
    """Hold a lock on a directory, if its file system has locks.

    Raises BlockingIOError if another process holds it.
    """
    from filelock import lock_descriptor, unlock_descriptor

    with ExitStack() as stack:
        is_free = True
        with suppress(OSError):
            descriptor = _open_for_lock(directory)
            stack.callback(os.close, descriptor)
            is_free = lock_descriptor(descriptor, blocking=False)
            if is_free:
                stack.callback(unlock_descriptor, descriptor)
        if not is_free:
            raise BlockingIOError
        yield


def _open_for_lock(directory: Path) -> int:
    """A lock on the directory itself leaves no file there. Windows cannot open a directory."""
    if sys.platform == "win32":
        return os.open(directory / ".lock", os.O_RDWR | os.O_CREAT)
    return os.open(directory, os.O_RDONLY)


def is_broken_pipe(error: BaseException | None) -> bool:
    """Whether a write failed because the reader has gone. Windows reports that as EINVAL."""
    invalid = isinstance(error, OSError) and error.errno == errno.EINVAL
    return isinstance(error, BrokenPipeError) or (invalid and os.name == "nt")
