"""Decides from the facts of an ensemble on the parameters of the model `zab`."""

from collections.abc import Iterable, Iterator

from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.conclusions import Origin
from splitbrain.configuration.health import facts_of, of_majority
from splitbrain.configuration.rules.quorum import shared_hosts
from splitbrain.configuration.schema import Value, assumed, derived
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.models.zab.layout import Rule
from splitbrain.systems.zookeeper import advice, clients, versions, wording
from splitbrain.systems.zookeeper.ensemble import Ensemble
from splitbrain.systems.zookeeper.facts import ZooKeeperFacts, read_facts
from splitbrain.systems.zookeeper.inputs import CONF_OUTPUT, SERVER_LIST
from splitbrain.systems.zookeeper.output import misfits

Parameters = Iterator[tuple[str, Value]]


def checks(cluster: Cluster, given: Values) -> list[CheckSpec]:
    """Return the check of one ensemble."""
    facts = read_facts(cluster, given)
    if facts is None:
        raise wording.only_a_client(cluster.place)
    parameters = dict(_parameters(facts, given))
    values = {**{name: value.value for name, value in parameters.items()}, **given}
    is_single = values["nodes"] == 1 and values["force_sync"]
    is_majority = parameters.keys().isdisjoint(("groups", "server_lists"))
    warnings = [*facts.startup_warnings, *clients.warnings(cluster, facts.voters)]
    observed = facts_of(cluster)
    assumptions = tuple(wording.assumptions(facts))
    if not facts.is_resized:
        warnings += advice.warnings(facts.ensemble)
    spec = CheckSpec(
        "zab",
        facts.place,
        parameters,
        single=wording.SINGLE_SERVER if is_single else "",
        assumptions=assumptions,
        diagnostics=tuple(dict.fromkeys(warnings)),
        hosts=facts.host_names,
        context=advice.causes(facts.ensemble, ephemeral="ephemeral" in parameters),
        health=of_majority(
            [*observed, *misfits(observed, facts.voters)], int(values["nodes"]), is_majority
        ),
    )
    return [spec]


def _parameters(facts: ZooKeeperFacts, given: Values) -> Parameters:
    yield "nodes", derived(facts.voters, "the voters among the server.N lines", facts.place)
    yield "observers", derived(facts.observers, "the observers among them", facts.place)
    if "force_sync" not in given:
        yield from _force_sync(facts)
    if "ephemeral" not in given:
        yield from _storage(facts)
    if not facts.is_resized:
        yield from _topology(facts.ensemble)
    yield from versions.parameters(facts.ensemble.servers).items()


def _joined(numbers: Iterable[int]) -> str:
    return ",".join(map(str, numbers))


def _force_sync(facts: ZooKeeperFacts) -> Parameters:
    ensemble = facts.ensemble
    lines = facts.force_sync_lines()
    # FileTxnLog compares with this exact text: `false` leaves fsync on.
    off = [(position, line) for position, line in lines if str(line.value).strip() == "no"]
    if lines:
        place = (off or lines)[0][1].place
        yield "force_sync", Value(not off, Origin("read", str(place)), place)
        synced = sorted({*ensemble.positions.values()} - {*dict(off)})
        if off and synced and not facts.is_resized:
            yield "synced", derived(_joined(synced), "the servers without forceSync=no", place)
    elif (kind := ensemble.servers[0].node.document.format) in (CONF_OUTPUT, SERVER_LIST):
        yield "force_sync", assumed(True, wording.force_sync_not_shown(kind))
    else:
        yield "force_sync", Value(True, Origin("default", "forceSync is not set"))


def _storage(facts: ZooKeeperFacts) -> Parameters:
    lost = {}
    for position, server, storage in facts.ephemeral_voters():
        if server.text("db.autocreate").lower() not in ("", "true"):
            raise wording.ephemeral_without_autocreate(storage.place)
        lost[position] = storage
    if lost:
        storage = next(iter(lost.values()))
        servers = "all" if facts.is_resized or len(lost) == facts.voters else _joined(lost)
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
