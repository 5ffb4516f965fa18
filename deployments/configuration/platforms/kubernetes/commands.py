"""ConfigMaps that `kubectl create configmap` makes from literals and files of the tree."""

import re
from collections.abc import Iterator

from splitbrain.configuration.diagnostics import Diagnostic, UnknownValueError
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.platforms.declarations import (
    collecting,
    command_folder,
    read_reference,
)
from splitbrain.configuration.platforms.dotenv import read_raw
from splitbrain.configuration.platforms.kubernetes.objects import Object
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace

_CREATE = re.compile(
    r"\b(?:kubectl|oc)((?: -\S+(?: \w\S*)?)?) create (?:configmap|cm)((?: -\S+(?: \w\S*)?)?)"
    r" (\w[\w.-]*)((?:\\\n|[^\n;&|`])*)"
)
_SOURCE = re.compile(r"""--from-([\w-]+)[= ]((?:"[^"]*"|'[^']*'|\S)+)""")


def created_objects(source: Source, workspace: Workspace) -> Iterator[Object]:
    """Yield the ConfigMaps that the commands in a script, a Makefile or a README create."""
    if " create c" not in source.text:
        return
    for match in _CREATE.finditer(source.text):
        place = source.place_at(match.start())
        problems: list[Diagnostic] = []
        tree = Tree(place, {"kind": Tree(place, "ConfigMap")}).put(
            Tree(place, match[3]), "metadata", "name"
        )
        options = re.sub("[\"']", "", match[0])
        for name in re.findall(r"\s(?:-n|--namespace)[= ]([\w-]+)", options):
            tree = tree.put(Tree(place, name), "metadata", "namespace")
        with collecting(problems):
            for kind, word in _SOURCE.findall(match[0]):
                option = Tree(place, re.sub(r"""(["'])(.*?)\1""", r"\2", word))
                for key, value in _entries(kind, option, source, workspace):
                    tree = tree.put(value, "data", key)
        yield Object(tree, source, tuple(problems))


def _entries(
    kind: str, option: Tree, script: Source, workspace: Workspace
) -> Iterator[tuple[str, Tree]]:
    if kind == "literal" and not re.search(r"""[$"'\\]""", option.text):
        key, _, value = option.text.partition("=")
        yield key, Tree(option.place, value)
        return
    if kind not in ("file", "env-file"):
        raise UnknownValueError(option.place, f"this --from-{kind} is not applied")
    for key, file in _files(option, workspace):
        if re.search(rf"(?:\bsed |>).*{re.escape(file.basename)}", script.text):
            raise UnknownValueError(option.place, "another command may edit this file first")
        if kind == "file":
            yield key, Tree(file.place(), file.text, whole_file=True)
        else:
            yield from read_raw(file).items()


def _files(option: Tree, workspace: Workspace) -> Iterator[tuple[str, Source]]:
    key, _, name = option.text.rpartition("=")
    folder = command_folder(Tree(option.place, name))
    path = workspace.find(folder / name, option.place)
    names = [name]
    if path and path.is_dir():
        names = [f"{name}/{file.name}" for file in sorted(path.glob("*")) if file.is_file()]
    for name in names:
        file = read_reference(Tree(option.place, name), folder, workspace)
        yield key or file.basename, file
