"""The ensembles of Strimzi's, Confluent's and Pravega's operators, and of two charts."""

import re
from collections.abc import Iterator, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.container import Resource
from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.discovery.charts import INSTALLED
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.pods import RENDER, persistence, size_of, version_of
from splitbrain.configuration.process import Storage
from splitbrain.configuration.settings import Document, Setting, Workload
from splitbrain.systems import confluent_platform as platform
from splitbrain.systems.zookeeper.images import generated
from splitbrain.systems.zookeeper.settings import MYID, PROPERTY

_MANAGED = ("server.", "dataDir", "dataLogDir")
#: Strimzi ignores settings with these prefixes in `spec.zookeeper.config`.
_MANAGED_BY_STRIMZI = (*_MANAGED, "clientPort", "standaloneEnabled")
_DATA = "/var/lib/zookeeper/data"
_LIMITS = ("tickTime", "initLimit", "syncLimit")
_TYPICAL = {"fourlwCommandsWhitelist", "listenOnAllIPs", "minServerId", "allowAnonymousLogin"}
_UNREAD = (
    "config configuration existingConfigmap zooServers args extraEnvVarsCM extraEnvVarsSecret env"
)


def chart_nodes(values: Tree) -> Iterator[Node]:
    """Yield the servers that Helm values install."""
    own = platform.subchart(values, "cp-zookeeper")
    if own is None:
        yield from _bitnami(values)
        return
    replicas = (own.get("servers") or Tree(own.place, "3")).setting("servers")
    for name, value in (("", own.get("heapOptions")), *own.get("customEnv").entries.items()):
        if re.search(
            r"(?i)force_?sync|^ZOOKEEPER_(?:SERVER|PEER|GROUPS|WEIGHTS)", name + value.text
        ):
            raise UnknownValueError(value.place, "this may change forceSync or the servers")
    settings = [own.get(key).setting(key) for key in _LIMITS if own.get(key)]
    workload = platform.release(own, "cp-zookeeper")
    yield from _pods(workload, replicas, _DATA, settings, persistence(own, replicas.text))


def _bitnami(chart: Tree) -> Iterator[Node]:
    """Yield the servers of Bitnami's chart, which may be the subchart `zookeeper` of another."""
    values = _bitnami_values(chart)
    if values is None or values.get("enabled").text == "false":
        return
    if not re.fullmatch(r"|.*bitnami\w*/zookeeper", values.get("image", "repository").text):
        return
    _require_generated_settings(values)
    replicas = (values.get("replicaCount") or Tree(values.place, "1")).setting("replicaCount")
    settings = [values.get(key).setting(key) for key in _LIMITS if values.get(key)]
    volume = persistence(values, replicas.text)
    version = version_of(values.get("image", "tag"))
    notes = ("these are the only values of the Helm release, and the chart is Bitnami's",)
    workload = Workload(
        values.place, "Helm values", "zookeeper", version, scope=str(values.place), notes=notes
    )
    yield from _pods(workload, replicas, "/bitnami/zookeeper/data", settings, volume)


def _bitnami_values(chart: Tree) -> Tree | None:
    """Return the part of a chart's values that configures Bitnami's ZooKeeper, if any."""
    if not _has_subchart(chart):
        return chart if _is_bitnami(chart) else None
    inner = chart.get("zookeeper")
    # Kafka's chart has had the subchart off by default since it has the key `kraft`.
    unused = chart.get("kraft", "enabled").text == "true" and not inner.get("enabled")
    return None if unused or chart.get("enabled").text == "false" else inner


def _has_subchart(chart: Tree) -> bool:
    if chart.get(INSTALLED) and "zookeeper" in chart.entries:
        return True
    inner = chart.get("zookeeper")
    # Other charts, such as Pulsar's, have the key without the subchart's switch.
    bundled = inner.get("enabled") or chart.get("replicaCount")
    return bool(inner.get("replicaCount") and bundled and not inner.get("image").text)


def _require_generated_settings(values: Tree) -> None:
    texts = (*values.get("jvmFlags").scalars(), *values.get("extraEnvVars").scalars())
    unread = [text for text in texts if re.search("forceSync|ZOO_SERVER|ZOO_DATA", text.text)]
    unread += [text for key in _UNREAD.split() for text in values.get(key).scalars() if text.text]
    unread += [
        t for t in values.get("command").scalars() if t.text not in ("", "/scripts/setup.sh")
    ]
    if unread:
        message = "this value may change the settings that the chart generates"
        raise UnknownValueError(unread[0].place, message, RENDER)


def _is_bitnami(values: Tree) -> bool:
    named = re.search(r"bitnami\w*/zookeeper$", values.get("image", "repository").text)
    return bool(named or (values.get("replicaCount") and _TYPICAL & values.entries.keys()))


