"""The values of Bitnami's etcd chart, on its own or as the subchart `etcd`."""

import re
from collections.abc import Iterator
from pathlib import PurePath

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic, unknown
from splitbrain.configuration.discovery.charts import INSTALLED, PINNED, name_of_values
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.pods import persistence, version_of
from splitbrain.configuration.settings import Document, Guess, Setting, Workload
from splitbrain.spec.releases import release_of
from splitbrain.systems.etcd.launch import BITNAMI
from splitbrain.systems.etcd.managed import environment, replicate
from splitbrain.systems.etcd.rollouts import NO_HOOK

_MARKS = (
    "initialClusterState",
    "removeMemberOnContainerTermination",
    "startFromSnapshot",
    "autoCompactionMode",
)
_OVERRIDES = (
    "command",
    "args",
    "configuration",
    "existingConfigmap",
    "extraEnvVarsCM",
    "extraEnvVarsSecret",
    "configFileConfigMap",
    "envVarsConfigMap",
)
_SETTINGS = {
    "initial-cluster-state": ("initialClusterState",),
    "disaster-recovery": ("disasterRecovery", "enabled"),
}
_RENDER = "Render the chart: helm template CHART -f FILE | splitbrain audit -"


def chart(root: Tree) -> Iterator[Node]:
    """Yield one node for each replica."""
    installed = re.search(r"bitnami\w*/etcd$", root.get(INSTALLED).text)
    values = root.get("etcd") if installed or _replicas(root.get("etcd")) else root
    certain = _is_chart(values, values is not root)
    if not (certain or _is_named(values)) or values.get("enabled").text == "false":
        return
    replicas = _replicas(values)
    place = replicas.place if replicas else values.place
    note = "values that the file does not set have the defaults of Bitnami's etcd chart"
    version = version_of(values.get("image", "tag"))
    notes = (
        (note,)
        if certain
        else (note, Guess("these are values of Bitnami's chart", "chart/publisher"))
    )
    workload = Workload(place, "Helm values", "etcd", version, notes=notes)
    document = Document(place.file, _hook(values) | _settings(values), "chart")
    volume = persistence(values, replicas.text or "1")
    template = Node(workload, document, volume=volume, unknown=tuple(_unapplied(values)))
    yield from replicate(template, replicas, "replicaCount")


def _replicas(values: Tree) -> Tree:
    return values.get("replicaCount") or values.get("statefulset", "replicaCount")


def _is_chart(values: Tree, named: bool) -> bool:
    if image := values.get("image", "repository").text or values.get("image").text.split(":")[0]:
        return BITNAMI.matches(image)
    return (
        named
        or any(map(values.get, _MARKS))
        or bool(_replicas(values) and values.get("auth", "rbac"))
    )


def _is_named(values: Tree) -> bool:
    """Whether values without an image are named after etcd, as in etcd/values.yaml."""
    path = PurePath(values.place.file)
    name = name_of_values(path) or path.parent.name
    image = values.get("image", "repository") or values.get("image").text
    return bool("values" in path.stem and name == "etcd" and _replicas(values)) and not image


def _settings(values: Tree) -> dict[str, Setting]:
    given = {name: values.get(*path).setting(name) for name, path in _SETTINGS.items()}
    return {name: s for name, s in given.items() if s.value} | environment(
        values.get("extraEnvVars")
    )


def _hook(values: Tree) -> dict[str, Setting]:
    """Before chart 11, with image 3.5.17-debian-12-r4, the preStop hook is on by default."""
    given = values.get("removeMemberOnContainerTermination")
    tag = values.get("image", "tag")
    pinned = values.get(PINNED)
    chart = version_of(pinned)
    image = version_of(tag)
    if values.get("lifecycleHooks").data or (chart and release_of(chart.text) >= (11,)):
        return {}
    if given:
        on = values.flag("removeMemberOnContainerTermination")
    else:
        revision = int(found[1]) if (found := re.search(r"-r(\d{1,9})\b", tag.text)) else 0
        on = bool(chart or (image and (release_of(image.text), revision) < ((3, 5, 17), 4)))
    place = (given or pinned or tag).place
    return {NO_HOOK: Setting(NO_HOOK, str(not on), place)} if on or given else {}


def _unapplied(values: Tree) -> Iterator[Diagnostic]:
    places = {key: values.get(key).place for key in _OVERRIDES if values.get(key).data}
    if values.get("extraEnvVars").entries:
        places["extraEnvVars"] = values.get("extraEnvVars").place
    for name, setting in _settings(values).items():
        if name in ("data-dir", "wal-dir", "config-file") or name.startswith("cfg-"):
            places[name] = setting.place
    for mount in values.get("extraVolumeMounts").elements:
        if mount.get("mountPath").text.startswith(("/bitnami", "/opt/bitnami/etcd/conf")):
            places["extraVolumeMounts"] = mount.place
    for key, place in places.items():
        yield unknown(place, f"{key} can override the chart's settings and is not applied", _RENDER)
