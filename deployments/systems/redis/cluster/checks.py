"""Decides from the facts of a Redis Cluster on one check for each distinct kind of shard."""

from collections.abc import Iterator, Mapping, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.conclusions import Choice
from splitbrain.configuration.diagnostics import Diagnostic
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
from splitbrain.systems.redis import access, data
from splitbrain.systems.redis.cluster import wording
from splitbrain.systems.redis.cluster.facts import (
    ClusterLayout,
    RedisClusterFacts,
    read_facts,
)
from splitbrain.systems.redis.cluster.mentions import require_all_members
from splitbrain.systems.redis.cluster.topology import (
    ClusterMember,
    ClusterShape,
    cluster_is_unsettled,
    members,
)
from splitbrain.systems.redis.settings import (
    MASTERS,
    SCHEMA,
    named,
    release,
)

_NO_FAILOVER = "cluster-replica-no-failover"
_SHARED = (
    "cluster-replica-validity-factor",
    "cluster-require-full-coverage",
    "cluster-allow-reads-when-down",
)


def checks(nodes: Sequence[Node], given: Values) -> Iterator[CheckSpec]:
    """Yield the checks of all clusters that these nodes form."""
    facts = read_facts(nodes)
    # The only input is nodes.conf, or the output of CLUSTER NODES.
    if not facts.has_settings:
        _require_settings(facts, given)
        facts = evolve(facts, shapes=[wording.assuming_defaults(shape) for shape in facts.shapes])
    if not given and facts.is_single:
        yield CheckSpec("redis-cluster", facts.servers[0].place, single=wording.SINGLE_NODE)
        return
    if not _is_resized(given):
        _require_members(facts)
    if facts.shapes:
        yield from _distinct_checks(facts, given)
    else:
        for layout in facts.layouts():
            yield from _cluster(layout, given)


def _is_resized(given: Values) -> bool:
    return "nodes" in given or "replicas" in given


def _require_settings(facts: RedisClusterFacts, given: Values) -> None:
    """Raise UnknownValueError if a list of members does not suffice for a verdict."""
    if "appendonly" in given or "save" in given:
        return
    # With fewer than three masters, no settings let a replica take over.
    if facts.has_too_few_masters and not _is_resized(given):
        return
    raise wording.members_without_settings(facts.nodes[0].place)


def _require_members(facts: RedisClusterFacts) -> None:
    """Raise UnknownValueError if a cluster's size comes from servers that may not all form it."""
    servers = facts.servers
    if not all(node.count for node in servers):
        return
    for shape in facts.shapes or [ClusterShape(servers[0], servers[0].place, replicas=1)]:
        if not (shape.shards or named(shape.source, MASTERS)):
            require_all_members(facts.nodes, len(servers), shape.replicas or 0)


def _distinct_checks(facts: RedisClusterFacts, given: Values) -> list[CheckSpec]:
    """Several commands may create the same cluster, each with other names for its members."""
    distinct: dict[str, list[CheckSpec]] = {}
    for index, layout in enumerate(facts.layouts()):
        shape = layout.shape
        specs = list(_cluster(layout, given))
        values = [sorted((n, v.value) for n, v in spec.parameters.items()) for spec in specs]
        separate = members(shape.source) or (shape.shards and len(facts.servers) != specs[0].size)
        distinct.setdefault(repr(index if separate else values), specs)
    return [spec for specs in distinct.values() for spec in specs]


def _cluster(layout: ClusterLayout, given: Values) -> Iterator[CheckSpec]:
    shape = layout.shape
    servers = layout.servers
    known = layout.identified
    sizes, choices = _sizes(layout)
    base = CheckSpec(
        "redis-cluster",
        next(iter(known.values()), servers[0]).place,
        sizes,
        choices,
        size=_total(shape, sizes, given),
        assumptions=(
            *shape.assumptions,
            *_guesses(layout, sizes, given),
            *access.assumptions(servers),
        ),
    )
    spare = layout.spare_servers
    kinds: dict[object, CheckSpec] = {}
    for shard in sorted(shape.shards, key=len) or [()]:
        candidates = [[known[m]] if m in known else spare for m in shard] or [spare, spare]
        spec = _with_settings(base, _possible_values(shape, shard, candidates, given))
        if shard:
            spec = _with_members(spec, shape, shard, known)
        spec = evolve(spec, unspecified=tuple(c for c in spec.unspecified if c.knob not in given))
        values = {name: value.value for name, value in spec.parameters.items()}
        if placement := values.get("placement"):
            values["placement"] = sorted(map(_host_kind, placement.split(",")))
        kinds.setdefault(repr((values, spec.unspecified)), spec)
    for number, spec in enumerate(kinds.values()):
        subject = f"shard of {spec.hosts[0]}" if len(kinds) > 1 else ""
        warnings = () if number else tuple(_warnings(shape, spec, servers))
        yield evolve(spec, subject=subject, diagnostics=warnings)


def _guesses(layout: ClusterLayout, sizes: dict[str, Value], given: Values) -> Iterator[Guess]:
    shape = layout.shape
    are_replicas_assumed = sizes["replicas"].origin.kind == "assumed" and not shape.shards
    # Only six nodes, the documented minimum, imply one replica for each master.
    is_usual_size = "nodes" in sizes and len(layout.servers) == 6
    if are_replicas_assumed and not is_usual_size and "replicas" not in given:
        yield wording.ONE_REPLICA
    # A script may start fewer nodes than its own command needs to create the cluster.
    is_size_open = "nodes" not in sizes and "nodes" not in given
    if layout.is_started_by_creator and shape.replicas is not None and is_size_open:
        yield wording.more_nodes(len(layout.servers))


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


def _sizes(layout: ClusterLayout) -> tuple[dict[str, Value], tuple[Choice, ...]]:
    shape = layout.shape
    count = layout.node_count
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
        return found, (wording.ANY_MASTERS,)
    return found, ()


def _with_settings(spec: CheckSpec, options: Mapping[str, Sequence[Value]]) -> CheckSpec:
    """Add a shard's settings. If a parameter may have several values, each is checked."""
    found = dict(spec.parameters)
    choices = list(spec.unspecified)
    for name, values in options.items():
        if len({value.value for value in values}) == 1:
            found[name] = values[0]
        else:
            choices.append(wording.nodes_differ(name, values, spec.place))
    return evolve(spec, parameters=found, unspecified=tuple(choices))


def _possible_values(
    shape: ClusterShape,
    shard: Sequence[ClusterMember],
    candidates: Sequence[Sequence[Node]],
    given: Values,
) -> dict[str, list[Value]]:
    """Return the values of each parameter, if each member may be any of its `candidates`."""
    variants = [
        _parameters(shape, shard, [nodes[at % len(nodes)] for nodes in candidates], given)
        for at in range(max(map(len, candidates)))
    ]
    pool = list(dict.fromkeys(node for nodes in candidates for node in nodes))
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
        denials = (access.replication_denied(replica, pool[0]) for replica in pool)
        if line := next(filter(None, denials), None):
            options.setdefault("can_replicate", [derived("yes", "")]).append(data.permitted([line]))
    return options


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
    known: Mapping[ClusterMember, Node],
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
    found |= data.placement(hosts, master.place, shared=shared)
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
