"""The YAML data that Hiera gives one machine."""

import re
from collections.abc import Iterator, Mapping
from typing import Any

from attrs import evolve

from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.formats.tree import Tree, load
from splitbrain.configuration.platforms.expressions import is_unknown, plain, spliced, to_text
from splitbrain.configuration.shell.text import UNKNOWN, origin, placeholder
from splitbrain.configuration.workspace import Workspace
from splitbrain.host.ospath import Path


def levels(
    path: Path, folder: Path, facts: Mapping[str, Any], workspace: Workspace, place: Place
) -> Iterator[dict[str, Any]]:
    """Yield the data of each level, most specific first. `folder` is the guest's /vagrant.

    The values of a level that depends on an unknown fact are unknown. Raises InputError and KeyError.
    """
    if not (found := workspace.find(path, place)):
        raise KeyError(path)
    (config,) = _load(found, workspace)
    for directory, name in _paths(config):
        data = path.parent / directory
        if directory.startswith("/"):
            data = folder / directory.removeprefix("/vagrant").lstrip("/")
        name = _interpolated(name, facts, place)
        if not workspace.find(data, place) or re.search(r"^/|\.\./", name):
            raise KeyError(directory)
        for file in sorted(data.glob(UNKNOWN.sub("*", name).removeprefix("./"))):
            own = workspace.find(file, place)
            if not own:
                continue
            if trees := _load(own, workspace):
                tree = trees[0]
                values = _interpolated(plain(tree) or {}, facts, tree.place)
                yield dict.fromkeys(values, placeholder("fact")) if is_unknown(name) else values


def _load(path: Path, workspace: Workspace) -> list[Tree]:
    """Old releases of Ruby accept a plain scalar that begins with `%`."""
    source = workspace.read(path)
    text = re.sub(r"(?m)(?<=[:-] )( *)(%\{[^\"\n]*?) *$", r'\1"\2"', source.text)
    return load(evolve(source, text=text))


def _paths(config: Tree) -> Iterator[tuple[str, str]]:
    """Yield the folder and file of each level, in the format of Hiera 3 or 5."""
    for level in config.get(":hierarchy").scalars():
        yield config.get(":yaml", ":datadir").text, f"{level.text}.yaml"
    for level in config.get("hierarchy").elements:
        directory = (level.get("datadir") or config.get("defaults", "datadir")).text or "data"
        for name in (level.get("path") or level.get("paths") or level.get("glob")).scalars():
            yield directory, name.text


def _interpolated(value: Any, facts: Mapping[str, Any], place: Place) -> Any:
    if isinstance(value, dict):
        return {key: _interpolated(item, facts, place) for key, item in value.items()}
    if isinstance(value, list):
        return [_interpolated(item, facts, place) for item in value]
    if not (isinstance(value, str) and "%{" in value):
        return value
    parts = re.split(r"%\{(?:::|facts\.(?:networking\.)?|trusted\.)?([^}]*)\}", value)
    parts[1::2] = (to_text(facts.get(name, placeholder("fact"))) for name in parts[1::2])
    return spliced(parts, origin(value, place)[0])
