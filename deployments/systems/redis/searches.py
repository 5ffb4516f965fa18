"""The properties and the reduced replica set that both failure tables use."""

import re
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from typing import Any

from splitbrain.configuration.scenarios import DEEP_SCENARIOS, ROLLING_RESTART, Question, Search
from splitbrain.configuration.system import Values
from splitbrain.errors import UsageError
from splitbrain.models.redis_common.data import persistence_mode
from splitbrain.models.redis_common.per_node import joined, nth

#: Readiness probes that test the link to the master, or the state of the cluster.
REJOIN_PROBES = r"master_link_status|master_sync_in_progress|cluster_state"
#: The per-node parameters of one node.
Profile = dict[str, str]


def restarts(faults: Values) -> bool:
    """Whether these faults restart a node."""
    return "restarts" in faults or "rollouts" in faults


def searches(
    scenario: str, faults: Values, parameters: Values, notes: Sequence[str], symmetry: bool = False
) -> Iterator[Search]:
    """Yield the searches that answer all three questions of a scenario."""
    resumes = "writes_resume_after_restart" if restarts(faults) else "writes_resume_unaided"
    properties: dict[Question, tuple[str, ...]] = {
        "split-brain": ("one_master_after_healing", "no_lasting_second_master"),
        "data-loss": ("the_data_set_survives",),
        "availability": (resumes,),
    }
    if "partition" in scenario:
        lasting = "writes_resume_in_partition" + ("_after_restart" if restarts(faults) else "")
        properties["availability"] += (lasting,)
    if scenario == ROLLING_RESTART:
        properties["availability"] += ("every_node_rejoins",)
    if scenario == "startup" and (
        parameters["min_replicas"] or parameters["min_replicas_to_write"]
    ):
        # Recovery is vacuous if no write is ever accepted.
        properties["availability"] += ("writes_are_accepted",)
    note = "; ".join(filter(None, notes))
    # A write multiplies the states by about five, and only one property depends on it.
    if scenario in DEEP_SCENARIOS or parameters["replicas"] > 2:
        yield Search(scenario, properties, faults, parameters, note, symmetry)
        properties = {"data-loss": ()}
    properties["data-loss"] += ("acknowledged_writes_survive",)
    yield Search(scenario, properties, {**faults, "requests": 1}, parameters, note, symmetry)


def hosts(values: Values, kinds: str) -> list[set[str]]:
    """Parse the fact `placement` into the processes of each host."""
    groups = [set(group.split("+")) for group in values["placement"].split(",") if group]
    if not all(re.fullmatch(rf"(?:{kinds})[0-9]+", name) for group in groups for name in group):
        raise UsageError(
            f"placement: join the processes of a host ({kinds} and a number) by +, hosts by commas"
        )
    return groups


def profiles(values: Values, names: Sequence[str] = ()) -> list[Profile]:
    """Return the per-node parameters of the master and each replica, including those in `names`."""
    mode = persistence_mode(values["appendonly"], values["appendfsync"], values["save"])
    lists = {name: str(values[name]) for name in ("can_replicate", *names)}
    lists["persistence"] = values["persistence"] or mode
    lists["min_replicas"] = values["min_replicas"] or str(values["min_replicas_to_write"])
    return [
        {name: nth(text, number) for name, text in lists.items()}
        for number in range(1, values["replicas"] + 2)
    ]


def reduce_replicas(
    nodes: Sequence[Profile], scenario: str, lost: Collection[int] = ()
) -> dict[int, Profile]:
    """Return fewer nodes, by position, that pass and fail the same comparisons.

    The comparisons are whether min-replicas-to-write can be met initially, after each failover, and
    on both sides of a partition. Replicas are only dropped if enough equal ones remain.
    """
    required = max(int(node["min_replicas"]) for node in nodes)
    failovers = 2 if scenario == "two-failovers" else 1
    partitioned = "partition" in scenario
    if required > 1 and not lost and all(node == nodes[0] for node in nodes):
        spare = len(nodes) - 1 - required
        replicas = 3 if partitioned and spare > required else 1 + max(-1, min(spare, failovers))
        return {at: {**nodes[0], "min_replicas": "1"} for at in range(replicas + 1)}
    enough = max(2, 2 * required + 1 if partitioned else required + failovers)
    kept = {0: nodes[0]}
    seen: Counter[object] = Counter()
    for at in sorted(range(1, len(nodes)), key=lambda at: at not in lost):
        kind = (at in lost, *nodes[at].values())
        seen[kind] += 1
        if seen[kind] <= enough:
            kept[at] = nodes[at]
    return kept


def replica_parameters(nodes: Collection[Profile], uses_disk: bool) -> dict[str, Any]:
    """Return the parameters of these nodes in one form, so that equal searches are shared."""
    found: dict[str, Any] = {name: joined(n[name] for n in nodes) for name in next(iter(nodes))}
    found |= {"replicas": len(nodes) - 1, "min_replicas_to_write": 0}
    if "," not in found["min_replicas"]:
        found |= {"min_replicas_to_write": int(found["min_replicas"]), "min_replicas": ""}
    if not uses_disk or found["persistence"] == "rdb":
        found["persistence"] = ""
    return found | {"appendonly": False, "appendfsync": "always", "save": True}


def replica_note(values: Values, parameters: Values) -> str:
    """Describe a reduced replica set; empty if it is the real one."""
    searched = parameters["replicas"]
    real = values["replicas"]
    return f"searched with {searched} of {real} replicas" if searched != real else ""
