"""Kubernetes manifests and kustomizations, resolved to containers and resources."""

import re
from collections import Counter
from collections.abc import Iterable, Sequence

from attrs import evolve

from splitbrain.configuration.container import Container, Deployment, Resource
from splitbrain.configuration.diagnostics import Cause, InputError, unknown
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.limits import reading
from splitbrain.configuration.platforms.declarations import MAX_CONTAINERS, path_of
from splitbrain.configuration.platforms.kubernetes.commands import created_objects
from splitbrain.configuration.platforms.kubernetes.index import Index
from splitbrain.configuration.platforms.kubernetes.kustomization import (
    is_kustomization,
    roots,
    without_kustomized,
)
from splitbrain.configuration.platforms.kubernetes.kustomize import Builder
from splitbrain.configuration.platforms.kubernetes.objects import TEMPLATES, Object, read_objects
from splitbrain.configuration.platforms.kubernetes.sets import (
    ManifestSet,
    host_names,
    manifest_sets,
    owners,
)
from splitbrain.configuration.platforms.kubernetes.workloads import container_count, containers_of
from splitbrain.configuration.settings import Platform, Workload
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace
from splitbrain.traces.characters import printable

_FIRST_LINE = re.compile(r"(?m)^( *(?:- )?)(?!---|\{\{|\{%)([^\s#].?)")


def is_manifest(source: Source) -> bool:
    """Whether a text looks like a manifest or a kustomization, even a broken or templated one."""
    text = source.text
    if is_kustomization(source):
        return True
    first = _FIRST_LINE.search(text) if "apiVersion" in text else None
    if not first or text.startswith("#!") or source.basename.endswith((".sh", ".md")):
        return False
    start = r"[{,]\s*" if first[2][0] in "{[" else rf"^(?:[ -]{{{len(first[1])}}})?"
    return all(
        re.search(rf"""(?m){start}["']?{key}["']? *:""", text) for key in ("apiVersion", "kind")
    )


def load(
    sources: Sequence[Source], workspace: Workspace, scripts: Sequence[Source] = ()
) -> Deployment:
    """Resolve all manifests and kustomizations of a tree. `scripts` may create further ConfigMaps."""
    deployment = Deployment()
    parts = workspace.vocabulary.parts
    for source in roots(sources):
        builder = Builder(workspace)
        with reading(source.place()):
            items = builder.build(source)
        built = ManifestSet(str(path_of(source)), items, (f"built from {source.file}",))
        deployment.problems += builder.problems
        index = Index(built.objects, True, parts)
        _add(deployment, [built], index)
        workspace.secret_entries.update(index.secret_entries())
    objects: list[Object] = []
    for source in without_kustomized(sources, workspace):
        with reading(source.place()):
            found, errors = read_objects(source)
        for item in [item for item in found if _is_status(item)]:
            found.remove(item)
            deployment.problems.append((source, unknown(item.tree.place, Cause.ONLY_STATUS)))
        # kubectl applies documents in order, so the last definition in a file wins.
        objects += {item.identity if item.name else item: item for item in found}.values()
        deployment.problems += ((source, error) for error in errors[:1])
    if objects:
        defined = {item.name for item in objects if item.kind == "ConfigMap"}
        created = (
            item
            for script in scripts
            for made in created_objects(script, evolve(workspace, used=set()))
            for item in _as_applied(made)
        )
        index = Index(
            [*objects, *(item for item in created if item.name not in defined)], parts=parts
        )
        _add(deployment, manifest_sets(objects, index), index)
        workspace.secret_entries.update(index.secret_entries())
    deployment.problems = list(dict.fromkeys(deployment.problems))
    return deployment


def _is_status(item: Object) -> bool:
    """Whether it is an assertion of a test tool, such as kuttl or Chainsaw."""
    given = {key for key, value in item.tree.entries.items() if value.data}
    return given - {"apiVersion", "kind", "metadata"} == {"status"}


