"""Decides from the facts of a datacenter on the parameters of the model `consul`."""

from collections.abc import Iterator, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.rules.assumptions import NO_KNOWN_EFFECT, SEARCHED
from splitbrain.configuration.rules.quorum import Member, shared_hosts, voter_warnings
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.schema import Value, assumed, derived
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.models.consul.bootstrap import format_expectations
from splitbrain.spec.releases import release_of
from splitbrain.systems.consul import wording
from splitbrain.systems.consul.advice import EPHEMERAL, LEAVES, LEFT_ON, PROMOTED
from splitbrain.systems.consul.empty_mounts import guessed_empty
from splitbrain.systems.consul.facts import ConsulFacts, read_facts
from splitbrain.systems.consul.joining import are_joined
from splitbrain.systems.consul.servers import (
    expectation,
    is_in_bootstrap_mode,
    literal,
    storage,
)
from splitbrain.systems.consul.settings import CLEANUP, EXPECT, MIN_QUORUM, SCHEMA
from splitbrain.systems.consul.sizing import count_voters


def checks(cluster: Cluster, given: Values) -> list[CheckSpec]:
    """Return the check of a datacenter; none for client agents."""
    facts = read_facts(cluster, given)
    if facts is None:
        return []
    size = count_voters(facts, given)
    members = _members(facts, size)
    parameters = {"nodes": size, **_placement(members), **_parameters(facts, size.value)}
    spec = CheckSpec("consul", cluster.place, parameters, health=facts.health(size.value))
    is_running = bool(facts.live_voters)
    starts_alone = given.get(EXPECT, parameters[EXPECT].value) in ("1", "all")
    if size.value == 1 and (is_running or starts_alone):
        return [evolve(spec, single=wording.SINGLE_SERVER)]
    _require_modelled_leaves(cluster, spec)
    if not is_running:
        _require_stated_bootstrap(facts, size.value)
    is_joined = is_running or facts.has_join_command or are_joined(facts.servers, size.value)
    spec = evolve(
        spec,
        unspecified=() if is_joined else (wording.ANY_JOINED,),
        assumptions=tuple(wording.assumptions(facts, size)),
        diagnostics=(
            *voter_warnings(members, "servers"),
            *_server_restarts_empty(spec, given),
            *map(_promotion_warning, facts.promoted[:1]),
            *_latent_risks(spec, facts.voters, given),
        ),
        hosts=_names(facts, size.value),
    )
    return [spec]


def _members(facts: ConsulFacts, size: Value) -> Sequence[Member]:
    """Return each voter. Their hosts are known only if the input shows exactly that many."""
    members = facts.live_voters or [Member(n.workload.host, "", n.place) for n in facts.voters]
    if len(members) == size.value:
        return members
    return [Member("", "", size.place or facts.cluster.place) for _ in range(size.value)]


def _names(facts: ConsulFacts, size: int) -> tuple[str, ...]:
    """Return the names of the voters, if there are several and the files deploy each."""
    if size == 1 or size != len(facts.voters) or not facts.are_voters_deployed:
        return ()
    return tuple(
        literal(node, "node_name") or node.workload.hostname or node.workload.name
        for node in facts.voters
    )


def _require_stated_bootstrap(facts: ConsulFacts, size: int) -> None:
    """Unread files or flags may add the missing servers or bootstrap."""
    expects = [expectation(node).value for node in facts.voters]
    if any(0 < expect <= size for expect in expects):
        return
    for node in facts.cluster.nodes:
        for guess in guessed_empty(node):
            raise wording.guess_prevents_bootstrap(node, guess)
        if node.workload.machine and not (node.process or node.fragment or any(expects)):
            raise wording.absent_command(node)


def _require_modelled_leaves(cluster: Cluster, spec: CheckSpec) -> None:
    """Before 0.8, followers apply a change of members at commit. Only a leave makes one in a fault."""
    leaves = spec.parameters.get("leave_on_terminate")
    version = cluster.version
    if version and release_of(version.text) < (0, 8) and (not leaves or leaves.value):
        raise wording.unmodelled_leaves(version)


def _parameters(facts: ConsulFacts, size: int) -> dict[str, Value]:
    """Return the parameters from the files, overridden by those from the pasted output."""
    cluster = facts.cluster
    voters = facts.voters
    promoted = facts.promoted
    parameters: dict[str, Value] = {}
    if voters:
        parameters |= _per_server(_padded(voters, size)) | _behaviour(voters)
    elif version := cluster.version:
        disabled = SCHEMA.value(cluster.nodes[0], "raft_prevote_disabled", release_of(version.text))
        parameters["pre_vote"] = derived(
            not disabled.value, f"Consul {version.text}", version.place
        )
    if facts.replicas:
        parameters["enterprise"] = facts.enterprise or assumed(True, wording.RUNS_ENTERPRISE)
    if promoted and len(promoted) < len(voters) == size:
        parameters["late_voters"] = derived(len(promoted), "read replicas", promoted[0].place)
    if live := facts.live_voters:
        parameters["formed"] = derived(True, "the cluster lists its peers", live[0].location)
        parameters.setdefault(EXPECT, assumed("0", wording.DEFAULT_SETTINGS))
    for node in cluster.replies:
        # The files set these only at the first bootstrap.
        names = node.document.settings
        parameters |= {name.partition(".")[2]: SCHEMA.value(node, name) for name in names}
    return parameters


