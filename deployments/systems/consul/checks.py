"""Turns the servers of a datacenter into the parameters of the model."""

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress

from attrs import evolve

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.conclusions import Choice
from splitbrain.configuration.container import MAX_REPLICAS
from splitbrain.configuration.diagnostics import Diagnostic, InputError, UnknownValueError
from splitbrain.configuration.health import Health, facts_of, of_majority
from splitbrain.configuration.images import split_reference
from splitbrain.configuration.observations import Down
from splitbrain.configuration.rules.assumptions import NO_KNOWN_EFFECT, SEARCHED
from splitbrain.configuration.rules.quorum import (
    Member,
    is_local,
    parse_address,
    shared_hosts,
    voter_warnings,
)
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.schema import Value, assumed, derived
from splitbrain.configuration.settings import Guess, Platform, Setting
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.configuration.versions import release_of
from splitbrain.models.consul.bootstrap import format_expectations
from splitbrain.models.systems.consul import bitnami
from splitbrain.models.systems.consul.advice import EPHEMERAL, LEAVES, LEFT_ON, PROMOTED
from splitbrain.models.systems.consul.empty_mounts import guessed_empty
from splitbrain.models.systems.consul.files import is_server
from splitbrain.models.systems.consul.inputs import JOIN
from splitbrain.models.systems.consul.joining import are_joined, finds_own_replicas
from splitbrain.models.systems.consul.launch import OFFICIAL
from splitbrain.models.systems.consul.output import MEMBERS, PEERS, name_of
from splitbrain.models.systems.consul.servers import (
    enabled,
    expectation,
    joins,
    literal,
    membership,
    own_address,
    servers_of,
    storage,
    unmatched_joins,
)
from splitbrain.models.systems.consul.settings import (
    ADDRESSES,
    CLEANUP,
    EXPECT,
    JOINS,
    MIN_QUORUM,
    SCHEMA,
)

_JOINED = Choice(
    "joined",
    {True: "servers joined by consul join", False: "servers never joined"},
    "the files do not show that retry_join connects all servers",
    "--set joined=true",
)


def checks(cluster: Cluster, given: Values) -> list[CheckSpec]:
    """Return the check of a datacenter; none for client agents."""
    servers = servers_of(cluster)
    replicas = [node for node in servers if enabled(node, "read_replica")]
    edition = _edition(replicas, given)
    promoted = [] if edition.value else replicas
    voters = [*(node for node in servers if not enabled(node, "read_replica")), *promoted]
    live = _live_voters(cluster)
    if not (servers or live):
        return []
    _require_one_datacenter(servers)
    size = _size(cluster, voters, live, given)
    members = live or [Member(node.workload.host, "", node.place) for node in voters]
    if len(members) != size.value:
        members = [Member("", "", size.place or cluster.place)] * size.value
    parameters = {"nodes": size, **_placement(members)}
    if voters:
        parameters |= _parameters(_padded(voters, size.value)) | _behaviour(voters)
    elif version := cluster.version:
        disabled = SCHEMA.value(cluster.nodes[0], "raft_prevote_disabled", release_of(version.text))
        parameters["pre_vote"] = derived(
            not disabled.value, f"Consul {version.text}", version.place
        )
    if replicas:
        parameters["enterprise"] = edition
    if promoted and len(promoted) < len(voters) == size.value:
        parameters["late_voters"] = derived(len(promoted), "read replicas", promoted[0].place)
    if live:
        parameters["formed"] = derived(True, "the cluster lists its peers", live[0].location)
        parameters.setdefault(EXPECT, assumed("0", "default settings and persistent storage"))
    for node in cluster.replies:
        # The files set these only at the first bootstrap.
        names = node.document.settings
        parameters |= {name.partition(".")[2]: SCHEMA.value(node, name) for name in names}
    spec = CheckSpec("consul", cluster.place, parameters, health=_health(cluster, size.value))
    if size.value == 1 and (live or given.get(EXPECT, parameters[EXPECT].value) in ("1", "all")):
        return [evolve(spec, single="a single server: it has no failover and no replica")]
    _require_modelled_leaves(cluster, spec)
    if not live:
        _require_stated_bootstrap(cluster, voters, size.value)
    counted = len(voters) == size.value > 1 and all(node.count for node in voters)
    by_command = any(node.fragment == JOIN for node in cluster.nodes)
    apart = not (live or by_command or are_joined(servers, size.value))
    named_voters = voters if counted else ()
    return [
        evolve(
            spec,
            unspecified=(_JOINED,) if apart else (),
            assumptions=(
                *_assumptions(cluster, servers, voters, size.value, by_command),
                *(v.origin.text for v in (size, edition) if isinstance(v.origin.text, Guess)),
                *_autopilot_assumption(cluster, voters),
            ),
            diagnostics=(
                *voter_warnings(members, "servers"),
                *_server_restarts_empty(spec, given),
                *map(_promotion_warning, promoted[:1]),
                *_latent_risks(spec, voters, given),
            ),
            hosts=tuple(
                literal(node, "node_name") or node.workload.hostname or node.workload.name
                for node in named_voters
            ),
        )
    ]


