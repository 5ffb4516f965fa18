"""Helm values and releases: read if a system knows the chart, and reported otherwise."""

import re
from collections.abc import Sequence
from contextlib import suppress
from pathlib import PurePath

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import (
    CHART,
    Cause,
    Diagnostic,
    InputError,
    Place,
    diagnose,
)
from splitbrain.configuration.discovery.found import Found
from splitbrain.configuration.formats.recovery import outline
from splitbrain.configuration.formats.tree import Tree, load
from splitbrain.configuration.platforms.helm import Release
from splitbrain.configuration.platforms.kubernetes.rollouts import max_unavailable
from splitbrain.configuration.settings import Guess, Setting
from splitbrain.configuration.sources import Source
from splitbrain.configuration.system import SystemSpec
from splitbrain.configuration.workspace import Workspace, read_file
from splitbrain.errors import ConfigurationError
from splitbrain.host.ospath import Path
from splitbrain.traces.characters import printable

#: A key that no file has. It marks values that are given under the name of their chart.
INSTALLED = "\0installed"
#: Another such key, for the version to which a release pins its chart.
PINNED = "\0pinned"
_NEIGHBOUR = re.compile(r"prometheus|grafana|jaeger|loki|kong|traefik|nginx|vault|cert-manager")
_COUNTS = ("replicaCount", "replicas")


def read_values(source: Source, systems: Sequence[SystemSpec]) -> Found:
    """Read Helm values outside a chart, including those of its subcharts. Raises InputError."""
    if not (systems and source.basename.endswith((".yml", ".yaml", "standard input"))):
        return Found()
    try:
        roots = load(source)
    except InputError as error:
        owners = (system for system in systems if resembles_values(source, system))
        return Found(problems=[evolve(error.diagnostic, system=s.title) for s in owners][:1])
    found = _read_values(source, roots[:1], systems)
    if later := next((root for root in roots[1:] if root.entries), None):
        guess = Guess(f"Helm ignores the document at {later.place}", "helm/first-document")
        found.nodes = [(system, node.assuming(guess)) for system, node in found.nodes]
    return found


def resembles_values(source: Source, system: SystemSpec) -> bool:
    """Whether a text that cannot be parsed was meant to be the values of one of a system's charts."""
    try:
        return bool(_read_values(source, [outline(source)], [system]))
    except ConfigurationError:
        return True


def _read_values(source: Source, roots: Sequence[Tree], systems: Sequence[SystemSpec]) -> Found:
    found = Found()
    for root in roots:
        if root.get("spring"):
            continue
        image = root.get("image", "repository") or root.get("image", "name")
        for system in systems:
            nodes = _nodes(system, root) or [
                node for tree in root.entries.values() for node in _nodes(system, tree)
            ]
            # Each file is a release of its own.
            scoped = (evolve(n.workload, scope=f"{source.file} {n.workload.scope}") for n in nodes)
            found.nodes += (
                (system, evolve(n, workload=w)) for n, w in zip(nodes, scoped, strict=True)
            )
            if not nodes and (system.image(image.text) or _are_values_of(system, source, root)):
                message = f"these are Helm values of an unknown chart that runs {system.title}"
                found.problems.append(_unrendered((image or root).place, system, message))
    return found


def _nodes(system: SystemSpec, values: Tree) -> list[Node]:
    """Return the nodes of a chart, with what the values or a component say about rollouts."""
    nodes = [*system.chart(values)]
    own = values.entries.values() if values.get(INSTALLED) else [values]
    parts = [part for tree in own for part in (tree, *tree.entries.values())]
    limits = (
        max_unavailable(part) for part in parts if part.get("updateStrategy", "rollingUpdate")
    )
    if limit := next((limit for limit in limits if limit and limit.text not in ("0", "1")), None):
        nodes = [evolve(n, workload=evolve(n.workload, max_unavailable=limit)) for n in nodes]
    servers = (
        p for p in parts if (p in own or _counts_pods(p)) and not p.get("customReadinessProbe").data
    )
    for switch in (part.get("readinessProbe", "enabled") for part in servers):
        if switch.text == "false":
            absent = Setting("readinessProbe", "", switch.place)
            nodes = [evolve(n, workload=evolve(n.workload, readiness=absent)) for n in nodes]
    return nodes


def _are_values_of(system: SystemSpec, source: Source, root: Tree) -> bool:
    """Whether values are named after the system, as in kafka/values.yaml."""
    path = Path(source.file)
    if "values" not in f"{path.parent.name}/{path.stem}" or not system.may_be_cluster(source.text):
        return False
    name = name_of_values(path)
    # Values that are named after another image belong to a neighbour, as Vault's do beside Consul's.
    other = name and re.search(rf"(?m)^ *repository: *\"?(?:\S+/)?{re.escape(name)}\b", source.text)
    foreign = other or is_of_neighbour(path, system.title.lower())
    named = system.is_name(name) or (system.is_name(path.parent.name) and not foreign)
    return (named and bool(root.entries)) or bool(_subcharts(system, root))


def name_of_values(path: PurePath) -> str:
    """Return what a values file is named after: kafka for values-kafka.yaml."""
    return re.sub(r"[._-]?values[._-]?", "", path.stem)


