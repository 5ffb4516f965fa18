"""Decides from the facts of a replica set on the parameters of `mongodb` or `mongodb-pv0`."""

from collections.abc import Iterable, Iterator, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.conclusions import Origin
from splitbrain.configuration.diagnostics import Diagnostic, InputError
from splitbrain.configuration.health import facts_of
from splitbrain.configuration.observations import Fact
from splitbrain.configuration.rules import quorum
from splitbrain.configuration.rules.assumptions import APART, NO_KNOWN_EFFECT
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.schema import Value, derived
from splitbrain.configuration.settings import Guess
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.models.mongodb.topology import MAJORITY, topology
from splitbrain.systems.mongodb import concerns, network, pitfalls, wording
from splitbrain.systems.mongodb.config import SetMember, roles
from splitbrain.systems.mongodb.facts import CATCH_UP, CHAINING, MongoFacts, read_facts
from splitbrain.systems.mongodb.replica_sets import ReplicaSet, replica_sets
from splitbrain.systems.mongodb.state import health_of

Parameters = Iterator[tuple[str, Value]]


def checks(cluster: Cluster, given: Values) -> list[CheckSpec]:
    """Return a check for each replica set and each write concern that its clients use."""
    specs: dict[object, CheckSpec] = {}
    for name, found in replica_sets(cluster):
        observed = [fact for fact in facts_of(cluster) if not name or fact.subject in ("", name)]
        facts = read_facts(found, given)
        for spec in _with_concerns(_check(facts), found, given):
            spec = _with_health(spec, facts, observed, given) if observed else spec
            values = tuple((key, value.value) for key, value in spec.parameters.items())
            spec = evolve(spec, name=name, subject=_subject(spec, specs.values(), name))
            specs.setdefault((name, spec.single and spec.hosts, values), spec)
    names = [spec.name for spec in specs.values()]
    return [
        evolve(
            spec,
            subject=spec.subject if names.count(spec.name) > 1 else "",
            name=spec.name if len({*names}) > 1 else "",
            assumptions=(*spec.assumptions, *_guess_of_separation(spec, specs.values(), cluster)),
        )
        for spec in specs.values()
    ]


def _guess_of_separation(
    spec: CheckSpec, specs: Iterable[CheckSpec], cluster: Cluster
) -> Iterator[Guess]:
    """A client whose connection string is not in the files may take such sets for one."""
    hosts = {other.hosts for other in specs if other.single and other.name == spec.name}
    if spec.single and len(hosts) > 1 and len(cluster.servers) > 1:
        yield wording.separate_servers(len(hosts))


def _with_health(
    spec: CheckSpec, facts: MongoFacts, observed: list[Fact], given: Values
) -> CheckSpec:
    """If the write concern is unspecified, only w: 1 is certain to be required."""
    values = {"w": "1", **{name: value.value for name, value in spec.parameters.items()}, **given}
    layout = topology(values["nodes"], values["members"], values["w"])
    return evolve(spec, health=health_of(observed, facts.members, layout))


def _subject(spec: CheckSpec, others: Iterable[CheckSpec], name: str) -> str:
    """Distinguish the steps of a reconfiguration, which have the same location."""
    taken = any((other.name, other.subject) == (name, spec.subject) for other in others)
    return f"{spec.subject}, members {spec.parameters['members'].value}" if taken else spec.subject


def _check(facts: MongoFacts) -> CheckSpec:
    found = facts.replica_set
    parameters = dict(_parameters(facts))
    return CheckSpec(
        "mongodb" if facts.has_terms else "mongodb-pv0",
        found.config.place,
        parameters,
        single=wording.SINGLE_MEMBER if facts.size == 1 else "",
        assumptions=tuple(wording.assumptions(facts) if facts.size > 1 else ()),
        diagnostics=(
            *_warnings(facts.checked_members, facts.machines, parameters.get("ephemeral")),
            *network.own_names(found),
            *(pitfalls.findings(found) if facts.size > 1 else ()),
        ),
        hosts=facts.host_names,
        mode="sharded" if facts.is_sharded else "",
    )


