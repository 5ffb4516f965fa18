"""Cache files that no other user can have written.

They hold executable code or decide verdicts, so file and folder must be writable only by this user or
root. Each file starts with a digest of its name and content, and counts as missing if that is wrong.
"""

import os
import time
from contextlib import suppress
from hashlib import sha256
from pathlib import Path

from splitbrain.host.files import is_safe
from splitbrain.traces.formats.replacing import replacing

#: The suffix of a file that is being written.
PART = ".part"
DAY = 24 * 3600


def user_folder() -> Path | None:
    """The user's cache folder for splitbrain, if there is one."""
    from platformdirs import user_cache_path

    # A user without a passwd entry may have no home.
    with suppress(RuntimeError):
        return user_cache_path("splitbrain", appauthor=False)
    return None


def make_folder(folder: Path, mode: int = 0o700) -> bool:
    """Create a folder if necessary. Returns whether it is writable and safe."""
    with suppress(OSError):
        folder.mkdir(mode=mode, parents=True, exist_ok=True)
        return os.access(folder, os.W_OK) and is_safe(folder.lstat())
    return False


def read(folder: Path, name: str, *, in_use: bool = False) -> bytes | None:
    """The content, or None if missing, damaged or unsafe.

    Args:
        in_use: Refresh the mtime once a day.
    """
    with suppress(OSError):
        if not is_safe(os.lstat(folder)):
            return None
        # pathlib would double the time to read the file.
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
    """Write a file atomically."""
    part = f"{name}.{os.urandom(4).hex()}{PART}"
    try:
        # Others can only read the file, whatever the umask.
        with replacing(folder / name, part, permissions=0o644) as file:
            file.write(_digest(name, content) + b"\n")
            file.write(content)
    except PermissionError:
        # Windows cannot replace a file while another process reads it.
        if read(folder, name) is None:
            raise


def _digest(name: str, content: bytes) -> bytes:
    return sha256(name.encode() + b"\n" + content).hexdigest().encode()
