"""Decides which plain manifests are applied together.

A set is a folder, with the folders that it reaches through Services. Files of a set that define
the same workload are variants, each of which is combined with the other files. The static pods of
etcd are not: they run on different hosts, and their lists tell which belong together.
"""

import os
import re
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence

from attrs import evolve, frozen

from splitbrain.configuration.diagnostics import Diagnostic, unknown
from splitbrain.configuration.platforms.kubernetes.index import MAX_TARGETS, Index
from splitbrain.configuration.platforms.kubernetes.objects import SUPPORTING, Object
from splitbrain.configuration.settings import Guess
from splitbrain.host import ospath

#: Limit on variants times files in a set.
MAX_COMBINATIONS = 10_000


@frozen
class ManifestSet:
    """Objects that exist at the same time."""

    name: str
    objects: Sequence[Object]
    notes: tuple[str, ...] = ()
    unknown: tuple[Diagnostic, ...] = ()


def manifest_sets(objects: Sequence[Object], index: Index) -> Iterator[ManifestSet]:
    """Group the objects of a tree."""
    folders: dict[str, dict[str, list[Object]]] = defaultdict(lambda: defaultdict(list))
    defined = {(_folder(item), item.identity) for item in objects}
    for item in objects:
        for folder in {*map(_folder, owners(item, index) or [item])}:
            if folder == _folder(item) or (folder, item.identity) not in defined:
                folders[folder][item.source.file].append(item)
    for names in _components(objects, index):
        files: dict[str, list[Object]] = defaultdict(list)
        for file, items in (entry for name in names for entry in folders[name].items()):
            files[file] = [*dict.fromkeys((*files[file], *items))]
        if len(_contested(files)) * len(files) <= MAX_COMBINATIONS:
            sets = _variants(names[0], files)
        else:
            sets = (variant for name in names for variant in _variants(name, folders[name]))
        yield from (_doubting_pools(variant, names, index) for variant in sets)


def _doubting_pools(group: ManifestSet, folders: Sequence[str], index: Index) -> ManifestSet:
    """If a resource has its own node pools, one in another folder may be for another environment."""
    pools = [o for o in group.objects if (part := index.parts.get(o.kind)) and part.has_servers]
    far = [pool for pool in pools if _folder(pool) not in folders]
    guesses = (
        Guess(f"the node pool at {pool.tree.place} is applied too", "kubernetes/node-pool")
        for pool in far
    )
    return group if far == pools else evolve(group, notes=(*group.notes, *guesses))


def host_names(item: Object) -> set[str]:
    """Return the words of an object that may be DNS names."""
    trees = [item.tree.get("spec", "serviceName"), item.tree.get("data")]
    for key in ("containers", "initContainers"):
        for container in item.pod.get("spec", key).elements:
            trees += (container.get("command"), container.get("args"))
            trees += (variable.get("value") for variable in container.get("env").elements)
    return {
        word
        for tree in trees
        for scalar in tree.scalars()
        for word in re.findall(r"[\w.-]+", scalar.text)
    }


def owners(item: Object, index: Index) -> list[Object]:
    """Return the nearest resources that a part, such as a topic or a node pool, names."""
    part = index.parts.get(item.kind)
    paths = part.paths if part else ()
    names = (item.tree.get(*path).text for path in paths)
    if not (part and (name := next(filter(None, names), ""))):
        return []
    found = index.nearest(part.owner, name, item) or (
        [] if item.namespace else index.named(part.owner, name)
    )
    return found[:MAX_TARGETS]


def _folder(item: Object) -> str:
    return ospath.normpath(os.path.dirname(item.source.file))


def _components(objects: Sequence[Object], index: Index) -> list[list[str]]:
    folders = {_folder(item) for item in objects}
    if len(folders) == 1:
        return [list(folders)]
    import networkx

    graph: networkx.Graph[str] = networkx.Graph()
    graph.add_nodes_from(folders)
    for item in objects:
        graph.add_edges_from((_folder(item), _folder(other)) for other in _neighbours(item, index))
    return sorted(map(sorted, networkx.connected_components(graph)))


def _neighbours(item: Object, index: Index) -> Iterator[Object]:
    yield from index.attached.get(item, ())
    for name in {label for word in host_names(item) for label in word.split(".")[:2]}:
        if len(services := index.nearest("Service", name, item)) == 1:
            yield services[0]


def _workloads(items: Sequence[Object]) -> set[tuple[str, str, str]]:
    """Return what a file deploys. A Deployment and a StatefulSet of one name are alternatives."""
    return {
        ("Deployment" if item.kind == "StatefulSet" else item.kind, *item.identity[1:])
        for item in items
        if item.kind not in SUPPORTING
    }


def _contested(files: dict[str, list[Object]]) -> dict[str, set[tuple[str, str, str]]]:
    defined = {file: _workloads(items) for file, items in files.items()}
    counts = Counter(name for names in defined.values() for name in names)
    return {
        file: names for file, names in defined.items() if any(counts[name] > 1 for name in names)
    }


def _is_static(items: Sequence[Object]) -> bool:
    """Whether a file is like a static pod of etcd, which belongs to one host."""
    hosted = (item.kind == "Pod" and item.pod.get("spec", "hostNetwork").text for item in items)
    return list(hosted) == ["true"] and bool(re.search("(?i)initial.cluster", items[0].source.text))


def _variants(name: str, files: dict[str, list[Object]]) -> Iterator[ManifestSet]:
    contested = _contested(files)
    if any(_is_static(files[file]) for file in contested):
        static = {file: items for file, items in files.items() if _is_static(items)}
        yield from (ManifestSet(file, items) for file, items in static.items())
        yield from _variants(name, {file: files[file] for file in files if file not in static})
        return
    common = [item for file, items in files.items() if file not in contested for item in items]
    if not contested:
        yield ManifestSet(name, common)
    elif len(contested) * len(files) > MAX_COMBINATIONS:
        problem = unknown(
            files[min(contested)][0].tree.place,
            f"{len(contested):,} files of this folder are variants, too many to combine",
            "Check only the files that are applied together.",
        )
        exclusive = set.intersection(*contested.values()) and not _workloads(common)
        yield ManifestSet(name, common, unknown=(problem,))
        for file in contested:
            yield ManifestSet(file, files[file], unknown=() if exclusive else (problem,))
    else:
        choices = {_compatible(file, contested): file for file in reversed(contested)}
        for chosen, file in reversed(choices.items()):
            note = f"several files define the same workload; this variant uses {', '.join(chosen)}"
            # A file in another folder may be a variant of several sets.
            own = file if _folder(files[file][0]) == name else f"{name} {file}"
            yield ManifestSet(
                own, [*(item for other in chosen for item in files[other]), *common], (note,)
            )


def _compatible(seed: str, contested: dict[str, set[tuple[str, str, str]]]) -> tuple[str, ...]:
    """Complete a file with variants of the other workloads, preferring similar paths."""
    words = set(re.split(r"[\W_]", seed))

    def distance(file: str) -> tuple[bool, int]:
        return os.path.dirname(file) != os.path.dirname(seed), len(
            words ^ set(re.split(r"[\W_]", file))
        )

    chosen = [seed]
    taken = set(contested[seed])
    for file in sorted(contested, key=distance):
        if taken.isdisjoint(contested[file]):
            chosen.append(file)
            taken |= contested[file]
    return tuple(sorted(chosen))
