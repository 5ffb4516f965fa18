"""The status line on a terminal."""

import io
import threading

from splitbrain.cli.reports.status import StatusLine

ERASE_LINE = "\x1b[2K"


class Terminal(io.StringIO):
    def isatty(self):
        return True


def test_the_line_is_cropped_and_erased_without_a_thread(monkeypatch):
    terminal = Terminal()
    monkeypatch.setattr("sys.stderr", terminal)
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setenv("COLUMNS", "40")
    threads = threading.active_count()
    with StatusLine() as status:
        status.announce("[bold] " + "x" * 100)
        assert threading.active_count() == threads
        status.clear()
        assert terminal.getvalue().endswith(ERASE_LINE)
        status.announce("again")
    text = terminal.getvalue()
    assert "s: [bold] x" in text and "x" * 40 not in text
    assert "again" in text and text.endswith(ERASE_LINE)
