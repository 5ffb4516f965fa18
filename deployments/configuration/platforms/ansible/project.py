"""The files of an Ansible project, read through the workspace."""

import configparser
import os
import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from fnmatch import fnmatchcase
from functools import cached_property, lru_cache
from typing import Any

from attrs import define, field

from splitbrain.configuration.diagnostics import InputError, Place
from splitbrain.configuration.formats.tree import Tree, load
from splitbrain.configuration.platforms.ansible.values import Budget, native
from splitbrain.configuration.platforms.expressions import is_unknown
from splitbrain.configuration.shell.text import UNKNOWN, is_known
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace
from splitbrain.host import ospath
from splitbrain.host.ospath import Path

SUFFIXES = ("", ".yml", ".yaml", ".json")
_PROJECT_MARKS = (".git", "ansible.cfg", "roles", "group_vars", "inventory", "inventories", "hosts")


@define
class Project:
    """The surroundings of the playbook at `place`."""

    workspace: Workspace
    place: Place
    budget: Budget
    #: Assumptions made so far.
    notes: dict[str, None] = field(factory=dict, init=False)
    #: Describes the encrypted files and the absent files of secrets, which may set any variable.
    unread: dict[str, None] = field(factory=dict, init=False)
    #: The YAML files read so far.
    parsed: dict[Path, Tree] = field(factory=dict, init=False)

    def find(self, path: Path) -> Path | None:
        """Return a file or folder if it exists inside the workspace."""
        with suppress(InputError):
            return (
                self.workspace.find(path, self.place)
                if os.path.exists(ospath.normpath(path))
                else None
            )
        return None

    def children(self, folder: Path) -> list[Path]:
        """Return the sorted entries of a folder; none if it is not one."""
        found = self.find(folder)
        return [*filter(self.find, sorted(found.glob("*")))] if found and found.is_dir() else []

    def walk(self, path: Path) -> Iterator[Path]:
        """Yield a file, or all files below a folder."""
        self.budget.spend(10)
        if (found := self.find(path)) and found.is_file():
            yield found
        for child in self.children(path):
            yield from self.walk(child)

    def search(self, name: str, folders: Iterable[Path]) -> list[Path]:
        """Return the first path of this name, or all candidates if the name is partly unknown."""
        for path in (folder / name for folder in folders):
            if is_known(name):
                found = [*filter(None, [self.find(path)])]
            else:
                pattern = UNKNOWN.sub("*", path.name)
                found = [c for c in self.children(path.parent) if fnmatchcase(c.name, pattern)]
            if found:
                return found
        return []

    def folders(self) -> list[Path]:
        """Return the playbook's folder and the two above it, from which it may be run.

        A folder above the named one must show that it is the same project, not one of its neighbours.
        """
        playbook = Path(self.place.file)
        folders = []
        named = self.workspace.walked.get(playbook, playbook.parent).resolve()
        for folder in filter(
            None, (self.find(playbook.parent / up) for up in (".", "..", "../.."))
        ):
            is_inside = folder.resolve().is_relative_to(named)
            if is_inside or any(os.path.exists(folder / name) for name in _PROJECT_MARKS):
                folders.append(folder)
            if named.is_relative_to(folder.resolve()) and os.path.exists(folder / ".git"):
                break
        return folders

    def option(self, name: str) -> list[Path]:
        """Return the paths in a setting of the nearest ansible.cfg. Raises InputError."""
        for path in self.search("ansible.cfg", self.folders()):
            parser = configparser.RawConfigParser(strict=False)
            with suppress(configparser.Error):
                parser.read_string(self.read(path).text)
            value = parser.get("defaults", name, fallback="")
            return [path.parent / part for part in re.findall(r"[^\s:,]+", value)]
        return []

    @cached_property
    def merges(self) -> bool:
        """Whether ansible.cfg has `hash_behaviour = merge`. Raises InputError."""
        return any("merge" in value.name for value in self.option("hash_behaviour"))

    def layered(self, *layers: Mapping[str, Any]) -> dict[str, Any]:
        """Combine variables, of which later ones take precedence. Raises InputError."""
        combined: dict[str, Any] = {}
        for layer in layers:
            if self.merges:
                for name in combined.keys() & layer.keys():
                    if isinstance(combined[name], dict) and isinstance(layer[name], dict):
                        layer = {**layer, name: self.layered(combined[name], layer[name])}
                    elif is_unknown(combined[name]) and isinstance(layer[name], dict):
                        layer = {**layer, name: combined[name]}
            combined.update(layer)
        return combined

    def read(self, path: Path) -> Source:
        """Return a file without marking it as used. Raises InputError."""
        used = self.workspace.used
        self.workspace.used = set()
        try:
            return self.workspace.read(path)
        finally:
            self.workspace.used = used

    def tree(self, path: Path) -> Tree:
        """Parse a YAML file. Raises InputError."""
        if path not in self.parsed:
            source = self.read(path)
            self.budget.spend(len(source.text) // 20)
            if source.text.startswith("$ANSIBLE_VAULT"):
                self.unread[f"the encrypted file {source.file}"] = None
            self.parsed[path] = _parse(source)
        return self.parsed[path]

    def named(self, stem: Path) -> list[Path]:
        """Return the YAML files of a name such as `group_vars/all`, which may be a folder."""
        found = next(filter(None, (self.find(Path(f"{stem}{end}")) for end in SUFFIXES)), None)
        return [p for p in self.walk(found) if p == found or p.suffix in SUFFIXES] if found else []

    def variables(self, stem: Path) -> dict[str, Any]:
        """Return the variables in the files of a name. Raises InputError."""
        return self.layered(*(mapping(self.tree(path)) for path in self.named(stem)))


@lru_cache(maxsize=128)
def _parse(source: Source) -> Tree:
    """Playbooks and inventories share their roles, so each file is parsed only once."""
    return next(filter(None, load(source, tags=("!vault", "!unsafe"))), Tree(source.place()))


def mapping(tree: Tree) -> dict[str, Any]:
    """Read variables, which older releases also accept as a list of mappings."""
    parts = tree.elements or (tree,)
    return {key: native(value) for part in parts for key, value in part.entries.items()}
