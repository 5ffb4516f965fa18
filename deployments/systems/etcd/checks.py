"""From the servers of a cluster to the parameters of the model `etcd`."""

from collections.abc import Iterator, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.conclusions import Choice
from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.health import facts_of, of_majority
from splitbrain.configuration.rules.quorum import shared_hosts
from splitbrain.configuration.schema import Value, derived
from splitbrain.configuration.settings import Guess, Platform, Workload, require_variables
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.configuration.versions import EVER
from splitbrain.errors import UsageError
from splitbrain.models.etcd.layout import selected, selection
from splitbrain.models.systems.etcd import advice, releases, rollouts, roster
from splitbrain.models.systems.etcd.grouping import lacks_environment_file
from splitbrain.models.systems.etcd.kubeadm import STACKED
from splitbrain.models.systems.etcd.members import Server, read_server, validate
from splitbrain.models.systems.etcd.operators import REPLACED
from splitbrain.models.systems.etcd.output import ENDPOINT_STATUS
from splitbrain.models.systems.etcd.roster import Seat
from splitbrain.models.systems.etcd.settings import ENVIRONMENT_FILE, SCHEMA, joins

Parameters = Iterator[tuple[str, Value]]
_STATE = "initial-cluster-state"
_TOKEN = "initial-cluster-token"
_SINGLE = "one member: no replica and no failover"
_ANY_SIZE = Choice(
    "nodes",
    {size: str(size) for size in (2, 3, 4, 5)},
    "the members come from a discovery service",
    "--nodes",
    "member",
    "larger clusters behave like 4 or 5 members",
)
_ANY_CONTROL_PLANE = evolve(_ANY_SIZE, why="kubeadm runs a member on each control plane node")
_ANY_STATE = Choice(
    "existing", {"false": "false", "true": "true"}, f"{_STATE} is unresolved", "--set existing="
)


def checks(cluster: Cluster, given: Values) -> list[CheckSpec]:
    """Return the check of one cluster; nothing for v2 proxies."""
    nodes = [
        node
        for node in cluster.nodes
        if SCHEMA.value(node, "proxy").value not in ("on", "readonly")
    ]
    if not nodes:
        return []
    servers = [read_server(node) for node in nodes if not node.fragment]
    for server in servers:
        validate(server)
    output = roster.authority([read_server(node) for node in nodes if node.fragment], servers)
    discovered = not output and any(server.discovery for server in servers)
    if output:
        seats = roster.from_output(output, servers)
    else:
        seats = roster.from_discovery(servers) if discovered else roster.from_lists(servers)
    stacked = not output and servers[0].node.document.format == STACKED
    grows = stacked or (discovered and not _finds_own_pods(servers[0]))
    unsized = grows and len(seats) == 1 and "nodes" not in given
    size = given.get("nodes", len(seats))
    place = (output or seats[0].server).place()
    versions = releases.of(nodes)
    single = size == 1 and not unsized
    warnings = (*advice.warnings(seats, size, given), *releases.warnings(versions, single))
    count = {"nodes": derived(size, "the voting members", place)}
    health = of_majority(facts_of(cluster), size)
    if single:
        if not output and "nodes" not in given:
            _require_alone(seats[0].server)
        later = "" if output else " (members added later appear only in `etcdctl member list`)"
        spec = CheckSpec("etcd", place, count, single=_SINGLE + later, diagnostics=warnings)
        return [evolve(spec, health=health)]
    _require_supported(seats, given, size)
    exact = size == len(seats) and not unsized
    open_state = not all(seat.server.resolved(_STATE) for seat in seats)
    spec = CheckSpec(
        "etcd",
        place,
        {
            **({} if unsized else count),
            **dict(_switches(seats, given, exact, open_state)),
            **dict(_topology(seats) if exact else ()),
            **dict(releases.parameters(versions)),
            **dict(rollouts.stop_hook(nodes)),
            **({} if "pre_vote" in given else {"pre_vote": _pre_vote(seats, versions)}),
        },
        unspecified=((_ANY_CONTROL_PLANE if stacked else _ANY_SIZE,) if unsized else ())
        + ((_ANY_STATE,) if open_state else ()),
        assumptions=(*dict.fromkeys(_assumptions(seats, exact)), *releases.assumptions(versions)),
        diagnostics=warnings,
        hosts=tuple(seat.name for seat in seats) if exact else (),
        health=health,
    )
    return [spec]


