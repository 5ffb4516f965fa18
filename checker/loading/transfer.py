"""Sends a model to a new Python process, which loads its modules again."""

import os
import sys
from collections.abc import Mapping, Sequence
from functools import cache
from importlib.machinery import ModuleSpec
from importlib.util import spec_from_file_location
from io import BytesIO
from types import ModuleType
from typing import Any, TextIO

from splitbrain.loading.source_import import SourceLoader, install_finder
from splitbrain.spec.subject import SKIP_BUILD_VARIABLE

#: Set in those processes, so that a module that runs a check at import starts no further ones.
MARK = "SPLITBRAIN_REPEATING"


class TransferError(Exception):
    """Another process cannot reproduce the model."""


def interpreter(code: str) -> tuple[list[str], dict[str, str]]:
    """The command and environment of a process that runs this code with our module path."""
    path = os.pathsep.join(map(os.path.abspath, sys.path))
    variables = {"PYTHONPATH": path, MARK: "1", SKIP_BUILD_VARIABLE: "1"}
    return [sys.executable, "-P", "-c", code], os.environ | variables


def pickled(job: object) -> bytes:
    """Modules are named, so that they run again. Code that no module exports travels by value."""
    from cloudpickle import Pickler

    cached = type(cache(len))

    class WithCaches(Pickler):  # type: ignore[misc]
        def reducer_override(self, value: Any) -> Any:
            if isinstance(value, cached):
                return cache, (value.__wrapped__,)
            return super().reducer_override(value)

    stream = BytesIO()
    try:
        WithCaches(stream).dump(job)
    except Exception as error:
        raise TransferError(f"it cannot be sent to a new process ({error})") from error
    return stream.getvalue()


def prepare_process(files: Mapping[str, str]) -> TextIO:
    """In the new process, import modules from these files. Returns the stream for results."""
    output = os.fdopen(os.dup(1), "w", encoding="utf-8")
    os.dup2(2, 1)  # The model may print.
    install_finder()
    sys.meta_path[:] = [_Files(files), *sys.meta_path, _Parents(files)]
    return output


class _Files:
    """Imports modules from the files that the checking process loaded them from."""

    def __init__(self, files: Mapping[str, str]) -> None:
        self._files = {name: file for name, file in files.items() if file.endswith(".py")}

    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        if name.partition(".")[0] == "splitbrain":
            return None
        if file := self._files.get(name):
            return spec_from_file_location(name, file, loader=SourceLoader(name, file))
        return None


class _Parents:
    """Supplies the packages that those modules have only in name, as pytest's do."""

    def __init__(self, files: Mapping[str, str]) -> None:
        self._names = list(files)

    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        is_parent = any(each.startswith(f"{name}.") for each in self._names)
        return ModuleSpec(name, None, is_package=True) if is_parent else None
