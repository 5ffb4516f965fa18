"""Resources of Confluent for Kubernetes, and the values of cp-helm-charts."""

import re
from collections.abc import Iterable, Iterator, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.container import Resource
from splitbrain.configuration.diagnostics import UnknownValueError
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.images import split_reference
from splitbrain.configuration.pods import persistence
from splitbrain.configuration.process import Storage
from splitbrain.configuration.settings import Guess, Setting, Workload
from splitbrain.systems import confluent_platform as platform
from splitbrain.systems.kafka.fragments import TOPIC, fragment
from splitbrain.systems.kafka.settings import (
    FACTOR,
    INTERNAL_FACTORS,
    MIN_ISR,
    ROLES,
    ZOOKEEPER,
    property_name,
)
from splitbrain.systems.kafka.strimzi import MANAGED, replicas
from splitbrain.systems.kafka.tags import platform_version

#: The format of these nodes' documents.
CONFLUENT = "Confluent Platform"
CONTROLLER = "KRaftController"
_DEFAULTS = (
    "the operator's defaults are 3 replicas and min ISR 2, or 1 and 1 with fewer than 3 brokers"
)


def resource(own: Resource, scope: Sequence[Resource]) -> Iterator[Node]:
    """Yield the servers and topics of a Kafka resource, or controllers that no Kafka uses."""
    related = [other for other in scope if platform.is_resource(other)]
    clusters = [other for other in related if other.kind == "Kafka"]
    if own.kind == CONTROLLER:
        if not any(_controllers(kafka, related) is own for kafka in clusters):
            yield from _controller_nodes(own, own.workload)
        return
    spec = own.tree.get("spec")
    count = platform.replicas(own)
    mode = Setting(ZOOKEEPER, "zookeeper:2181", spec.place, form="image")
    if reference := spec.get("dependencies", "kRaftController"):
        mode = Setting(ROLES, "broker", reference.place, form="image")
    factor, minimum = ("1", "1") if count.text in ("1", "2") else ("3", "2")
    defaults = dict.fromkeys((FACTOR, *INTERNAL_FACTORS), factor) | {MIN_ISR: minimum}
    settings = [Setting(name, value, count.place, form="image") for name, value in defaults.items()]
    # The operator's defaults are not documented.
    stated = {FACTOR, MIN_ISR} <= {setting.name for setting in platform.overrides(own)}
    note = _DEFAULTS if stated or count.text == "1" else Guess(_DEFAULTS, "operator/defaults")
    yield from _pods(own, own.workload, [*settings, mode], note)
    if reference:
        if not (controllers := _controllers(own, related)):
            message = f"the {CONTROLLER} of {own.workload.name} is not in the files"
            raise UnknownValueError(reference.place, message, "Check it with this resource.")
        yield from _controller_nodes(controllers, own.workload)
    for topic in related:
        if topic.kind == "KafkaTopic" and own in _owners(topic, clusters, related):
            yield _topic(topic, own.workload)


def _named(name: str, user: Resource, candidates: Iterable[Resource]) -> list[Resource]:
    """Return the resources of a name, or of any name. Those in the user's own file come first."""
    found = [other for other in candidates if name in ("", other.workload.name)]
    file = user.workload.place.file
    return [other for other in found if other.workload.place.file == file] or found


def _controllers(kafka: Resource, related: Sequence[Resource]) -> Resource | None:
    name = kafka.tree.get("spec", "dependencies", "kRaftController", "clusterRef", "name").text
    found = _named(name, kafka, (other for other in related if other.kind == CONTROLLER))
    return found[0] if name and len(found) == 1 else None


def _owners(
    topic: Resource, clusters: Sequence[Resource], related: Sequence[Resource]
) -> list[Resource]:
    """A topic names its cluster, directly or through a REST class, unless there is only one."""
    classes = (other for other in related if other.kind == "KafkaRestClass")
    rest = topic.tree.get("spec", "kafkaRestClassRef", "name").text or "default"
    for other in (topic, *_named(rest, topic, classes)):
        if name := other.tree.get("spec", "kafkaClusterRef", "name").text:
            return _named(name, topic, clusters)
    return _named("", topic, clusters)


def _topic(topic: Resource, cluster: Workload) -> Node:
    spec = topic.tree.get("spec")
    settings = [value.setting(name) for name, value in spec.get("configs").entries.items()]
    if spec.get("replicas"):
        settings.append(spec.get("replicas").setting(FACTOR))
    workload = evolve(topic.workload, name=spec.get("name").text or topic.workload.name)
    node = fragment(TOPIC, workload, settings, CONFLUENT)
    return evolve(node, document=evolve(node.document, workload=cluster), unknown=topic.unknown)


def _controller_nodes(own: Resource, cluster: Workload) -> Iterator[Node]:
    place = own.workload.place
    # Since Kafka 4.1 this value applies to all brokers.
    minimum = Setting(MIN_ISR, "${default}", place, ("the operator's default for controllers",))
    return _pods(own, cluster, [minimum, Setting(ROLES, "controller", place, form="image")])


def _pods(own: Resource, cluster: Workload, defaults: list[Setting], *notes: str) -> Iterator[Node]:
    image = own.tree.get("spec", "image", "application")
    repository, tag = split_reference(image.text)
    version = _version(evolve(image, data=tag)) if "cp-" in repository else None
    workload = evolve(own.workload, version=version, notes=(*own.workload.notes, *notes))
    settings = [*defaults, *_unmanaged(platform.overrides(own))]
    volume = Storage("persistent", "a persistent claim", own.workload.place)
    for node in replicas(workload, platform.replicas(own), settings, volume, CONFLUENT, cluster):
        yield evolve(node, unknown=own.unknown)


def _version(tag: Tree) -> Setting | None:
    release = platform_version(tag.text)
    return Setting("version", release, tag.place) if release else None


def _unmanaged(settings: Iterable[Setting]) -> Iterator[Setting]:
    for setting in settings:
        if re.fullmatch(r"process\.roles|controller\.quorum\.voters|.*log\.dirs?", setting.name):
            message = f"{setting.name} replaces the value that Confluent's tooling generates"
            raise UnknownValueError(setting.place, message, "Check the properties of its pods.")
        if not setting.name.startswith(MANAGED):
            yield setting


def read_values(values: Tree) -> Iterator[Node]:
    """Yield the brokers of cp-helm-charts, or nothing for the values of another chart."""
    own = platform.subchart(values, "cp-kafka")
    if own is None:
        return
    overrides = own.get("configurationOverrides").entries.items()
    settings = [value.setting(name) for name, value in overrides]
    variables = own.get("customEnv").entries.items()
    settings += [
        v.setting(property_name(name)) for name, v in variables if name != property_name(name)
    ]
    mode = Setting(ZOOKEEPER, "zookeeper:2181", own.place, form="image")
    workload = platform.release(own, "cp-kafka")
    version = _version(own.get("imageTag") or Tree(own.place, platform.LAST_TAG))
    count = (own.get("brokers") or Tree(own.place, "3")).setting("brokers")
    yield from replicas(
        evolve(workload, version=version),
        count,
        [*_unmanaged(settings), mode],
        persistence(own, count.text),
        CONFLUENT,
        workload,
    )