def evident_size(cluster: Cluster) -> int | None:
    """Count the servers, unless some may be clients or the deployment may have more."""
    agents = cluster.servers
    if not cluster.size:
        return None
    if not all(is_server(node.document) for node in agents):
        # The replicas of one workload have one role.
        alike = len({(node.place, node.workload.name) for node in agents}) == 1
        return cluster.size if alike and len(agents) > 1 else None
    with suppress(InputError):
        # A server whose start is unknown may be missing from the count.
        enough = cluster.size >= max(expectation(node).value for node in agents)
        return cluster.size if enough and _is_complete(agents) else None
    return cluster.size if len(agents) > 1 else None


def _edition(replicas: Sequence[Node], given: Values) -> Value:
    """Return whether the read replicas run Consul Enterprise. Otherwise they become voters."""
    if "enterprise" in given or not replicas:
        return derived(given.get("enterprise", True), "--set")
    for node in replicas:
        image = node.process.image if node.process else None
        if SCHEMA.find(node, "license_path") or (
            image and re.search(r"-enterprise|[-+]ent\b", image.text)
        ):
            return derived(True, "an Enterprise image or license", node.place)
        name = split_reference(image.text)[0] if image and not image.missing else ""
        if image and (OFFICIAL.matches(name) or bitnami.IMAGE.matches(name)):
            return derived(False, "the image has the community edition", image.place)
    text = "read replicas run Consul Enterprise; state the edition with --set enterprise=BOOL"
    return assumed(True, Guess(text, "image/enterprise"))


def _promotion_warning(node: Node) -> Diagnostic:
    message = "only Consul Enterprise has non-voting servers: autopilot makes this one a voter"
    place = SCHEMA.value(node, "read_replica").place or node.place
    return Diagnostic(
        PROMOTED, "warning", place, message, "Remove the server, or count it as a voter."
    )


def _autopilot_assumption(cluster: Cluster, voters: Sequence[Node]) -> Iterator[str]:
    shown = {name for node in cluster.replies for name in node.document.settings}
    if any(SCHEMA.find(node, name) for node in voters for name in {CLEANUP, MIN_QUORUM} - shown):
        yield (
            "the files had these autopilot settings at the first bootstrap; later, only"
            " `consul operator autopilot set-config` changes them, and `get-config` shows them"
        )


def _live_voters(cluster: Cluster) -> list[Member]:
    return [Member(*parse_address(peer.name), peer.place) for peer in _listed_voters(cluster)]


def _listed_voters(cluster: Cluster) -> list[Setting]:
    lists = [node for node in cluster.nodes if node.fragment == PEERS]
    lists = lists or [node for node in cluster.nodes if node.fragment == MEMBERS]
    peers = lists[0].document.settings if lists else {}
    for other in lists:
        if other.document.settings.keys() != peers.keys():
            raise InputError(other.place, f"these voters differ from those at {lists[0].place}")
    return [*peers.values()]


def _health(cluster: Cluster, size: int) -> Health:
    """A server that is down counts only while it is a voter."""
    voters = {name_of(str(peer.value), peer.name) for peer in _listed_voters(cluster)}
    facts = [f for f in facts_of(cluster) if not isinstance(f, Down) or f.name in voters]
    return of_majority(facts, size)


def _require_one_datacenter(servers: Sequence[Node]) -> None:
    names = {name: node for node in servers if (name := membership(node).cluster)}
    if len(names) > 1:
        message = (
            f"these servers are in the datacenters {', '.join(names)}, and cannot join each other"
        )
        raise InputError(
            [*names.values()][1].place,
            message,
            "Give them one datacenter, or check each on its own.",
        )


