"""Explanations of violated cells, and candidate fixes."""

from collections.abc import Iterator

from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.scenarios import ROLLING_RESTART, STABLE_LEADER, Violation
from splitbrain.configuration.system import CheckSpec, Fix, Values
from splitbrain.models.rocketmq.releases import DLEDGER_0_2, PROPOSED_SET, QUORUM_ACK, before
from splitbrain.systems.rocketmq.scenarios import copies
from splitbrain.systems.rocketmq.settings import PARAMETERS

_CAUSES = {
    "several-masters": "several brokers with one brokerName are masters, each with its own log",
    "async-master": "an ASYNC_MASTER acknowledges a message before any slave has it",
    "single-copy": "this SYNC_MASTER may wait for only one copy, which is its own",
    "never-writable": "the master waits for more copies than the group can provide",
    "stalled-disk": "a broker that cannot write keeps its role, so no other takes over",
    "no-failover": "master-slave mode has no failover, and needs the master and the awaited slaves",
    "ephemeral-store": "the store is ephemeral, so a server restarts without its data",
    "not-flushed": "a server responds before its data is on disk",
    "shared-host": "too many members of the group fail with one host",
    "partial-ack": "without allAckInSyncStateSet a master does not wait for its possible successors",
    "unclean-election": "enableElectUncleanMaster elects a broker outside the SyncStateSet",
    "shrunken-set": "the SyncStateSet can shrink to the master alone while a message is pending",
    "too-few-replicas": "too few replicas remain to elect a master or to acknowledge a message",
    "fixed-bug": "this release can elect a broker that lacks acknowledged messages",
    "peer-lists": "the servers list different peers, so they count different majorities",
    "earlier-term": "a DLedger leader commits entries of earlier terms by counting replicas",
}
RULES = {
    **{f"rocketmq/{rule}": f"{cause[0].upper()}{cause[1:]}." for rule, cause in _CAUSES.items()},
    "rocketmq/ignored-value": "RocketMQ cannot parse a value and silently uses the default.",
    "rocketmq/known-bugs": "Since 5.4.0, an isolated master acknowledges despite allAckInSyncStateSet.",
}
_EDITS = {
    "masters": "make all brokers but one slaves, each with its own brokerId above 0",
    "broker_role": "set brokerRole={} on the master",
    "in_sync_replicas": "on 5.x set inSyncReplicas={} (4.x has no such setting)",
    "nodes": "run {} brokers in the group",
    "version": "upgrade to the latest patch of a series, at least {}",
    "ephemeral": "put the store on a persistent volume",
    "per_host": "run each broker on its own host",
    "peer_lists": "list the same peers on every server",
}
#: Later series have `rocketmq/known-bugs`.
_CONTROLLED_EDITS = {"version": "upgrade to the latest patch of 5.1, 5.2 or 5.3"}
#: Whether it applies, the rule, and the parameter whose line is reported.
_Cause = tuple[object, str, str]


def explain(spec: CheckSpec, violation: Violation) -> Diagnostic | None:
    """Name the first cause that applies to a counterexample."""
    if violation.property == STABLE_LEADER and before(violation.values["version"], DLEDGER_0_2):
        message = "in this release a member that loses its link to the leader forces an election"
        fix = f"Upgrade to the latest patch of a series, at least {DLEDGER_0_2}."
        return Diagnostic(
            "cluster/unstable-leader", "error", spec.location("version"), message, fix
        )
    if violation.property == STABLE_LEADER:
        return None
    causes = {"rocketmq": _master_slave, "rocketmq-controller": _controlled}.get(
        spec.model, _dledger
    )
    stalled = _stalls(violation) and "disk-failed" in violation.actions, "stalled-disk", "nodes"
    for applies, rule, parameter in (stalled, *causes(violation, violation.values)):
        if applies:
            message = f"{_CAUSES[rule]}: {violation.reason}"
            return Diagnostic(f"rocketmq/{rule}", "error", spec.location(parameter), message)
    return None


def _stalls(violation: Violation) -> bool:
    return violation.property.startswith(("sends_", "all_members_"))


def _storage(violation: Violation) -> Iterator[_Cause]:
    actions = {action.lower() for action in violation.actions}
    yield "disk-lost" in actions, "ephemeral-store", "ephemeral"
    if "restart" in actions and not _stalls(violation) and violation.scenario != ROLLING_RESTART:
        yield violation.scenario == "power-loss", "not-flushed", "flush_disk_type"
        yield violation.values.get("transient_store_pool"), "not-flushed", "transient_store_pool"


