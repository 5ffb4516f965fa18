"""Explanations of violated cells, and candidate fixes."""

from collections.abc import Iterator

from attrs import evolve

from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.scenarios import (
    PARTIAL_PARTITION,
    ROLLING_RESTART,
    STABLE_LEADER,
    Violation,
)
from splitbrain.configuration.system import CheckSpec, Fix, Values
from splitbrain.systems.kafka.scenarios import ELR, UNFENCED, never_writable
from splitbrain.systems.kafka.settings import FACTOR, MIN_ISR, UNCLEAN, VOTERS
from splitbrain.traces.wording.scope import amount

RULES = {
    "kafka/acks": "Producers do not wait for the in-sync replicas.",
    "kafka/one-replica": "A topic has a single replica.",
    "kafka/min-isr-one": "The leader alone can acknowledge a record.",
    "kafka/min-isr-too-high": "Too few replicas remain to meet min.insync.replicas.",
    "kafka/leader-without-followers": "A leader that no follower reaches is not replaced.",
    "kafka/unclean-election": "A replica that is not in sync can become the leader.",
    "kafka/too-few-brokers": "A topic needs more brokers than the cluster has.",
    "kafka/shared-host": "Several replicas of a partition can share a host or rack.",
    "kafka/ephemeral-storage": "A broker restarts without its log.",
    "kafka/last-replica-standing": "The last in-sync replica loses unflushed records and leads.",
    "kafka/old-release": "Releases before 2.1 can truncate acknowledged records.",
    "kafka/old-message-format": "A message format before 0.11 has no leader epochs.",
    "kafka/known-bugs": "The release has catalogued bugs.",
    "kafka/internal-topics": "A topic of offsets, transactions or Connect has too few replicas.",
    "kafka/retention": "Kafka deletes records or committed offsets that may still be needed.",
    "kafka/may-not-start": "A setting or a volume can stop a server from starting.",
    "kafka/generated-id": "A broker that restarts empty gets a new id, and its replicas are orphaned.",
    "kafka/replication-limits": "A size or a timeout makes healthy replicas drop out.",
    "kraft/one-controller": "Several brokers depend on one controller.",
    "kafka/ignored-variable": "The image does not turn a variable into a setting.",
    "kafka/nodes-differ": "Nodes have different defaults for topics.",
    "kraft/dynamic-quorum": "The files do not show how a dynamic quorum gets its first voters.",
    "kraft/voters-differ": "Controllers list different voters.",
    "kraft/ephemeral-storage": "A controller restarts without its vote and its log.",
    "kraft/no-majority": "A failure leaves no majority of the controllers.",
    "kraft/partial-partition": "The only controller that reaches a majority cannot be elected.",
    "kraft/no-pre-vote": "A controller that loses contact with the leader can depose it.",
}
_MINIMUM = "min_insync_replicas"
_UNCLEAN = "unclean_leader_election_enable"
#: The obvious remedy, a lower minimum, would trade the outage for lost records.
_ADVICE = {
    "kafka/min-isr-too-high": f"Use 3 replicas and {MIN_ISR}=2; with 1, records can be lost.",
    "kraft/ephemeral-storage": "Use persistent volumes.",
}
#: A rule, the parameter that locates it, and the message.
_Cause = tuple[str, str, str]


def explain_topic(spec: CheckSpec, violation: Violation) -> Diagnostic | None:
    """Name the setting behind a violation of a topic's table."""
    unavailable = violation.property.startswith(
        ("records_can_be", "topic_becomes", "a_record_is", "every_replica")
    )
    return _first(spec, _outages(spec, violation) if unavailable else _losses(spec, violation))


def explain_quorum(spec: CheckSpec, violation: Violation) -> Diagnostic | None:
    """Name the setting behind a violation of the controllers' table."""
    if violation.property == STABLE_LEADER:
        if violation.values["version"] == "4.0":
            return None
        text = "without pre-vote, a controller that loses its link to the leader forces an election"
        fix = "Run the latest patch of Kafka 4.0 or later (KIP-996)."
        return Diagnostic("kraft/no-pre-vote", "error", spec.location("version"), text, fix)
    return _first(spec, _quorum_causes(spec, violation))


