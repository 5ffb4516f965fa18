"""Warnings, explanations and fixes for ZooKeeper."""

from collections.abc import Iterator
from itertools import islice

from attrs import evolve

from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.rules.assumptions import (
    APART,
    NO_KNOWN_EFFECT,
    SEARCHED,
    SEVERAL_FIRST_LEADERS,
)
from splitbrain.configuration.rules.inputs import require_address
from splitbrain.configuration.rules.quorum import Member, is_local, voter_warnings
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.scenarios import (
    PARTIAL_PARTITION,
    ROLLING_RESTART,
    TWO_DOWN,
    Violation,
)
from splitbrain.configuration.system import CheckSpec, Fix, Values
from splitbrain.systems.zookeeper import versions
from splitbrain.systems.zookeeper.ensemble import Ensemble, difference
from splitbrain.systems.zookeeper.inputs import overridden_servers
from splitbrain.systems.zookeeper.scenarios import (
    AVAILABILITY,
    DATA_LOSS,
    RESTARTS,
    real_layout,
)
from splitbrain.systems.zookeeper.servers import ZooServer
from splitbrain.systems.zookeeper.settings import MYID
from splitbrain.systems.zookeeper.versions import UPGRADE

RULES = {
    "zookeeper/different-lists": "Servers disagree on the voters, groups or weights.",
    "zookeeper/standalone": "A server that was meant for an ensemble lists no other server.",
    "zookeeper/myid": "A server's myid is not that of its own server.N line.",
    "zookeeper/missing-server": "A listed server is not deployed.",
    "zookeeper/force-sync": "Writes are acknowledged before they are fsynced.",
    "zookeeper/ephemeral-storage": "A server restarts without its snapshots or its log.",
    "zookeeper/no-quorum": "A failure leaves no quorum.",
    "zookeeper/weights": "One server is a quorum alone, or is in every quorum.",
    "zookeeper/observers": "Observers do not count towards a quorum.",
    "zookeeper/one-server-used": "Kafka brokers depend on one server.",
    "zookeeper/short-timeout": "initLimit or syncLimit expires during an ordinary pause.",
    "zookeeper/known-bugs": "The version has catalogued protocol bugs.",
    "zookeeper/may-not-start": "A line stops some versions or installations from starting.",
}


def voters(ensemble: Ensemble) -> list[Member]:
    """Return the voters with the machines or zones that they run on."""
    members = []
    for id in ensemble.positions:
        entry = ensemble.entries[id]
        server = ensemble.identified.get(id)
        host = "localhost" if is_local(entry.host) or entry.host.startswith("127.") else entry.host
        pinned = server.node.workload.host if server else ""
        members.append(Member(pinned or host, str(entry.port), entry.place))
    return members


def causes(ensemble: Ensemble, ephemeral: bool) -> dict[str, Diagnostic]:
    """Return the misconfigurations that can explain a violation, by the parameter that they set."""
    found = {
        "server_lists": next(iter(_server_lists_differ(ensemble)), None),
        "myids": next(iter(_listed_server_cannot_join(ensemble)), None),
        "ephemeral": next(iter(_server_restarts_empty(ensemble)), None) if ephemeral else None,
    }
    return {parameter: cause for parameter, cause in found.items() if cause}


def warnings(ensemble: Ensemble) -> Iterator[Diagnostic]:
    """Yield the warnings that do not depend on a search."""
    for server in ensemble.servers:
        yield from _server_number_is_repeated(server)
    # With three or more voters, a search shows the loss.
    if len(ensemble.positions) < 3:
        yield from islice(_server_restarts_empty(ensemble), 1)
    if len(ensemble.positions) == 1:
        yield from _intended_member_runs_standalone(ensemble.servers[0])
        return
    yield from _server_lists_differ(ensemble)
    yield from _listed_server_cannot_join(ensemble)
    yield from voter_warnings(voters(ensemble))
    yield from _one_server_is_in_every_quorum(ensemble)
    yield from versions.warnings(ensemble.servers)
    if observers := [id for id, entry in ensemble.entries.items() if not entry.votes]:
        message = f"observers are in no quorum: {', '.join(f'server.{id}' for id in observers)}"
        yield Diagnostic(
            "zookeeper/observers", "note", ensemble.entries[observers[0]].place, message
        )
    for server in ensemble.servers:
        yield from _server_may_have_the_wrong_id(server)


