"""Captures the log that a library writes during one input."""

import io
import logging
import sys
from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager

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


@contextmanager
def capturing_python_log(log: LogBuffer) -> Iterator[None]:
    """Divert `sys.stderr` and the records of `logging`. A logger without a level uses DEBUG."""
    stream = io.TextIOWrapper(log, "utf-8", "backslashreplace", write_through=True)  # type: ignore[type-var]
    handler = logging.StreamHandler(stream)
    handler.setFormatter(_FORMATTER)
    with UndoScope():
        # A handler on the root would miss loggers that do not propagate, and the application's own
        # handlers would print each record a second time.
        set_attribute(logging.Logger, "callHandlers", handler.emit)
        on_exit(logging.root.setLevel, logging.root.level)
        logging.root.setLevel(logging.DEBUG)
        set_attribute(sys, "stderr", stream)
        yield
