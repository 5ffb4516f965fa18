"""The resources of Elastic Cloud on Kubernetes (ECK) and of the OpenSearch operator.

ECK lists all master-eligible pods for bootstrapping, and removes the list once the cluster has formed.
The OpenSearch operator bootstraps from a temporary pod, so no permanent pod can bootstrap.
"""

from collections.abc import Iterable, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.container import Resource
from splitbrain.configuration.diagnostics import UnknownValueError
from splitbrain.configuration.formats.tree import Tree, load
from splitbrain.configuration.process import Storage
from splitbrain.spec.releases import release_of
from splitbrain.systems.elasticsearch import names
from splitbrain.systems.elasticsearch.nodes import eligible
from splitbrain.systems.elasticsearch.output import flatten
from splitbrain.systems.elasticsearch.pods import NodeSet
from splitbrain.traces.characters import printable

KINDS = ("Elasticsearch", "OpenSearchCluster")
AUTOSCALER = "ElasticsearchAutoscaler"
_CHECK_RUNNING = "Check the output of the running cluster."
_AUTOSCALING = "elasticsearch.alpha.elastic.co/autoscaling-spec"


def read_resource(resource: Resource, scope: Sequence[Resource]) -> Iterable[Node]:
    """Return one node for each pod. Raises InputError."""
    spec = resource.tree.get("spec")
    eck = resource.kind == "Elasticsearch"
    key = "nodeSets" if eck else "nodePools"
    if not spec.get(key).elements:
        message = f"this {resource.kind} has no spec.{key}, and its operator generates the settings"
        raise UnknownValueError(
            resource.tree.place, message, "Check the StatefulSets that it creates."
        )
    trees = spec.get(key).elements
    policies = _policies(resource, scope)
    groups = [
        _node_set(resource, tree, _count(tree, policies, trees))
        if eck
        else _node_pool(resource, tree)
        for tree in trees
    ]
    voters = tuple(n.workload.hostname for pods in groups for n in pods.nodes() if eligible(n))
    for pods in groups:
        explicit = [*pods.settings.values()]
        pods.generate(names.CLUSTER, resource.workload.name)
        pods.generate(names.PROVIDERS, "file")
        if eck and release_of(spec.get("version").text) < (7,):
            pods.generate(names.MINIMUM, str(len(voters) // 2 + 1))
        elif names.TYPE not in pods.settings:
            pods.generate(names.INITIAL, voters if eck else (), "operator")
        pods.add(explicit)
    return [node for pods in groups for node in pods.nodes()]


def _node_set(resource: Resource, tree: Tree, count: Tree) -> NodeSet:
    pod = tree.get("podTemplate", "spec")
    data = _named(pod.get("volumes"), "elasticsearch-data")
    workload = evolve(
        resource.workload,
        name=printable(f"{resource.workload.name}-es-{tree.get('name').text}"),
        version=resource.tree.get("spec", "version").setting("elasticsearch"),
        host=_host(pod),
    )
    pods = NodeSet(workload, count.setting("count"), _volume(data) if data else _claim(tree))
    pods.add(flatten(tree.get("config")))
    container = _named(pod.get("containers"), "elasticsearch")
    pods.add_environment(container.get("env"))
    for key in ("envFrom", "command", "args"):
        pods.reject(container.get(key), key)
    for mount in container.get("volumeMounts").elements:
        if mount.get("name").text != "elasticsearch-data":
            pods.reject_edits(mount, "this mount")
    if any("elasticsearch.yml" in scalar.text for scalar in pod.get("initContainers").scalars()):
        pods.reject(pod.get("initContainers"), "an init container")
    return pods


def _policies(resource: Resource, scope: Sequence[Resource]) -> list[Tree]:
    """Return the autoscaling policies of an annotation, and of the autoscalers that name a resource."""
    annotation = resource.tree.get("metadata", "annotations", _AUTOSCALING)
    specs = load(annotation.source("autoscaling.json")) if annotation else []
    specs += (
        other.tree.get("spec")
        for other in scope
        if other.kind == AUTOSCALER
        and other.tree.get("spec", "elasticsearchRef", "name").text == resource.workload.name
    )
    return [policy for spec in specs for policy in spec.get("policies").elements]


def _count(node_set: Tree, policies: Sequence[Tree], node_sets: Sequence[Tree]) -> Tree:
    """Return the size of a node set. Raises InputError if it is left open and can decide."""
    roles = _roles(node_set)
    for policy in policies:
        if roles != {role.text for role in policy.get("roles").elements}:
            continue
        least, most = (policy.get("resources", "nodeCount", end) for end in ("min", "max"))
        # More nodes without a vote do no harm once each shard can have a replica.
        has_data = any(role.startswith("data") for role in roles)
        harmless = "master" not in roles and not (has_data and least.text in ("0", "1"))
        # The operator divides a policy's nodes among all node sets with its roles.
        shared = sum(_roles(other) == roles for other in node_sets) > 1
        if least and not shared and (least.text == most.text or harmless):
            return least
        message = "an autoscaler decides the size of this node set"
        raise UnknownValueError(node_set.place, message, _CHECK_RUNNING)
    if roles and not node_set.get("count"):
        message = "this node set has no count, and its autoscaler is not in the files"
        raise UnknownValueError(node_set.place, message, _CHECK_RUNNING)
    return node_set.get("count") or Tree(node_set.place, "0")


def _roles(node_set: Tree) -> set[str]:
    config = node_set.get("config")
    return {
        role.text for role in (config.get("node.roles") or config.get("node", "roles")).elements
    }


def _node_pool(resource: Resource, tree: Tree) -> NodeSet:
    general = resource.tree.get("spec", "general")
    workload = evolve(
        resource.workload,
        name=printable(f"{resource.workload.name}-{tree.get('component').text}"),
        version=general.get("version").setting("opensearch"),
        host=_host(tree),
    )
    pods = NodeSet(
        workload, tree.get("replicas").setting("replicas"), _volume(tree.get("persistence"))
    )
    pods.add([tree.get("roles").setting(names.ROLES)])
    pods.add([*flatten(general.get("additionalConfig")), *flatten(tree.get("additionalConfig"))])
    pods.add_environment(tree.get("env"))
    pods.reject(general.get("command"), "command")
    pods.reject_edits(general.get("additionalVolumes"), "additionalVolumes")
    return pods


def _named(entries: Tree, name: str) -> Tree:
    return next((e for e in entries.elements if e.get("name").text == name), Tree(entries.place))


def _host(pod: Tree) -> str:
    selector = pod.get("nodeSelector")
    return (
        selector.get("topology.kubernetes.io/zone") or selector.get("kubernetes.io/hostname")
    ).text


def _claim(node_set: Tree) -> Storage:
    """ECK adds its default claim only if there is no other, and mounts only elasticsearch-data."""
    claims = node_set.get("volumeClaimTemplates")
    named = {claim.get("metadata", "name").text for claim in claims.elements}
    if named and "elasticsearch-data" not in named:
        description = "the pod's file system (no claim is named elasticsearch-data)"
        return Storage("ephemeral", description, claims.place)
    return Storage("persistent", "a volume claim", claims.place)


def _volume(volume: Tree) -> Storage:
    if kind := next((kind for kind in ("emptyDir", "ephemeral") if kind in volume.entries), ""):
        return Storage("ephemeral", f"an {kind} volume", volume.place)
    return Storage("persistent", "a volume claim", volume.place)