def _master_slave(violation: Violation, values: Values) -> Iterator[_Cause]:
    yield values["masters"] > 1 and not _stalls(violation), "several-masters", "masters"
    count = "broker_role" if before(values["version"], QUORUM_ACK) else "in_sync_replicas"
    yield violation.property == "group_becomes_writable", "never-writable", count
    yield _stalls(violation), "no-failover", "broker_role"
    yield from _storage(violation)
    yield values["broker_role"] == "ASYNC_MASTER", "async-master", "broker_role"
    yield values["duplication"], "single-copy", "duplication"
    count = "min_in_sync_replicas" if values["in_sync_replicas"] > 1 else count
    yield copies(values) == 1, "single-copy", count
    yield violation.scenario == "host-down", "shared-host", "per_host"


def _controlled(violation: Violation, values: Values) -> Iterator[_Cause]:
    count = max("min_in_sync_replicas", "in_sync_replicas", key=lambda name: values[name])
    yield violation.property == "group_becomes_writable", "never-writable", count
    yield from _storage(violation)
    yield _stalls(violation), "too-few-replicas", count
    yield not values["all_ack"], "partial-ack", "all_ack"
    yield violation.property == "acknowledged_messages_are_online", "shrunken-set", "all_ack"
    yield values["unclean_election"], "unclean-election", "unclean_election"
    yield before(values["version"], PROPOSED_SET), "fixed-bug", "version"


def _dledger(violation: Violation, values: Values) -> Iterator[_Cause]:
    yield values["peer_lists"], "peer-lists", "peer_lists"
    yield violation.scenario == "host-down", "shared-host", "per_host"
    yield _stalls(violation), "too-few-replicas", "nodes"
    yield from _storage(violation)
    yield violation.property == "leader_completeness", "earlier-term", "nodes"
    yield before(values["version"], DLEDGER_0_2), "fixed-bug", "version"


def _edits(spec: CheckSpec, values: Values, wanted: Values) -> Iterator[Fix]:
    """Yield one fix for the wanted values that differ from the current ones, if there are any."""
    changes = {name: value for name, value in wanted.items() if values[name] != value}
    edits = _EDITS | _CONTROLLED_EDITS if spec.model == "rocketmq-controller" else _EDITS
    texts = [
        edits[name].format(value)
        if name in edits
        else f"set {PARAMETERS[name]}={str(value).lower() if isinstance(value, bool) else value}"
        for name, value in changes.items()
    ]
    if changes:
        yield Fix(changes, ", ".join(texts), spec.location(next(iter(changes))))


def master_slave_fixes(spec: CheckSpec, values: Values) -> Iterator[Fix]:
    """Offer one master that waits for one slave."""
    wanted = {"masters": 1, "broker_role": "SYNC_MASTER", "nodes": max(2, values["nodes"])}
    if not before(values["version"], QUORUM_ACK):
        wanted |= {"in_sync_replicas": 2, "auto_in_sync_replicas": False, "duplication": False}
    for changes in (wanted, {"ephemeral": False}, {"per_host": 0}):
        yield from _edits(spec, values, changes)


def controlled_fixes(spec: CheckSpec, values: Values) -> Iterator[Fix]:
    """Offer clean elections from a set whose members all have each message."""
    minimum = min(values["min_in_sync_replicas"], values["nodes"] - values["learners"])
    wanted = {"all_ack": True, "min_in_sync_replicas": minimum, "transient_store_pool": False}
    if before(values["version"], PROPOSED_SET):
        wanted["version"] = PROPOSED_SET
    for changes in (wanted, {"unclean_election": False}, {"ephemeral": False}):
        yield from _edits(spec, values, changes)


def dledger_fixes(spec: CheckSpec, values: Values) -> Iterator[Fix]:
    """Offer equal peer lists, persistent storage and a release with dledger 0.2."""
    upgrade = {"version": DLEDGER_0_2} if before(values["version"], DLEDGER_0_2) else {}
    yield from _edits(spec, values, {"peer_lists": ""})
    yield from _edits(spec, values, {"ephemeral": False})
    yield from _edits(spec, values, upgrade)
