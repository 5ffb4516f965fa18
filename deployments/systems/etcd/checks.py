"""Decides from the facts of a cluster on the parameters of the model `etcd`."""

from collections.abc import Iterator, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.conclusions import Choice
from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.health import facts_of, of_majority
from splitbrain.configuration.rules.quorum import shared_hosts
from splitbrain.configuration.schema import Value, derived
from splitbrain.configuration.settings import require_variables
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.errors import UsageError
from splitbrain.models.etcd.layout import selected, selection
from splitbrain.spec.releases import EVER
from splitbrain.systems.etcd import advice, releases, rollouts, wording
from splitbrain.systems.etcd.facts import STATE, TOKEN, EtcdFacts, read_facts
from splitbrain.systems.etcd.grouping import lacks_environment_file
from splitbrain.systems.etcd.members import EtcdServer
from splitbrain.systems.etcd.operators import REPLACED
from splitbrain.systems.etcd.roster import Seat
from splitbrain.systems.etcd.settings import SCHEMA, joins

Parameters = Iterator[tuple[str, Value]]


def checks(cluster: Cluster, given: Values) -> list[CheckSpec]:
    """Return the check of one cluster; nothing for v2 proxies."""
    facts = read_facts(cluster, given)
    if facts is None:
        return []
    warnings = (
        *advice.warnings(facts.seats, facts.size, given),
        *releases.warnings(facts.versions, facts.is_single),
    )
    size = derived(facts.size, "the voting members", facts.place)
    spec = CheckSpec(
        "etcd",
        facts.place,
        {} if facts.is_size_open else {"nodes": size},
        diagnostics=warnings,
        health=of_majority(facts_of(cluster), facts.size),
    )
    if facts.is_single:
        if not facts.is_from_output and "nodes" not in given:
            _require_alone(facts.seats[0].server)
        return [evolve(spec, single=wording.single_member(facts))]
    _require_supported(facts, given)
    spec = evolve(
        spec,
        parameters={**spec.parameters, **dict(_parameters(facts, given))},
        unspecified=tuple(_open_values(facts)),
        assumptions=wording.assumptions(facts),
        hosts=tuple(seat.name for seat in facts.seats) if facts.has_all_seats else (),
    )
    return [spec]


def _parameters(facts: EtcdFacts, given: Values) -> Parameters:
    yield from _switches(facts, given)
    if facts.has_all_seats:
        yield from _topology(facts.seats)
    yield from releases.parameters(facts.versions)
    yield from rollouts.stop_hook(facts.nodes)
    if "pre_vote" not in given:
        yield "pre_vote", _pre_vote(facts.seats, facts.versions)


def _open_values(facts: EtcdFacts) -> Iterator[Choice]:
    if facts.is_size_open:
        yield wording.ANY_CONTROL_PLANE if facts.is_stacked else wording.ANY_SIZE
    if facts.is_state_open:
        yield wording.ANY_STATE


def _require_alone(server: EtcdServer) -> None:
    """Raise if the only member in the files may have peers elsewhere."""
    if server.resolved(STATE) and joins(server.find(STATE)):
        raise wording.joins_unlisted_cluster(server)
    if lacks_environment_file(server.node) and not server.peers:
        raise wording.absent_environment_file(server)
    replicas = server.node.workload.replicas
    if replicas and server.node.count is None:
        raise wording.unknown_replicas(replicas.place)


def _require_supported(facts: EtcdFacts, given: Values) -> None:
    for seat in facts.seats:
        if SCHEMA.value(seat.server.node, "disaster-recovery").value:
            raise wording.disaster_recovery(seat.server)
    try:
        for text in (given.get("ephemeral", ""), *given.get("shared_hosts", "").split("/")):
            selected(text, facts.size)
    except UsageError as error:
        raise InputError(facts.seats[0].server.place(), f"--set: {error}") from None


def _pre_vote(seats: Sequence[Seat], versions: releases.Versions) -> Value:
    """PreVote only removes elections, so a mixed cluster is searched without it."""
    release = min(versions, default=EVER)
    values = (SCHEMA.value(seat.server.node, "pre-vote", release) for seat in seats)
    return min(values, key=lambda value: bool(value.value))


def _switch(server: EtcdServer, parameter: str) -> Value:
    if parameter == "existing":
        return evolve(SCHEMA.value(server.node, STATE), value=joins(server.find(STATE)))
    if parameter != "ephemeral":
        return SCHEMA.value(server.node, parameter.replace("_", "-"))
    if storage := server.ephemeral():
        return derived(True, f"data on {storage.description}", storage.place)
    return derived(False, "no data directory is on ephemeral storage")


def _switches(facts: EtcdFacts, given: Values) -> Parameters:
    """The parameters that select some members, as "1,3" does, or else all or none."""
    seats = facts.seats
    if seats[0].server.node.document.format == REPLACED:
        yield "replaced", derived(True, "the operator never restarts a pod")
    for name in ("force_new_cluster", "unsafe_no_fsync", "ephemeral", "existing"):
        if name in given or (name == "existing" and facts.is_state_open):
            continue
        values = [_switch(seat.server, name) for seat in seats]
        on = frozenset(number for number, value in enumerate(values, 1) if value.value)
        text = selection(on, len(seats)) if facts.has_all_seats else str(bool(on)).lower()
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
        place = odd.place(TOKEN) if len({i[0] for i in identities}) > 1 else odd.place()
        tokens = "/".join(str(identities.index(identity) + 1) for identity in identities)
        yield "tokens", derived(tokens, "members with equal tokens and peer URLs", place)
    if shared := shared_hosts([seat.host for seat in seats]):
        groups = "/".join(",".join(map(str, group)) for group in shared.values())
        yield "shared_hosts", derived(groups, f"members on {', '.join(shared)}")


def _require_comparable(seats: Sequence[Seat]) -> None:
    """Lists that differ must be resolved, and a grown cluster needs one that names all members."""
    servers = [seat.server for seat in seats]
    for name in ("initial-cluster", TOKEN):
        if len({server.text(name) for server in servers}) > 1:
            require_variables(filter(None, (server.find(name) for server in servers)))
    joiners = [seat for seat in seats if seat.server.text(STATE) == "existing"]
    if joiners and all(len(seat.listed) < len(seats) for seat in joiners):
        raise wording.no_complete_list(joiners[0].server)
