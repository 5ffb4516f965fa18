"""Finds a file again whose stored path is relative to a folder that has moved without it.

A checkpoint names `/app/tests/checks.py` as `../../../../../../app/tests/checks.py` if the model is
installed. After another installation, only the end of that name is still right.
"""

import os
import sys
from collections.abc import Iterable
from pathlib import Path, PurePath
from typing import NamedTuple


class LoadedFile(NamedTuple):
    """The file of a module, with its content when it was first seen."""

    module: str
    path: Path
    source: bytes


def is_outside(name: str) -> bool:
    """Whether a stored name leaves the folder to which it is relative."""
    return name.startswith("../") or os.path.isabs(name)


def may_be_module(name: str, module: str, path: Path) -> bool:
    """Whether a stored name ends as a module requires: `a/util.py` can be `util`, but not `b.util`."""
    depth = len(module.split(".")) + int(path.name == "__init__.py")
    return _shared_parts(name, path) >= depth


def loaded_successor(name: str, files: Iterable[LoadedFile]) -> LoadedFile | None:
    """The module whose path has the longest end of a stored name."""
    candidates = [file for file in files if may_be_module(name, file.module, file.path)]
    return max(candidates, key=lambda file: _shared_parts(name, file.path), default=None)


def successor_on_disk(name: str, folder: Path) -> Path | None:
    """The file with the longest end of a stored name, in a folder from which it may be imported."""
    here = Path.cwd()
    roots = [*map(Path, sys.path), here, *here.parents, *folder.parents]
    stored = PurePath(name)
    parts = [part for part in stored.parts if part not in ("..", stored.anchor)]
    for start in range(len(parts)):
        for root in roots:
            file = root.joinpath(*parts[start:])
            if os.path.isfile(file):
                return file
    return None


def _shared_parts(name: str, path: Path) -> int:
    """The number of equal parts at the ends of two paths."""
    count = 0
    for stored, present in zip(PurePath(name).parts[::-1], path.parts[::-1], strict=False):
        if stored != present:
            break
        count += 1
    return count
