"""Captures or discards the output of a library during one input."""

import io
import logging
import sys
import threading
import traceback
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import Any

from splitbrain.host.undo import (
    UndoScope,
    on_exit,
    set_attribute,
)
from splitbrain.traces.characters import log_line

#: Of a longer log, this many lines are kept from its start, and as many from its end.
EDGE_LINES = 50
#: A longer line is cut.
MAX_LINE_CHARACTERS = 1_000

#: Output is not diverted while one of these modules is running.
_DEBUGGERS = frozenset({"bdb", "pdb"})
_FORMATTER = logging.Formatter("%(levelname)s %(name)s: %(message)s")


class LogBuffer(io.RawIOBase):
    """A binary stream that keeps a bounded number of printable lines. It drops blank lines."""

    def __init__(self) -> None:
        #: The number of further lines to ignore.
        self.lines_to_skip = 0
        #: The number of complete lines, whether or not they are kept.
        self.line_count = 0
        self._first: list[bytes] = []
        self._last: deque[bytes] = deque(maxlen=EDGE_LINES)
        self._unfinished = b""

    def writable(self) -> bool:
        return True

    def write(self, data: bytes) -> int:  # type: ignore[override]
        # A character takes at most four bytes, and one more shows that the line must be cut.
        max_line_bytes = 4 * (MAX_LINE_CHARACTERS + 1)
        for piece in io.BytesIO(data):
            self._unfinished = (self._unfinished + piece)[:max_line_bytes]
            if piece.endswith(b"\n"):
                self._finish_line()
        return len(data)

    def write_text(self, text: str) -> None:
        """Like `write`, for text that need not be valid Unicode."""
        self.write(text.encode(errors="backslashreplace"))

    def _finish_line(self) -> None:
        line = self._unfinished.rstrip()
        self._unfinished = b""
        if not line:
            return
        if self.lines_to_skip:
            self.lines_to_skip -= 1
            return
        self.line_count += 1
        if len(self._first) < EDGE_LINES:
            self._first.append(line)
        else:
            self._last.append(line)

    def lines(self) -> list[str]:
        """The kept lines, with a remark in place of the others."""
        self._finish_line()
        lines = [_line_text(line) for line in (*self._first, *self._last)]
        if omitted := self.line_count - len(lines):
            lines.insert(EDGE_LINES, f"[splitbrain: lines omitted: {omitted:,}]")
        return lines


def _line_text(line: bytes) -> str:
    text = log_line(line.decode(errors="replace"))
    if len(text) > MAX_LINE_CHARACTERS:
        return f"{text[:MAX_LINE_CHARACTERS]}…"
    return text


class _Diversion(threading.local):
    """Other threads, such as that of the progress line, still reach the standard streams."""

    receiver: Callable[[str], None] | None = None


_diversion = _Diversion()


def discard(text: str) -> None:
    """The receiver of output during a search."""


def divert_output(receiver: Callable[[str], None]) -> None:
    """Take this thread's text from stdout and stderr, until the enclosing `UndoScope` ends.

    The streams themselves are patched, because a library can have saved them, as a log handler does.
    """
    set_attribute(_diversion, "receiver", receiver)
    for stream in _standard_streams():
        attributes = getattr(stream, "__dict__", None)
        if attributes is None:
            continue
        if "write" in attributes:
            on_exit(setattr, stream, "write", stream.write)
        else:
            on_exit(attributes.pop, "write", None)
        attributes["write"] = partial(_write, stream.write)


def suspend_diversion() -> None:
    """Let output through, until the enclosing `UndoScope` ends."""
    set_attribute(_diversion, "receiver", None)


def _standard_streams() -> Iterable[Any]:
    streams = [sys.stdout, sys.stderr, sys.__stdout__, sys.__stderr__]
    # On a terminal, the progress line has wrapped the stream that the library saw at its import.
    streams.append(getattr(sys.stderr, "rich_proxied_file", None))
    return {id(stream): stream for stream in streams}.values()


def _write(real_write: Callable[[str], int], text: Any) -> int:
    # A stream must still reject bytes: click, for example, recognises a text stream by that error.
    if _diversion.receiver is None or not isinstance(text, str) or _is_in_debugger():
        return real_write(text)
    _diversion.receiver(text)
    return len(text)


def _is_in_debugger() -> bool:
    if "bdb" not in sys.modules:
        return False
    frames = traceback.walk_stack(sys._getframe())
    return any(frame.f_globals.get("__name__") in _DEBUGGERS for frame, _ in frames)


@contextmanager
def capturing_python_log(log: LogBuffer) -> Iterator[None]:
    """Divert stdout, stderr and the records of `logging`. A logger without a level uses DEBUG."""
    stream = io.TextIOWrapper(log, "utf-8", "backslashreplace", write_through=True)  # type: ignore[type-var]
    handler = logging.StreamHandler(stream)
    handler.setFormatter(_FORMATTER)
    with UndoScope():
        # A handler on the root would miss loggers that do not propagate, and the application's own
        # handlers would print each record a second time.
        set_attribute(logging.Logger, "callHandlers", handler.emit)
        on_exit(logging.root.setLevel, logging.root.level)
        logging.root.setLevel(logging.DEBUG)
        divert_output(log.write_text)
        yield


def warn(text: str) -> None:
    """Print a warning, also while a node runs, whose own output is discarded."""
    with UndoScope():
        suspend_diversion()
        print(f"warning: {text}", file=sys.stderr)