def operator_nodes(resource: Resource, scope: Sequence[Resource]) -> Iterator[Node]:
    """Yield the servers that an operator runs for a resource."""
    if resource.kind == "Kafka":
        return _strimzi(resource)
    return _confluent(resource) if platform.is_resource(resource) else _pravega(resource)


def _confluent(resource: Resource) -> Iterator[Node]:
    spec = resource.tree.get("spec")
    workload = resource.workload
    for value in (
        *spec.get("configOverrides", "jvm").scalars(),
        *spec.get("podTemplate").scalars(),
    ):
        if "forceSync" in value.text:
            raise UnknownValueError(value.place, "this may change forceSync")
    replicas = platform.replicas(resource)
    added = platform.overrides(resource)
    for setting in added:
        if setting.name.startswith(_MANAGED):
            message = f"{setting.name} replaces the value that the operator generates"
            raise UnknownValueError(setting.place, message, "Check the properties of its pods.")
    volume = Storage("persistent", "a persistent volume claim", workload.place)
    yield from _pods(evolve(workload, version=None), replicas, "/mnt/data/data", added, volume)


def _pravega(resource: Resource) -> Iterator[Node]:
    """Yield the servers of a ZookeeperCluster (generators.go of pravega/zookeeper-operator)."""
    spec = resource.tree.get("spec")
    workload = resource.workload
    if not resource.tree.get("apiVersion").text.startswith("zookeeper.pravega.io/"):
        message = f"the settings that the operator of this {resource.kind} generates are not known"
        raise UnknownValueError(workload.place, message, "Check the zoo.cfg of its pods.")
    for value in (*spec.get("pod", "env").scalars(), *spec.get("containers").scalars()):
        if "forceSync" in value.text:
            raise UnknownValueError(value.place, "this may change forceSync")
    replicas = (spec.get("replicas") or Tree(workload.place, "3")).setting("spec.replicas")
    added = spec.get("config", "additionalConfig").entries.items()
    settings = [value.setting(key) for key, value in added]
    kind = spec.get("storageType")
    volume = Storage("persistent", "a persistent volume claim", kind.place)
    if kind.text.lower() == "ephemeral":
        volume = Storage("ephemeral", "an emptyDir volume (storageType ephemeral)", kind.place)
    yield from _pods(workload, replicas, "/data", settings, volume)


def _strimzi(resource: Resource) -> Iterator[Node]:
    """Yield the servers of `spec.zookeeper` in a Strimzi Kafka resource."""
    tree = resource.tree
    spec = tree.get("spec", "zookeeper")
    kraft = tree.get("metadata", "annotations", "strimzi.io/kraft").text == "enabled"
    if not spec or kraft or "strimzi" not in tree.get("apiVersion").text:
        return
    replicas = spec.get("replicas").setting("spec.zookeeper.replicas")
    name = f"{tree.get('metadata', 'name').text}-zookeeper"
    added = spec.get("config").entries.items()
    settings = [
        value.setting(key) for key, value in added if not key.startswith(_MANAGED_BY_STRIMZI)
    ]
    for entry in spec.get("jvmOptions", "javaSystemProperties").elements:
        if entry.get("name").text == "zookeeper.forceSync":
            settings.append(entry.get("value").setting(PROPERTY + "forceSync"))
    for entry in spec.get("template", "zookeeperContainer", "env").elements:
        if "forceSync" in entry.get("value").text:
            raise UnknownValueError(
                entry.place, "the operator may or may not pass on this variable"
            )
    kind = spec.get("storage", "type")
    if kind.text not in ("ephemeral", "persistent-claim"):
        message = "spec.zookeeper.storage.type must be ephemeral or persistent-claim"
        raise InputError(kind.place, message)
    volume = Storage("persistent", "a persistent volume claim", kind.place)
    if kind.text == "ephemeral":
        volume = Storage("ephemeral", "an emptyDir volume (storage type ephemeral)", kind.place)
    workload = evolve(resource.workload, place=spec.place, name=name, version=None)
    yield from _pods(workload, replicas, _DATA, settings, volume)


def _pods(
    workload: Workload, replicas: Setting, directory: str, added: Sequence[Setting], volume: Storage
) -> Iterator[Node]:
    hosts = [f"{workload.name}-{ordinal}" for ordinal in range(size_of(replicas, least=1))]
    place = replicas.place
    one = Setting("replicas", "1", replicas.place)
    for number, host in enumerate(hosts, 1):
        own = [*generated(place, hosts, directory), *added, Setting(MYID, str(number), place)]
        yield Node(
            evolve(workload, hostname=host, aliases=frozenset({host}), replicas=one),
            Document(workload.place.file, {setting.name: setting for setting in own}),
            volume=volume,
        )
