"""Standard streams that tolerate write errors, and the output of --json."""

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
    """Records the first write error and drops later output, so that the command still finishes."""

    failure: OSError | None = None

    def write(self, data: Any, /) -> int:
        """Write the data, or drop it after an error."""
        if self.failure is None:
            try:
                return super().write(data)
            except OSError as error:
                self.failure = error
        return len(data)


def guard_streams() -> None:
    """Make stdout and stderr streams that never fail."""
    sys.stdout = _guarded(sys.stdout, 1)
    sys.stderr = _guarded(sys.stderr, 2)


def _guarded(stream: TextIO | None, descriptor: int) -> TextIO:
    """The stream over a `Stream`. A pipe or file gets UTF-8 and LF, unless PYTHONIOENCODING is set.

    A character that another encoding lacks is written as "?".
    """
    if stream is None:
        # It was closed at start-up. Keep the next opened file from taking its descriptor.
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
    """The raw file under a text stream, which may be unbuffered."""
    buffer = getattr(stream, "buffer", None)
    return getattr(buffer, "raw", buffer)


class _MaskedStream(io.TextIOBase):
    """A text stream that masks secrets."""

    def __init__(self, stream: TextIO, redact: Callable[[str], str]) -> None:
        self.stream = stream
        self.redact = redact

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
    """The first error in writing to stdout, if any."""
    raw = _raw(sys.stdout)
    return raw.failure if isinstance(raw, Stream) else None


def reader_left() -> bool:
    """Whether stdout is a broken pipe, so that a long command can stop."""
    return is_broken_pipe(failure())


def json_text(exit_code: int, facts: dict[str, Any]) -> str:
    """The object of --json, as text."""
    import json

    return json.dumps({"schema": SCHEMA, **facts, "exit_code": exit_code}, indent=2) + "\n"


def print_json(exit_code: int, facts: dict[str, Any]) -> None:
    """Print the object of --json."""
    click.echo(json_text(exit_code, facts), nl=False)
