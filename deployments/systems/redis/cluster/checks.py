"""Turns the nodes of a Redis Cluster into one check for each distinct kind of shard."""

import re
from collections.abc import Iterator, Sequence
from pathlib import PurePath

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.conclusions import Choice
from splitbrain.configuration.diagnostics import Diagnostic, UnknownValueError
from splitbrain.configuration.rules.assumptions import (
    BUGGY,
    NOT_A_QUESTION,
    SEARCHED,
)
from splitbrain.configuration.rules.quorum import is_local
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.schema import Value, assumed, derived
from splitbrain.configuration.settings import Guess, Setting
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.models.systems.redis import access, data
from splitbrain.models.systems.redis.cluster.mentions import require_all_members
from splitbrain.models.systems.redis.cluster.topology import (
    ClusterMember,
    ClusterShape,
    cluster_is_unsettled,
    members,
    topologies,
)
from splitbrain.models.systems.redis.command import make_node
from splitbrain.models.systems.redis.roles import at_address, master_of
from splitbrain.models.systems.redis.settings import (
    MASTERS,
    SCHEMA,
    named,
    rejected,
    release,
    text_of,
    validate,
)

_NO_FAILOVER = "cluster-replica-no-failover"
_SHARED = (
    "cluster-replica-validity-factor",
    "cluster-require-full-coverage",
    "cluster-allow-reads-when-down",
)


def cluster_checks(nodes: Sequence[Node], given: Values) -> Iterator[CheckSpec]:
    """Yield the checks of all clusters that these nodes form."""
    servers = [node for node in nodes if not node.fragment]
    for node in servers:
        _validate_server(node)
    shapes = topologies(nodes)
    if not servers:
        _require_settings(nodes[0], shapes, given)
        servers = [make_node(nodes[0].workload, ())]
        note = "settings that are not given have their defaults"
        shapes = [evolve(shape, assumptions=(*shape.assumptions, note)) for shape in shapes]
    if not (shapes or given) and len(servers) == 1 and _is_closed(servers[0]):
        sentence = "one node in cluster mode: no replica and no failover"
        yield CheckSpec("redis-cluster", servers[0].place, single=sentence)
        return
    if not _is_resized(given):
        _require_members(nodes, servers, shapes)
    if shapes:
        yield from _distinct_checks(nodes, servers, shapes, given)
    else:
        for group in _workloads(servers):
            yield from _cluster(ClusterShape(group[0], group[0].place), group, {}, given)


def _validate_server(node: Node) -> None:
    """Raise an error if the server would not start in cluster mode."""
    validate(node)
    SCHEMA.value(node, "cluster-enabled")
    if master_of(node):
        raise rejected(named(node, "replicaof", "slaveof")[-1], "not allowed in cluster mode")
    port = text_of(node, "port")
    if re.fullmatch(r"\d{5}", port) and int(port) > 55535 and not named(node, "cluster-port"):
        raise rejected(named(node, "port")[-1], "the bus port, 10000 higher, exceeds 65535")


def _is_resized(given: Values) -> bool:
    return "nodes" in given or "replicas" in given


def _require_settings(listing: Node, shapes: Sequence[ClusterShape], given: Values) -> None:
    """Raise UnknownValueError if a list of members does not suffice for a verdict."""
    if "appendonly" in given or "save" in given:
        return
    # With fewer than three masters, no settings let a replica take over.
    deficient = all(0 < len(s.shards) < 3 and min(map(len, s.shards)) > 1 for s in shapes)
    if shapes and deficient and not _is_resized(given):
        return
    message = "this lists the members of a cluster, but not their settings"
    fix = "Also give a redis.conf or the output of CONFIG GET '*', or use --set appendonly=..."
    raise UnknownValueError(listing.place, message, fix)


def _require_members(
    nodes: Sequence[Node], servers: Sequence[Node], shapes: Sequence[ClusterShape]
) -> None:
    """Raise UnknownValueError if a cluster's size comes from servers that may not all form it."""
    if not all(node.count for node in servers):
        return
    for shape in shapes or [ClusterShape(servers[0], servers[0].place, replicas=1)]:
        if not (shape.shards or named(shape.source, MASTERS)):
            require_all_members(nodes, len(servers), shape.replicas or 0)


