"""Explanations and fixes that Sentinel and Redis Cluster have in common."""

from collections.abc import Iterator

from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.scenarios import Violation
from splitbrain.configuration.system import CheckSpec, Fix, Values
from splitbrain.systems.redis.searches import profiles

RULES = {
    "redis/asynchronous-replication": "A failover can lose the last acknowledged writes.",
    "redis/unsynced-writes": "A restart can lose the writes that were not yet on disk.",
    "redis/empty-restart": "A node restarts empty, and the other nodes replicate that.",
    "redis/isolated-master": "A master that is cut off accepts writes that are later discarded.",
    "redis/two-masters": "Two masters remain although no partition separates them.",
    "redis/unwatched-master": "While no sentinel is up, a replaced master restarts as a master.",
    "redis/no-replica": "A master has no replica that could replace it.",
    "redis/min-replicas": "Too few replicas remain to satisfy min-replicas-to-write.",
    "redis/replication-auth": "A node cannot authenticate to its master.",
    "redis/shared-host": "One host runs more nodes than the cluster can lose.",
    "redis/stalled-failover": "After several faults, no replica can be promoted.",
    "redis/sentinel-quorum": "Too few sentinels remain to authorise a failover.",
    "redis/sentinel-isolated": "Some sentinels never discover the others.",
    "redis/sentinel-address": "A sentinel monitors an unsuitable address.",
    "redis/sentinel-access": "An instance rejects the sentinels' credentials or commands.",
    "redis/sentinel-low-quorum": "A single sentinel can start a failover.",
    "redis/sentinel-shared-epoch": "Several masters share the sentinels' epoch.",
    "redis/sentinel-timeout": "failover-timeout can expire before a promotion is observed.",
    "redis/replica-priority": "No replica has a priority that allows a promotion.",
    "redis/cluster-majority": "Too few masters remain to elect a replica.",
    "redis/cluster-minority": "A partition leaves a shard without a majority of the masters.",
    "redis/cluster-disk-error": "A master that cannot write its files is not replaced.",
    "redis/cluster-no-failover": "cluster-replica-no-failover prevents every promotion.",
    "redis/state-file": "A node loses or shares the file with its identity, its role and its peers.",
    "redis/start-fallback": "A node that finds no sentinel starts in a role that may be wrong.",
    "redis/short-timeout": "A failure is declared after less than a second.",
    "redis/replication-setting": "A setting interrupts replication, or loses data in a failover.",
    "redis/known-bug": "The version has a catalogued bug that the table does not search.",
    "redis/cluster-state": "A running cluster has a failing node, a moving slot or equal epochs.",
    "redis/cluster-stale-reads": "A replaced master keeps answering reads during a partition.",
}
IN_PARTITION = ("writes_resume_in_partition", "writes_resume_in_partition_after_restart")
AVAILABILITY = (
    *("writes_resume_unaided", "writes_resume_after_restart", "writes_can_resume"),
    *("writes_are_accepted", "every_node_rejoins", *IN_PARTITION),
    *("slots_are_served", "slots_can_be_served", "the_cluster_continues"),
)


def finding(spec: CheckSpec, rule: str, parameters: str, message: str, fix: str = "") -> Diagnostic:
    """Return a finding, located at the first of the named parameters that a line sets."""
    values = (spec.parameters.get(name) for name in parameters.split())
    place = next((value.place for value in values if value and value.place), spec.place)
    return Diagnostic(f"redis/{rule}", "error", place, message, fix)


def acl_cause(spec: CheckSpec, parameter: str) -> str:
    """Return what an ACL user lacks, if that decides a parameter."""
    value = spec.parameters.get(parameter)
    cause = value.origin.text.partition(" (")[0] if value else ""
    return cause if cause.startswith("the ACL ") else ""


def required_replicas(values: Values) -> int:
    """Return the highest min-replicas-to-write of any node."""
    return max(int(node["min_replicas"]) for node in profiles(values))