def is_of_neighbour(path: PurePath, title: str) -> bool:
    """Whether values in a system's folder are named after a product that is installed beside it."""
    return bool(_NEIGHBOUR.search(path.stem.lower())) and title not in path.stem.lower()


def _counts_pods(values: Tree) -> bool:
    return any(tree.get(key) for tree in (values, *values.entries.values()) for key in _COUNTS)


def _subcharts(system: SystemSpec, values: Tree) -> list[Tree]:
    return [
        tree
        for name, tree in values.entries.items()
        if system.is_name(name) and tree.get("enabled").text != "false" and _counts_pods(tree)
    ]


def read_release(release: Release, systems: Sequence[SystemSpec], workspace: Workspace) -> Found:
    """Return the nodes of a release of a supported system, or the reason why they are unknown."""
    found = Found()
    chart = release.chart
    if not (any(release.layers) or release.unapplied) and _is_local(chart, workspace):
        return found  # Its folder is checked like any other.
    for system in systems:
        found.add(_read_release_of(system, release, workspace))
    return found


def _read_release_of(system: SystemSpec, release: Release, workspace: Workspace) -> Found:
    chart = release.chart
    name = _chart_name(chart)
    named = system.is_name(name)
    bundled = _is_parent_chart(system, name)
    if not (named or bundled or any(_subcharts(system, layer) for layer in release.layers)):
        return Found()
    try:
        values = release.values(workspace)
        # A subchart may have its parent's prefix, as cp-kafka has in cp-helm-charts.
        keys = (system.title.lower(), f"{name.partition('-')[0]}-{system.title.lower()}")
        if bundled and any(values.get(key, "enabled").text == "false" for key in keys):
            return Found()
        if (named or bundled) and release.version:
            values = values.put(release.version, PINNED)
        nodes = _installed_nodes(system, chart, values, workspace)
    except ConfigurationError as error:
        return _unread_release(system, chart, diagnose(error, chart.place).message)
    if not nodes and system.may_be_cluster(f"{name} {values.unlocated()}"):
        return _unread_release(system, chart, "its defaults are not known")
    found = Found()
    for node in nodes:
        scope = f"{chart.place} {node.workload.scope}"
        found.nodes.append((system, evolve(node, workload=evolve(node.workload, scope=scope))))
    return found


def _installed_nodes(
    system: SystemSpec, chart: Tree, values: Tree, workspace: Workspace
) -> list[Node]:
    """Return the nodes from the first reading of a release's values that gives any."""
    name = _chart_name(chart)
    named = system.is_name(name)
    trees = [values] if named else _subcharts(system, values)
    has_known_publisher = trees and re.search(
        rf"(?:bitnami\w*|{workspace.vocabulary.publishers})/", chart.text
    )

    def as_chart(key: str, own: Tree) -> list[Node]:
        return _nodes(system, Tree(chart.place, {key: own, INSTALLED: chart}))

    # As in bitnami/redis-cluster, the name decides: values may have no typical key, or another chart's.
    if named and has_known_publisher and (nodes := as_chart(name, values)):
        return nodes
    if nodes := [node for tree in trees for node in _nodes(system, tree)]:
        return nodes
    # A chart such as cp-helm-charts installs the system even if the values do not mention it.
    if _is_parent_chart(system, name) and (nodes := as_chart(name, values)):
        return nodes
    # The subchart of another product's chart is taken to be its publisher's chart of the system.
    if has_known_publisher and not named:
        return as_chart(system.title.lower(), trees[0])
    return []


def _chart_name(chart: Tree) -> str:
    return printable(chart.text.rstrip("/").rpartition("/")[2])


def _is_parent_chart(system: SystemSpec, name: str) -> bool:
    return bool(system.parent_charts and re.fullmatch(system.parent_charts, name))


def _unread_release(system: SystemSpec, chart: Tree, reason: str) -> Found:
    name = _chart_name(chart)
    message = f"this release of {name} runs {system.title}, but {reason}"
    problem = _unrendered(chart.place, system, message)
    return Found(problems=[evolve(problem, cause=Cause.UNREAD_RELEASE, subject=name)])


def read_documented(release: Release, systems: Sequence[SystemSpec], workspace: Workspace) -> Found:
    """Read a README's release, if only it shows to which chart an unused values file belongs."""
    private = evolve(workspace, used=set())
    found = read_release(release, systems, private)
    if found.problems or not found.nodes or len(private.used - workspace.used) != 1:
        return Found()
    with suppress(ConfigurationError):
        if not any(read_values(read_file(Path(file)), systems).nodes for file in private.used):
            workspace.used |= private.used
            return found
    return Found()


def _is_local(chart: Tree, workspace: Workspace) -> bool:
    with suppress(InputError):
        folders = Path(chart.place.file).parents if "/" in chart.text else ()
        return any(workspace.find(folder / chart.text, chart.place) for folder in folders)
    return False


def _unrendered(place: Place, system: SystemSpec, message: str) -> Diagnostic:
    fix = "Render the chart: splitbrain audit --render --values FILE CHART"
    return Diagnostic(CHART, "error", place, message, fix, system=system.title)