def _distinct_checks(
    nodes: Sequence[Node], servers: Sequence[Node], shapes: Sequence[ClusterShape], given: Values
) -> list[CheckSpec]:
    """Several commands may create the same cluster, each with other names for its members."""
    distinct: dict[str, list[CheckSpec]] = {}
    for index, shape in enumerate(shapes):
        specs = list(_cluster(shape, servers, _identify(shape, nodes, servers), given))
        values = [sorted((n, v.value) for n, v in spec.parameters.items()) for spec in specs]
        separate = members(shape.source) or (shape.shards and len(servers) != specs[0].size)
        distinct.setdefault(repr(index if separate else values), specs)
    return [spec for specs in distinct.values() for spec in specs]


def _is_closed(node: Node) -> bool:
    """Whether a container's fixed port allows only one of it, and no peer can reach its bus."""
    published = node.workload.published
    port = text_of(node, "port", "6379")
    ports = {port, text_of(node, "tls-port")}
    return (
        bool(node.count and node.workload.private_network and published)
        and all(outer.isdecimal() and inner in ports for outer, inner in published or ())
        and not named(node, "cluster-announce-ip", "cluster-announce-hostname")
    )


def _workloads(servers: Sequence[Node]) -> list[Sequence[Node]]:
    """Separate workloads if each is large enough to be a cluster with replicas."""
    groups: dict[object, list[Node]] = {}
    for node in servers:
        groups.setdefault((node.place, node.workload.name), []).append(node)
    return [*groups.values()] if all(len(group) >= 6 for group in groups.values()) else [servers]


def _identify(
    shape: ClusterShape, nodes: Sequence[Node], servers: Sequence[Node]
) -> dict[ClusterMember, Node]:
    """Match members to settings, by address or by the nodes.conf in the same folder."""
    folders = {
        member.id: PurePath(node.place.file).parent
        for node in nodes
        for member in members(node)
        if "myself" in member.flags
    }
    found = {}
    for member in (member for shard in shape.shards for member in shard):
        beside = [n for n in servers if PurePath(n.place.file).parent == folders.get(member.id)]
        if len(matches := at_address(servers, member.address) or beside) == 1:
            found[member] = matches[0]
    return found


def _cluster(
    shape: ClusterShape, servers: Sequence[Node], known: dict[ClusterMember, Node], given: Values
) -> Iterator[CheckSpec]:
    sizes, choices = _sizes(shape, servers)
    base = CheckSpec(
        "redis-cluster",
        next(iter(known.values()), servers[0]).place,
        sizes,
        choices,
        size=_total(shape, sizes, given),
        assumptions=(
            *shape.assumptions,
            *_guessed_replicas(shape, sizes, servers, given),
            *_guessed_members(shape, sizes, servers, given),
            *access.assumptions(servers),
        ),
    )
    spare = [node for node in servers if node not in known.values()] or servers
    kinds: dict[object, CheckSpec] = {}
    for shard in sorted(shape.shards, key=len) or [()]:
        candidates = [[known[m]] if m in known else spare for m in shard] or [spare, spare]
        spec = _with_settings(base, shape, shard, candidates, given)
        if shard:
            spec = _with_members(spec, shape, shard, known)
        spec = evolve(spec, unspecified=tuple(c for c in spec.unspecified if c.knob not in given))
        values = {name: value.value for name, value in spec.parameters.items()}
        if layout := values.get("placement"):
            values["placement"] = sorted(map(_host_kind, layout.split(",")))
        kinds.setdefault(repr((values, spec.unspecified)), spec)
    for number, spec in enumerate(kinds.values()):
        subject = f"shard of {spec.hosts[0]}" if len(kinds) > 1 else ""
        warnings = () if number else tuple(_warnings(shape, spec, servers))
        yield evolve(spec, subject=subject, diagnostics=warnings)


def _guessed_replicas(
    shape: ClusterShape, sizes: dict[str, Value], servers: Sequence[Node], given: Values
) -> Iterator[Guess]:
    """Only six nodes, the documented minimum, imply one replica for each master."""
    unstated = sizes["replicas"].origin.kind == "assumed" and not shape.shards
    usual = "nodes" in sizes and len(servers) == 6
    if unstated and not usual and "replicas" not in given:
        yield Guess("each master has one replica", "members/one-replica")


