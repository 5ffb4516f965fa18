"""Where results go: the standard streams, which may fail, and the object that --json prints."""

import io
import os
import sys
from collections.abc import Callable
from typing import Any, TextIO

import click

from splitbrain.host.files import is_broken_pipe

#: The version of the objects that --json prints; docs/output.schema.json describes them.
SCHEMA = 1

json_option = click.option(
    "--json", "as_json", is_flag=True, help="Print one JSON object and nothing else."
)


class Stream(io.FileIO):
    """A standard stream that keeps its first failure and drops what is written after it.

    A full disk or a reader that has gone (`| head`) then takes nothing from a result: the command
    runs to its end, and its exit code is that of what it found.
    """

    failure: OSError | None = None

    def write(self, data: Any, /) -> int:
        """Write, or drop the data where writing has failed."""
        if self.failure is None:
            try:
                return super().write(data)
            except OSError as error:
                self.failure = error
        return len(data)


def guard_streams() -> None:
    """Make stdout and stderr streams that never fail."""
    sys.stdout, sys.stderr = _guarded(sys.stdout, 1), _guarded(sys.stderr, 2)


def _guarded(stream: TextIO | None, descriptor: int) -> TextIO:
    """The stream over a `Stream`. A pipe or file gets UTF-8 and LF, unless PYTHONIOENCODING is set.

    A character that another encoding lacks is written as "?".
    """
    if stream is None:
        # It was closed before we began: the next file that is opened must not take its place.
        os.dup2(os.open(os.devnull, os.O_WRONLY), descriptor)
    elif type(_raw(stream)) is not io.FileIO:
        # A console of Windows, which has a class of its own.
        return stream
    raw = Stream(descriptor, "w", closefd=False)
    if stream is None:
        raw.failure = OSError("it is closed")
    is_chosen = raw.isatty() or os.environ.get("PYTHONIOENCODING")
    encoding = stream.encoding if stream and is_chosen else "utf-8"
    lines = descriptor == 2 or raw.isatty()
    return io.TextIOWrapper(io.BufferedWriter(raw), encoding, "replace", "\n", lines)


def _raw(stream: TextIO) -> Any:
    """What a text stream ends in: the file itself, under a buffer unless Python runs unbuffered."""
    buffer = getattr(stream, "buffer", None)
    return getattr(buffer, "raw", buffer)


class _MaskedStream(io.TextIOBase):
    """A text stream that masks secrets."""

    def __init__(self, stream: TextIO, redact: Callable[[str], str]) -> None:
        self.stream, self.redact = stream, redact

    def write(self, text: str, /) -> int:
        self.stream.write(self.redact(text))
        return len(text)

    def flush(self) -> None:
        if not self.stream.closed:
            self.stream.flush()

    def isatty(self) -> bool:
        return self.stream.isatty()

    def fileno(self) -> int:
        return self.stream.fileno()

    @property
    def encoding(self) -> str:  # type: ignore[override]
        return self.stream.encoding


def mask_errors(redact: Callable[[str], str]) -> None:
    """Mask secrets in errors, tracebacks and all else on stderr, until the command has ended."""
    stream = sys.stderr.stream if isinstance(sys.stderr, _MaskedStream) else sys.stderr
    sys.stderr = _MaskedStream(stream, redact)


def masked(message: str) -> str:
    """Return an error message as stderr shows it."""
    return sys.stderr.redact(message) if isinstance(sys.stderr, _MaskedStream) else message


def failure() -> OSError | None:
    """Why what was written to stdout is not all there; None if it is."""
    raw = _raw(sys.stdout)
    return raw.failure if isinstance(raw, Stream) else None


def reader_left() -> bool:
    """Whether nobody reads stdout any more: what has long to go may end."""
    return is_broken_pipe(failure())


def json_text(exit_code: int, facts: dict[str, Any]) -> str:
    """The object of --json, as text."""
    # Imported late: only --json needs it.
    import json

    return json.dumps({"schema": SCHEMA, **facts, "exit_code": exit_code}, indent=2) + "\n"


def print_json(exit_code: int, facts: dict[str, Any]) -> None:
    """Print the object of --json."""
    click.echo(json_text(exit_code, facts), nl=False)


def counted(number: int, noun: str) -> str:
    """The number with its noun: 1 node, 3 nodes, 12,345 nodes."""
    return f"{number:,} {noun}" if number == 1 else f"{number:,} {noun}s"
