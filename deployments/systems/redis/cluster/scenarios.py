"""The searches behind the failure table of Redis Cluster."""

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from splitbrain.configuration.rules.quorum import reduction_note
from splitbrain.configuration.scenarios import (
    COMMON_FAULTS,
    DISK_STALL,
    FIVE_VOTERS,
    PARTIAL_PARTITION,
    ROLLING_RESTART,
    TWO_DOWN,
    NotSearched,
    Search,
    at_real_size,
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

#: The six nodes of the Redis Cluster tutorial.
REFERENCE = {"nodes": 3, "replicas": 1, "appendonly": True, "appendfsync": "everysec"}
_FAULTS: Mapping[str, Mapping[str, Any]] = {
    **COMMON_FAULTS,
    "two-failovers": {"crashes": "m1=1,r=1", "restarts": "m1=1,r=1"},
    "power-loss": {"crashes": 1, "restarts": 1},
    "restart-all": {},
    ROLLING_RESTART: {},
    DISK_STALL: {"failed_disks": 1},
}


def scenarios(values: Values) -> Iterator[Search | NotSearched]:
    """Yield the searches of every scenario."""
    for scenario in _FAULTS:
        if scenario == "two-failovers" and not values["replicas"]:
            yield NotSearched(scenario, "a failover needs a replica")
        elif "partition" in scenario and values["nodes"] + values["replicas"] == 1:
            yield NotSearched(scenario, "there is only one node")
        else:
            yield from _searches(values, scenario)
    reason = "the model does not count failure reports, so it needs partitions with two sides"
    yield NotSearched(PARTIAL_PARTITION, reason)
    if values["replicas"]:
        returning = dict.fromkeys(("crashes", "restarts"), "r=1")
        yield stable_leader("restart", returning, next(_searches(values, "restart")).parameters)
    if values["nodes"] < FIVE_VOTERS:
        yield too_few_for_two_down(values["nodes"], "masters")
    else:
        yield from _searches(values, TWO_DOWN, lost_masters=2)
    shard = ["m1", *(f"r{n + 1}" for n in range(values["replicas"]))]
    for host in hosts(values, "m|r"):
        masters = sum(f"m{n + 1}" in host for n in range(values["nodes"]))
        lost = [at for at, name in enumerate(shard) if name in host]
        if masters or lost:
            yield from _searches(values, "host-down", masters, lost)


def reduce_masters(masters: int, scenario: str, lost: int = 0) -> tuple[int, int]:
    """Return fewer masters, and how many of them fail in place of `lost`.

    A majority remains, and a partition can split them evenly, exactly if that is so for the real ones.
    """
    if masters <= 3:
        return masters, lost
    even = masters % 2 == 0 and "partition" in scenario
    return 4 if even else 3, min(lost, 1 if 2 * lost < masters else 2)


def _searches(
    values: Values,
    scenario: str,
    lost_masters: int = 0,
    lost: Collection[int] = (),
    reduce: bool = True,
) -> Iterator[Search]:
    nodes = profiles(values, ("can_fail_over",))
    if 0 in lost:
        for at in lost:
            # The crashes are simultaneous, so a replica on the master's host is never promoted.
            nodes[at]["can_fail_over"] = "no"
    kept = reduce_replicas(nodes, scenario, lost)
    masters = values["nodes"]
    down = lost_masters
    if reduce:
        masters, down = reduce_masters(masters, scenario, down)
    shard = {at: f"r{number}=1" if number else "m1=1" for number, at in enumerate(kept)}
    others = [f"m{number}=1" for number in range(2, masters + 1)]
    faults = _FAULTS.get(scenario, {})
    if scenario == "host-down":
        crashes = [shard[at] for at in shard if at in lost] + others[: down - (0 in lost)]
        faults = {"crashes": ",".join(crashes)}
    elif scenario == TWO_DOWN:
        faults = {"crashes": f"m={down}"}
    elif scenario == "restart-all":
        faults = dict.fromkeys(("crashes", "restarts"), ",".join([*shard.values(), *others]))
    elif scenario == ROLLING_RESTART:
        faults = {**rollout(values), "rollouts": ",".join(shard.values())}
    parameters = replica_parameters(kept.values(), restarts(faults) or scenario == DISK_STALL)
    parameters["nodes"] = masters
    notes = [replica_note(values, parameters)]
    if scenario == ROLLING_RESTART:
        notes.append(f"{scenario}: the nodes of one shard take turns")
    if scenario == "power-loss":
        parameters["power_loss"] = True
    if len(kept) > 2 and scenario != "two-failovers":
        parameters["elections"] = 1
        notes.append("elections start in one epoch")
    if masters != values["nodes"]:
        notes.append(reduction_note(values["nodes"], values["nodes"] // 2 + 1, masters, "masters"))
    yield from searches(scenario, faults, parameters, notes)
    if masters != values["nodes"]:
        real = _searches(values, scenario, lost_masters, lost, reduce=False)
        yield from at_real_size(real, [scenario], values["nodes"])