def _padded(voters: Sequence[Node], size: int) -> list[Node]:
    """Servers without a file of their own are like one that is not in bootstrap mode, if any."""
    ordinary = min(voters, key=is_in_bootstrap_mode)
    return [*voters, *[ordinary] * size][:size]


def _per_server(voters: Sequence[Node]) -> dict[str, Value]:
    expects = [expectation(node) for node in voters]
    lowest = min(expects, key=lambda expect: (not expect.value, expect.value))
    parameters = {EXPECT: evolve(lowest, value=format_expectations((*(e.value for e in expects),)))}
    disks = {n: disk for n, disk in enumerate(map(storage, voters), 1) if disk.kind == "ephemeral"}
    if disks:
        first = disks[min(disks)]
        parameters["ephemeral"] = derived(",".join(map(str, disks)), first.description, first.place)
    return parameters


def _behaviour(voters: Sequence[Node]) -> dict[str, Value]:
    """If servers differ, take the value that allows the most behaviours."""

    def values(name: str, negated: bool = False) -> list[Value]:
        found = []
        for node in voters:
            value = SCHEMA.value(node, name, node.workload.release)
            found.append(evolve(value, value=not value.value) if negated else value)
        return sorted(found, key=lambda value: value.value)

    leaves = values("leave_on_terminate")[-1], values("skip_leave_on_interrupt", negated=True)[-1]
    return {
        **dict(_new_address(voters)),
        "pre_vote": values("raft_prevote_disabled", negated=True)[0],
        "cleanup_dead_servers": values(CLEANUP)[-1],
        "min_quorum": values(MIN_QUORUM)[0],
        "leave_on_terminate": max(leaves, key=lambda value: value.value),
    }


def _new_address(voters: Sequence[Node]) -> Iterator[tuple[str, Value]]:
    """A chart's pods, and others without the host's network, restart with a new address."""
    pods = (node.workload for node in voters if node.volume or node.workload.private_network)
    if old := [pod for pod in pods if pod.readiness and pod.release < (1, 9)]:
        yield "new_address", derived(True, "pods of Consul before 1.9", old[0].place)


def _placement(members: Sequence[Member]) -> dict[str, Value]:
    hosts = [member.host for member in members]
    if len({*hosts} - {""}) < 2:
        return {}
    most = max(shared_hosts(hosts).values(), key=len, default=(1,))
    place = members[most[0] - 1].location
    return {"voters_per_host": derived(len(most), "most voters on one host", place)}


def _promotion_warning(node: Node) -> Diagnostic:
    message = "only Consul Enterprise has non-voting servers: autopilot makes this one a voter"
    place = SCHEMA.value(node, "read_replica").place or node.place
    return Diagnostic(
        PROMOTED, "warning", place, message, "Remove the server, or count it as a voter."
    )


@rule(NO_KNOWN_EFFECT)
def _server_restarts_empty(spec: CheckSpec, given: Values) -> Iterator[Diagnostic]:
    """A restarted server has forgotten its log and its votes."""
    if "ephemeral" in spec.parameters and "ephemeral" not in given:
        message = "a server's data_dir does not survive a restart, so it forgets its log and votes"
        fix = "Put data_dir on a persistent volume."
        yield Diagnostic(EPHEMERAL, "warning", spec.location("ephemeral"), message, fix)


def _latent_risks(spec: CheckSpec, voters: Sequence[Node], given: Values) -> Iterator[Diagnostic]:
    """Warn about settings that cause outages with faults beyond the default scenarios."""
    yield from _bootstrap_mode_is_left_on(spec, given)
    yield from _stopped_servers_leave(spec, voters, given)


@rule(SEARCHED)
def _bootstrap_mode_is_left_on(spec: CheckSpec, given: Values) -> Iterator[Diagnostic]:
    """A server that has lost its data starts a second cluster."""
    expects = spec.parameters[EXPECT].value.split(",")
    if EXPECT not in given and expects.count("1") == 1 < len(expects):
        message = (
            "this server is in bootstrap mode, and starts a second cluster if it loses its data"
        )
        fix = f"Set {EXPECT} to the number of servers instead."
        yield Diagnostic(LEFT_ON, "warning", spec.location(EXPECT), message, fix)


@rule(SEARCHED)
def _stopped_servers_leave(
    spec: CheckSpec, voters: Sequence[Node], given: Values
) -> Iterator[Diagnostic]:
    """After several graceful stops, the remaining voters may have no quorum."""
    leaves = spec.parameters.get("leave_on_terminate")
    # The charts and preStop hooks make servers leave on purpose, and stop them one at a time.
    rolling = any(node.volume or (node.process and node.process.before_stop) for node in voters)
    if leaves and leaves.value and "leave_on_terminate" not in given and not rolling:
        message = (
            "a server that stops gracefully is removed from the voters; after several have stopped,"
            " the rest may have no quorum until an operator recovers it"
        )
        fix = "On servers, keep leave_on_terminate = false and skip_leave_on_interrupt = true."
        yield Diagnostic(LEAVES, "warning", spec.location("leave_on_terminate"), message, fix)
