"""Digests of the code that defines a model, which tie a checkpoint to the model's behaviour."""

import inspect
import json
import os
from collections.abc import Mapping, Sequence
from functools import cache
from importlib.util import find_spec
from pathlib import Path
from typing import Any

from splitbrain.host.files import relative
from splitbrain.search.code_digest import code_digest, legacy_code_digest, text_digest
from splitbrain.search.moved_files import (
    LoadedFile,
    is_outside,
    loaded_successor,
    may_be_module,
    successor_on_disk,
)
from splitbrain.search.sources import model_files

_SHIPPED = "splitbrain:"
#: With this parameter, the Raft model of 0.2.0 has other transitions than its successors.
_CORRECTED = ("check_quorum", "True")
#: If a subclass of Paxos overrides this method, it has other quorums in 0.10.0 than in other releases.
_CORRECTED_OVERRIDE = "acceptors"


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

    def find_change(
        self, stored: Mapping[str, Sequence[str]], knobs: Mapping[str, str] | None = None
    ) -> str | None:
        """The name of the first file whose code differs from the stored digests."""
        self._read_loaded_files()
        definitions = [cls for cls in self._model.__mro__ if _CORRECTED_OVERRIDE in vars(cls)]
        corrected = _CORRECTED in (knobs or {}).items() or len(definitions) > 1
        renamed = [file for name, file in self._files.items() if name not in stored]
        for name, digests in stored.items():
            source = self._source(name, renamed)
            if source is None or not _is_compatible(name, source, digests, corrected):
                return name.removeprefix(_SHIPPED)
        return None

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
            # Configuration readers only choose parameters, and those are compared by value.
            if module in self._seen or module.startswith("splitbrain.models.systems"):
                continue
            self._seen.add(module)
            source = _read(Path(file))
            if source is None:
                continue
            path = Path(os.path.realpath(file))
            is_shipped = module.startswith("splitbrain.")
            name = _SHIPPED + module if is_shipped else relative(path, self._folder)
            self._files[name] = LoadedFile(module, path, source)

    def _source(self, name: str, renamed: Sequence[LoadedFile]) -> bytes | None:
        """The present content of a stored file. `renamed` are loaded, but not under a stored name."""
        if name in self._files:
            return self._files[name].source
        if is_outside(name):
            return self._outside_source(name, renamed)
        # A handler may import a module only when it is called.
        if not name.startswith(f"{_SHIPPED}splitbrain."):
            return _read(self._folder / name)
        try:
            spec = find_spec(name.removeprefix(_SHIPPED))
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


def _is_compatible(name: str, source: bytes, stored: Sequence[str], corrected: bool) -> bool:
    """Whether a file behaves like the version of it that had the stored digests."""
    code = code_digest(source)
    if code in stored or text_digest(source) in stored or legacy_code_digest(source) in stored:
        return True
    if not name.startswith(_SHIPPED):
        return False
    released = _released_digests().get(name.removeprefix(_SHIPPED))
    if released is None:
        return False
    compatible = {code}
    if not corrected:
        compatible.update(released.get("same_transitions", {}).get(code, ()))
    # Only the text digest is comparable if an old release ran on another version of Python.
    return any(released["code_of_text"].get(digest) in compatible for digest in stored)


@cache
def _released_digests() -> Any:
    """The digests of released modules. `tests/compatibility/digests.py` writes and describes them."""
    from importlib.resources import files

    return json.loads(files("splitbrain.models").joinpath("released_digests.json").read_bytes())
