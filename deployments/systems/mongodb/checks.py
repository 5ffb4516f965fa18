"""From a replica set to the parameters of `mongodb` or `mongodb-pv0`."""

from collections.abc import Iterable, Iterator, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.conclusions import Choice, Origin
from splitbrain.configuration.diagnostics import Diagnostic, InputError
from splitbrain.configuration.formats.javascript_values import GAP
from splitbrain.configuration.health import facts_of
from splitbrain.configuration.observations import Fact
from splitbrain.configuration.process import Storage
from splitbrain.configuration.rules import quorum
from splitbrain.configuration.rules.assumptions import APART, NO_KNOWN_EFFECT
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.schema import Value, derived
from splitbrain.configuration.settings import Guess
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.models.mongodb.topology import MAJORITY, topology
from splitbrain.models.systems.mongodb import concerns, network, pitfalls
from splitbrain.models.systems.mongodb.config import Member, flag, number, read_members, roles
from splitbrain.models.systems.mongodb.fragments import CONF, STATUS, Description
from splitbrain.models.systems.mongodb.images import OFFICIAL
from splitbrain.models.systems.mongodb.replica_sets import ReplicaSet, replica_sets, server_of
from splitbrain.models.systems.mongodb.settings import ENGINE, JOURNAL, PATH, ROLE, SCHEMA
from splitbrain.models.systems.mongodb.shell import QUOTED, RUNBOOK
from splitbrain.models.systems.mongodb.state import health_of

Parameters = Iterator[tuple[str, Value]]


def checks(cluster: Cluster, given: Values) -> list[CheckSpec]:
    """Return a check for each replica set and each write concern that its clients use."""
    specs: dict[object, CheckSpec] = {}
    for name, found in replica_sets(cluster):
        facts = [fact for fact in facts_of(cluster) if not name or fact.subject in ("", name)]
        for spec in _with_concerns(_check(found, given), found, given):
            spec = _with_health(spec, found, facts, given) if facts else spec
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
        text = f"{len(hosts)} servers are separate although their replica sets have one name"
        yield Guess(text, "members/separate")


def _with_health(spec: CheckSpec, found: ReplicaSet, facts: list[Fact], given: Values) -> CheckSpec:
    """If the write concern is unspecified, only w: 1 is certain to be required."""
    values = {"w": "1", **{name: value.value for name, value in spec.parameters.items()}, **given}
    layout = topology(values["nodes"], values["members"], values["w"])
    members = read_members(found.config, concerns.release(found))
    return evolve(spec, health=health_of(facts, members, layout))


def _subject(spec: CheckSpec, others: Iterable[CheckSpec], name: str) -> str:
    """Distinguish the steps of a reconfiguration, which have the same location."""
    taken = any((other.name, other.subject) == (name, spec.subject) for other in others)
    return f"{spec.subject}, members {spec.parameters['members'].value}" if taken else spec.subject


def _check(found: ReplicaSet, given: Values) -> CheckSpec:
    config = found.config
    release = concerns.release(found)
    members = read_members(config, release)
    _require_journal(found)
    place = config.get("members").place
    listed = given.get("members")
    size = given.get("nodes", listed.count(",") + 1 if listed else len(members))
    own = members if size == len(members) else []
    # rs.conf() omits protocolVersion if it is 0.
    printed = found.origin.fragment == CONF and "version" in config.entries
    default = release >= (3, 2) and (not printed or release >= (4,))
    protocol = given.get("protocol_version", int(number(config, "protocolVersion", int(default))))
    parameters = {
        "nodes": derived(size, "the members of the replica set", place),
        "members": derived(
            ",".join([*roles(members).split(","), *"1" * size][:size]),
            "their roles and the order of their priorities",
            place,
        ),
        "protocol_version": derived(
            protocol, "protocolVersion or its default", config.get("protocolVersion").place
        ),
        **dict(() if "ephemeral" in given or size == 1 else _ephemeral(found, own)),
        **dict(_elections(found, members) if protocol or found.separate else ()),
        **dict(_chaining(found) if size > 1 else ()),
    }
    machines = [_machine(found, member) for member in own]
    if len({*machines}) > 1 and (shared := quorum.shared_hosts(machines)):
        groups = "/".join(",".join(map(str, numbers)) for numbers in shared.values())
        parameters["shared_hosts"] = derived(groups, "members that share a host", place)
    hosts = tuple(member.host for member in own)
    return CheckSpec(
        "mongodb" if protocol or found.separate else "mongodb-pv0",
        config.place,
        parameters,
        single="a replica set of one member: no replica and no failover" if size == 1 else "",
        assumptions=tuple(_assumptions(found, members) if size > 1 else ()),
        diagnostics=(
            *_warnings(own, machines, parameters.get("ephemeral")),
            *network.own_names(found),
            *(pitfalls.findings(found) if size > 1 else ()),
        ),
        hosts=hosts if len({*hosts}) == size and GAP not in "".join(hosts) else (),
        mode="sharded" if any(SCHEMA.find(node, ROLE) for node in found.servers) else "",
    )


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
            choice = Choice("w", {MAJORITY: MAJORITY, "1": "1"}, why, "--set w=")
            yield evolve(
                spec, parameters=parameters, unspecified=(choice,), subject=str(spec.place)
            )
        else:
            subject = f"w: {w.value} at {w.place or spec.place}"
            yield evolve(spec, parameters={**parameters, "w": w}, subject=subject)


