"""A status line on stderr: live on a terminal, and repeated now and then elsewhere."""

import sys
from math import inf
from time import monotonic

import click
from attrs import define, field
from rich.console import Console
from rich.live import Live
from rich.text import Text

from splitbrain.cli.reports.progress import PLAIN, REFRESHES_PER_SECOND
from splitbrain.traces.characters import printable


@define
class StatusLine:
    """Use as a context manager, which clears the line at the end."""

    text: str = ""
    _begun: float = field(factory=monotonic, init=False)
    _last: float = field(factory=monotonic, init=False)
    _live: Live | None = field(default=None, init=False)

    def __enter__(self) -> StatusLine:
        return self

    def __exit__(self, *error: object) -> None:
        self.clear()

    def clear(self) -> None:
        """Make room for other output."""
        if self._live:
            self._live.stop()
            self._live = None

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
        is_live = sys.stderr.isatty()
        if now - self._last >= (1 / REFRESHES_PER_SECOND if is_live else PLAIN):
            self._last = now
            line = printable(f"{now - self._begun:.0f} s: {self.text}")
            if is_live:
                self._draw(line)
            else:
                click.echo(line, err=True)

    def _draw(self, line: str) -> None:
        if self._live is None:
            # Workers are forked meanwhile, so Rich must neither start a thread nor take the streams.
            self._live = Live(
                console=Console(stderr=True),
                auto_refresh=False,
                transient=True,
                redirect_stdout=False,
                redirect_stderr=False,
            )
            self._live.start()
            # A signal may end the command before it can restore the cursor.
            self._live.console.show_cursor()
        self._live.update(Text(line, no_wrap=True, overflow="crop"), refresh=True)