@rule(APART)
def _server_number_is_repeated(server: ZooServer) -> Iterator[Diagnostic]:
    """A server is missing from the ensemble, because a later line replaces its own."""
    if line := next(iter(overridden_servers(server.node)), None):
        message = f"{line.name} is listed again with another address, and only the last line counts"
        yield Diagnostic("zookeeper/myid", "warning", line.place, message, "Number each server.")


@rule(APART)
def _server_may_have_the_wrong_id(server: ZooServer) -> Iterator[Diagnostic]:
    """A server cannot join with the id of another, such as the image's default."""
    require_address(server.node, server.unresolved_id)
    setting = server.settings.get(MYID)
    if not server.myid and setting and setting.form == "image":
        message = "no server id is set, so the image uses 1 unless the data volume has a myid file"
        fix = "Set ZOO_MY_ID (Bitnami: ZOO_SERVER_ID)."
        yield Diagnostic("zookeeper/myid", "warning", setting.place, message, fix)


@rule(SEVERAL_FIRST_LEADERS)
def _intended_member_runs_standalone(server: ZooServer) -> Iterator[Diagnostic]:
    """A server that lists no other accepts writes on its own."""
    if server.myid and (server.id or 0) > 1 and len(server.listed.entries) < 2:
        message = (
            f"myid {server.id} suggests an ensemble, but this server lists no other, so it runs"
            " standalone and accepts writes on its own"
        )
        fix = "List all servers on every server."
        yield Diagnostic("zookeeper/standalone", "warning", server.myid.place, message, fix)


@rule(SEARCHED)
def _server_lists_differ(ensemble: Ensemble) -> Iterator[Diagnostic]:
    """The servers disagree on what a quorum is."""
    servers = {ensemble.rule(id): ensemble.candidates(id)[0] for id in ensemble.positions}
    if len(servers) > 1:
        first, second, *_ = sorted(servers.values(), key=lambda server: len(server.listed.voters))
        fix = "Give every server the same server.N, group.N and weight.N lines."
        rule_id = "zookeeper/different-lists"
        message = difference(first, second)
        yield Diagnostic(rule_id, "warning", first.place, message, fix, (second.place,))


@rule(SEARCHED)
def _listed_server_cannot_join(ensemble: Ensemble) -> Iterator[Diagnostic]:
    """A listed server has another id, or is not deployed."""
    for id, position in ensemble.positions.items():
        entry = ensemble.entries[id]
        server = ensemble.identified.get(id)
        name = f"server.{id} ({entry.host})"
        if ensemble.myid(id) == position:
            continue
        if server and server.myid:
            default = ", the image's default," if server.myid.form == "image" else ""
            message = f"{name} has myid {server.id}{default} and cannot join"
            fix = f"Set its myid (ZOO_MY_ID, ZOO_SERVER_ID or ZOOKEEPER_SERVER_ID) to {id}."
            # The search takes it for absent, but it may connect under the other server's id.
            yield Diagnostic("zookeeper/myid", "warning", server.myid.place, message, fix)
        else:
            message = f"{name} is listed but not deployed"
            fix = "Run every listed server."
            yield Diagnostic("zookeeper/missing-server", "warning", entry.place, message, fix)


@rule(NO_KNOWN_EFFECT)
def _server_restarts_empty(ensemble: Ensemble) -> Iterator[Diagnostic]:
    """A restart loses all of that server's data."""
    for server in ensemble.servers:
        if found := server.ephemeral():
            name, storage = found
            message = (
                f"{name} ({server.text(name)}) is on {storage.description} and is lost in a restart"
            )
            fix = "Put dataDir and dataLogDir on persistent volumes."
            yield Diagnostic("zookeeper/ephemeral-storage", "warning", storage.place, message, fix)


