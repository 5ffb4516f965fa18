"""Helm values of the chart in apache/rocketmq-docker, and of itboon/rocketmq-helm 1.1."""

from collections.abc import Iterator, Mapping
from itertools import product

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import UnknownValueError
from splitbrain.configuration.discovery.assembly import overlay
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.pods import RENDER, pod_count, refuse_shared_claim, within_limit
from splitbrain.configuration.settings import Document, Workload
from splitbrain.systems.rocketmq.launch import with_settings
from splitbrain.systems.rocketmq.operator import pod
from splitbrain.systems.rocketmq.settings import ID, JRAFT_PEERS, NAME, ROLE, parse

_ASYNC = "ASYNC_MASTER"


def chart(values: Tree) -> Iterator[Node]:
    """Yield the servers of a release; nothing for the values of another chart."""
    broker = values.get("broker")
    images = (tree.get("image", "repository").text for tree in (values, broker))
    named = any("rocketmq" in image for image in images)
    if broker.get("size").entries.keys() & {"master", "replica"}:
        yield from _itboon(values)
    elif broker.entries and (named or values.get("nameserver").entries):
        if broker.entries.keys() & {"replicas", "size", "master", "slave", "dledger"} or not (
            broker.get("replicaCount") and not broker.get("config").entries
        ):
            message = "these are Helm values of an unknown chart that runs RocketMQ"
            raise UnknownValueError(broker.place, message, RENDER)
        yield from _apache(values)


def _workload(tree: Tree, chart_name: str) -> Workload:
    notes = (f"these are the only values of a release of {chart_name}",)
    return Workload(tree.place, "Helm values", scope=tree.place.file, notes=notes)


def _settings(tree: Tree, defaults: Mapping[str, str]) -> Document:
    """Return a chart's defaults, overridden by `config`, which is a text or a mapping."""
    config = tree.get("config")
    own = [value.setting(name) for name, value in config.entries.items()]
    own += parse(config.source("broker.conf"), {}).settings.values()
    return overlay(with_settings(Document(tree.place.file, {}), defaults, tree.place), own)


def _apache(values: Tree) -> Iterator[Node]:
    """The brokers' claim is mounted at /root/store, but the image's user writes below its own home."""
    broker = values.get("broker")
    controller = values.get("controller")
    workload = _workload(broker, "the chart in apache/rocketmq-docker")
    for number in range(pod_count(broker.get("replicaCount"), 1)):
        document = _settings(broker, {NAME: f"broker-{number}", "flushDiskType": "SYNC_FLUSH"})
        root = document.settings.get("storePathRootDir")
        persistence = broker.get("persistence")
        kept = persistence.flag("enabled") and root and root.text == "/root/store"
        yield pod(workload, document, broker.get("image", "tag"), persistence.place, bool(kept))
    hosts = [f"controller-{n}" for n in range(pod_count(controller.get("replicas"), 3))]
    refuse_shared_claim(controller, str(len(hosts)))
    for host in hosts:
        defaults = {
            "controllerType": "jRaft",
            "jRaftGroupId": "jRaft-controller-group",
            "jRaftServerId": f"{host}:9888",
            JRAFT_PEERS: ",".join(f"{peer}:9888" for peer in hosts),
        }
        claim = controller.get("persistence", "enabled")
        tag = controller.get("image", "tag")
        yield pod(workload, _settings(controller, defaults), tag, claim.place, claim.flag())


def _itboon(values: Tree) -> Iterator[Node]:
    broker = values.get("broker")
    mode = values.get("controller", "enabled") or values.get("controllerModeEnabled")
    for tree in (mode, broker.get("commonEnvs"), broker.get("extraEnvs")):
        if tree.data and tree.text != "false":
            raise UnknownValueError(tree.place, "this value is not applied", RENDER)
    common = _settings(broker, {ROLE: _ASYNC, "transientStorePoolEnable": "true"})
    if ((role := broker.get("master", ROLE)).text or _ASYNC) != common.settings[ROLE].text:
        message = f"master.{ROLE} and config.{ROLE} differ, and the image decides which applies"
        raise UnknownValueError(role.place, message, "Set both alike.")
    size = broker.get("size")
    claim = broker.get("persistence", "enabled")
    groups = pod_count(size.get("master"), 1)
    slaves = pod_count(size.get("replica"), 0)
    within_limit(groups * (slaves + 1), "the number of brokers", size.place)
    workload = _workload(broker, "itboon/rocketmq-helm, with the defaults of its version 1.1")
    tag = broker.get("image", "tag") or values.get("image", "tag")
    for group, number in product(range(groups), range(slaves + 1)):
        own = {NAME: f"broker-{group}", ID: str(number), **({ROLE: "SLAVE"} if number else {})}
        document = with_settings(common, own, size.place)
        yield pod(workload, document, tag, claim.place, claim.flag(default=True))
