"""Turns sentinels and their instances into one check for each master."""

from collections.abc import Iterator, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.conclusions import Choice
from splitbrain.configuration.formats.directives import overlay
from splitbrain.configuration.observations import Fact
from splitbrain.configuration.rules.quorum import is_local
from splitbrain.configuration.schema import Value, assumed, derived
from splitbrain.configuration.settings import Setting, Workload
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.models.systems.redis import access, acl, data
from splitbrain.models.systems.redis.command import REPLICATE, make_node
from splitbrain.models.systems.redis.roles import (
    at_address,
    is_cluster_node,
    is_sentinel,
    master_of,
)
from splitbrain.models.systems.redis.sentinel import voters
from splitbrain.models.systems.redis.sentinel.advice import warnings
from splitbrain.models.systems.redis.sentinel.instances import Instances, find_instances
from splitbrain.models.systems.redis.sentinel.monitors import MasterView, by_master
from splitbrain.models.systems.redis.settings import (
    OBSERVED,
    RESTARTS_AS_REPLICA,
    is_placeholder,
    named,
    release,
    text_of,
    validate,
    words,
)
from splitbrain.models.systems.redis.state import UNNAMED, sentinel_health, with_masters
from splitbrain.traces.characters import printable


def sentinel_checks(
    nodes: Sequence[Node], given: Values, facts: Sequence[Fact] = ()
) -> Iterator[CheckSpec]:
    """Yield a check for each monitored master."""
    groups = by_master([node for node in nodes if is_sentinel(node)])
    servers = _with_commanded_roles(nodes, groups)
    reports = [line for node in nodes for line in named(node, OBSERVED)]
    for views in groups:
        others = [group[0] for group in groups if group is not views]
        names = (views[0].name,) if others else (views[0].name, "")
        observed = [line for line in reports if words(line)[0] in names]
        spec = _check(views, find_instances(views[0], servers, others), observed, given)
        foreign = {
            text for other in others for text in (other.name, ":".join(other.address), UNNAMED)
        }
        own = [f for f in with_masters(facts, bool(others)) if f.subject not in foreign]
        values = {name: value.value for name, value in spec.parameters.items()}
        yield evolve(spec, health=sentinel_health(own, {**values, **given}))


def watched_instances(nodes: Sequence[Node]) -> Iterator[list[Node]]:
    """Yield each monitored master with its replicas. A failover can change their roles."""
    nodes = [node for node in nodes if not is_cluster_node(node)]
    groups = by_master([node for node in nodes if is_sentinel(node)])
    servers = _with_commanded_roles(nodes, groups)
    for views in groups:
        others = [group[0] for group in groups if group is not views]
        watched = find_instances(views[0], servers, others).nodes
        yield [node for node in servers if node in watched]


def _with_commanded_roles(
    nodes: Sequence[Node], groups: Sequence[Sequence[MasterView]]
) -> list[Node]:
    """Return the instances, with the roles that REPLICAOF commands give them."""
    servers = [node for node in nodes if not (node.fragment or is_sentinel(node))]
    masters = [node for views in groups for node in at_address(servers, views[0].address)]
    for command in nodes:
        if command.fragment != REPLICATE:
            continue
        host, port = words(command.document.settings["target"])
        addressed = at_address(servers, (host, port))
        if addressed:
            node = addressed[0]
            # Other scripts may test a failover, or change the roles after one.
            initial = not (master_of(node) or node in masters)
            if initial or (command.count and command.workload.scope == node.workload.scope):
                document = overlay(node.document, (command.document.settings["replicaof"],))
                servers[servers.index(node)] = evolve(node, document=document)
    return servers


def _check(
    views: Sequence[MasterView], instances: Instances, observed: Sequence[Setting], given: Values
) -> CheckSpec:
    for node in instances.nodes:
        validate(node)
    voters.check_peer_passwords(views)
    nodes, notes = _data_nodes(views[0], instances, given)
    found = voters.quorums(views, given) | _instance_parameters(nodes, given)
    found |= voters.shared_ids(views) | voters.addresses(views, instances)
    found |= _obstacles(views, nodes, instances) | _placement(views, nodes)
    required = max(data.effective(node, "min-replicas-to-write", given).value for node in nodes)
    sizes = {
        "nodes": voters.size(views, instances, observed, found["quorum"].value),
        "replicas": _replica_count(views, instances, observed, required),
    }
    found = {name: size for name, size in sizes.items() if isinstance(size, Value)} | found
    running = given.get("nodes", found["nodes"].value if "nodes" in found else 0)
    if running:
        found |= voters.phantoms(views, observed, running)
    return CheckSpec(
        "redis-sentinel",
        views[0].line.place,
        found,
        tuple(s for name, s in sizes.items() if isinstance(s, Choice) and name not in given),
        name=printable(views[0].name),
        assumptions=(
            *dict.fromkeys(notes),
            *access.assumptions([*nodes, *(view.node for view in views)]),
        ),
        diagnostics=tuple(warnings(views, nodes, running, found["quorum"].value)),
    )


