"""Files are written whole or not at all, and read up to a size that makes sense.

`require_expendable` decides for every command whether it may replace or remove a file.
"""

import os
from collections.abc import Callable, Iterable
from contextlib import suppress
from pathlib import Path

from splitbrain.traces.errors import TraceError
from splitbrain.traces.formats.replacing import replacing
from splitbrain.traces.formats.signatures import is_signed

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


def has_signature(path: Path) -> bool:
    """Whether a regular file has content that splitbrain has written. Raises OSError."""
    with path.open("rb") as file:
        return is_signed(file.read(LARGEST))


def require_expendable(
    path: Path | str,
    inputs: Iterable[Path | str] = (),
    *,
    is_named: bool = False,
    is_own: Callable[[Path], bool] = has_signature,
) -> None:
    """Raise TraceError unless a command may replace or remove whatever is at this path.

    Args:
        inputs: The files that the command reads, with `-` for standard input. None is expendable.
        is_named: The user has named the path as the output, and a result is to take its place.
            Any other file is expendable only if splitbrain wrote it.
        is_own: Decides that for a regular file.
    """
    target = Path(path)
    if not os.path.lexists(target):
        return
    for name in inputs:
        if _is_same_file(target, name):
            spelling = "" if str(name) == str(path) else f" ({name})"
            raise TraceError(
                f"{path}: this is also an input of the command{spelling}, and would be lost: choose"
                " another name for the output"
            )
    if is_named:
        if os.path.exists(target) and not (target.is_file() or target.is_dir()):
            raise TraceError(f"{path}: a device or a pipe cannot be replaced: name a regular file")
        return
    with suppress(OSError):
        if not target.is_symlink() and target.is_file() and is_own(target):
            return
    raise TraceError(
        f"{path} exists, and splitbrain did not write it, or it was edited since. It is left"
        " unchanged: move it away, or choose another place for the output"
    )


def _is_same_file(path: Path, name: Path | str) -> bool:
    # An input that is absent, or no path at all, is reported by its reader.
    with suppress(OSError, ValueError):
        return os.path.samestat(path.stat(), os.stat(0 if name == "-" else name))
    return False


def remove_own(
    path: Path, inputs: Iterable[Path | str] = (), *, is_own: Callable[[Path], bool] = has_signature
) -> bool:
    """Remove a file if it is expendable. Returns whether it was removed."""
    try:
        require_expendable(path, inputs, is_own=is_own)
        path.unlink()
    except TraceError, OSError:
        return False
    return True


def write_whole(path: Path | str, content: bytes, *, is_named: bool = False) -> None:
    """Put the content in place in one move, so that nobody ever sees half a file.

    Args:
        is_named: As for `require_expendable`.
    """
    require_expendable(path, is_named=is_named)
    target = Path(path)
    try:
        with replacing(target, f".{target.name}.{os.urandom(4).hex()}") as file:
            file.write(content)
    except OSError as error:
        raise TraceError(f"{target}: cannot be written: {error.strerror or error}") from error