@rule(SEARCHED)
def _one_server_is_in_every_quorum(ensemble: Ensemble) -> Iterator[Diagnostic]:
    """Because of the groups and weights, writes stop when that server fails."""
    for id, position in ensemble.positions.items():
        if not ensemble.candidates(id)[0].listed.groups:
            continue
        quorum = ensemble.rule(id)
        entry = ensemble.entries[id]
        if not quorum.accepts(quorum.voters - {position}):
            role = "is a quorum alone" if quorum.accepts({position}) else "is in every quorum"
            message = f"server.{id} ({entry.host}) {role}, so writes stop when it fails"
            yield Diagnostic("zookeeper/weights", "warning", entry.place, message)


def explain(spec: CheckSpec, violation: Violation) -> Diagnostic | None:
    """Name the setting behind a violation."""
    values = violation.values
    restarted = violation.scenario in RESTARTS or "restart" in violation.actions

    def caused_by(parameter: str, consequence: str) -> Diagnostic | None:
        cause: Diagnostic | None = spec.context.get(parameter) if values.get(parameter) else None
        return cause and evolve(cause, message=f"{cause.message}, so {consequence}")

    if violation.property in AVAILABILITY:
        forms = violation.scenario != "startup"
        failures = "two failures" if violation.scenario == TWO_DOWN else "a single failure"
        outcome = f"{failures} can leave no quorum" if forms else "no quorum ever forms"
        cause = caused_by("myids", outcome) or caused_by("server_lists", outcome)
        if not cause and violation.scenario == PARTIAL_PARTITION and values["nodes"] > 3:
            message = (
                "if all servers reach only one, and another has a better vote, no leader is elected"
            )
            return Diagnostic("zookeeper/no-quorum", "error", spec.place, message)
        return cause or _no_quorum(spec)
    if values["server_lists"] and real_layout(values).disjoint_quorums():
        return caused_by("server_lists", "two leaders can both acknowledge writes")
    if restarted and not values["force_sync"] and violation.scenario != ROLLING_RESTART:
        message = "forceSync is no, so a machine crash or power loss can lose acknowledged writes"
        place = spec.location("force_sync")
        return Diagnostic("zookeeper/force-sync", "error", place, message, "Set forceSync=yes.")
    if restarted and values.get("ephemeral"):
        return caused_by("ephemeral", "a leader can be elected without an acknowledged write")
    if values["epoch_first"] and violation.property in DATA_LOSS:
        message = (
            "this version has ZOOKEEPER-4643, so repeated failures can lose acknowledged writes"
        )
        place = spec.location("epoch_first")
        return Diagnostic("zookeeper/known-bugs", "error", place, message, UPGRADE)
    return None


def _no_quorum(spec: CheckSpec) -> Diagnostic:
    fix = "Run an odd number of voters, at least 3, with equal weights on separate hosts."
    message = "the servers that can still reach each other are no quorum, so writes stop"
    return Diagnostic("zookeeper/no-quorum", "error", spec.location("groups"), message, fix)


def fixes(spec: CheckSpec, values: Values) -> Iterator[Fix]:
    """Yield the changes that may remove an error."""
    for changes, text in (
        ({"force_sync": True}, "set forceSync=yes"),
        ({"server_lists": ""}, "list all servers on every server, without groups or weights"),
        ({"myids": ""}, "run every listed server with the myid of its own server.N line"),
        ({"ephemeral": ""}, "put dataDir and dataLogDir on persistent volumes"),
        ({"groups": "", "weights": ""}, "remove the group.N and weight.N lines"),
        ({"shared_hosts": ""}, "run each voter on a host of its own"),
        ({"epoch_first": False}, "upgrade to the latest patch of ZooKeeper 3.9"),
    ):
        parameter, value = next(iter(changes.items()))
        if values[parameter] != value:
            cause = spec.context.get(parameter)
            yield Fix(changes, text, cause.location if cause else spec.location(parameter))
    if values["nodes"] % 2 == 0 and real_layout(values).is_plain and not values["shared_hosts"]:
        yield Fix({"nodes": values["nodes"] + 1}, f"run {values['nodes'] + 1} voters", spec.place)
