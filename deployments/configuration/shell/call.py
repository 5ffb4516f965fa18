"""One invocation of a command, as its implementation sees it."""

import getopt
import re
from collections.abc import Sequence
from posixpath import basename

from attrs import frozen

from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.shell.filesystem import STDIN
from splitbrain.configuration.shell.state import State
from splitbrain.configuration.shell.text import (
    Line,
    Text,
    UndecidableError,
    concatenate,
    flatten,
    is_known,
    placeholder,
    split_lines,
)


@frozen
class Call:
    """The expanded words of a command, and the state that it changes."""

    words: Sequence[str]
    state: State

    @property
    def name(self) -> str:
        """The program without its folder."""
        return basename(self.words[0])

    @property
    def arguments(self) -> list[str]:
        """The words after the program."""
        return list(self.words[1:])

    @property
    def place(self) -> Place:
        """The location of the command."""
        return self.state.place

    def options(self, short: str, *long: str) -> tuple[dict[str, str], list[str]]:
        """Return the options, without dashes, and the operands. Raises UndecidableError."""
        try:
            options, operands = getopt.gnu_getopt(self.arguments, short, list(long))
        except getopt.GetoptError:
            raise UndecidableError from None
        if len(dict(options)) < len(set(options)):
            raise UndecidableError
        return {name.lstrip("-"): value for name, value in options}, operands

    def input(self, paths: Sequence[str] = ()) -> Text:
        """Return the content of files, or consume standard input."""
        lines: Text = ()
        for path in paths or ["-"]:
            if path in ("-", STDIN):
                part = self.state.stdin
                self.state.stdin = None if part is None else ()
            else:
                part = content(path, self.state)
            lines = concatenate(lines, self.unknown_output() if part is None else part)
        return lines

    def exact_input(self, paths: Sequence[str] = ()) -> Text:
        """Like `input`, but raises UndecidableError with the text unless it is completely known."""
        lines = self.input(paths)
        if not is_known(flatten(lines)):
            raise UndecidableError(flatten(lines))
        return lines

    def print(self, text: str) -> None:
        """Write to standard output."""
        self.state.write(split_lines(text, (self.place,)))

    def unknown_output(self) -> Text:
        """Return text that stands for anything, and make the exit status unknown."""
        self.state.status = None
        return (Line(placeholder("output_of_" + re.sub(r"\W", "_", self.name)) + "\n", self.place),)


def content(path: str, state: State) -> Text | None:
    """Return the lines of a file, or None if they are unknown."""
    if path == "/dev/null":
        return ()
    if path in ("/etc/hostname", "/proc/sys/kernel/hostname"):
        return (Line((state.hostname or placeholder("HOSTNAME")) + "\n", state.place),)
    file = state.files.get(path) or state.files.stock(path, state.place)
    if file is None and state.files.is_absent(path, expected=True):
        state.status = 1
        return ()
    return None if file is None or file.problem or file.directory else file.lines