def _first(spec: CheckSpec, causes: Iterator[_Cause]) -> Diagnostic | None:
    for rule, parameter, message in causes:
        return Diagnostic(rule, "error", spec.location(parameter), message, _ADVICE.get(rule, ""))
    return None


def _unset(spec: CheckSpec, parameter: str) -> str:
    value = spec.parameters.get(parameter)
    return (
        f" ({value.origin.kind})" if value and value.origin.kind in ("default", "assumed") else ""
    )


def _storage(spec: CheckSpec) -> str:
    value = spec.parameters.get("ephemeral")
    if value and value.place:
        return value.origin.text.removesuffix(f" ({value.place})")
    return "a disk is lost"


def _one_replica(spec: CheckSpec) -> _Cause:
    effect = "a partition and its records are gone with its only broker"
    return (
        "kafka/one-replica",
        "nodes",
        f"the replication factor is 1{_unset(spec, 'nodes')}: {effect}",
    )


def _shared_host(values: Values) -> _Cause:
    text = (
        f"{values['per_host']} of {amount(values['nodes'], 'replicas')} can fail with one"
        " host or rack"
    )
    return "kafka/shared-host", "per_host", text


def _outages(spec: CheckSpec, violation: Violation) -> Iterator[_Cause]:
    values = violation.values
    nodes = values["nodes"]
    brokers = values["brokers"]
    minimum = f"{MIN_ISR} is {values[_MINIMUM]} with a replication factor of {nodes}"
    if 0 < brokers < nodes:
        text = f"{nodes} replicas need {nodes} brokers, not {brokers}: the topic cannot be created"
        yield "kafka/too-few-brokers", "nodes", text
    if never_writable(values):
        yield "kafka/min-isr-too-high", _MINIMUM, f"{minimum}: no record is ever acknowledged"
    if nodes == 1:
        yield _one_replica(spec)
    if values[_MINIMUM] >= nodes:
        yield "kafka/min-isr-too-high", _MINIMUM, f"{minimum}: writes stop if one broker fails"
    if violation.scenario == "host-down":
        yield _shared_host(values)
    if "remove_silent_followers" in violation.actions or violation.scenario == PARTIAL_PARTITION:
        text = "a leader that reaches the controller but too few followers keeps its role"
        yield "kafka/leader-without-followers", _MINIMUM, f"{text}, and rejects every record"


def _losses(spec: CheckSpec, violation: Violation) -> Iterator[_Cause]:
    values = violation.values
    elected = violation.property in ("acknowledged_records_survive", "one_broker_acknowledges")
    if values["nodes"] == 1:
        yield _one_replica(spec)
    if values["acks"] != "all":
        effect = "a leader that fails or is cut off acknowledges records that its successor lacks"
        yield "kafka/acks", "acks", f"with acks={values['acks']}{_unset(spec, 'acks')}, {effect}"
    if "disk-lost" in violation.actions:
        effect = "the last in-sync replica restarts empty and leads, and the others truncate"
        yield "kafka/ephemeral-storage", "ephemeral", f"{_storage(spec)}: {effect}"
    if elected and values[_UNCLEAN]:
        effect = "a replica that lacks acknowledged records can become the leader"
        text = f"{UNCLEAN} is true{_unset(spec, _UNCLEAN)}: {effect}"
        yield "kafka/unclean-election", _UNCLEAN, text
    if elected and violation.scenario in ("power-loss", "") and "restart" in violation.actions:
        text = "after a power loss the last in-sync replica leads without its unflushed records"
        yield "kafka/last-replica-standing", "version", f"{text} (KIP-966)"
    if elected and values["version"] in UNFENCED:
        text = "Kafka before 2.1 can lose acknowledged records when leaders change quickly"
        yield "kafka/old-release", "version", f"{text} (KIP-101, KIP-320, KAFKA-7128)"
    if values[_MINIMUM] == 1:
        effect = (
            "while followers lag, the leader alone acknowledges records, which are lost with it"
        )
        yield "kafka/min-isr-one", _MINIMUM, f"{MIN_ISR} is 1{_unset(spec, _MINIMUM)}: {effect}"
    if violation.scenario == "host-down":
        yield _shared_host(values)


