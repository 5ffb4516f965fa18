"""From Eureka's servers to the parameters of the model `eureka`."""

from collections.abc import Iterable, Iterator, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.conclusions import Choice, Origin
from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.facts import Address, Facts
from splitbrain.configuration.formats.spring import canonical
from splitbrain.configuration.rules.quorum import is_local, shared_hosts
from splitbrain.configuration.schema import Value, derived
from splitbrain.configuration.settings import (
    Guess,
    Setting,
    refuse_misspelt,
    require_variables,
    with_id,
)
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.models.systems.eureka import advice, links
from splitbrain.models.systems.eureka import settings as names
from splitbrain.models.systems.eureka.inputs import CLIENT, OVERRIDDEN
from splitbrain.models.systems.eureka.servers import EurekaServer
from splitbrain.models.systems.eureka.settings import SCHEMA
from splitbrain.models.systems.eureka.topology import PeerTopology, clusters, topology

Parameters = Iterator[tuple[str, Value]]
_LARGE_PARTITION = "a partition cuts off enough instances to start self-preservation"
_MACHINE_NAME = Choice(
    "peers_found",
    {True: "true (the machine has another name)", False: "false (the machine has the listed name)"},
    f"{names.HOST} is not set, and several servers are listed on one host",
    f"{names.HOST}, or --set peers_found=...",
)


def checks(cluster: Cluster, given: Values) -> list[CheckSpec]:
    """Return a check for each set of servers that run together; none for clients."""
    nodes = cluster.servers or (cluster.nodes if cluster.model else ())
    if nodes and nodes[0].fragment == CLIENT and "nodes" not in given:
        message = "this looks like the file of a Eureka client"
        raise InputError(
            nodes[0].place,
            message,
            "Give the servers' files, or --set nodes=N if it is a server's.",
        )
    groups = _groups(nodes)
    specs = [_check(group, given) for group in groups]
    if len(specs) == 1:
        return specs
    return [
        evolve(spec, subject=s, name=s) for spec, s in zip(specs, map(_name, groups), strict=True)
    ]


def _groups(nodes: Sequence[Node]) -> Sequence[Sequence[EurekaServer]]:
    """Every file of an application yields the same profiles."""
    distinct = {n if n.process else (n.workload.scope, n.workload.name): n for n in nodes}
    return clusters([EurekaServer(node) for node in distinct.values()])


def _name(group: Sequence[EurekaServer]) -> str:
    return ", ".join(server.node.workload.name or str(server.address) for server in group)


def facts(cluster: Cluster, given: Values) -> Iterator[Facts]:
    """Yield the facts about each server. It keeps its registry in memory."""
    for group in _groups(cluster.servers):
        for server in group:
            listener = Address("", server.address.port, server.node.place, names.PORT)
            listed = server.known_peers() if len(group) > 1 else ()
            peers = tuple(Address(a.host, a.port, server.place, "serviceUrl") for a in listed)
            own = tuple(_address_settings(server))
            yield Facts(
                server.node, (listener,), peers=peers, group=_name(group), address_settings=own
            )


def _address_settings(server: EurekaServer) -> Iterator[Setting]:
    for name in (names.PORT, names.IP if server.prefers_ip else names.HOST):
        if setting := server.find(name):
            # Spring Cloud looks up the machine's own name and address.
            unset = tuple(v for v in setting.missing if not v.startswith("spring.cloud.client."))
            yield evolve(setting, missing=unset)


def _validate(server: EurekaServer) -> None:
    settings = server.node.document.settings
    spellings = [names.PRESERVATION, names.COMPARES]
    if not server.lists():
        spellings.append(names.URLS + "defaultZone")
    for name in spellings:
        similar = {k: s for k, s in settings.items() if abs(len(k) - len(canonical(name))) < 3}
        refuse_misspelt(similar, {canonical(name): name})
    if (dns := SCHEMA.value(server.node, names.DNS)).value:
        raise UnknownValueError(
            dns.place or server.place, "the peers come from DNS, not from the files"
        )
    if SCHEMA.all(server.node, names.ZONES + "*"):
        require_variables(filter(None, [server.find(names.REGION)]))