def _require_stated_bootstrap(cluster: Cluster, voters: Sequence[Node], size: int) -> None:
    """Unread files or flags may add the missing servers or bootstrap."""
    expects = [expectation(node).value for node in voters]
    if any(0 < expect <= size for expect in expects):
        return
    for node in cluster.nodes:
        for guess in guessed_empty(node):
            message = f"the servers cannot bootstrap if {guess}"
            raise UnknownValueError(node.place, message, "Add it to the checked folder.")
        if node.workload.machine and not (node.process or node.fragment or any(expects)):
            message = "no file sets bootstrap_expect, and the agent's command was not found"
            raise UnknownValueError(node.place, message, "Add its unit to the checked folder.")


def _require_modelled_leaves(cluster: Cluster, spec: CheckSpec) -> None:
    """Before 0.8, followers apply a change of members at commit. Only a leave makes one in a fault."""
    leaves = spec.parameters.get("leave_on_terminate")
    version = cluster.version
    if version and release_of(version.text) < (0, 8) and (not leaves or leaves.value):
        message = f"Consul {version.text} changes membership by rules that are not modelled"
        raise UnknownValueError(version.place, message)


def _size(cluster: Cluster, voters: Sequence[Node], live: Sequence[Member], given: Values) -> Value:
    """Count the voters. Only a deployment that contains all its join targets is complete."""
    if not (voters or live):
        raise UnknownValueError(cluster.place, "these are read replicas; the voters are not here")
    if "nodes" in given:
        size = derived(given["nodes"], "--nodes")
    elif live:
        joining = (_listed(node) for node in voters if expectation(node).value == 1)
        if (known := max([len(voters), *joining])) > len(live):
            message = f"{len(live)} of the {known} servers in the files are voters"
            raise InputError(live[0].location, f"{message}; the others may be a separate cluster")
        size = derived(len(live), "voters among the Raft peers", live[0].location)
    elif _is_complete(voters):
        size = derived(len(voters), "servers in the deployment", voters[0].place)
    else:
        size = _inferred_size(voters)
    if not 0 < size.value <= MAX_REPLICAS:
        raise InputError(size.place or cluster.place, f"expected 1 to {MAX_REPLICAS} servers")
    return size


def _is_complete(voters: Sequence[Node]) -> bool:
    if not all(node.count for node in voters):
        # A development agent, or an image in bootstrap mode, is alone if it joins nothing.
        image = voters[0].workload.platform is Platform.DOCKERFILE
        image |= _is_unique(voters[0])
        return (
            len(voters) == 1
            and (enabled(voters[0], "-dev") or (image and expectation(voters[0]).value == 1))
            and not joins(voters[0])
            and not voters[0].workload.replicas
        )
    platforms = {node.workload.platform for node in voters}
    alone = len(voters) == 1
    # A module or stack of one server may be called for each of several.
    if platforms == {Platform.VAGRANT} or (
        platforms in ({Platform.TERRAFORM}, {Platform.CLOUDFORMATION})
        and not (alone and expectation(voters[0]).value != 1)
    ):
        return True
    if not alone and any(_is_per_host(node, voters) for node in voters):
        return False
    outside = {host for host in unmatched_joins(voters) if not is_local(host)}
    if len(voters) > 1:
        return len(outside) <= len(voters) or len({node.place for node in voters}) == 1
    if expectation(voters[0]).value == 1:
        outside = {host for host in outside if not finds_own_replicas(host, voters[0])}
    # The first server of several hosts needs no join, so bootstrap_expect gives the size.
    first = not (joins(voters[0]) or expectation(voters[0]).value == 1 or _is_enclosed(voters[0]))
    return not (outside or first)


def _is_enclosed(node: Node) -> bool:
    """Whether a Compose service publishes neither Raft nor gossip, so that no other host joins it."""
    ports = node.workload.published
    settings = node.document.settings
    if ports is None or node.workload.platform is Platform.DOCKER:
        return False
    moved = settings.keys() & {"ports.server", "ports.serf_lan", *ADDRESSES}
    return not (moved or {inner for _, inner in ports} & {"8300", "8301"})