def _quorum_causes(spec: CheckSpec, violation: Violation) -> Iterator[_Cause]:
    nodes = violation.values["nodes"]
    if violation.values["voter_lists"]:
        text = f"{VOTERS} differs between controllers, so they do not agree on a majority"
        yield "kraft/voters-differ", "voter_lists", text
    forgotten = violation.values["kraft_version"] and "disk-lost" in violation.actions
    if forgotten and violation.scenario == ROLLING_RESTART:
        effect = "a reformatted controller has a new directory id, and does not vote again"
        yield "kraft/ephemeral-storage", "ephemeral", f"{_storage(spec)}: {effect} (KIP-853)"
    if violation.property.startswith("metadata_can_be_committed"):
        effect = "no partition can change its leader"
        if violation.scenario == PARTIAL_PARTITION:
            text = "the only controller that reaches a majority has an old log, and is not elected"
            yield "kraft/partial-partition", "nodes", f"{text}: {effect}"
        yield (
            "kraft/no-majority",
            "nodes",
            f"no majority of {amount(nodes, 'controllers')} is left: {effect}",
        )
    effect = "a reformatted controller votes again, so two can lead or committed metadata is lost"
    if violation.values["ephemeral"] or not violation.scenario:
        yield "kraft/ephemeral-storage", "ephemeral", f"{_storage(spec)}: {effect} (KIP-853)"


def topic_fixes(spec: CheckSpec, values: Values) -> Iterator[Fix]:
    """Yield the changes that lead towards the recommended deployment."""
    edits = list(_setting_fixes(spec, values))
    if spec.context:
        # No settings are safe before 2.1, so the fix must exclude those releases.
        if values["version"] in UNFENCED:
            edits.append(_fix(spec, "run the latest patch of Kafka 3.7 or later", version="3.7"))
        else:
            edits.append(
                _fix(spec, "make sure that Kafka is 2.1 or later", version=values["version"])
            )
        changes = {name: value for edit in edits for name, value in edit.changes.items()}
        edits = [Fix(changes, " and ".join(edit.text for edit in edits), edits[0].place)]
    yield from edits
    yield from _deployment_fixes(spec, values, "use a host and a broker.rack for each replica")
    if not values[ELR]:
        yield _fix(
            spec,
            "run the latest patch of Kafka 4.1 or later with eligible leader replicas",
            **{ELR: 1},
        )


def _setting_fixes(spec: CheckSpec, values: Values) -> Iterator[Fix]:
    nodes = values["nodes"]
    minimum = values[_MINIMUM]
    brokers = values["brokers"]
    if values["acks"] != "all":
        yield _fix(spec, "set acks=all in the producers", acks="all")
    if values[_UNCLEAN]:
        yield _fix(spec, f"set {UNCLEAN}=false", unclean_leader_election_enable=False)
    if nodes < 3 or 0 < brokers < nodes:
        text = (
            f"set {FACTOR}=3" if spec.subject.startswith("default") else "give the topic 3 replicas"
        )
        if 0 < brokers < 3:
            yield _fix(
                spec, "run 3 brokers" + (f" and {text}" if nodes != 3 else ""), nodes=3, brokers=3
            )
        else:
            yield _fix(spec, text, nodes=3)
    if minimum == 1 or minimum >= max(nodes, 3):
        fix = _fix(spec, f"set {MIN_ISR}=2", min_insync_replicas=2)
        # With two replicas, that minimum would stop the writes at every restart.
        yield evolve(fix, requires=("nodes",)) if nodes == 2 else fix


def quorum_fixes(spec: CheckSpec, values: Values) -> Iterator[Fix]:
    """Yield the changes that lead towards three controllers with their own hosts and disks."""
    if values["voter_lists"]:
        yield _fix(spec, f"list all controllers in {VOTERS} on every node", voter_lists="")
    yield from _deployment_fixes(spec, values, "run each controller on its own host")
    if values["nodes"] < 3:
        yield _fix(spec, "run 3 controllers", nodes=3)


def _deployment_fixes(spec: CheckSpec, values: Values, spread: str) -> Iterator[Fix]:
    if values["ephemeral"]:
        yield _fix(spec, "keep the log on a persistent volume", ephemeral=False)
    if values["per_host"] > 1:
        yield _fix(spec, spread, per_host=1)


def _fix(spec: CheckSpec, text: str, **changes: object) -> Fix:
    return Fix(changes, text, spec.location(next(iter(changes))))
