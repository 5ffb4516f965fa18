"""Identifies the place in the checked code from which a call comes."""

import sys
from collections.abc import Iterable
from hashlib import blake2b
from os.path import abspath, basename, dirname
from traceback import walk_stack
from types import CodeType, FrameType
from typing import NamedTuple

from splitbrain.locks.rules import LINE_OF_EACH_FILE, RECURSION_AS_LOOP
from splitbrain.locks.runtime.packages import TRANSPORT


class Site(NamedTuple):
    """A call stack."""

    #: Equal for equal stacks, in every Python process.
    number: int
    #: The innermost line in the file of `main`, such as "job.py:12".
    user_line: str
    #: The innermost line of each other file that this line has called, such as "lock.py:7 > db.py:3".
    library_line: str = ""

    @property
    def prefix(self) -> str:
        """The start of an error message."""
        if self.library_line:
            return f"{self.user_line}: in {self.library_line},"
        return f"{self.user_line}:"

    def __str__(self) -> str:
        if self.library_line:
            return f"{self.user_line} > {self.library_line}"
        return self.user_line


def stable_hash(value: object) -> int:
    """A 128-bit digest of a value's repr, which does not depend on the hash seed."""
    return int.from_bytes(blake2b(repr(value).encode(), digest_size=16).digest())


class Sites:
    """The sites of one program."""

    def __init__(self, main: CodeType, rules: int) -> None:
        self._rules = rules
        self.file = main.co_filename
        self.folder = dirname(abspath(self.file))
        #: The definition of `main`.
        self.start = Site(0, f"{basename(self.file)}:{main.co_firstlineno}")
        #: The lines that lead to each site, the outermost first.
        self._lines: dict[int, tuple[str, ...]] = {self.start.number: ()}
        self._known: dict[tuple[int, ...], Site] = {}
        # The keys above contain the ids of code objects, which must therefore stay alive.
        self._code: list[CodeType] = []

    def current(self, origin: Site) -> Site:
        """The site of the caller.

        Args:
            origin: Where its thread or task was started.
        """
        positions = [origin.number]
        frame: FrameType | None = sys._getframe(1)
        while frame is not None:
            positions.append(id(frame.f_code))
            positions.append(frame.f_lasti)
            frame = frame.f_back
        key = tuple(positions)
        if key not in self._known:
            stack = list(walk_stack(sys._getframe(1)))
            self._code.extend(each.f_code for each, _ in stack)
            self._known[key] = self.of_stack(stack, origin)
        return self._known[key]

    def of_stack(self, stack: Iterable[tuple[FrameType, int]], origin: Site) -> Site:
        """The site of some frames and their line numbers, the innermost first."""
        user_line = ""
        called: dict[str, str] = {}
        lines = []
        for frame, number in stack:
            module = frame.f_globals.get("__name__", "")
            code = frame.f_code
            # The backward jump of a loop may have no line.
            line = f"{basename(code.co_filename)}:{number or code.co_firstlineno}"
            if code.co_filename == self.file:
                user_line = user_line or line
            elif module.partition(".")[0] in sys.stdlib_module_names:
                continue
            elif not (user_line or TRANSPORT.match(module)):
                called.setdefault(code.co_filename, line.replace("__init__.py", module))
            lines.append(line)
        library_line = self._library_line(called)
        if not user_line:
            user_line = origin.user_line
            library_line = library_line or origin.library_line
        return Site(self._number(origin, lines), user_line, library_line)

    def _library_line(self, called: dict[str, str]) -> str:
        """called: a line of each file, the innermost first."""
        if not LINE_OF_EACH_FILE.is_in(self._rules):
            return next(iter(called.values()), "")
        # Any of them may be the lock's: an application calls it, and it may call a cache or an ORM.
        # Generated code, such as "<string>", has no file to look at.
        return " > ".join(called[file] for file in reversed(called) if not file.startswith("<"))

    def _number(self, origin: Site, lines: list[str]) -> int:
        if not RECURSION_AS_LOOP.is_in(self._rules):
            return stable_hash((origin.number, lines))
        # Each line counts once, so that code which calls or starts its successor is a loop.
        distinct = tuple(dict.fromkeys([*self._lines[origin.number], *reversed(lines)]))
        number = stable_hash(distinct)
        self._lines[number] = distinct
        return number