def _is_unique(node: Node) -> bool:
    """Whether a fixed port allows one such container on a host, and no other host can join it."""
    ports = node.workload.published or ()
    closed = {inner for _, inner in ports}.isdisjoint(("8300", "8301"))
    moved = node.document.settings.keys() & {"ports.server", "ports.serf_lan"}
    fixed = any(outer.isdecimal() for outer, _ in ports)
    return closed and not moved and fixed and node.workload.default_bridge


def _is_per_host(node: Node, voters: Sequence[Node]) -> bool:
    """Whether a script starts one container and is told whom to join, as on any number of hosts."""
    lone = sum(other.place.file == node.place.file for other in voters) == 1
    told = any(setting.missing for setting in map(node.document.settings.get, JOINS) if setting)
    return lone and told and node.workload.platform is Platform.DOCKER


def _inferred_size(voters: Sequence[Node]) -> Value:
    expect = max(map(expectation, voters), key=lambda value: value.value)
    listed = max(map(_listed, voters))
    size = max(len(voters), listed, expect.value)
    outside = any(not is_local(host) for host in unmatched_joins(voters))
    # Like a settings file, an image that expects several servers is for that many.
    built = expect.value > 1 and all(n.workload.platform is Platform.DOCKERFILE for n in voters)
    scaled = not built and any(n.contained and not n.count for n in voters)
    # A named server in bootstrap mode says nothing about the others.
    first_only = size > len(voters) == expect.value == 1 and membership(voters[0]).name
    # Any number of hosts may share the command that joins a server in bootstrap mode.
    shared = any(
        (not node.count or _is_per_host(node, voters))
        and not (expectation(node).value == 1 or membership(node).name)
        for node in voters
    )
    scaled |= shared and listed < 2 and any(expectation(node).value == 1 for node in voters)
    if scaled or not expect.value or (size == 1 and outside) or first_only:
        problem = "the files do not show how many servers there are"
        if not expect.value or first_only:
            problem += ", or which one bootstraps"
        fix = "Add the output of consul operator raft list-peers, or use check consul --nodes N."
        raise UnknownValueError(expect.place or voters[0].place, problem, fix)
    nameless = not any(node.count or membership(node).name for node in voters)
    if nameless and size == listed == 2 and expect.value == 1:
        guess = Guess("a join list names only the other servers, so 3 run", "members/lists-others")
        return evolve(assumed(3, guess), place=voters[0].place)
    if size > max(len(voters), listed):
        return evolve(assumed(size, f"{size} servers run, as {EXPECT} says"), place=expect.place)
    return derived(size, "servers in the files and their join lists", voters[0].place)


def _listed(node: Node) -> int:
    """Count a server's join list, and the server itself if a list of IP addresses lacks it."""
    hosts = {host for host in joins(node) if not is_local(host)}
    if node.workload.hostname and not node.process:
        return len(hosts | {node.workload.hostname})
    own = {own_address(node)}
    numeric = all(host.replace(".", "").isdigit() and not is_local(host) for host in hosts | own)
    return len(hosts | own if numeric and len(hosts) > 1 else hosts)


def _padded(voters: Sequence[Node], size: int) -> list[Node]:
    """Servers without a file of their own are like one that is not in bootstrap mode, if any."""
    ordinary = min(voters, key=lambda node: expectation(node).value == 1)
    return [*voters, *[ordinary] * size][:size]


def _parameters(voters: Sequence[Node]) -> dict[str, Value]:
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


def _assumptions(
    cluster: Cluster, servers: Sequence[Node], voters: Sequence[Node], size: int, by_command: bool
) -> Iterator[str]:
    if 0 < len(voters) < size:
        yield "the servers that are not in the files have the same settings"
    if by_command or unmatched_joins(servers) or not all(node.count for node in voters):
        yield "the servers join each other"
    if not all(map(joins, servers)) and any(len(joins(node)) > 1 for node in servers):
        yield "a server without retry_join starts first: the others stop at their first success"
    if not any(node.workload.version for node in voters or cluster.nodes):
        yield "Consul 1.20 or later; for an older version, use --set pre_vote=false"
    if any(node.workload.version and node.workload.release < (0, 7) for node in voters):
        yield "servers are not stopped with SIGINT, on which they leave before Consul 0.7"
    if len(servers) > len(voters):
        yield "read replicas are left out of the search, because they do not vote"
    if any(storage(node).kind == "assumed" for node in voters):
        yield "data_dir survives a restart"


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
