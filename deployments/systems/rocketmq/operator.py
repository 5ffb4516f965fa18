"""The resources of apache/rocketmq-operator, as the start scripts of its images apply them."""

from collections.abc import Iterator, Sequence
from itertools import product

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.container import Resource
from splitbrain.configuration.diagnostics import InputError, Place, UnknownValueError
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.images import split_reference
from splitbrain.configuration.pods import size_of, within_limit
from splitbrain.configuration.process import Storage
from splitbrain.configuration.settings import (
    Document,
    Setting,
    Workload,
    require_variables,
)
from splitbrain.systems.rocketmq.launch import version, with_settings
from splitbrain.systems.rocketmq.settings import (
    CLUSTER,
    CONTROLLER_MODE,
    CONTROLLER_PEERS,
    ID,
    NAME,
    ROLE,
    parse,
)

COMMON = "broker-common.conf"
_VARIABLES = ("BROKER_ID", "BROKER_NAME", CONTROLLER_MODE, "controller")
_PORT = 9878


def resource(resource: Resource, scope: Sequence[Resource]) -> Iterator[Node]:
    """Yield the servers of a Broker or Controller resource."""
    if resource.tree.get("apiVersion").text.startswith("rocketmq.apache.org/"):
        spec = resource.tree.get("spec")
        name = resource.tree.get("metadata", "name").text
        require_variables(spec.get(key).setting(key) for key in ("clusterMode", "storageMode"))
        for variable in spec.get("env").elements:
            if (key := variable.get("name").text).startswith(_VARIABLES):
                raise UnknownValueError(
                    variable.place, f"{key} overrides a variable of the operator"
                )
        image = spec.get(f"{resource.kind.lower()}Image")
        mode = spec.get("storageMode")
        tag = evolve(image, data=split_reference(image.text)[1])
        is_broker = resource.kind == "Broker"
        documents = _brokers(spec, name, scope) if is_broker else _controllers(spec, name)
        for document in documents:
            yield pod(resource.workload, document, tag, mode.place, mode.text != "EmptyDir")


def pod(workload: Workload, document: Document, tag: Tree, volume: Place, kept: bool) -> Node:
    """Return one server.

    Args:
        kept: Whether its store survives a restart, as set at `volume`.
    """
    release = version(tag.text)
    workload = evolve(
        workload,
        version=Setting("the image tag", release, tag.place) if release else None,
        replicas=Setting("replicas", "1", workload.place),
    )
    storage = Storage("persistent", "the server's volume", volume)
    lost = Storage("ephemeral", "the pod's ephemeral storage", volume)
    return Node(workload, document, volume=storage if kept else lost)


def _brokers(spec: Tree, name: str, scope: Sequence[Resource]) -> Iterator[Document]:
    """Yield a master and `replicaPerGroup` slaves for each of `size` groups."""
    size, slaves = (size_of(spec.get(key).setting(key)) for key in ("size", "replicaPerGroup"))
    place = spec.get("replicaPerGroup").place
    common = _common(spec, scope)
    within_limit(size * (slaves + 1), "the number of brokers", place)
    for group, number in product(range(size), range(slaves + 1)):
        values = {CLUSTER: name, NAME: f"{name}-{group}", ID: str(number)}
        # The script only rewrites a line that is there, so without it every broker is a master.
        if number and ROLE in common.settings:
            values[ROLE] = "SLAVE"
        yield with_settings(common, values, place)


def _controllers(spec: Tree, name: str) -> Iterator[Document]:
    numbers = range(size_of(spec.get("size").setting("size")))
    place = spec.get("size").place
    if "-" in name:
        message = (
            "the operator derives DLedger ids from the name, and an id cannot contain a hyphen"
        )
        raise InputError(spec.place, message, "Rename the Controller.")
    for number in numbers:
        values = {
            "controllerDLegerGroup": f"ControllerGroup-{name}",
            "controllerDLegerSelfId": f"{name}{number}",
            CONTROLLER_PEERS: ";".join(f"{name}{n}-{name}-{n}:{_PORT}" for n in numbers),
        }
        yield with_settings(Document(place.file, {}), values, place)


def _common(spec: Tree, scope: Sequence[Resource]) -> Document:
    """Return the settings that all brokers share. They come from the first volume."""
    names = [volume.get("configMap", "name").text for volume in spec.get("volumes").elements[:1]]
    texts = [
        other.tree.get("data", COMMON)
        for other in scope
        if other.kind == "ConfigMap" and other.tree.get("metadata", "name").text in names
    ]
    texts = [text for text in texts if text.place.file == spec.place.file] or texts
    if len(texts) != 1 or not texts[0]:
        raise UnknownValueError(spec.place, f"expected one ConfigMap with {COMMON} in the files")
    source = texts[0].source(COMMON)
    document = parse(source, {})
    if (role := document.settings.get(ROLE)) and f"{ROLE}={role.value}" not in source.text:
        message = f"the operator rewrites only `{ROLE}=`, so every broker would be a master"
        raise InputError(role.place, message, "Remove the spaces around `=`.")
    if (mode := spec.get("clusterMode")).text == "CONTROLLER":
        values = {CONTROLLER_MODE: "true", "controllerAddr": f"controller:{_PORT}"}
        return with_settings(document, values, mode.place)
    return document