def _check(servers: Sequence[EurekaServer], given: Values) -> CheckSpec:
    for server in servers:
        _validate(server)
    found = topology(servers)
    place = servers[0].place
    size = len(found.addresses)
    as_listed = given.get("nodes", size) == size
    parameters = {
        "nodes": derived(size, "the servers that are configured or listed", place),
        **dict(_settings([server.node for server in servers], given, as_listed)),
        **dict(_replication(servers, found) if as_listed and size > 1 else ()),
    }
    values = {**{name: value.value for name, value in parameters.items()}, **given}
    single = values["nodes"] == 1 and values["enable_self_preservation"]
    preserves = values["enable_self_preservation"] and not single
    hosts = tuple(address.host for address in found.addresses)
    return CheckSpec(
        "eureka",
        place,
        parameters,
        unspecified=(_MACHINE_NAME,) if found.doubtful and "peers_found" not in values else (),
        single="one server alone: no replica and no failover" if single else "",
        assumptions=(*_assumptions(servers, found), *([_LARGE_PARTITION] if preserves else [])),
        diagnostics=(
            *advice.warnings(servers, parameters),
            *dict.fromkeys(links.warnings(servers)),
        ),
        hosts=(*hosts, "instance") if as_listed and len({*hosts, ""}) > size else (),
        context=next(advice.missing_peers(servers, found), None),
    )


def _joined(numbers: Iterable[int]) -> str:
    return ",".join(map(str, sorted(numbers)))


def _settings(nodes: Sequence[Node], given: Values, as_listed: bool) -> Parameters:
    """Yield the weakest value of each setting, and the servers that keep self-preservation on."""
    for spec in SCHEMA.specs:
        if not spec.parameter or spec.parameter in given:
            continue
        values = [SCHEMA.value(node, spec.name) for node in nodes]
        weakest = (max if spec.name == names.THREADS else min)(
            values, key=lambda value: value.value
        )
        yield spec.parameter, weakest
        on = [number for number, value in enumerate(values, 1) if value.value]
        if spec.name == names.PRESERVATION and on and not weakest.value and as_listed:
            yield "preserving", derived(_joined(on), "the servers with self-preservation")


def _replication(servers: Sequence[EurekaServer], found: PeerTopology) -> Parameters:
    place = servers[0].place
    everyone = {*range(1, len(found.addresses) + 1)}
    mesh = [everyone - {number} for number in sorted(everyone)]
    peers = [*found.peers, *mesh[len(servers) :]]
    if list(found.skipped) == mesh[: len(servers)]:
        yield (
            "peers_found",
            derived(False, "every listed URL has the server's own host name", place),
        )
    elif peers != mesh:
        yield "peers", derived("/".join(map(_joined, peers)), "each server's own list", place)
    retries = (_sync_retries(server.node) for server in servers)
    yield "registry_sync_retries", min(retries, key=lambda value: value.value)
    hosts = ["localhost" if is_local(address.host) else address.host for address in found.addresses]
    for index, server in enumerate(servers):
        hosts[index] = server.node.workload.host or hosts[index]
    if shared := shared_hosts(hosts):
        groups = "/".join(map(_joined, shared.values()))
        yield "shared_hosts", derived(groups, f"servers on {', '.join(shared)}", place)


def _sync_retries(node: Node) -> Value:
    """Return how often a starting server tries to copy the registry that its client has fetched."""
    if not (fetch := SCHEMA.value(node, names.FETCH)).value:
        return derived(0, "fetch-registry is false", fetch.place)
    if (retries := SCHEMA.value(node, names.RETRIES)).place:
        return evolve(retries, value=max(retries.value, 0))
    if not (register := SCHEMA.value(node, names.REGISTER)).value:
        return derived(0, "register-with-eureka is false", register.place)
    return Value(5, Origin("default", "Spring Cloud's, for a server that registers with its peers"))


def _assumptions(servers: Sequence[EurekaServer], found: PeerTopology) -> Iterator[str]:
    for address in found.guessed:
        yield f"{address} is the address of a server in the files"
    if others := found.addresses[len(servers) :]:
        yield f"the servers that are not in the files ({', '.join(map(str, others))}) list all others"
        if any(with_id(server.node.workload.notes, OVERRIDDEN) for server in servers):
            text = f"{others[0]} is configured elsewhere, and not by the overridden settings"
            yield Guess(text, "members/overridden")
