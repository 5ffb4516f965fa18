"""From the servers of an ensemble to the parameters of the model `zab`."""

from collections.abc import Iterable, Iterator

from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.conclusions import Origin
from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.health import facts_of, of_majority
from splitbrain.configuration.rules.quorum import shared_hosts
from splitbrain.configuration.schema import Value, assumed, derived
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.configuration.versions import EVER
from splitbrain.models.systems.zookeeper import advice, clients, versions
from splitbrain.models.systems.zookeeper.ensemble import Ensemble, assemble
from splitbrain.models.systems.zookeeper.inputs import CONF_OUTPUT, SERVER_LIST
from splitbrain.models.systems.zookeeper.output import misfits
from splitbrain.models.systems.zookeeper.servers import read_server
from splitbrain.models.systems.zookeeper.validation import validate
from splitbrain.models.zab.layout import Rule

Parameters = Iterator[tuple[str, Value]]


def checks(cluster: Cluster, given: Values) -> list[CheckSpec]:
    """Return the check of one ensemble."""
    fragments = [node for node in cluster.nodes if node.fragment == SERVER_LIST]
    servers = [read_server(node, fragments) for node in cluster.servers or fragments]
    if not servers:
        raise InputError(cluster.place, "these are a client's settings", "Give zoo.cfg too.")
    doubts = [doubt for server in servers for doubt in validate(server)]
    ensemble = assemble(servers)
    place = servers[0].place
    size = len(ensemble.positions)
    resized = int(given.get("nodes", size)) != size
    parameters = {
        "nodes": derived(size, "the voters among the server.N lines", place),
        "observers": derived(len(ensemble.entries) - size, "the observers among them", place),
        **dict(() if "force_sync" in given else _force_sync(ensemble, resized)),
        **dict(() if "ephemeral" in given else _storage(ensemble, resized)),
        **dict(() if resized else _topology(ensemble)),
        **versions.parameters(servers),
    }
    values = {**{name: value.value for name, value in parameters.items()}, **given}
    single = values["nodes"] == 1 and values["force_sync"]
    doubts += clients.warnings(cluster, size)
    hosts = tuple(ensemble.entries[id].host for id in ensemble.positions)
    plain = parameters.keys().isdisjoint(("groups", "server_lists"))
    facts = facts_of(cluster)
    spec = CheckSpec(
        "zab",
        place,
        parameters,
        single="one server alone: no replica and no failover" if single else "",
        assumptions=tuple(_assumptions(ensemble)),
        diagnostics=tuple(
            dict.fromkeys([*doubts, *(() if resized else advice.warnings(ensemble))])
        ),
        hosts=hosts if all(hosts) and len({*hosts}) == size and not resized else (),
        context=advice.causes(ensemble, "ephemeral" in parameters),
        health=of_majority([*facts, *misfits(facts, size)], int(values["nodes"]), plain),
    )
    return [spec]


def _joined(numbers: Iterable[int]) -> str:
    return ",".join(map(str, numbers))


def _force_sync(ensemble: Ensemble, resized: bool) -> Parameters:
    lines = [
        (position, line)
        for id, position in ensemble.positions.items()
        for server in ensemble.candidates(id)
        if (line := server.force_sync())
    ]
    # FileTxnLog compares with this exact text: `false` leaves fsync on.
    off = [(position, line) for position, line in lines if str(line.value).strip() == "no"]
    if lines:
        place = (off or lines)[0][1].place
        yield "force_sync", Value(not off, Origin("read", str(place)), place)
        synced = sorted({*ensemble.positions.values()} - {*dict(off)})
        if off and synced and not resized:
            yield "synced", derived(_joined(synced), "the servers without forceSync=no", place)
    elif (kind := ensemble.servers[0].node.document.format) in (CONF_OUTPUT, SERVER_LIST):
        yield "force_sync", assumed(True, f"forceSync is on; a {kind} never shows it")
    else:
        yield "force_sync", Value(True, Origin("default", "forceSync is not set"))


def _storage(ensemble: Ensemble, resized: bool) -> Parameters:
    lost = {}
    for id, position in ensemble.positions.items():
        for server in ensemble.candidates(id):
            if found := server.ephemeral():
                lost[position] = found[1]
                if server.text("db.autocreate").lower() not in ("", "true"):
                    message = "ephemeral storage together with db.autocreate=false is not modelled"
                    raise UnknownValueError(found[1].place, message)
    if lost:
        storage = next(iter(lost.values()))
        servers = "all" if resized or len(lost) == len(ensemble.positions) else _joined(lost)
        yield "ephemeral", derived(servers, f"data on {storage.description}", storage.place)


def _topology(ensemble: Ensemble) -> Parameters:
    positions = ensemble.positions
    first = ensemble.servers[0]
    rules = [ensemble.rule(id) for id in positions]
    if len({*rules}) > 1:
        yield (
            "server_lists",
            derived("/".join(map(str, rules)), "each server's own list", first.place),
        )
    elif rules[0] != Rule.majority(positions.values()):
        lines = (line.place for name, line in first.settings.items() if name.startswith("group"))
        place = next(lines, first.place)
        yield "groups", derived(rules[0].groups, "group.N, by position", place)
        yield "weights", derived(rules[0].weights, "weight.N, by position", place)
    myids = [ensemble.myid(id) for id in positions]
    if myids != [*positions.values()]:
        yield "myids", derived(_joined(myids), "each server's myid, by position", first.place)
    if shared := shared_hosts([member.host for member in advice.voters(ensemble)]):
        groups = "/".join(map(_joined, shared.values()))
        yield "shared_hosts", derived(groups, f"servers on {', '.join(shared)}", first.place)


def _assumptions(ensemble: Ensemble) -> Iterator[str]:
    if len(ensemble.positions) == 1:
        return
    identified = ensemble.identified
    if len(ensemble.servers) < sum(map(bool, map(ensemble.myid, ensemble.positions))):
        yield "listed servers that are not in the files run with the same settings"
    if any(server.myid is None for server in ensemble.servers):
        yield "each server has the myid of its own server.N line"
    if len({server.listed.quorums for server in ensemble.servers}) > 1:
        for id, server in identified.items():
            if server.myid is None:
                yield f"{server.node.place} configures server.{id}"
    if any(server.release == EVER for server in ensemble.servers):
        yield "ZooKeeper is 3.9.4 or later; the files do not give its version"