def _require_journal(found: ReplicaSet) -> None:
    for node in found.servers:
        journal = SCHEMA.value(node, JOURNAL)
        engine = SCHEMA.value(node, ENGINE).value
        if (
            journal.place
            and not journal.value
            and engine == "wiredTiger"
            and concerns.release(found) >= (4,)
        ):
            raise InputError(
                journal.place, "since 4.0 a replica set member does not start without its journal"
            )


def _elections(found: ReplicaSet, members: Sequence[Member]) -> Parameters:
    settings = found.config.get("settings")
    name = "catchUpTimeoutMillis"
    timeout = number(settings, name, -1 if concerns.release(found) >= (3, 6) else 0, low=-1)
    yield "catch_up", derived(timeout == -1, f"{name} or its default", settings.get(name).place)
    if found.separate:
        yield "initiated_separately", derived(True, "every server initiates", found.config.place)
    arbiter = next((m for m in members if m.arbiter), None)
    release = concerns.release(found)
    if arbiter and (release < (3, 2, 12) or (3, 3) <= release < (3, 4, 2)):
        yield "arbiter_veto", derived(False, "a release before 3.2.12 or 3.4.2", arbiter.place)


def _chaining(found: ReplicaSet) -> Parameters:
    settings = found.config.get("settings")
    name = "chainingAllowed"
    if not flag(settings, name, True):
        yield "chaining", derived(False, name, settings.get(name).place)


def storage(node: Node) -> Storage:
    """Return the storage of a server's data."""
    engine = SCHEMA.value(node, ENGINE)
    if engine.place and engine.value in ("inMemory", "ephemeralForTest"):
        return Storage("ephemeral", "the in-memory storage engine", engine.place)
    return node.storage(SCHEMA.value(node, PATH).value if node.contained else "/")


def _ephemeral(found: ReplicaSet, members: Sequence[Member]) -> Parameters:
    """A member whose server is not identified may be any server that no other member is."""
    lost = {node: disk for node in found.servers if (disk := storage(node)).kind == "ephemeral"}
    servers = [server_of(found.servers, member.host, member.port) for member in members]
    numbers = [
        n
        for n, node in enumerate(servers, 1)
        if node in lost or (not node and lost.keys() - {*servers})
    ]
    if lost and (numbers or not members):
        disk = next(iter(lost.values()))
        text = "all" if len(numbers) == len(members) else ",".join(map(str, numbers))
        yield "ephemeral", derived(text, f"data on {disk.description}", disk.place)


def _machine(found: ReplicaSet, member: Member) -> str:
    node = server_of(found.servers, member.host, member.port)
    return (node.workload.host if node else "") or ("" if GAP in member.host else member.host)


def _warnings(
    members: Sequence[Member], machines: Sequence[str], ephemeral: Value | None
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
def _set_has_several_arbiters(members: Sequence[Member]) -> Iterator[Diagnostic]:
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


def _assumptions(found: ReplicaSet, members: Sequence[Member]) -> Iterator[str]:
    if found.origin.fragment == STATUS:
        yield "priorities, delays and settings have their defaults; rs.status() does not show them"
    elif found.origin.fragment in (QUOTED, RUNBOOK):
        yield f"the replica set is configured with the commands quoted at {found.origin.place}"
    elif not isinstance(found.origin, Description):
        yield "the commands in the files succeed, and nothing else reconfigures the replica set"
    if found.packages and not any(n.workload.version or n.image is OFFICIAL for n in found.servers):
        oldest = min(found.packages, key=lambda package: package.text)
        yield f"the servers run version {oldest.text}, as at {oldest.place}"
    for place in dict.fromkeys(found.skipped):
        yield f"the command at {place} is not run"
    if len(found.servers) < len(members):
        yield "members that the files do not deploy are running and keep their data"
    if not found.clients:
        yield "no client overrides the default write concern"
