"""Turns exceptions into messages, exit codes and JSON errors."""

import errno
import os
import re
import sys
from collections.abc import Callable
from contextlib import redirect_stdout
from functools import wraps
from typing import Any, NamedTuple

import click

from splitbrain.errors import INTERRUPTED, ModelError, SplitbrainError, UsageError
from splitbrain.host.files import portable
from splitbrain.spec.inspection.missing_imports import import_advice
from splitbrain.traces.errors import TraceError

#: The exit code for any limit that ends a command early.
OUT_OF_MEMORY = 20
#: The kind of error, by exit code.
KINDS = {
    2: "usage",
    10: "assumption",
    20: "memory",
    22: "unsound",
    30: "catalogue",
    70: "fault",
    75: "model",
    INTERRUPTED: "interrupted",
}
#: The location that starts a message: "file: ", "file:line: " or "file:line:column: ".
_PLACE = re.compile(r"(?P<file>[^\n]+?)(?::(?P<line>[0-9]+)(?::[0-9]+)?)?: ")


class CommandFailure(NamedTuple):
    """An error to report. hint: advice, which --json omits."""

    exit_code: int
    message: str
    hint: str = ""

    @property
    def kind(self) -> str:
        """The kind of error, for --json."""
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
        # Imported lazily, because Rich is slow to load.
        from rich.markup import escape

        from splitbrain.traces.text.console import open_console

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


def failure_of(error: BaseException) -> CommandFailure:
    if isinstance(error, ModelError) and error.exit_code == ModelError.exit_code:
        # Needed only after an error.
        from splitbrain.loading.blame import located_message

        return CommandFailure(error.exit_code, located_message(error))
    if isinstance(error, SplitbrainError):
        return CommandFailure(error.exit_code, str(error))
    if isinstance(error, TraceError):
        return CommandFailure(UsageError.exit_code, str(error))
    if isinstance(error, click.ClickException):
        context = error.ctx if isinstance(error, click.UsageError) else None
        hint = f"see {context.command_path} --help" if context else ""
        return CommandFailure(UsageError.exit_code, error.format_message(), hint)
    if isinstance(error, KeyboardInterrupt | click.Abort):
        return CommandFailure(INTERRUPTED, "interrupted")
    if isinstance(error, MemoryError) or getattr(error, "errno", None) == errno.ENOMEM:
        message = "out of memory: the search has no result"
        return CommandFailure(OUT_OF_MEMORY, message, "check ulimit -v and other running processes")
    # Needed only after an error.
    from splitbrain.loading.blame import blamed

    what = ": ".join(filter(None, [type(error).__name__, str(error)]))
    if place := blamed(error):
        return CommandFailure(
            ModelError.exit_code, f"{place}: the model raised {what}{import_advice(error)}"
        )
    hint = "run the command again with --debug, and report the output"
    return CommandFailure(SplitbrainError.exit_code, what, hint)


def listing_all_errors(command: Callable[..., int]) -> Callable[..., int]:
    """Make a command that meets an error in the user's model report the other errors too."""

    @wraps(command)
    def run(**options: Any) -> int:
        try:
            code = command(**options)
        except ModelError as error:
            if error.exit_code != ModelError.exit_code:
                raise
            raise ModelError("\n".join(_all_errors(options["model"], error))) from error
        # The report has shown the run to the first error.
        if code == ModelError.exit_code and (errors := _all_errors(options["model"])):
            CommandFailure(code, "\n".join(errors)).tell()
        return code

    return run


def _all_errors(model: str | None, first: ModelError | None = None) -> list[str]:
    """The message of each error in a model."""
    # Needed only after an error.
    from splitbrain.loading.drafts import draft_errors

    with redirect_stdout(sys.stderr):
        return draft_errors(model or "", first)


def attempt(write: Callable[[], None]) -> int:
    """Write an optional file. Returns 0, or reports the failure and returns its exit code."""
    try:
        write()
    except TraceError as error:
        failure = failure_of(error)
        failure.tell()
        return failure.exit_code
    return 0
