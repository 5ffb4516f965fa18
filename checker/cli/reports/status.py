"""A status line on stderr: live on a terminal, and repeated now and then elsewhere."""

import sys
from math import inf
from shutil import get_terminal_size
from time import monotonic

import click
from attrs import define, field

from splitbrain.cli.reports.progress import PLAIN, REFRESHES_PER_SECOND
from splitbrain.traces.characters import printable


@define
class StatusLine:
    """Use as a context manager, which clears the line at the end."""

    text: str = ""
    _begun: float = field(factory=monotonic, init=False)
    _last: float = field(factory=monotonic, init=False)

    def __enter__(self) -> "StatusLine":
        return self

    def __exit__(self, *error: object) -> None:
        self.clear()

    def clear(self) -> None:
        """Make room for other output."""
        if sys.stderr.isatty():
            click.echo("\r\x1b[K", nl=False, err=True)

    def show(self, text: str) -> None:
        """Change the text."""
        self.text = text
        self.refresh()

    def announce(self, text: str) -> None:
        """Print a text at once, before work that reports no progress."""
        self._last = -inf
        self.show(text)

    def refresh(self) -> None:
        """Print the line if it is due."""
        now = monotonic()
        live = sys.stderr.isatty()
        if now - self._last >= (1 / REFRESHES_PER_SECOND if live else PLAIN):
            self._last = now
            line = printable(f"{now - self._begun:.0f} s: {self.text}")
            width = get_terminal_size().columns - 1
            click.echo(f"\r\x1b[K{line[:width]}" if live else line, nl=not live, err=True)