def _guessed_members(
    shape: ClusterShape, sizes: dict[str, Value], servers: Sequence[Node], given: Values
) -> Iterator[Guess]:
    """A script may start fewer nodes than its own command needs to create the cluster."""
    own = all(n.count and n.workload.place.file == shape.place.file for n in servers)
    if own and shape.replicas is not None and "nodes" not in {*sizes, *given}:
        yield Guess(
            f"the cluster has more nodes than the {len(servers)} that are started here",
            "members/more-nodes",
        )


def _total(shape: ClusterShape, sizes: dict[str, Value], given: Values) -> int | str:
    """Return the number of masters and replicas together."""
    if shape.shards and not {"nodes", "replicas"} & set(given):
        return sum(map(len, shape.shards))
    values = {name: size.value for name, size in sizes.items()} | dict(given)
    total: int = values.get("nodes", 3) * (1 + values["replicas"])
    return total if "nodes" in values else f"{total} or more"


def _host_kind(host: str) -> list[str]:
    """The other masters are interchangeable, and so are replicas."""
    return sorted(name if name == "m1" else name[0] for name in host.split("+"))


def _sizes(
    shape: ClusterShape, servers: Sequence[Node]
) -> tuple[dict[str, Value], tuple[Choice, ...]]:
    one_each = len({text_of(node, "port") for node in servers}) == len(servers) >= 6
    count = len(servers) if one_each or all(node.count for node in servers) else 0
    found = {"replicas": assumed(1, "each master has a replica; nodes.conf would show it")}
    if shape.replicas is not None:
        found["replicas"] = derived(shape.replicas, shape.rule, shape.place)
    elif 3 <= count < 6:
        found["replicas"] = derived(
            0, f"{count} nodes are too few for 3 masters with replicas", shape.place
        )
    if shape.masters is not None:
        found["nodes"] = derived(shape.masters, shape.rule, shape.place)
    elif (masters := count // (found["replicas"].value + 1)) >= 3:
        found["nodes"] = assumed(masters, f"{masters} of the {count} nodes are masters")
    else:
        why = "only nodes.conf or the output of CLUSTER NODES gives the number of masters"
        return found, (Choice("nodes", {3: "3", 4: "4"}, why, "--nodes", "master"),)
    return found, ()


def _with_settings(
    spec: CheckSpec,
    shape: ClusterShape,
    shard: Sequence[ClusterMember],
    candidates: Sequence[Sequence[Node]],
    given: Values,
) -> CheckSpec:
    """Add a shard's settings. Each member has those of one of its `candidates`.

    If the candidates differ, the shard is checked with each of their values.
    """
    variants = [
        _parameters(shape, shard, [nodes[at % len(nodes)] for nodes in candidates], given)
        for at in range(max(map(len, candidates)))
    ]
    pool = list(dict.fromkeys(node for nodes in candidates for node in nodes))
    found = dict(spec.parameters)
    choices = list(spec.unspecified)
    unset = {"ephemeral": False, "can_replicate": "yes", "can_fail_over": "yes"}
    options = {
        name: [v.get(name) or derived(unset.get(name, ""), "") for v in variants]
        for variant in variants
        for name in variant
    }
    options |= {
        n.replace("-", "_"): [data.effective(node, n, given) for node in pool] for n in _SHARED
    }
    if len(variants) > 1:
        pairs = ((replica, master) for replica in pool for master in pool[:1])
        if line := next(filter(None, (access.replication_denied(*pair) for pair in pairs)), None):
            options.setdefault("can_replicate", [derived("yes", "")]).append(data.permitted([line]))
    for name, values in options.items():
        distinct = {value.value: str(value.value) for value in values}
        if len(distinct) == 1:
            found[name] = values[0]
        else:
            place = next((value.place for value in values if value.place), spec.place)
            why = f"the nodes differ ({place}), and the files do not show which value applies"
            choices.append(Choice(name, distinct, why, f"--set {name}=..."))
    return evolve(spec, parameters=found, unspecified=tuple(choices))


def _parameters(
    shape: ClusterShape, shard: Sequence[ClusterMember], nodes: Sequence[Node], given: Values
) -> dict[str, Value]:
    found = data.data_parameters(nodes, given)
    links = [access.replication_denied(nodes[0], nodes[-1])]
    links += [access.replication_denied(replica, nodes[0]) for replica in nodes[1:]]
    if any(links):
        found["can_replicate"] = data.permitted(links)
    if "cluster_replica_no_failover" not in given:
        barred = [
            SCHEMA.find(n, _NO_FAILOVER) if SCHEMA.value(n, _NO_FAILOVER).value else None
            for n in nodes
        ]
        # Members gossip this setting, so flags in their list identify the nodes that have it.
        if any("nofailover" in member.flags for member in members(shape.source)):
            flagged = [
                Setting(_NO_FAILOVER, "yes", m.place) if "nofailover" in m.flags else None
                for m in shard
            ]
            barred = [flag and (line or flag) for flag, line in zip(flagged, barred, strict=True)]
        if any(barred):
            found["can_fail_over"] = data.permitted(barred)
    return found


def _with_members(
    spec: CheckSpec,
    shape: ClusterShape,
    shard: Sequence[ClusterMember],
    known: dict[ClusterMember, Node],
) -> CheckSpec:
    """Add a shard's size, and the names and hosts of the processes."""
    master, *replicas = shard
    masters = [master, *(other[0] for other in shape.shards if other[0] is not master)]
    processes = {f"m{number}": member for number, member in enumerate(masters, 1)}
    processes |= {f"r{number}": member for number, member in enumerate(replicas, 1)}
    hosts = {
        name: (known[member].workload.host if member in known else "") or member.address[0]
        for name, member in processes.items()
    }
    found = {"replicas": derived(len(replicas), shape.rule, master.place)}
    everywhere = [member.address[0] for members in shape.shards for member in members]
    shared = 1 < len(set(everywhere)) < len(everywhere)
    found |= data.placement(hosts, master.place, shared)
    if not replicas and any(len(other) > 1 for other in shape.shards):
        found["others_replicated"] = derived(True, shape.rule, shape.place)
    names = tuple(member.name for member in processes.values())
    return evolve(spec, parameters={**spec.parameters, **found}, hosts=names)


def _warnings(
    shape: ClusterShape, spec: CheckSpec, servers: Sequence[Node]
) -> Iterator[Diagnostic]:
    yield from cluster_is_unsettled(shape)
    yield from _node_votes_twice(servers)
    yield from _all_nodes_share_host(shape)
    yield from _replaced_master_serves_reads(spec)


@rule(BUGGY)
def _node_votes_twice(servers: Sequence[Node]) -> Iterator[Diagnostic]:
    """An old release forgets its vote in a crash."""
    oldest = min(servers, key=release)
    if release(oldest) < (3, 2, 12) or (4,) <= release(oldest) < (4, 0, 9):
        message = (
            "this version can vote twice in an epoch after a crash (redis-cluster/vote-not-saved)"
        )
        yield Diagnostic(
            "redis/known-bug",
            "warning",
            oldest.place,
            message,
            "Upgrade to the latest patch of a maintained series.",
        )


@rule(SEARCHED)
def _all_nodes_share_host(shape: ClusterShape) -> Iterator[Diagnostic]:
    """The failure of one host stops the whole cluster."""
    hosts = [member.address[0] for shard in shape.shards for member in shard]
    if len(hosts) > 1 and (len(set(hosts)) == 1 or all(map(is_local, hosts))):
        message = f"all {len(hosts)} nodes run on the host {hosts[0]} and fail with it"
        yield Diagnostic(
            "quorum/shared-host", "warning", shape.place, message, "Use separate hosts."
        )


@rule(NOT_A_QUESTION)
def _replaced_master_serves_reads(spec: CheckSpec) -> Iterator[Diagnostic]:
    """Clients of a master that is cut off read old data."""
    reads = spec.parameters.get("cluster_allow_reads_when_down")
    if reads and reads.value and reads.place:
        message = "a master that is cut off and replaced keeps answering reads with old data"
        yield Diagnostic("redis/cluster-stale-reads", "warning", reads.place, message)
