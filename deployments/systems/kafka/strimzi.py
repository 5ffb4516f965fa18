"""Strimzi's resources: a Kafka with its KafkaNodePools and KafkaTopics."""

from collections.abc import Iterable, Iterator, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.container import Resource
from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.pods import size_of
from splitbrain.configuration.process import Storage
from splitbrain.configuration.settings import Document, Setting, Workload
from splitbrain.systems.kafka.fragments import TOPIC, fragment
from splitbrain.systems.kafka.settings import FACTOR, ROLES, ZOOKEEPER

#: The format of these nodes' documents.
STRIMZI = "strimzi"
#: An operator or a chart sets these itself.
MANAGED = ("broker.", "node.id", ROLES, "controller.", ZOOKEEPER, "log.dir", "metadata.log.dir")


def resource(kafka: Resource, scope: Sequence[Resource]) -> Iterator[Node]:
    """Yield the servers and topics of a Kafka resource."""
    if not kafka.tree.get("apiVersion").text.startswith("kafka.strimzi.io/"):
        message = "the operator of this Kafka resource is not supported"
        raise UnknownValueError(
            kafka.workload.place, message, "Check the server.properties of its pods."
        )
    spec = kafka.tree.get("spec", "kafka")
    pools = _members(kafka, scope, "KafkaNodePool")
    enabled = kafka.tree.get("metadata", "annotations", "strimzi.io/node-pools").text == "enabled"
    if spec.get("replicas") and not enabled and (kafka.tree.get("spec", "zookeeper") or not pools):
        yield from _servers(kafka, spec)
    elif not pools:
        message = f"the KafkaNodePools of {kafka.workload.name} are not in the files"
        raise UnknownValueError(kafka.workload.place, message, "Check them with this resource.")
    else:
        for pool in pools:
            for node in _servers(kafka, pool.tree.get("spec")):
                yield evolve(node, unknown=pool.unknown)
    for topic in _members(kafka, scope, "KafkaTopic"):
        spec = topic.tree.get("spec")
        settings = _config(spec)
        if spec.get("replicas"):
            settings.append(spec.get("replicas").setting(FACTOR))
        name = spec.get("topicName").text or topic.workload.name
        node = fragment(TOPIC, evolve(topic.workload, name=name), settings, STRIMZI)
        # The document's workload identifies the cluster.
        document = evolve(node.document, workload=kafka.workload)
        yield evolve(node, document=document, unknown=topic.unknown)


def _members(kafka: Resource, scope: Sequence[Resource], kind: str) -> list[Resource]:
    """Return the resources with the cluster's label, except in the file of another such cluster."""
    name = kafka.workload.name
    file = kafka.workload.place.file
    rivals = {r.workload.place.file for r in scope if (r.kind, r.workload.name) == ("Kafka", name)}
    return [
        member
        for member in scope
        if member.kind == kind
        and member.tree.get("metadata", "labels", "strimzi.io/cluster").text == name
        and member.workload.place.file not in rivals - {file}
    ]


def _config(spec: Tree) -> list[Setting]:
    config = spec.get("config")
    if config.text or config.elements:
        raise InputError(config.place, "config should be a mapping of settings")
    entries = config.entries.items()
    return [value.setting(name) for name, value in entries if not name.startswith(MANAGED)]


def _servers(kafka: Resource, pool: Tree) -> Iterator[Node]:
    spec = kafka.tree.get("spec", "kafka")
    count = pool.get("replicas").setting("replicas")
    mode = kafka.tree.get("metadata", "annotations", "strimzi.io/kraft").text
    roles = ",".join(role.text for role in pool.get("roles").elements)
    if roles and (
        mode == "enabled" or not kafka.tree.get("spec", "zookeeper") or roles != "broker"
    ):
        managed = Setting(ROLES, roles, pool.get("roles").place, form="image")
    else:
        managed = Setting(ZOOKEEPER, "zookeeper:2181", spec.place, form="image")
    version = spec.get("version").setting("version") if spec.get("version") else None
    workload = evolve(kafka.workload, version=version)
    volume = _storage(pool.get("storage"))
    return replicas(workload, count, (*_config(spec), managed), volume, STRIMZI, kafka.workload)


def replicas(
    workload: Workload,
    count: Setting,
    settings: Iterable[Setting],
    volume: Storage,
    format: str,
    cluster: Workload,
) -> Iterator[Node]:
    """Yield the equal pods of an operator or a chart. `cluster` identifies their cluster."""
    document = Document(workload.place.file, {s.name: s for s in settings}, format, cluster)
    for _ in range(size_of(count)):
        yield Node(evolve(workload, replicas=evolve(count, value="1")), document, volume=volume)


def _storage(storage: Tree) -> Storage:
    """Any volume of a JBOD may hold a partition, so one ephemeral volume decides."""
    for volume in storage.get("volumes").elements or (storage,):
        kind = volume.get("type")
        if kind.text == "ephemeral":
            return Storage("ephemeral", "ephemeral storage (an emptyDir)", kind.place)
        if kind.text != "persistent-claim":
            raise InputError(kind.place, "the storage type should be persistent-claim or ephemeral")
    return Storage("persistent", "a persistent claim", storage.place)
