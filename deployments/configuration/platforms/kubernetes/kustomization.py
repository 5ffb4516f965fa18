"""Kustomization files, and the files and folders that they refer to."""

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress

from splitbrain.configuration.diagnostics import Diagnostic, InputError, Place, UnknownValueError
from splitbrain.configuration.formats.tree import Tree, load
from splitbrain.configuration.platforms.declarations import path_of
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace, read_file
from splitbrain.host import ospath
from splitbrain.host.ospath import Path
from splitbrain.traces.characters import printable

NAMES = ("kustomization.yaml", "kustomization.yml", "Kustomization")
PLUGINS = ("generators", "transformers", "validators")
#: Keys whose values are paths, in a kustomization or the configuration of a built-in plug-in.
_PATH_KEYS = re.compile(
    r"""resources|bases|components|generators|transformers|validators|configurations|crds|envs?
    |files|paths?|patches|patchesstrategicmerge|targetfilepath""",
    re.VERBOSE | re.IGNORECASE,
)
#: Keys below which `path` names a field, or keys are the user's own.
_NO_PATHS = re.compile(
    r"(common)?(labels|annotations)|fieldspecs|metadata|valuesinline", re.IGNORECASE
)
_REMOTE = re.compile(r"[^/]*[:@]|github\.com", re.IGNORECASE)


def is_kustomization(source: Source) -> bool:
    """Whether kustomize reads this file for its folder. Flux has a resource of the same name."""
    return source.basename in NAMES and not re.search(r"(?m)^apiVersion:.*fluxcd", source.text)


def parse(source: Source) -> tuple[Tree, list[Diagnostic]]:
    """Parse a kustomization. Of a broken one, every list item is taken to be a resource."""
    try:
        first, *rest = load(source, unique_keys=True) or [Tree(source.place())]
        if any(rest):
            raise InputError(rest[0].place, "a kustomization must be a single YAML document")
    except InputError as error:
        place = error.diagnostic.location
        paths = re.findall(r"(?m)(?:- +|[\[,] *)([\w./-]+)(?= *(?:$|[,\]]))", source.text)
        return Tree(place).put(
            Tree(place, tuple(Tree(place, path) for path in paths)), "resources"
        ), [error.diagnostic]
    return first, []


def locate(reference: Tree, folder: Path, workspace: Workspace) -> Path:
    """Return the local file or folder that a scalar names. Raises InputError."""
    if _REMOTE.match(reference.text):
        raise UnknownValueError(
            reference.place,
            "remote references are not fetched",
            "Run kustomize build yourself, and check its output.",
        )
    path = workspace.find(folder / reference.text, reference.place) if reference.text else None
    if path is None:
        raise UnknownValueError(
            reference.place,
            f"{printable(reference.text)} does not exist",
            "Add it, or correct the path.",
        )
    return path


def read_in(folder: Path, place: Place, workspace: Workspace) -> Source:
    """Read the kustomization of a folder. Raises InputError."""
    paths = [path for name in NAMES if (path := workspace.find(folder / name, place))]
    if len(paths) != 1:
        raise InputError(
            place, f"{printable(str(folder))} must have exactly one kustomization file"
        )
    return workspace.read(paths[0])


def charts(root: Tree, workspace: Workspace) -> list[Tree]:
    """Return the entries that inflate a Helm chart."""
    return [*root.get("helmCharts").elements, *_chart_generators(root, workspace)]


def chart_fields(root: Tree, workspace: Workspace) -> set[Place]:
    """Return the locations of the fields that only inflate Helm charts."""
    keys = ["helmCharts", *(["generators"] if _chart_generators(root, workspace) else [])]
    return {root.get(key).place for key in keys if root.get(key).elements}


def _chart_generators(root: Tree, workspace: Workspace) -> list[Tree]:
    """Return the generators, if all are files beside the kustomization that inflate a chart."""
    entries = root.get("generators").elements
    folder = Path(root.place.file).parent
    with suppress(InputError):
        files = [locate(entry, folder, workspace) for entry in entries]
        trees = [tree for file in files if file.is_file() for tree in load(read_file(file))]
        inflate = all(tree.get("kind").text == "HelmChartInflationGenerator" for tree in trees)
        if inflate and {*(file.parent for file in files)} <= {folder} and len(trees) >= len(files):
            return trees
    return []


def is_inline(value: Tree) -> bool:
    """Whether a scalar that may be a path is YAML instead."""
    return "\n" in value.text or value.text.startswith("{")


def references(tree: Tree, key: str = "") -> Iterator[tuple[str, Tree]]:
    """Yield every path with its key. Like kustomize, this ignores the case of keys."""
    if tree.text and _PATH_KEYS.fullmatch(key):
        yield key, Tree(tree.place, tree.text.split("=", 1)[-1]) if key == "files" else tree
    for element in tree.elements:
        yield from references(element, key)
    for name, value in tree.entries.items():
        if not _NO_PATHS.fullmatch(name):
            yield from references(value, name.casefold())


def referenced_paths(source: Source) -> set[Path]:
    """Return the paths that a kustomization names, without looking them up."""
    folder = path_of(source).parent
    return {
        Path(ospath.normpath(folder / value.text))
        for _, value in references(parse(source)[0])
        if not is_inline(value)
    }


def bases(source: Source, workspace: Workspace) -> Iterator[Source]:
    """Yield the kustomizations that one uses directly. The build reports unreadable ones."""
    for path in sorted(referenced_paths(source)):
        try:
            if not (workspace.find(path, source.place()) and path.is_dir()):
                continue
            base = read_in(path, source.place(), workspace)
        except InputError:
            continue
        yield base


def roots(sources: Sequence[Source]) -> list[Source]:
    """Return the kustomizations that no other uses, and one of each cycle."""
    found = {path_of(source).parent: source for source in sources if is_kustomization(source)}
    uses = {folder: referenced_paths(source) - {folder} for folder, source in found.items()}
    used = {path for paths in uses.values() for path in paths}
    result = []
    reached = set()
    for folder in sorted(found, key=lambda path: path in used):
        if folder in reached or _is_patch_component(found[folder]):
            continue
        result.append(found[folder])
        waiting = [folder]
        while waiting:
            reached.add(path := waiting.pop())
            waiting += uses.get(path, set()) - reached
    return result


def _is_patch_component(source: Source) -> bool:
    tree, _ = parse(source)
    return tree.get("kind").text == "Component" and not tree.get("resources")


def without_kustomized(sources: Sequence[Source], workspace: Workspace) -> list[Source]:
    """Return the sources that are neither kustomizations nor used by one."""
    waiting = [source for source in sources if is_kustomization(source)]
    used = {path for source in waiting for path in (path_of(source), path_of(source).parent)}
    while waiting:
        source = waiting.pop()
        waiting += (base for base in bases(source, workspace) if path_of(base).parent not in used)
        used |= referenced_paths(source)
    return [source for source in sources if path_of(source) not in used]
