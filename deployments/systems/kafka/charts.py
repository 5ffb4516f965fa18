"""Helm values of Bitnami's chart: one StatefulSet before version 24, controllers and brokers since."""

import re
from collections.abc import Iterator

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.discovery.charts import INSTALLED, PINNED
from splitbrain.configuration.formats.properties_format import entries
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.images import tag_version
from splitbrain.configuration.pods import RENDER, persistence
from splitbrain.configuration.settings import Setting, Workload
from splitbrain.systems.kafka.fragments import TOPIC, fragment
from splitbrain.systems.kafka.listeners import ADVERTISED
from splitbrain.systems.kafka.settings import (
    FACTOR,
    FLUSH,
    INTERNAL_FACTORS,
    ROLES,
    TOPIC_SETTINGS,
    VOTERS,
    ZOOKEEPER,
    property_name,
)
from splitbrain.systems.kafka.strimzi import MANAGED, replicas

#: The format of these nodes' documents.
CHART = "Helm values"
#: The values of the older chart that are settings, each with its default if that is not Kafka's.
_OLD = {
    "defaultReplicationFactor": (FACTOR, ""),
    "offsetsTopicReplicationFactor": (INTERNAL_FACTORS[0], "1"),
    "transactionStateLogReplicationFactor": (INTERNAL_FACTORS[1], "1"),
    "transactionStateLogMinIsr": ("transaction.state.log.min.isr", "1"),
    "autoCreateTopicsEnable": ("auto.create.topics.enable", ""),
    "logFlushIntervalMessages": (FLUSH, ""),
    "logRetentionHours": ("log.retention.hours", ""),
    "logRetentionBytes": ("log.retention.bytes", ""),
}
_EXTRA = ("extraConfig", "extraConfigYaml", "overrideConfiguration")
_TYPICAL = {*_OLD, *_EXTRA, "kraft", "provisioning", "externalZookeeper", "controllerOnly", "sasl"}
_UNREAD = (
    "existingConfigmap secretConfig existingSecretConfig command args extraEnvVarsCM"
    " extraEnvVarsSecret initContainers zookeeperMigrationMode logsDirs"
)


def read_values(values: Tree) -> Iterator[Node]:
    """Yield the servers and topics of a release, or nothing for the values of another chart."""
    own = values.get("kafka")
    if own.get("enabled").text == "false" or values.get("enabled").text == "false":
        return
    if values.get(INSTALLED) and "kafka" in values.entries:
        values = own
    elif not _is_bitnami(values):
        return
    pools = values.get("controller").entries or values.get("broker").entries
    old = not pools and bool(values.get("replicaCount") or _OLD.keys() & values.entries.keys())
    if major := _pinned_major(values):
        old = major < 24
    workload = _workload(values, old)
    yield from _single_set(values, workload) if old else _pools(values, workload)
    provisioning = values.get("provisioning")
    if not provisioning.flag("enabled"):
        return
    for topic in provisioning.get("topics").elements:
        factor = topic.get("replicationFactor") or provisioning.get("replicationFactor")
        settings = [
            *_settings(topic.get("config")),
            (factor or Tree(topic.place, "1")).setting(FACTOR),
        ]
        node = fragment(TOPIC, Workload(topic.place, name=topic.get("name").text), settings, CHART)
        yield evolve(node, document=evolve(node.document, workload=workload))


def _pinned_major(values: Tree) -> int:
    """The major version of a pinned chart, or 0. Raises InputError if its defaults are not known."""
    pin = values.get(PINNED)
    if pin.text in ("", "*"):
        return 0
    match = re.fullmatch(r"[v~^]?(\d{1,3})(?:\.[\dx*]+)*", pin.text)
    if not match or (int(match[1]) < 22 and not tag_version(values.get("image", "tag").text)):
        raise UnknownValueError(
            pin.place, "the defaults of its pinned version are not known", RENDER
        )
    return int(match[1])


def _is_bitnami(values: Tree) -> bool:
    if repository := values.get("image", "repository").text:
        return bool(re.search(r"bitnami\w*/kafka$", repository))
    parts = (values, values.get("controller"), values.get("broker"))
    keys = {key for part in parts for key in part.entries}
    typical = (
        keys & _TYPICAL or values.get("zookeeper", "enabled") or values.get("listeners", "client")
    )
    variables = any(v.text.startswith("KAFKA_CFG_") for v in values.get("extraEnvVars").scalars())
    return bool(typical or variables) and "replicaCount" in keys and "replicas" not in keys


