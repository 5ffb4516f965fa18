"""Decides from the facts of a cluster on the parameters of the model `eureka`."""

from collections.abc import Iterable, Iterator, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.conclusions import Origin
from splitbrain.configuration.rules.quorum import is_local, shared_hosts
from splitbrain.configuration.schema import Value, derived
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.systems.eureka import advice, links, wording
from splitbrain.systems.eureka import settings as names
from splitbrain.systems.eureka.facts import EurekaFacts, group_name, groups_of, read_facts
from splitbrain.systems.eureka.inputs import CLIENT
from splitbrain.systems.eureka.servers import EurekaServer
from splitbrain.systems.eureka.settings import SCHEMA
from splitbrain.systems.eureka.topology import PeerTopology

Parameters = Iterator[tuple[str, Value]]


def checks(cluster: Cluster, given: Values) -> list[CheckSpec]:
    """Return a check for each set of servers that run together; none for clients."""
    nodes = cluster.servers or (cluster.nodes if cluster.model else ())
    if nodes and nodes[0].fragment == CLIENT and "nodes" not in given:
        raise wording.client_file(nodes[0])
    groups = groups_of(nodes)
    specs = [_check(read_facts(group, given), given) for group in groups]
    if len(specs) == 1:
        return specs
    named = zip(specs, map(group_name, groups), strict=True)
    return [evolve(spec, subject=name, name=name) for spec, name in named]


def _check(facts: EurekaFacts, given: Values) -> CheckSpec:
    servers = facts.servers
    place = servers[0].place
    parameters = {"nodes": derived(facts.size, "the servers that are configured or listed", place)}
    parameters.update(_settings(facts, given))
    if facts.is_as_listed and facts.size > 1:
        parameters.update(_replication(servers, facts.topology))
    values = {**{name: value.value for name, value in parameters.items()}, **given}
    single = values["nodes"] == 1 and values["enable_self_preservation"]
    preserves = values["enable_self_preservation"] and not single
    machine_name_decides = facts.topology.doubtful and "peers_found" not in values
    hosts = tuple(address.host for address in facts.topology.addresses)
    has_distinct_hosts = all(hosts) and len({*hosts}) == facts.size
    return CheckSpec(
        "eureka",
        place,
        parameters,
        unspecified=(wording.ANY_MACHINE_NAME,) if machine_name_decides else (),
        single=wording.SINGLE_SERVER if single else "",
        assumptions=tuple(wording.assumptions(facts, relies_on_preservation=preserves)),
        diagnostics=(
            *advice.warnings(servers, parameters),
            *dict.fromkeys(links.warnings(servers)),
        ),
        hosts=(*hosts, "instance") if facts.is_as_listed and has_distinct_hosts else (),
        context=next(advice.missing_peers(servers, facts.topology), None),
    )


def _joined(numbers: Iterable[int]) -> str:
    return ",".join(map(str, sorted(numbers)))


def _settings(facts: EurekaFacts, given: Values) -> Parameters:
    """Yield the weakest value of each setting, and the servers that keep self-preservation on."""
    for spec in SCHEMA.specs:
        if not spec.parameter or spec.parameter in given:
            continue
        values = [SCHEMA.value(server.node, spec.name) for server in facts.servers]
        weakest = (max if spec.name == names.THREADS else min)(
            values, key=lambda value: value.value
        )
        yield spec.parameter, weakest
        on = [number for number, value in enumerate(values, 1) if value.value]
        if spec.name == names.PRESERVATION and on and not weakest.value and facts.is_as_listed:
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