def _parameters(facts: MongoFacts) -> Parameters:
    config = facts.replica_set.config
    place = config.get("members").place
    yield "nodes", derived(facts.size, "the members of the replica set", place)
    yield "members", derived(_roles(facts), "their roles and the order of their priorities", place)
    protocol = config.get("protocolVersion")
    yield (
        "protocol_version",
        derived(facts.protocol, "protocolVersion or its default", protocol.place),
    )
    if lost := facts.ephemeral:
        is_everyone = len(lost.numbers) == len(facts.checked_members)
        text = "all" if is_everyone else ",".join(map(str, lost.numbers))
        yield "ephemeral", derived(text, f"data on {lost.storage.description}", lost.storage.place)
    if facts.has_terms:
        yield from _elections(facts)
    if facts.forbids_chaining:
        yield "chaining", derived(False, CHAINING, facts.place_of(CHAINING))
    if len({*facts.machines}) > 1 and (shared := quorum.shared_hosts(facts.machines)):
        groups = "/".join(",".join(map(str, numbers)) for numbers in shared.values())
        yield "shared_hosts", derived(groups, "members that share a host", place)


def _roles(facts: MongoFacts) -> str:
    """`--nodes` drops the last members, or adds ordinary ones."""
    padded = roles(facts.members).split(",") + ["1"] * facts.size
    return ",".join(padded[: facts.size])


def _elections(facts: MongoFacts) -> Parameters:
    found = facts.replica_set
    rule = f"{CATCH_UP} or its default"
    yield "catch_up", derived(facts.catches_up, rule, facts.place_of(CATCH_UP))
    if found.separate:
        yield "initiated_separately", derived(True, "every server initiates", found.config.place)
    arbiter = next((m for m in facts.members if m.arbiter), None)
    if arbiter and (facts.release < (3, 2, 12) or (3, 3) <= facts.release < (3, 4, 2)):
        yield "arbiter_veto", derived(False, "a release before 3.2.12 or 3.4.2", arbiter.place)


def _with_concerns(spec: CheckSpec, found: ReplicaSet, given: Values) -> Iterator[CheckSpec]:
    if spec.single:
        yield spec
        return
    values = {**{name: value.value for name, value in spec.parameters.items()}, **given}
    try:
        layout = topology(values["nodes"], values["members"], given.get("w", MAJORITY))
    except ValueError as error:
        raise InputError(spec.place, str(error)) from None
    concerns.require_default(found, layout)
    for concern in concerns.concerns(found):
        w = (
            Value(layout.w, Origin("option", "--set"))
            if "w" in given
            else concerns.write_concern(found, concern, layout)
        )
        parameters = {
            **spec.parameters,
            "j": concerns.journaling(found, concern, w.value, values["protocol_version"]),
        }
        if w.origin.kind == "assumed" and (why := concerns.open_default(found, layout)):
            choice = wording.any_write_concern(why)
            yield evolve(
                spec, parameters=parameters, unspecified=(choice,), subject=str(spec.place)
            )
        else:
            subject = f"w: {w.value} at {w.place or spec.place}"
            yield evolve(spec, parameters={**parameters, "w": w}, subject=subject)


def _warnings(
    members: Sequence[SetMember], machines: Sequence[str], ephemeral: Value | None
) -> Iterator[Diagnostic]:
    yield from quorum.voter_warnings(
        [
            quorum.Member(host, m.port, m.place, m.votes)
            for m, host in zip(members, machines, strict=True)
        ]
    )
    yield from _member_restarts_empty(ephemeral)
    yield from _set_has_several_arbiters(members)


@rule(NO_KNOWN_EFFECT)
def _member_restarts_empty(ephemeral: Value | None) -> Iterator[Diagnostic]:
    """After a restart, a second fault can lose acknowledged writes."""
    if ephemeral and ephemeral.place:
        message = (
            "a member that restarts has lost its data and its vote, so a second fault can"
            " lose acknowledged writes"
        )
        yield Diagnostic(
            "mongodb/ephemeral-storage",
            "warning",
            ephemeral.place,
            message,
            "Put dbPath on a persistent volume.",
        )


@rule(APART)
def _set_has_several_arbiters(members: Sequence[SetMember]) -> Iterator[Diagnostic]:
    """Since 5.3, MongoDB rejects such a configuration by default."""
    arbiters = [member for member in members if member.arbiter]
    if len(arbiters) > 1:
        message = "since 5.3 MongoDB rejects a second arbiter unless allowMultipleArbiters is set"
        yield Diagnostic(
            "mongodb/multiple-arbiters",
            "warning",
            arbiters[1].place,
            message,
            "Use data-bearing members.",
        )