def _data_nodes(
    monitor: MasterView, instances: Instances, given: Values
) -> tuple[list[Node], list[str]]:
    """Return the master and at least one replica, with the assumptions that filled any gaps."""
    if not instances.nodes:
        node = make_node(Workload(monitor.line.place), ())
        return [node, node], [
            "the master and its replicas have default settings and keep their disks"
        ]
    notes = []
    masters = sorted(instances.masters, key=lambda n: data.persistence(n, given).value != "none")
    if not masters:
        notes.append("the master has the settings of its replicas")
    elif len(masters) > 1 or masters != at_address(masters, monitor.address):
        notes.append(f"the master is the instance at {masters[0].place}")
    replicas = list(instances.replicas) or masters[1:]
    if not replicas:
        notes.append("any replicas have the settings of the master")
    elif len(replicas) < len(monitor.replicas):
        notes.append(f"the other replicas have the settings of the one at {replicas[-1].place}")
    for node in instances.replicas:
        address = master_of(node)
        if address and address != monitor.address and not at_address(masters, address):
            notes.append(f"the instance at {node.place} replicates this master")
    return [(masters or replicas)[0], *(replicas or masters)], notes


def _instance_parameters(nodes: Sequence[Node], given: Values) -> dict[str, Value]:
    found = data.data_parameters(nodes, given)
    if "replica_priority" not in given:
        priorities = [data.effective(node, "replica-priority", given) for node in nodes]
        found["replica_priority"] = data.per_node_value(priorities, "replica-priority", 0)
    for line in named(nodes[0], RESTARTS_AS_REPLICA):
        found["restarts_as_replica"] = derived(True, "the operator assigns the roles", line.place)
    if all(release(node) < (6, 2, 2) for node in nodes):
        found["promotes_unsynced"] = derived(
            False, "the version is older than 6.2.2", nodes[0].place
        )
    return found


def _replica_count(
    views: Sequence[MasterView], instances: Instances, observed: Sequence[Setting], required: int
) -> Value | Choice:
    place = views[0].line.place
    for line in observed:
        return derived(data.bounded(int(words(line)[1]), line.place), "num-slaves", line.place)
    known = max(len(view.replicas) for view in views)
    count = len(instances.replicas)
    enclosed = voters.is_enclosed(views[0], instances)
    alone = enclosed and is_local(views[0].address[0])
    deployed = bool(instances.masters) and all(node.count or alone for node in instances.nodes)
    if known and known >= count and not (deployed and count):
        return derived(data.bounded(known, place), "the replicas that the sentinels know", place)
    scaled = any(node.image and not node.count for node in instances.replicas)
    if count and (deployed or (count > min(1, required) and not scaled)):
        return derived(
            count, "the instances that replicate the master", instances.replicas[0].place
        )
    numbers = (data.bounded(required, place), required + 1)
    why = "the files do not give the number of replicas"
    if deployed and len(instances.masters) > 1:
        numbers = (0, len(instances.masters) - 1)
        why = "no instance has replicaof, but the command may be given at run time"
    elif deployed and (len(views) > 1 or enclosed):
        return derived(0, "no instance replicates the master", instances.masters[0].place)
    elif not required:
        return assumed(max(1, len(instances.masters) - 1), "the master has a replica")
    return Choice("replicas", {n: str(n) for n in numbers}, why, "--set replicas=...", "replica")


def _obstacles(
    views: Sequence[MasterView], nodes: Sequence[Node], instances: Instances
) -> dict[str, Value]:
    """Return the parameters for rejected passwords and renamed commands."""
    found = {}
    master, *replicas = nodes
    if master not in replicas:
        links = [access.replication_denied(master, replicas[0])]
        links += [access.replication_denied(replica, master) for replica in replicas]
        if any(links):
            found["can_replicate"] = data.permitted(links)

    def denied(view: MasterView, node: Node) -> Setting | None:
        # Command output does not show credentials.
        if view.node.fragment:
            return None
        return access.denied(
            node, view.option("auth-user"), view.option("auth-pass"), acl.MONITORING
        )

    files = [view for view in views if not view.node.fragment] or views
    admitted = [view for view in files if not denied(view, master)]
    if admitted and (locked_out := [view for view in files if view not in admitted]):
        found["isolated"] = derived(len(locked_out), "sentinel auth-pass", locked_out[0].line.place)

    def rejection(node: Node) -> Setting | None:
        lines = (
            denied(v, node) or access.renamed(node, v.options("rename-command")) for v in admitted
        )
        return next(filter(None, lines), None) if admitted else denied(files[0], master)

    if instances.nodes and any(rejections := [rejection(node) for node in nodes]):
        found["accepts_commands"] = data.permitted(rejections)
    return found


def _placement(views: Sequence[MasterView], nodes: Sequence[Node]) -> dict[str, Value]:
    """Return the hosts to which the deployment pins nodes, or else those that sentinels recorded."""
    sentinels = [view.node.workload.host for view in views]
    instances = [node.workload.host for node in dict.fromkeys(nodes)]
    if not any(sentinels + instances):
        known = {address for view in views for address in view.known("known-sentinel")}
        for node in (view.node for view in views):
            port = text_of(node, "sentinel announce-port") or text_of(node, "port", "26379")
            if (host := text_of(node, "sentinel announce-ip")) and not node.image:
                known.add((host, port))
        sentinels = [host for host, _ in sorted(known)]
        instances = [host for host, _ in (views[0].address, *sorted(views[0].replicas))]
    hosts = {
        f"{kind}{number}": host
        for kind, names in (("sentinel", sentinels), ("redis", instances))
        for number, host in enumerate(names, 1)
        if not (is_local(host) or is_placeholder(host))
    }
    return data.placement(hosts, views[0].line.place)