def explain_safety(spec: CheckSpec, violation: Violation) -> Diagnostic | None:
    """Explain lost data or a second master."""
    values = violation.values
    name = violation.property
    if name == "the_data_set_survives":
        cause = "no persistent volume" if values["ephemeral"] else "neither appendonly nor save"
        message = (
            f"a node with {cause} restarts empty; as master it erases all data on its replicas"
        )
        return finding(spec, "empty-restart", "ephemeral persistence save", message)
    if name.endswith("_survive"):
        if {"select_replica", "replica_failover"} & set(violation.actions):
            return finding(
                spec, "asynchronous-replication", "", "a failover can lose the last writes"
            )
        cause = f"appendfsync {values['appendfsync']}" if values["appendonly"] else "appendonly no"
        message = f"a restart can lose the last writes ({cause})"
        return finding(spec, "unsynced-writes", "persistence appendfsync appendonly", message)
    if name == "no_lasting_second_master" and "partition" in (violation.scenario or "partition"):
        message = "a cut-off master keeps accepting writes, which are later discarded"
        return finding(spec, "isolated-master", "min_replicas min_replicas_to_write", message)
    if name in ("no_lasting_second_master", "one_master_after_healing"):
        message = "two masters keep accepting writes although they can reach each other"
        return finding(spec, "two-masters", "accepts_commands isolated", message)
    return None


def explain_replicas(spec: CheckSpec, violation: Violation) -> Diagnostic:
    """Explain an outage that the voters do not cause."""
    values = violation.values
    replicas = values["replicas"]
    required = required_replicas(values)
    linked = sum(node["can_replicate"] == "yes" for node in profiles(values)[1:])
    if not replicas:
        message = "a master has no replica, so writes stop while it is down"
        if values.get("cluster_require_full_coverage"):
            message += ", on all shards because of cluster-require-full-coverage"
        return finding(spec, "no-replica", "replicas", message)
    if required and required > replicas - (2 if violation.scenario == "two-failovers" else 1):
        message = (
            f"min-replicas-to-write {required} cannot be met by the remaining replicas (of"
            f" {replicas}), so the master rejects writes"
        )
        return finding(spec, "min-replicas", "min_replicas min_replicas_to_write", message)
    if required and violation.property in IN_PARTITION:
        message = (
            f"a partition can leave the master with fewer replicas than min-replicas-to-write"
            f" {required}, so it rejects writes until the partition heals"
        )
        return finding(spec, "min-replicas", "min_replicas min_replicas_to_write", message)
    if linked <= required:
        cause = acl_cause(spec, "can_replicate") or "masterauth does not match requirepass"
        message = f"{cause}, so replicas never synchronise or take over"
        return finding(spec, "replication-auth", "can_replicate", message)
    if violation.scenario == "host-down":
        message = "when one host fails, too few voters or replicas remain, and writes stop"
        return finding(spec, "shared-host", "placement", message)
    message = "after several faults a failover can stall, or find no eligible replica"
    return finding(spec, "stalled-failover", "", message)


def data_fixes(spec: CheckSpec, values: Values) -> Iterator[Fix]:
    """Yield the candidate fixes for persistence and replication."""
    if values["ephemeral"]:
        text = "put the data directory on a persistent volume"
        yield Fix({"ephemeral": False}, text, spec.location("ephemeral"))
    if any(node["persistence"] == "none" for node in profiles(values)):
        place = finding(spec, "", "appendonly save persistence", "").location
        yield Fix({"appendonly": True}, "set appendonly yes on every data node", place)
    if "no" in values["can_replicate"]:
        text = "give masterauth and requirepass the same value on every data node"
        text = "correct the ACL user" if acl_cause(spec, "can_replicate") else text
        yield Fix({"can_replicate": "yes"}, text, spec.location("can_replicate"))
    replicas = values["replicas"]
    required = required_replicas(values)
    if required >= max(1, replicas):
        lower = max(0, replicas - 1)
        text = f"set min-replicas-to-write {lower} on every data node"
        yield Fix({"min_replicas_to_write": lower}, text, spec.location("min_replicas_to_write"))
    if not replicas:
        yield Fix({"replicas": 1}, "give each master a replica", spec.location("replicas"))
    if values["placement"]:
        yield Fix({"placement": ""}, "run each node on its own host", spec.location("placement"))