def _finds_own_pods(server: Server) -> bool:
    """Whether its DNS domain is the Service of its own StatefulSet, whose size is known."""
    workload = server.node.workload
    domain = server.text("discovery-srv")
    named = f"{workload.hostname}.{domain}" in workload.aliases
    return bool(domain and named and workload.platform is Platform.KUBERNETES and server.node.count)


def _require_alone(server: Server) -> None:
    if server.resolved(_STATE) and joins(server.find(_STATE)):
        message = "this member joins an existing cluster, but lists no other member"
        raise UnknownValueError(server.place(_STATE), message, "Check `etcdctl member list`.")
    if lacks_environment_file(server.node) and not server.peers:
        message = "the unit's EnvironmentFile is not among the files, and may list other members"
        raise UnknownValueError(server.node.place, message, "Put it beside the unit.")
    replicas = server.node.workload.replicas
    if replicas and server.node.count is None:
        message = "the number of replicas is unknown, and each would form a cluster of its own"
        raise UnknownValueError(replicas.place, message)


def _require_supported(seats: Sequence[Seat], given: Values, size: int) -> None:
    for server in (seat.server for seat in seats):
        if SCHEMA.value(server.node, "disaster-recovery").value:
            raise UnknownValueError(
                server.place("disaster-recovery"),
                "with disaster recovery, a member that restarts without a healthy quorum replaces"
                " its data with the last snapshot; this can lose writes and is not modelled",
            )
    try:
        for text in (given.get("ephemeral", ""), *given.get("shared_hosts", "").split("/")):
            selected(text, size)
    except UsageError as error:
        raise InputError(seats[0].server.place(), f"--set: {error}") from None


def _pre_vote(seats: Sequence[Seat], versions: releases.Versions) -> Value:
    """PreVote only removes elections, so a mixed cluster is searched without it."""
    release = min(versions, default=EVER)
    values = (SCHEMA.value(seat.server.node, "pre-vote", release) for seat in seats)
    return min(values, key=lambda value: bool(value.value))


def _switch(server: Server, parameter: str) -> Value:
    if parameter == "existing":
        return evolve(SCHEMA.value(server.node, _STATE), value=joins(server.find(_STATE)))
    if parameter != "ephemeral":
        return SCHEMA.value(server.node, parameter.replace("_", "-"))
    if storage := server.ephemeral():
        return derived(True, f"data on {storage.description}", storage.place)
    return derived(False, "no data directory is on ephemeral storage")


def _switches(seats: Sequence[Seat], given: Values, exact: bool, open_state: bool) -> Parameters:
    if seats[0].server.node.document.format == REPLACED:
        yield "replaced", derived(True, "the operator never restarts a pod")
    for name in ("force_new_cluster", "unsafe_no_fsync", "ephemeral", "existing"):
        if name in given or (name == "existing" and open_state):
            continue
        values = [_switch(seat.server, name) for seat in seats]
        on = frozenset(number for number, value in enumerate(values, 1) if value.value)
        text = selection(on, len(seats)) if exact else str(bool(on)).lower()
        yield name, evolve(values[min(on, default=1) - 1], value=text)


def _topology(seats: Sequence[Seat]) -> Parameters:
    numbers = {seat.name: number for number, seat in enumerate(seats, 1)}
    identities = [seat.identity for seat in seats]
    if len({*identities}) > 1:
        _require_comparable(seats)
    if short := [seat for seat in seats if len(seat.listed) < len(seats)]:
        lists = (",".join(map(str, sorted(numbers[n] for n in seat.listed))) for seat in seats)
        rule = "each member's list, by position"
        yield "initial_cluster", derived("/".join(lists), rule, short[0].server.place())
    if len({(seat.listed, seat.identity) for seat in seats}) > len({seat.listed for seat in seats}):
        odd = min(seats, key=lambda seat: identities.count(seat.identity)).server
        place = odd.place(_TOKEN) if len({i[0] for i in identities}) > 1 else odd.place()
        tokens = "/".join(str(identities.index(identity) + 1) for identity in identities)
        yield "tokens", derived(tokens, "members with equal tokens and peer URLs", place)
    if shared := shared_hosts([seat.host for seat in seats]):
        groups = "/".join(",".join(map(str, group)) for group in shared.values())
        yield "shared_hosts", derived(groups, f"members on {', '.join(shared)}")


