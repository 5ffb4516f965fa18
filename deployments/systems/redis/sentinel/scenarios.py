"""The searches behind the failure table of Redis Sentinel."""

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from splitbrain.configuration.rules.quorum import reduction_note
from splitbrain.configuration.scenarios import (
    COMMON_FAULTS,
    DEEP_SCENARIOS,
    DISK_STALL,
    FIVE_VOTERS,
    PARTIAL_CUT,
    PARTIAL_PARTITION,
    ROLLING_RESTART,
    TWO_DOWN,
    NotSearched,
    Search,
    at_real_size,
    one_each,
    rollout,
    stable_leader,
    too_few_for_two_down,
)
from splitbrain.configuration.system import Values
from splitbrain.systems.redis.searches import (
    hosts,
    profiles,
    reduce_replicas,
    replica_note,
    replica_parameters,
    restarts,
    searches,
)

#: The basic setup with three boxes in Sentinel's documentation.
REFERENCE = {"nodes": 3, "quorum": 2, "replicas": 2, "appendfsync": "everysec"}
_FAULTS: Mapping[str, Mapping[str, Any]] = {
    **COMMON_FAULTS,
    "node-down": {"crashes": "sentinel=1,redis=1"},
    "two-failovers": {"crashes": "redis=2"},
    "power-loss": {"crashes": 1, "restarts": 1},
    "restart-all": {},
    ROLLING_RESTART: {},
    DISK_STALL: {"failed_disks": 1},
    PARTIAL_PARTITION: PARTIAL_CUT,
}
_PARAMETERS: dict[str, dict[str, Any]] = {
    "two-failovers": {"epochs": 2},
    "power-loss": {"power_loss": True},
    "restart-all": {"candidates": 1},
    ROLLING_RESTART: {"candidates": 1},
}
#: The rows in which no replica is cut off before the master is lost for good.
_NO_STALE_REPLICA = (
    *("startup", "restart", "partition", "pause", "power-loss"),
    *(ROLLING_RESTART, DISK_STALL, PARTIAL_PARTITION),
)
_NOTES = {
    "node-down": "node-down: an instance and a sentinel may fail together, as on one machine",
    "restart-all": "restart-all: instances and sentinels restart, and one sentinel starts failovers",
    ROLLING_RESTART: "rolling-restart: the instances take turns, and one sentinel starts failovers",
    TWO_DOWN: "two-down: two sentinels and an instance fail",
}


