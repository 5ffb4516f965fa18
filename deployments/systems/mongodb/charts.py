"""Helm values of Bitnami's charts mongodb and mongodb-sharded, and of the retired stable charts."""

from collections.abc import Iterator
from typing import Any

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.pods import pod_count, refuse, refuse_shared_claim
from splitbrain.configuration.settings import Document, Workload
from splitbrain.spec.releases import release_of
from splitbrain.systems.mongodb.pods import MongoPods, value_of
from splitbrain.systems.mongodb.settings import JOURNAL
from splitbrain.systems.mongodb.shell import COMMANDS


def chart(values: Tree) -> Iterator[Node]:
    """Yield the replica sets of a known chart; nothing for other values."""
    architecture = values.get("architecture")
    image = values.get("image")
    notes = ("these are the only values of the Helm release",)
    workload = Workload(architecture.place, "Helm values", "Helm values", notes=notes)
    if architecture.text == "standalone" and "mongodb" in image.get("repository").text:
        yield Node(workload, Document(values.place.file, {}))
    elif architecture.text == "replicaset":
        name = values.get("replicaSetName").text or "rs0"
        yield from _replica_set(values, MongoPods(workload, name, image.get("tag").text))
    elif values.get("shardsvr", "dataNode") or values.get("configsvr", "replicaCount"):
        yield from _sharded(values, workload)
    elif values.get("replicaSet", "enabled").text == "true":
        yield from _stable(values, workload)
    elif values.get("replicaSetName") and values.get("persistentVolume").entries:
        yield from _stable_replica_set(values, workload)


def _stable(values: Tree, workload: Workload) -> Iterator[Node]:
    """stable/mongodb became Bitnami's chart. It ended with MongoDB 4.2."""
    refuse(values, "configmap initConfigMap")
    name = values.get("replicaSet", "name").text
    counts = values.get("replicaSet", "replicas")
    pods = MongoPods(workload, name or "rs0", values.get("image", "tag").text or "4.2")
    _add(pods, "", values, 1 + pod_count(counts.get("secondary"), 1), _ephemeral(values))
    _add_arbiters(pods, values, pod_count(counts.get("arbiter"), 1))
    return _nodes(pods)


def _stable_replica_set(values: Tree, workload: Workload) -> Iterator[Node]:
    """stable/mongodb-replicaset adds every pod as an ordinary member."""
    refuse(values, "skipInitialization")
    version = values.get("image", "tag").text
    claim = values.get("persistentVolume", "enabled")
    pods = MongoPods(workload, values.get("replicaSetName").text, version or "3.6")
    pods.add(
        "",
        _replicas(values, 3),
        None if claim.flag(default=True) else claim,
        values.get("configmap"),
    )
    return pods.nodes()


def _replica_set(values: Tree, pods: MongoPods) -> Iterator[Node]:
    refuse(values, "initdbScriptsConfigMap externalAccess.externalMaster.enabled")
    for key in ("initdbScripts", "extraDeploy"):
        if any(COMMANDS.search(script.text) for script in values.get(key).scalars()):
            refuse(values, key)
    _add(pods, "", values, pod_count(values.get("replicaCount"), 2), _ephemeral(values))
    if (hidden := values.get("hidden")).flag("enabled"):
        count = pod_count(hidden.get("replicaCount"), 1)
        _add(pods, "-hidden", hidden, count, _ephemeral(hidden), priority=0)
    _add_arbiters(pods, values, int(values.flag("arbiter", "enabled", default=True)))
    settings = values.get("replicaSetConfigurationSettings")
    applied = settings.flag("enabled")
    yield from _nodes(pods, settings=value_of(settings.get("configuration")) if applied else None)


def _sharded(values: Tree, workload: Workload) -> Iterator[Node]:
    """All shards are alike, so one is checked."""
    refuse(values, "common.initScriptsCM common.initScriptsSecret")
    _require_defaults(values.get("common"))
    config = values.get("configsvr")
    shard = values.get("shardsvr")
    parts = [] if config.get("external", "host").text else [("configsvr", config, config)]
    if values.get("shards").text != "0":
        parts.append(("shard", shard, shard.get("dataNode")))
    for name, part, data in parts:
        pods = MongoPods(evolve(workload, place=part.place), name, values.get("image", "tag").text)
        _add(pods, "", data, _replicas(data, 1), _ephemeral(part))
        _add_arbiters(pods, part, _replicas(part.get("arbiter"), 0))
        yield from _nodes(pods, configsvr=part is config)


def _replicas(tree: Tree, default: int) -> int:
    return pod_count(tree.get("replicaCount") or tree.get("replicas"), default)


def _ephemeral(tree: Tree) -> Tree | None:
    persistence = tree.get("persistence", "enabled")
    return None if persistence.flag(default=True) else persistence


def _add_arbiters(pods: MongoPods, tree: Tree, count: int) -> None:
    """The charts keep an arbiter's data on an emptyDir volume."""
    if count:
        arbiter = tree.get("arbiter")
        _add(pods, "-arbiter", arbiter, count, arbiter or tree, arbiterOnly=True)


def _add(
    pods: MongoPods, suffix: str, tree: Tree, count: int, ephemeral: Tree | None, **fields: Any
) -> None:
    _require_defaults(tree)
    refuse_shared_claim(tree, str(count))
    options = tree.get("configuration") or tree.get("config")
    if not options.text and (journal := tree.get("enableJournal")):
        options = Tree(journal.place, {JOURNAL: journal})
    pods.add(suffix, count, ephemeral, options, **fields)


def _require_defaults(tree: Tree) -> None:
    refuse(tree, "command args existingConfigmap configCM extraEnvVarsCM extraEnvVarsSecret")
    for key in ("extraFlags", "mongodbExtraFlags", "extraEnvVars", "lifecycleHooks", "sidecars"):
        text = " ".join(value.text for value in tree.get(key).scalars())
        deciding = ("replica_set_mode", "journal", "storageengine", "dbpath")
        if COMMANDS.search(text) or any(word in text.lower() for word in deciding):
            refuse(tree, key)


def _nodes(pods: MongoPods, **fields: Any) -> Iterator[Node]:
    if pods.members:
        member = pods.members[0]
        member["priority"] = 5
    return pods.nodes(release_of(pods.version) >= (5,) and "majority", **fields)
