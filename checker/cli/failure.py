"""What the command line tells of an error: message, exit code, and for programs kind and place."""

import errno
import os
import re
from collections.abc import Callable
from typing import Any, NamedTuple

import click

from splitbrain.errors import ModelError, SplitbrainError, UsageError
from splitbrain.host.files import portable
from splitbrain.loading.registry import blamed
from splitbrain.traces.errors import TraceError

INTERRUPTED = 130
#: The exit code of every limit that comes first.
OUT_OF_MEMORY = 20
#: What went wrong, in a word, by exit code.
KINDS = {
    2: "usage",
    10: "assumption",
    20: "memory",
    22: "unsound",
    30: "catalogue",
    70: "fault",
    75: "model",
    130: "interrupted",
}
#: A message about a file begins with it, as a compiler's does: "file:line: what", with a column
#: behind the line or not, or "file: what".
_PLACE = re.compile(r"(?P<file>[^\n]+?)(?::(?P<line>[0-9]+)(?::[0-9]+)?)?: ")


class Failure(NamedTuple):
    """An error as it is told. hint: what to do next, for people only."""

    exit_code: int
    message: str
    hint: str = ""

    @property
    def kind(self) -> str:
        """The word for it that --json gives."""
        return KINDS[self.exit_code]

    def data(self) -> dict[str, Any]:
        """The `error` of --json: kind, message, and the file and line that the message begins with."""
        place = _PLACE.match(self.message)
        file = place["file"] if place else None
        line = int(place["line"]) if place and place["line"] else None
        if file and line is None and not ("/" in portable(file) or os.path.exists(file)):
            file = None
        return {"kind": self.kind, "message": self.message, "file": file, "line": line}

    def tell(self) -> None:
        """Print it on stderr."""
        # Imported late: rich takes longer to load than many a search to run.
        from rich.markup import escape

        from splitbrain.traces.console import open_console

        console = open_console(stderr=True, soft_wrap=True)
        if self.exit_code == INTERRUPTED:
            console.print(f"[bold yellow]{self.message}[/]")
            return
        title = "internal error" if self.exit_code == SplitbrainError.exit_code else "error"
        console.print(f"[bold red]{title}:[/] {escape(self.message)}")
        if self.hint:
            console.print(escape(self.hint))
        if self.exit_code == SplitbrainError.exit_code:
            console.print(escape(_installation()), highlight=False)


def _installation() -> str:
    """The versions that a bug report needs."""
    import platform
    from importlib.metadata import PackageNotFoundError, version

    try:
        release = version("splitbrain")
    except PackageNotFoundError:
        release = "(not installed)"
    python = f"{platform.python_implementation()} {platform.python_version()}"
    return f"splitbrain {release}, {python}, {platform.platform()}"


def failure_of(error: BaseException) -> Failure:
    """What is told of this error."""
    if isinstance(error, SplitbrainError):
        return Failure(error.exit_code, str(error))
    if isinstance(error, TraceError):
        return Failure(UsageError.exit_code, str(error))
    if isinstance(error, click.ClickException):
        context = error.ctx if isinstance(error, click.UsageError) else None
        hint = f"see {context.command_path} --help" if context else ""
        return Failure(UsageError.exit_code, error.format_message(), hint)
    if isinstance(error, KeyboardInterrupt | click.Abort):
        return Failure(INTERRUPTED, "interrupted")
    if isinstance(error, MemoryError) or getattr(error, "errno", None) == errno.ENOMEM:
        message = "out of memory: the search has no result"
        return Failure(OUT_OF_MEMORY, message, "check ulimit -v and other running processes")
    what = ": ".join(filter(None, [type(error).__name__, str(error)]))
    if place := blamed(error):
        return Failure(ModelError.exit_code, f"{place}: the model raised {what}")
    hint = "run the command again with --debug, and report the output"
    return Failure(SplitbrainError.exit_code, what, hint)


def attempt(write: Callable[[], None]) -> int:
    """Write a file on which the result does not depend; 0, or where that fails the exit code for it,
    once the failure is told."""
    try:
        write()
    except TraceError as error:
        failure = failure_of(error)
        failure.tell()
        return failure.exit_code
    return 0
