"""Replica sets of the Community and Percona operators."""

from collections.abc import Iterator, Sequence
from typing import Any

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.container import Resource
from splitbrain.configuration.diagnostics import UnknownValueError
from splitbrain.configuration.formats.javascript_values import Value
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.images import split_reference
from splitbrain.configuration.pods import pod_count, refuse
from splitbrain.configuration.settings import Note, Workload
from splitbrain.spec.releases import release_of
from splitbrain.systems.mongodb.config import MAX_VOTERS
from splitbrain.systems.mongodb.pods import MongoPods, value_of

KINDS = ("MongoDBCommunity", "PerconaServerMongoDB")
_NO_VOTE = {"votes": 0, "priority": 0}


def _options(tree: Tree, pods: MongoPods, keys: Sequence[str]) -> dict[str, Value]:
    """Return the options of a member that its operator knows. Kubernetes drops any other field."""
    for key in ("votes", "arbiterOnly"):
        if key not in keys and (unknown := tree.get(key)):
            text = f"{key} at {unknown.place} has no effect, because the operator has no such field"
            pods.workload = pods.workload.assuming(Note(text, "operator/unknown-field"))
    return {key: value_of(tree.get(key)) for key in keys if tree.get(key)}


def resource(resource: Resource) -> Iterator[Node]:
    """Yield the servers and the configuration of each replica set of a custom resource."""
    spec = resource.tree.get("spec")
    workload = resource.workload
    if resource.kind == KINDS[0]:
        yield from _community(spec, workload)
        return
    sets = {tree.get("name").text or "rs0": tree for tree in spec.get("replsets").elements}
    if spec.flag("sharding", "enabled"):
        sets["cfg"] = spec.get("sharding", "configsvrReplSet")
    for name, tree in sets.items():
        yield from _percona(
            spec,
            tree,
            MongoPods(
                evolve(workload, place=tree.place), name, split_reference(spec.get("image").text)[1]
            ),
        )


def _community(spec: Tree, workload: Workload) -> Iterator[Node]:
    refuse(spec, "statefulSet.spec.replicas")
    for process in spec.get("automationConfig", "processes").elements:
        refuse(process, "disabled")
    pods = MongoPods(workload, workload.name, spec.get("version").text)
    arbiters = pod_count(spec.get("arbiters"), 0)
    volumes = spec.get("statefulSet", "spec", "template", "spec", "volumes").elements
    empty = next((v.get("emptyDir") for v in volumes if v.get("name").text == "data-volume"), None)
    pods.add("", pod_count(spec.get("members"), 0), empty, spec.get("additionalMongodConfig"))
    for member in pods.members[MAX_VOTERS - arbiters :]:
        member.update(_NO_VOTE)
    for member, tree in zip(pods.members, spec.get("memberConfig").elements, strict=False):
        member.update(_options(tree, pods, ("votes", "priority")))
    pods.add("-arb", arbiters, empty, None, arbiterOnly=True)
    w = value_of(spec.get("additionalConnectionStringConfig", "w"))
    yield from pods.nodes(
        w.data is not None and w,
        settings=value_of(spec.get("automationConfig", "replicaSet", "settings")),
    )


def _percona(spec: Tree, tree: Tree, pods: MongoPods) -> Iterator[Node]:
    refuse(spec, "unmanaged")
    refuse(tree, "externalNodes primaryPreferTagSelector")
    size = pod_count(tree.get("size"), 3)
    _add_percona_pods(tree, size, pods)
    arbiter = tree.flag("arbiter", "enabled")
    unsafe = (
        spec.get("unsafeFlags", "replsetSize") or spec.get("allowUnsafeConfigurations")
    ).flag()
    if not unsafe and (size < 3 or (size + arbiter) % 2 == 0):
        message = "the operator rejects or changes this size, depending on its version"
        raise UnknownValueError(
            tree.get("size").place,
            message,
            "Use an odd size from 3, or an even size from 4 with an arbiter.",
        )
    _limit_votes(pods.members, is_pair_with_arbiter=arbiter and size == 2)
    concern = spec.get("defaultRWConcern", "writeConcern")
    wanted = arbiter or spec.flag("sharding", "enabled") or spec.get("defaultRWConcern")
    sets_default = bool(wanted) and release_of(pods.version) >= (4, 4)
    yield from pods.nodes(
        value_of(concern.get("w") or concern) if concern else sets_default and "majority"
    )


def _add_percona_pods(tree: Tree, size: int, pods: MongoPods) -> None:
    """Add the ordinary members, then the arbiters and the hidden and non-voting members."""
    pods.add(
        "",
        size,
        tree.get("volumeSpec", "emptyDir"),
        tree if tree.get("storage", "engine") else tree.get("configuration"),
        priority=2,
    )
    for member in pods.members:
        override = tree.get("replsetOverrides", f"{pods.workload.name}-{member['host']}")
        member.update(_options(override, pods, ("priority",)))
    extras: dict[str, Any] = {
        "arbiter": {"arbiterOnly": True},
        "hidden": {"priority": 0},
        "nonvoting": _NO_VOTE,
    }
    for key, fields in extras.items():
        if (part := tree.get(key)).flag("enabled"):
            pods.add(
                f"-{key}",
                pod_count(part.get("size"), 1),
                part.get("volumeSpec", "emptyDir"),
                part.get("configuration"),
                **fields,
            )


def _limit_votes(members: list[dict[str, Any]], *, is_pair_with_arbiter: bool) -> None:
    """Percona's operator keeps the number of votes odd and within the limit, from the last member."""
    voters = [member for member in members if member.get("votes", 1) != 0]
    may_stay_even = is_pair_with_arbiter and len(members) == len(voters)
    surplus = 1 if len(voters) % 2 == 0 and not may_stay_even else 0
    surplus = max(len(voters) - MAX_VOTERS, surplus)
    last_first = [member for member in reversed(voters) if "arbiterOnly" not in member]
    for member in last_first[:surplus]:
        member.update(_NO_VOTE)