def _require_comparable(seats: Sequence[Seat]) -> None:
    """Lists that differ must be resolved, and a grown cluster needs one that names all members."""
    servers = [seat.server for seat in seats]
    for name in ("initial-cluster", _TOKEN):
        if len({server.text(name) for server in servers}) > 1:
            require_variables(filter(None, (server.find(name) for server in servers)))
    joiners = [seat for seat in seats if seat.server.text(_STATE) == "existing"]
    if joiners and all(len(seat.listed) < len(seats) for seat in joiners):
        message = "no member that joined lists all the others, so the membership is unknown"
        fix = "Add the output of `etcdctl member list`."
        raise UnknownValueError(joiners[0].server.place(), message, fix)


def _assumptions(seats: Sequence[Seat], exact: bool) -> Iterator[str]:
    if not exact:
        yield "all members have these settings and form one cluster"
    elif others := [seat.name for seat in seats if seat.listed and not seat.present]:
        yield f"the members that are not in the files ({', '.join(others)}) have the same settings"
    if exact:
        yield from _placement(seats)
    if variable := _shared_address(seats):
        yield Guess(f"{variable} has another value for each member", "members/own-value")
    for server in (seat.server for seat in seats):
        kind = server.node.document.format
        if server.node.fragment:
            yield f"default flags and persistent storage; `etcdctl {kind}` does not show them"
        if kind == ENDPOINT_STATUS:
            yield "the endpoints are all the members, as with `etcdctl endpoint status --cluster`"
        if kind == ENVIRONMENT_FILE:
            yield "no flag overrides the environment file"
        if server.discovery and exact:
            yield "the discovery service lists exactly these members"
        if not server.resolved("name", "initial-cluster", _TOKEN):
            yield "placeholders give each member its own name, and all the same list and token"
        if lacks_environment_file(server.node) and not server.resolved("name"):
            yield Guess(
                "the absent EnvironmentFile only sets the variables that the unit names",
                "files/absent-environment",
            )
        if place := server.wiped():
            yield Guess(
                f"the command at {place} deletes the data only before the first start",
                "script/first-start",
            )
        if server.is_misnamed:
            yield Guess(
                "the hosts have the names in initial-cluster, not those in the inventory",
                "ansible/host-names",
            )
        if server.text(_STATE) == "existing":
            yield f"members with {_STATE}=existing have already joined the cluster"


def _placement(seats: Sequence[Seat]) -> Iterator[Guess]:
    """Yield what must be true for the members in containers to run and meet."""
    nodes = [seat.server.node for seat in seats if seat.present]
    internal = (seat for seat in seats if "." not in seat.host or ".svc" in seat.host)
    absent = [seat.name for seat in internal if seat.listed and not seat.present]
    if absent and all(_is_enclosed(node.workload) for node in nodes):
        yield Guess(
            f"other files run {', '.join(absent)} on the same network", "members/other-files"
        )


def _is_enclosed(workload: Workload) -> bool:
    """Whether it is a pod, or a Compose service that no other machine reaches."""
    if workload.platform is not Platform.COMPOSE:
        return workload.platform is Platform.KUBERNETES and workload.private_network
    if workload.published is None or workload.virtual_ip or workload.host:
        return False
    return all(inner != "2380" for _, inner in workload.published)


def _shared_address(seats: Sequence[Seat]) -> str:
    """Return a variable of the user's from which all services of a Compose file take their peer URL."""
    servers = [
        s.server for s in seats if s.present and s.server.node.workload.platform is Platform.COMPOSE
    ]
    urls = [server.find("initial-advertise-peer-urls") for server in servers]
    if len(urls) < 2 or not (urls[0] and all(url and url.text == urls[0].text for url in urls)):
        return ""
    return next((name for name in urls[0].missing if name.isupper() and name != "HOSTNAME"), "")