def _as_applied(item: Object) -> Iterable[Object]:
    """Offer a created object to the manifests that its script applies to the same namespace."""
    yield item
    option = rf"(?:-n|--namespace)[= ]{re.escape(item.namespace)}(?![\w-])"
    applied = rf"(?m)^(?=.* (?:apply|create) )(?=.* -f ).* {option}"
    if item.namespace and re.search(applied, item.source.text):
        yield evolve(item, tree=item.tree.put(Tree(item.tree.place), "metadata", "namespace"))


def _add(deployment: Deployment, sets: Iterable[ManifestSet], index: Index) -> None:
    config_maps: dict[Object, Workload] = {}
    for group in sets:
        implied = _implied_namespaces(group)
        operated = _resource_namespaces(group)
        for item in _within_limit(deployment, group, index):
            # A member works only in its owner's namespace, which `kubectl apply -n` may supply.
            near = (o for o in owners(item, index) if not (o.namespace and item.namespace))
            placed = next((o for o in near if o in group.objects), item)
            namespace = placed.namespace or operated.get(placed.source, "default")
            scope = printable(f"{group.name} (namespace {namespace})")
            wrapping = printable(f"a Kubernetes {item.kind}")
            workload = Workload(
                item.tree.place,
                wrapping,
                printable(item.name),
                scope=scope,
                notes=group.notes,
                platform=Platform.KUBERNETES,
                kind=item.kind,
            )
            if item.kind in TEMPLATES:
                namespaces = {item.namespace} if item.namespace else implied
                with reading(workload.place):
                    containers = containers_of(item, workload, index, namespaces, group.unknown)
                    _add_workload(deployment, item, containers)
            elif item.kind != "Secret":
                deployment.resources.append(
                    Resource(item.kind, workload, item.tree, item.unknown + group.unknown)
                )
            if item.kind == "ConfigMap":
                config_maps.setdefault(item, workload)
    for item, workload in config_maps.items():
        try:
            unused = (
                (key, value) for key, value in item.data().items() if (item, key) not in index.used
            )
            deployment.texts += ((value.source(key), workload) for key, value in unused)
        except InputError as error:
            deployment.problems.append((item.source, error.diagnostic))


def _add_workload(deployment: Deployment, item: Object, containers: Iterable[Container]) -> None:
    try:
        deployment.containers += containers
    except InputError as error:
        deployment.problems.append((item.source, error.diagnostic))


def _within_limit(deployment: Deployment, group: ManifestSet, index: Index) -> list[Object]:
    """Drop and report the files that expand to too many containers."""
    counts: Counter[Source] = Counter()
    for item in group.objects:
        counts[item.source] += container_count(item, index)
    message = f"the file exceeds the limit of {MAX_CONTAINERS:,} containers"
    large = {
        source: unknown(source.place(), message)
        for source, count in counts.items()
        if count > MAX_CONTAINERS
    }
    deployment.problems += large.items()
    return [item for item in group.objects if item.source not in large]


def _implied_namespaces(group: ManifestSet) -> set[str]:
    """Return where objects without a namespace may run, judging by the DNS names that they use."""
    unplaced = [item for item in group.objects if not item.namespace]
    services = {
        item.name if item.kind == "Service" else item.tree.get("spec", "serviceName").text
        for item in unplaced
    }
    names = (
        word.partition(".svc")[0].split(".")
        for item in unplaced
        for word in host_names(item)
        if ".svc" in word
    )
    implied = {labels[-1] for labels in names if len(labels) > 1 and labels[-2] in services}
    return {"default", *(implied if len(implied) == 1 else ())}


def _resource_namespaces(group: ManifestSet) -> dict[Source, str]:
    """Return the only namespace of each file without workloads: `kubectl apply -n` must name it."""
    named: dict[Source, set[str]] = {}
    for item in group.objects:
        namespaces = {"", "default"} if item.kind in TEMPLATES else {item.namespace} - {""}
        named.setdefault(item.source, set()).update(namespaces)
    return {source: min(names) for source, names in named.items() if len(names) == 1}