def votes_needed(values: Values) -> int:
    """Return the number of votes that authorise a failover."""
    return int(max((values["nodes"] + values["phantoms"]) // 2 + 1, values["quorum"]))


def scenarios(values: Values) -> Iterator[Search | NotSearched]:
    """Yield the searches of every scenario."""
    yield from _rows(values, reduce=True)
    # Only a quorum of 1 lets one broken link cause a failover.
    partition = next(_searches(values, "partition", reduce=True))
    yield stable_leader(
        "partition", {"partitions": 1, "cuts": "intersecting"}, partition.parameters
    )
    if reduce_sentinels(values)[0]:
        too_large = (*DEEP_SCENARIOS, ROLLING_RESTART, PARTIAL_PARTITION)
        yield from at_real_size(_rows(values, reduce=False), too_large, values["nodes"])


def _rows(values: Values, reduce: bool) -> Iterator[Search | NotSearched]:
    for scenario in _FAULTS:
        if scenario == "two-failovers" and values["replicas"] < 2:
            yield NotSearched(scenario, "a second failover needs a second replica")
        else:
            yield from _searches(values, scenario, reduce)
    if values["nodes"] < FIVE_VOTERS:
        yield too_few_for_two_down(values["nodes"], "sentinels")
    else:
        yield from _searches(values, TWO_DOWN, reduce, sentinels=2)
    for host in hosts(values, "sentinel|redis"):
        sentinels = sum(f"sentinel{n + 1}" in host for n in range(values["nodes"]))
        lost = [at for at in range(values["replicas"] + 1) if f"redis{at + 1}" in host]
        if sentinels or lost:
            yield from _searches(values, "host-down", reduce, sentinels, lost)


def reduce_sentinels(values: Values, lost: int = 0) -> tuple[dict[str, Any], int]:
    """Return three sentinels, and how many of them fail in place of `lost`.

    They authorise a failover before and after the loss exactly if the real ones do.
    """
    if values["nodes"] <= 3 or values["quorums"] or values["isolated"] or not values["same_master"]:
        return {}, lost
    spare = values["nodes"] - votes_needed(values)
    quorum = min(values["quorum"], 2) if spare > 0 else 3 if spare == 0 else 4
    return {"nodes": 3, "quorum": quorum, "phantoms": 0}, min(lost, 1 if lost <= spare else 2)


def _searches(
    values: Values, scenario: str, reduce: bool, sentinels: int = 0, lost: Collection[int] = ()
) -> Iterator[Search]:
    nodes = profiles(values, ("replica_priority", "accepts_commands"))
    if 0 in lost:
        for at in lost:
            # The crashes are simultaneous, so a replica on the master's host is never promoted.
            nodes[at]["replica_priority"] = "0"
    kept = reduce_replicas(nodes, scenario, lost)
    voters, sentinels = reduce_sentinels(values, sentinels) if reduce else ({}, sentinels)
    if scenario == "host-down":
        crashes = [f"redis{number}=1" for number, at in enumerate(kept, 1) if at in lost]
        if sentinels:
            crashes.insert(0, f"sentinel={sentinels}")
        faults: Values = {"crashes": ",".join(crashes)}
    elif scenario == TWO_DOWN:
        faults = {"crashes": f"sentinel={sentinels},redis=1"}
    elif scenario == "restart-all":
        roles = {"sentinel": (voters or values)["nodes"], "redis": len(kept)}
        each = ",".join(one_each(range(1, count + 1), role) for role, count in roles.items())
        faults = {"crashes": each, "restarts": each}
    elif scenario == ROLLING_RESTART:
        faults = {**rollout(values), "rollouts": "redis=1"}
    else:
        faults = _FAULTS.get(scenario, {})
    uses_disk = restarts(faults) or scenario == DISK_STALL
    parameters = replica_parameters(kept.values(), uses_disk) | voters
    parameters |= _scenario_parameters(values, scenario, faults)
    notes = _size_notes(values, scenario, parameters, is_reduced=bool(voters))
    if len(kept) > 3 and "partition" in scenario and not values["candidates"]:
        parameters["candidates"] = 2
        notes.append("during a partition, two sentinels start failovers")
    searched = {**values, **parameters}
    if searched["nodes"] > 3 and not searched["candidates"]:
        notes.append("of more than three sentinels, two start failovers")
    yield from searches(
        scenario, faults, parameters, notes, symmetry=_uses_symmetry(searched, scenario)
    )


def _scenario_parameters(values: Values, scenario: str, faults: Values) -> dict[str, Any]:
    """Return the parameters of a row, without the behaviour that its faults cannot cause."""
    may_be_stale = scenario not in _NO_STALE_REPLICA or (
        values["restarts_as_replica"] and restarts(faults)
    )
    found = {"data_set": True, "replica_validity": may_be_stale, **_PARAMETERS.get(scenario, {})}
    if not (may_be_stale and restarts(faults)):
        found |= {"restarts_as_replica": False, "promotes_unsynced": True}
    return found


def _size_notes(
    values: Values, scenario: str, parameters: Values, *, is_reduced: bool
) -> list[str]:
    """Say which nodes fail and how many are searched. `is_reduced` refers to the sentinels."""
    notes = [_NOTES.get(scenario, ""), replica_note(values, parameters)]
    if scenario == "startup":
        quorum = values["quorums"] or values["quorum"]
        notes.append(
            f"sentinels: {values['nodes']}, quorum: {quorum}, replicas: {values['replicas']}"
        )
    elif is_reduced:
        notes.append(reduction_note(values["nodes"], votes_needed(values), 3, "sentinels"))
    return notes


def _uses_symmetry(searched: Values, scenario: str) -> bool:
    """Whether the search is large, and its three sentinels are interchangeable."""
    distinct = any(searched[name] for name in ("quorums", "isolated", "candidates"))
    symmetric = searched["nodes"] == 3 and searched["same_master"] and not distinct
    # Verifying the symmetry costs more than it saves in the other searches.
    return symmetric and scenario in ("partition-restart", "two-failovers")
