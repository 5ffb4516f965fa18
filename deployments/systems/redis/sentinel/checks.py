"""Decides from the facts of each master on the parameters of the model `redis-sentinel`."""

from collections.abc import Iterator, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.conclusions import Choice
from splitbrain.configuration.observations import Fact
from splitbrain.configuration.rules.quorum import is_local
from splitbrain.configuration.schema import Value, assumed, derived
from splitbrain.configuration.settings import Setting
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.systems.redis import access, acl, data
from splitbrain.systems.redis.sentinel import voters, wording
from splitbrain.systems.redis.sentinel.advice import warnings
from splitbrain.systems.redis.sentinel.facts import SentinelFacts, read_facts
from splitbrain.systems.redis.sentinel.instances import Instances
from splitbrain.systems.redis.sentinel.monitors import MasterView
from splitbrain.systems.redis.settings import (
    RESTARTS_AS_REPLICA,
    is_placeholder,
    named,
    release,
    text_of,
    words,
)
from splitbrain.systems.redis.state import UNNAMED, sentinel_health, with_masters
from splitbrain.traces.characters import printable


def checks(nodes: Sequence[Node], given: Values, state: Sequence[Fact]) -> Iterator[CheckSpec]:
    """Yield a check for each monitored master. `state` is what pasted output shows about them."""
    for facts in read_facts(nodes, given):
        spec = _check(facts, given)
        values = {name: value.value for name, value in spec.parameters.items()}
        yield evolve(spec, health=sentinel_health(_own_state(facts, state), {**values, **given}))


def _own_state(facts: SentinelFacts, state: Sequence[Fact]) -> list[Fact]:
    """Leave out what concerns, or may concern, another master."""
    others = facts.other_masters
    foreign = {text for other in others for text in (other.name, ":".join(other.address), UNNAMED)}
    return [f for f in with_masters(state, several=bool(others)) if f.subject not in foreign]


def _check(facts: SentinelFacts, given: Values) -> CheckSpec:
    views = facts.views
    instances = facts.instances
    nodes = facts.data_nodes
    found = voters.quorums(views, given) | _instance_parameters(nodes, given)
    found |= voters.shared_ids(views) | voters.addresses(views, instances)
    found |= _obstacles(views, nodes, instances) | _placement(views, nodes)
    required = max(data.effective(node, "min-replicas-to-write", given).value for node in nodes)
    sizes = {
        "nodes": voters.size(facts, found["quorum"].value),
        "replicas": _replica_count(facts, required),
    }
    found = {name: size for name, size in sizes.items() if isinstance(size, Value)} | found
    running = given.get("nodes", found["nodes"].value if "nodes" in found else 0)
    if running:
        found |= voters.phantoms(views, facts.reports, running)
    return CheckSpec(
        "redis-sentinel",
        facts.place,
        found,
        tuple(s for name, s in sizes.items() if isinstance(s, Choice) and name not in given),
        name=printable(views[0].name),
        assumptions=wording.assumptions(facts),
        diagnostics=tuple(warnings(views, nodes, running, found["quorum"].value)),
    )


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


def _replica_count(facts: SentinelFacts, required: int) -> Value | Choice:
    """Return the number of replicas, or those that matter. `required` is min-replicas-to-write."""
    if (shown := _shown_replicas(facts, required)) is not None:
        return shown
    data.bounded(required, facts.place)
    masters = facts.masters
    if facts.are_instances_deployed:
        # The monitored service has `scale: 3` and no replicaof.
        if len(masters) > 1:
            return wording.replicas_at_run_time((0, len(masters) - 1))
        # A Compose project has only the services `master` and `sentinel`.
        if len(facts.views) > 1 or facts.is_enclosed(facts.views[0]):
            return derived(0, "no instance replicates the master", masters[0].place)
    if not required:
        return assumed(max(1, len(masters) - 1), "the master has a replica")
    return wording.any_replicas((required, required + 1))


def _shown_replicas(facts: SentinelFacts, required: int) -> Value | None:
    """Return the number of replicas from output, from the sentinels' records, or from the files."""
    if facts.reports:
        line = facts.reports[0]
        return derived(data.bounded(int(words(line)[1]), line.place), "num-slaves", line.place)
    replicas = facts.instances.replicas
    are_deployed = bool(replicas) and facts.are_instances_deployed
    known = max(len(view.replicas) for view in facts.views)
    if known and known >= len(replicas) and not are_deployed:
        count = data.bounded(known, facts.place)
        return derived(count, "the replicas that the sentinels know", facts.place)
    # One replica.conf may serve several hosts, which matters with min-replicas-to-write.
    are_enough = bool(replicas) and len(replicas) > min(1, required)
    if are_deployed or (are_enough and not facts.is_replica_scale_open):
        return derived(len(replicas), "the instances that replicate the master", replicas[0].place)
    return None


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
