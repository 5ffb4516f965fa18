"""`Path` and the functions of `os.path` that build paths, with forward slashes on every platform.

The deployment readers compare paths as text, match them with patterns and print them. Windows accepts
both separators. Elsewhere these are the standard library's own objects.
"""

import os
import pathlib
from collections.abc import Callable
from typing import TYPE_CHECKING

from splitbrain.host.files import portable, relative

__all__ = [
    "Path",
    "abspath",
    "commonpath",
    "isabs",
    "join",
    "normpath",
    "realpath",
    "relpath",
    "rooted",
]

if TYPE_CHECKING or os.name != "nt":
    from os.path import abspath, commonpath, join, normpath, realpath, relpath
    from pathlib import Path
else:

    class Path(pathlib.WindowsPath):
        """pathlib derives equality and order from the text, so they are defined again."""

        def __str__(self) -> str:
            return portable(super().__str__())

        def __eq__(self, other: object) -> bool:
            return isinstance(other, pathlib.PurePath) and self._native() == Path._native(other)

        def __hash__(self) -> int:
            return hash(self._native())

        def __lt__(self, other: pathlib.PurePath) -> bool:
            return self.parts < other.parts

        def match(self, pattern: str) -> bool:
            return self._native().match(pattern)

        def _native(self) -> pathlib.PureWindowsPath:
            return pathlib.PureWindowsPath(str(self))

    def _portable(function: Callable[..., str]) -> Callable[..., str]:
        return lambda *paths: portable(function(*paths))

    abspath, commonpath, join, normpath, realpath = map(
        _portable,
        (os.path.abspath, os.path.commonpath, os.path.join, os.path.normpath, os.path.realpath),
    )
    relpath = relative


def isabs(path: str | os.PathLike[str]) -> bool:
    """Whether a path is absolute here, or on the Linux machine that a file describes."""
    return os.fspath(path).startswith("/") or os.path.isabs(path)


def rooted(path: str | os.PathLike[str]) -> str:
    """An absolute path as an interpreted script sees it: without a drive."""
    return os.path.splitdrive(abspath(path))[1]