def _workload(values: Tree, old: bool) -> Workload:
    """Without a tag, the release is that of the last chart that has these keys."""
    tag = values.get("image", "tag")
    notes = ["these are the only values of the Helm release"]
    keys = {
        key for part in ("", "controller", "broker") for key in values.get(*part.split()).entries
    }
    if not (release := tag_version(tag.text)):
        before_32 = bool(keys & {"extraConfig", "extraConfigYaml", "kraft", "zookeeper"})
        if major := _pinned_major(values):
            before_32 = major < 32
        release = "3.5" if old else "3.9" if before_32 else "4.0"
        notes.append(f"Bitnami's chart is the last with these values, and has Kafka {release}")
    return Workload(
        values.place, CHART, "kafka", Setting("version", release, tag.place), notes=(*notes,)
    )


def _single_set(values: Tree, workload: Workload) -> Iterator[Node]:
    zookeeper = values.get("zookeeper", "replicaCount") or values.get(
        "externalZookeeper", "servers"
    )
    default = not (zookeeper or values.flag("zookeeper", "enabled"))
    if major := _pinned_major(values):
        default = major >= 22
    roles = values.get("kraft", "processRoles").text or "broker,controller"
    settings = []
    for key, (name, built_in) in _OLD.items():
        if text := values.get(key).text.lstrip("_") or built_in:
            settings.append(Setting(name, text, values.get(key).place))
    advertised = values.get("advertisedListeners")
    text = ",".join(scalar.text for scalar in advertised.scalars())
    if text and not values.flag("externalAccess", "enabled"):
        # Kubernetes fills in $(MY_POD_NAME), and Helm a template.
        missing = ("a value of the pod",) if re.search("[${]", text) else ()
        settings.append(Setting(ADVERTISED, text, advertised.place, missing))
    for variable in values.get("extraEnvVars").elements:
        if (name := variable.get("name").text).startswith("KAFKA_CFG_"):
            value = variable.get("value").setting(property_name(name))
            settings.append(value if variable.get("value") else evolve(value, missing=(name,)))
    # A mounted file turns the variables off.
    settings = list(_settings(values.get("config"))) or settings
    _reject_unread(values)
    kraft = values.flag("kraft", "enabled", default=default)
    return _servers(values, workload, "1", roles if kraft else "", settings)


def _pools(values: Tree, workload: Workload) -> Iterator[Node]:
    kraft = values.flag("kraft", "enabled", default=True)
    controller = values.get("controller")
    only = controller.flag("controllerOnly")
    controller_roles = "controller" if only else "broker,controller"
    for pool, count, roles in (
        (controller, "3", controller_roles),
        (values.get("broker"), "0", "broker"),
    ):
        for part in (values, pool):
            _reject_unread(part)
            for variable in part.get("extraEnvVars").elements:
                if property_name(variable.get("name").text) in TOPIC_SETTINGS.values():
                    message = "whether this variable applies depends on the chart's version"
                    raise UnknownValueError(variable.place, message, "Use overrideConfiguration.")
        file = list(_settings(pool.get("config") or values.get("config")))
        keys = _EXTRA[2:] if file else _EXTRA
        added = [s for key in keys for part in (values, pool) for s in _settings(part.get(key))]
        if kraft or roles == "broker":
            yield from _servers(pool, workload, count, roles if kraft else "", file + added)


def _reject_unread(values: Tree) -> None:
    for key in _UNREAD.split():
        value = values.get(key)
        stock = ("", "false", "/scripts/setup.sh", "/bitnami/kafka/data")
        if any(scalar.text not in stock for scalar in value.scalars()):
            raise UnknownValueError(value.place, f"{key} may change any setting", RENDER)


def _settings(tree: Tree) -> Iterator[Setting]:
    """Parse settings that are given as a mapping, or as the text of a file."""
    if any("{{" in scalar.text for scalar in tree.scalars()):
        raise UnknownValueError(tree.place, "the settings are a template", RENDER)
    source = tree.source("server.properties")
    if tree.elements:
        raise InputError(tree.place, "these settings should be a mapping or a text")
    yield from (value.setting(name) for name, value in tree.entries.items())
    for entry in entries(source.file, source.text):
        yield Setting(entry.name, entry.text, source.place(entry.place.line))


def _servers(
    pool: Tree, workload: Workload, default: str, roles: str, settings: list[Setting]
) -> Iterator[Node]:
    count = (pool.get("replicaCount") or Tree(pool.place, default)).setting("replicaCount")
    mode = Setting(
        ROLES if roles else ZOOKEEPER, roles or "zookeeper:2181", pool.place, form="image"
    )
    for setting in settings:
        if setting.name in (VOTERS, ROLES) or setting.name.startswith("log.dir"):
            message = f"{setting.name} replaces the value that the chart generates"
            raise UnknownValueError(setting.place, message, RENDER)
    own = [*(s for s in settings if not s.name.startswith(MANAGED)), mode]
    return replicas(workload, count, own, persistence(pool, count.text), CHART, workload)
