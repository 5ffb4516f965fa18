"""Digests of the code that defines a model, which tie a checkpoint to the model's behaviour."""

import ast
import inspect
import os
from collections.abc import Mapping, Sequence
from functools import cache
from importlib.util import find_spec
from pathlib import Path

from splitbrain.host.files import relative
from splitbrain.search.sources import model_files

_SHIPPED = "splitbrain:"
#: The text digest of a shipped file, and that of its version in release 7604aed, whose code differs
#: but has the same transitions. Checkpoints of that release therefore resume.
_PREDECESSORS = {
    # models/raft/model.py
    "58d24fa4af89a60802bae528e7c7eac6b3877ceada5ab145be74d1e05738073a":
        "451b9bbeb73594627270cfe0b24c51ab4d235315b6b6005774a377ce8c8318a4",
    # models/raft_membership/model.py
    "559d66bc9c600bb5bebe3985322ca1c8db8749278165b06fe83aba49cb7fcbbe":
        "309673b50fcb59f3e4831a2ac4393f1dbe998347c453eafb13c821b5a2115ada",
    # models/kafka/model.py
    "fd7ac8fdf42f5f06c88f05a33bfe5067b30fa487fdaad293446697304f1442ac":
        "f064d743e594a89cde3d9d6d1ff2bc887de4ab3a48ee94ef04ae7594f7ba83ec",
    # models/kafka/partition.py
    "1ac4c81c5ba6a46b446d2ea8ff368d4b3986e80c8a7dd3640a002dcef59961ac":
        "7e8845cb3bf03ccc9e43bf010c2afc2146ad19ee6d2b60e0a6923592eb2ae458",
    # models/kafka_isr/model.py
    "efc4152666bb319a227e6be8b39ca71f354d86d7183839169995f24af95a0c41":
        "b1573b99888441a001943c1aaa3192a0a1dbf789a1395fd5aa9da922cc96a18a",
}  # fmt: skip
#: The parameter with which the transitions do differ from those of the predecessors.
_CORRECTED = ("check_quorum", "True")


class ModelCode:
    """Digests of the source files of a model, its properties and the modules that they import.

    A file is digested when it is first seen loaded, so a later edit is not attributed to this run.
    Names are relative to the model's directory, so a project can move.
    """

    def __init__(self, model: type) -> None:
        self._model = model
        self._folder = Path(inspect.getfile(model)).resolve().parent
        self._digests: dict[str, tuple[str, ...]] = {}
        self._seen: set[str] = set()

    def digests(self) -> Mapping[str, Sequence[str]]:
        """The digests of each file that has been loaded so far."""
        for module, file in model_files(self._model).items():
            # Configuration readers only choose knobs, and those are compared by value.
            if module not in self._seen and not module.startswith("splitbrain.models.systems"):
                self._seen.add(module)
                shipped = module.startswith("splitbrain.")
                name = relative(os.path.realpath(file), self._folder)
                if digests := _digests(Path(file)):
                    self._digests[_SHIPPED + module if shipped else name] = digests
        return self._digests

    def find_change(
        self, stored: Mapping[str, Sequence[str]], knobs: Mapping[str, str] | None = None
    ) -> str | None:
        """The name of the first file whose code differs from the stored digests."""
        loaded = self.digests()
        predecessors = {} if _CORRECTED in (knobs or {}).items() else _PREDECESSORS
        for name, digests in stored.items():
            # A handler may import a module only when it is called.
            current = loaded.get(name) or self._read(name)
            if set(digests).isdisjoint((*current, *map(predecessors.get, current))):
                return name.removeprefix(_SHIPPED)
        return None

    def _read(self, name: str) -> tuple[str, ...]:
        if not name.startswith(f"{_SHIPPED}splitbrain."):
            return _digests(self._folder / name)
        try:
            spec = find_spec(name.removeprefix(_SHIPPED))
        except ImportError:
            return ()
        return _digests(Path(spec.origin)) if spec and spec.origin else ()


def _digests(file: Path) -> tuple[str, ...]:
    return _digests_of(file.read_bytes()) if file.is_file() else ()


@cache
def _digests_of(source: bytes) -> tuple[str, ...]:
    """Digests of the text and of its syntax tree without docstrings.

    One match suffices: the tree ignores comments and layout, but depends on the Python version.
    """
    from hashlib import sha256

    text = sha256(source).hexdigest()
    try:
        tree = ast.parse(source)
    except (SyntaxError, ValueError):
        return (text,)
    for node in ast.walk(tree):
        if isinstance(node, ast.Module | ast.ClassDef | ast.FunctionDef) and ast.get_docstring(
            node
        ):
            del node.body[0]
    return text, sha256(ast.dump(tree).encode()).hexdigest()
