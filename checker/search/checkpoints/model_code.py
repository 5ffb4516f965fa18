"""Digests of the code that defines a model, which tie a checkpoint to the model's behaviour."""

import inspect
import os
from collections.abc import Mapping, Sequence
from importlib.util import find_spec
from pathlib import Path

from splitbrain.host.files import relative
from splitbrain.search.checkpoints.code_digest import code_digest, text_digest
from splitbrain.search.checkpoints.moved_files import (
    LoadedFile,
    is_outside,
    loaded_successor,
    may_be_module,
    successor_on_disk,
)
from splitbrain.search.sources import model_files

#: It precedes the module of a shipped file. The name of any other file is a path.
SHIPPED_PREFIX = "splitbrain:"


class ModelCode:
    """Digests of the source files of a model, its properties and the modules that they import.

    A file is read when it is first seen loaded, so a later edit is not attributed to this run.
    Names are relative to the model's directory, so a project can move. A file outside that directory
    is also found if only one of the two has moved.
    """

    def __init__(self, model: type) -> None:
        self._model = model
        self._folder = Path(inspect.getfile(model)).resolve().parent
        self._files: dict[str, LoadedFile] = {}
        self._seen: set[str] = set()

    def digests(self) -> Mapping[str, Sequence[str]]:
        """The digests of the text and of the code of each file that has been loaded so far."""
        self._read_loaded_files()
        return {
            name: (text_digest(file.source), code_digest(file.source))
            for name, file in self._files.items()
        }

    def find_change(self, stored: Mapping[str, Sequence[str]]) -> str | None:
        """The name of the first file whose code differs from the stored digests."""
        self._read_loaded_files()
        renamed = [file for name, file in self._files.items() if name not in stored]
        for name, digests in stored.items():
            source = self._source(name, renamed)
            if source is None or not self.behaves_like(name, source, digests):
                return name.removeprefix(SHIPPED_PREFIX)
        return None

    def behaves_like(self, name: str, source: bytes, stored: Sequence[str]) -> bool:
        """Whether a file behaves like the version of it that had the stored digests."""
        return code_digest(source) in stored or text_digest(source) in stored

    def is_model_named(self, name: str) -> bool:
        """Whether `PATH:Class` names this model, wherever it was installed at that time."""
        if self._model.__module__ == "__main__":
            # A checkpoint of 0.9.0 has no digest of a script, so only its whole path identifies it.
            return False
        stored_path, _, class_name = name.rpartition(":")
        # An editable installation has no folder `splitbrain`.
        module = self._model.__module__.removeprefix("splitbrain.")
        path = Path(inspect.getfile(self._model))
        return class_name == self._model.__name__ and may_be_module(stored_path, module, path)

    def _read_loaded_files(self) -> None:
        for module, file in model_files(self._model).items():
            if module in self._seen:
                continue
            self._seen.add(module)
            source = _read(Path(file))
            if source is None:
                continue
            path = Path(os.path.realpath(file))
            is_shipped = module.startswith("splitbrain.")
            name = SHIPPED_PREFIX + module if is_shipped else relative(path, self._folder)
            self._files[name] = LoadedFile(module, path, source)

    def _source(self, name: str, renamed: Sequence[LoadedFile]) -> bytes | None:
        """The present content of a stored file. `renamed` are loaded, but not under a stored name."""
        if name in self._files:
            return self._files[name].source
        if is_outside(name):
            return self._outside_source(name, renamed)
        # A handler may import a module only when it is called.
        if not name.startswith(f"{SHIPPED_PREFIX}splitbrain."):
            return _read(self._folder / name)
        try:
            spec = find_spec(name.removeprefix(SHIPPED_PREFIX))
        except ImportError:
            return None
        return _read(Path(spec.origin)) if spec and spec.origin else None

    def _outside_source(self, name: str, renamed: Sequence[LoadedFile]) -> bytes | None:
        # The loaded code comes first, because an unchanged copy may remain at the stored path.
        if loaded := loaded_successor(name, renamed):
            return loaded.source
        if os.path.isfile(self._folder / name):
            return _read(self._folder / name)
        file = successor_on_disk(name, self._folder)
        return _read(file) if file else None


def _read(file: Path) -> bytes | None:
    return file.read_bytes() if file.is_file() else None
