"""Files that are kept from one run to the next, and that nobody else can have written.

What they hold runs with this user's rights, or verdicts rest on it. So they are read only from folders
and files that belong to this user or to root and that nobody else can write. Each file begins with a
digest of its name and content: a damaged one, or one in the place of another, counts as missing. Files
are written whole or not at all.
"""

import os
import time
from contextlib import suppress
from importlib.util import source_hash
from pathlib import Path

from splitbrain.host.files import is_safe, open_protected

#: How the name of a file ends that is being written.
PART = ".part"
DAY = 24 * 3600


def user_folder() -> Path | None:
    """Where this user's files may lie that can be made again, if there is such a place."""
    user = Path(os.environ.get("XDG_CACHE_HOME", ""))
    # A relative path there is to be ignored (XDG Base Directory Specification). A user without an entry
    # in the table of users may have no home.
    with suppress(RuntimeError):
        parent = user if user.is_absolute() else Path.home() / ".cache"
        return parent / "splitbrain" if parent.is_absolute() else None
    return None


def make_folder(folder: Path, mode: int = 0o700) -> bool:
    """Make a folder if need be. Returns whether files can be kept there."""
    with suppress(OSError):
        folder.mkdir(mode=mode, parents=True, exist_ok=True)
        return os.access(folder, os.W_OK) and is_safe(folder.lstat())
    return False


def read(folder: Path, name: str, *, in_use: bool = False) -> bytes | None:
    """The content of a file, or None where it is missing, damaged, or may be somebody else's.

    in_use: let the time at which it was last changed tell, to the day, when it was last read.
    """
    with suppress(OSError):
        if not is_safe(os.lstat(folder)):
            return None
        # pathlib takes as long again as reading the file.
        with open(f"{folder}{os.sep}{name}", "rb", buffering=0) as file:
            status = os.fstat(file.fileno())
            digest, _, content = file.read().partition(b"\n")
            if not is_safe(status) or digest != _digest(name, content):
                return None
            if in_use and status.st_mtime < time.time() - DAY:
                with suppress(OSError):
                    os.utime(file.name)
            return content
    return None


def write(folder: Path, name: str, content: bytes) -> None:
    """Write a file, whole or not at all."""
    aside = folder / f"{name}.{os.getpid()}{PART}"
    try:
        with open(aside, "wb", opener=open_protected) as file:
            file.write(_digest(name, content) + b"\n")
            file.write(content)
        try:
            aside.replace(folder / name)
        except PermissionError:
            # Windows cannot replace a file while another process reads it.
            if read(folder, name) is None:
                raise
    finally:
        aside.unlink(missing_ok=True)


def _digest(name: str, content: bytes) -> bytes:
    # The hash by which Python tells sources apart: to import hashlib takes longer than to read files.
    return source_hash(name.encode() + b"\n" + content).hex().encode()
