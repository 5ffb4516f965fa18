"""Files are written whole or not at all, and read up to a size that makes sense."""

import os
from contextlib import suppress
from pathlib import Path

from splitbrain.traces.errors import TraceError

#: Bytes of the largest file that is read: the parsed data takes up to thirty times as much.
LARGEST = 32_000_000


def read_text(path: Path | str) -> str:
    """The text of a file with a trace."""
    try:
        with open(path, "rb") as file:
            # A device may have no end.
            content = file.read(LARGEST + 1)
    except OSError as error:
        raise TraceError(f"{path}: cannot be read: {error.strerror or error}") from None
    if len(content) > LARGEST:
        raise too_large(str(path))
    try:
        # Some editors begin a file with a byte-order mark, which is no part of the text.
        return content.decode("utf-8-sig")
    except UnicodeDecodeError:
        raise TraceError(f"{path}: not a text file in UTF-8") from None


def too_large(name: str) -> TraceError:
    """The error to raise for a file or text of this name."""
    return TraceError(f"{name}: larger than {LARGEST // 1000000} MB, the limit for a trace")


def write_whole(path: Path | str, content: bytes) -> None:
    """Put the content in place in one move, so that nobody ever sees half a file."""
    target = Path(path)
    temporary = target.parent / f".{target.name}.{os.urandom(4).hex()}"
    try:
        with temporary.open("xb") as file:
            file.write(content)
        os.replace(temporary, target)
    except OSError as error:
        raise TraceError(f"{target}: cannot be written: {error.strerror or error}") from error
    finally:
        with suppress(OSError):
            temporary.unlink()
