"""Explanations and fixes for Redis Cluster."""

from collections.abc import Iterator

from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.scenarios import Violation
from splitbrain.configuration.system import CheckSpec, Fix, Values
from splitbrain.systems.redis.advice import (
    AVAILABILITY,
    IN_PARTITION,
    data_fixes,
    explain_replicas,
    explain_safety,
    finding,
)
from splitbrain.systems.redis.searches import profiles


def failover_required(values: Values) -> bool:
    """A cluster without any replica was built for sharding alone, so an outage is a warning."""
    return bool(values["replicas"] or values["others_replicated"])


def _barred(values: Values) -> list[bool]:
    replicas = profiles(values, ["can_fail_over"])[1:]
    return [values["cluster_replica_no_failover"] or n["can_fail_over"] == "no" for n in replicas]


def explain(spec: CheckSpec, violation: Violation) -> Diagnostic | None:
    """Name the setting behind a violation."""
    values = violation.values
    if violation.property not in AVAILABILITY:
        return explain_safety(spec, violation)
    if "disk-failed" in violation.actions and profiles(values)[0]["persistence"] != "aof-always":
        message = "a master that cannot write its files rejects writes, and no replica replaces it"
        return finding(spec, "cluster-disk-error", "appendfsync appendonly save", message)
    if violation.property in IN_PARTITION:
        message = "a shard that is cut off from a majority of the masters rejects writes"
        return finding(spec, "cluster-minority", "", message)
    if values["replicas"] and violation.scenario != "startup":
        if values["nodes"] < 3:
            failed = "the only master" if values["nodes"] == 1 else "one of two masters"
            message = f"when {failed} fails, no majority is left to vote for a replica"
            return finding(spec, "cluster-majority", "nodes", message)
        if all(_barred(values)):
            message = (
                "every replica of a master has cluster-replica-no-failover, so none replaces it"
            )
            return finding(spec, "cluster-no-failover", "can_fail_over", message)
    return explain_replicas(spec, violation)


def fixes(spec: CheckSpec, values: Values) -> Iterator[Fix]:
    """Yield candidate fixes, smallest first."""
    if any(_barred(values)):
        text = "set cluster-replica-no-failover no on every node"
        yield Fix({"cluster_replica_no_failover": False}, text, spec.location("can_fail_over"))
    yield from data_fixes(spec, values)
    if values["nodes"] < 3:
        yield Fix({"nodes": 3}, "spread the slots over 3 masters", spec.location("nodes"))
