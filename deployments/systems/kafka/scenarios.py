"""The searches behind the failure tables of a topic and of the controller quorum."""

from collections.abc import Iterator
from typing import Any

from attrs import evolve

from splitbrain.configuration.rules.quorum import reduction_note
from splitbrain.configuration.scenarios import (
    DISK_STALL,
    FIVE_VOTERS,
    PARTIAL_CUT,
    PARTIAL_PARTITION,
    ROLLING_RESTART,
    TWO_DOWN,
    NotSearched,
    Question,
    Search,
    all_scenarios,
    at_real_size,
    one_each,
    rollout,
    stable_leader,
    too_few_for_two_down,
)
from splitbrain.configuration.system import Values

#: The versions of the model `kafka`, and those without KIP-320.
VERSIONS = ("3.7", "2.1", "2.0", "0.11", "0.8")
UNFENCED = VERSIONS[2:]
ELR = "eligible_leader_replicas_version"
#: Larger replica sets and quorums are searched as reduced instances.
SEARCHED = 3
_STAY_DOWN = ("node-down", "host-down", DISK_STALL)
_SEVERAL_FAULTS = ("partition-restart", "two-failovers", "restart-all")
_SETTLED = {"timers": "detector", "first_leader": 1}
_Properties = dict[Question, tuple[str, ...]]


def _rows(values: Values) -> list[str]:
    rows = all_scenarios(bool(values["per_host"]))
    return [*rows, ROLLING_RESTART, DISK_STALL, PARTIAL_PARTITION]


def _faults(
    values: Values, scenario: str, nodes: int, down: int, ephemeral: bool
) -> dict[str, Any]:
    """Return a scenario's budgets. `down` nodes fail in `host-down` and `two-down`."""
    if scenario == PARTIAL_PARTITION:
        return {**PARTIAL_CUT}
    if scenario == ROLLING_RESTART:
        lost = {"lost_disks": f"n={nodes}"} if ephemeral else {}
        return {**rollout(values), "rollouts": "n=1", **lost}
    restarts = {
        **dict.fromkeys(("restart", "partition-restart", "power-loss"), "n=1"),
        "two-failovers": "n=2",
        "restart-all": one_each(range(1, nodes + 1)),
    }.get(scenario)
    together = dict.fromkeys(("host-down", TWO_DOWN), f"n={down}")
    faults = {
        "crashes": {"node-down": "n=1", **together}.get(scenario, restarts),
        "restarts": restarts,
        "lost_disks": ephemeral and restarts,
        "partitions": int(scenario.startswith("partition")),
        "pauses": scenario == "pause" and "n=1",
        "failed_disks": scenario == DISK_STALL and "n=1",
    }
    return {name: budget for name, budget in faults.items() if budget}


def _availability(name: str, rejoins: str, faults: Values) -> _Properties:
    if "rollouts" in faults:
        return {"availability": (f"{name}_after_restart", rejoins)}
    return {"availability": (f"{name}_after_restart" if "restarts" in faults else name,)}


def never_writable(values: Values) -> bool:
    """Whether a topic cannot be created, or its ISR can never reach min.insync.replicas."""
    strict = values["acks"] == "all" and values["version"] != "3.7"
    too_high = strict and values["min_insync_replicas"] > values["nodes"]
    return bool(too_high or 0 < values["brokers"] < values["nodes"])


def topic_scenarios(values: Values, largest: int = SEARCHED) -> Iterator[Search | NotSearched]:
    """Yield the searches for a topic, reduced if it has more than `largest` replicas."""
    yield NotSearched(TWO_DOWN, "the replicas of a topic do not vote")
    if never_writable(values):
        yield from _unwritable(values)
        return
    yield NotSearched(ROLLING_RESTART, "no leader is cut off from the controller", ("split-brain",))
    for scenario in _rows(values):
        yield (safety := _topic_search(values, scenario, largest, safety=True))
        yield _topic_search(values, scenario, largest, safety=False)
        if values["version"] in UNFENCED and "partition" in scenario:
            # The truncation bugs before KIP-320 need several changes of the leader.
            yield evolve(
                safety,
                properties={"data-loss": ("acknowledged_records_survive",)},
                parameters={**safety.parameters, "epochs": values["epochs"] + 2},
            )
    if largest < values["nodes"]:
        yield from _whole_topic(values)


def _whole_topic(values: Values) -> Iterator[Search]:
    """Yield the searches with all replicas. They have one epoch less, which the hunts add again."""
    replicas = values["nodes"]
    rows = _rows(values)
    searched = at_real_size(topic_scenarios(values, replicas), (), replicas)
    yield from (s for s in searched if s.scenario in ("startup", *_STAY_DOWN) and not s.hunt_only)
    longer = {**values, "epochs": values["epochs"] + 1}
    yield from at_real_size(topic_scenarios(longer, replicas), rows, replicas)


def _unwritable(values: Values) -> Iterator[Search | NotSearched]:
    nodes = min(values["nodes"], SEARCHED)
    parameters = {"nodes": nodes, "min_insync_replicas": nodes + 1, "version": "2.1"}
    if 0 < values["brokers"] < values["nodes"]:
        parameters = {"nodes": nodes, "brokers": min(values["brokers"], nodes - 1)}
    parameters["slow_followers"] = False
    # A recoverability property is vacuous if its goal is never reached.
    properties: _Properties = {"availability": ("topic_becomes_writable",)}
    note = f"searched with {nodes} of {values['nodes']} replicas" if nodes < values["nodes"] else ""
    yield Search("startup", properties, {}, parameters, note, model="kafka-failover")
    reason = "no record is ever acknowledged"
    yield NotSearched("startup", reason, ("split-brain", "data-loss"))
    yield from (NotSearched(scenario, reason) for scenario in _rows(values)[1:])


def _reduced(values: Values, scenario: str, largest: int, safety: bool) -> tuple[int, int, int]:
    """Return replicas, min ISR and replicas per host with the same threshold comparisons."""
    nodes = values["nodes"]
    down = min(values["per_host"], values["nodes"])
    minimum = min(values["min_insync_replicas"], nodes) if values["acks"] == "all" else 1
    if nodes <= largest:
        return nodes, minimum, down
    reduced = SEARCHED if minimum == nodes else min(minimum, 2)
    if not safety:
        return SEARCHED, reduced, SEARCHED - reduced + 1 if nodes - down < minimum else 1
    if "partition" in scenario and _has_disjoint_isrs(values) and minimum > 1:
        return 4, 2, 0
    return SEARCHED, reduced, reduced if down >= minimum else 1


def _has_disjoint_isrs(values: Values) -> bool:
    """Whether an unclean election can create a second ISR that is large enough."""
    room = values["nodes"] >= 2 * values["min_insync_replicas"]
    return bool(room and values["unclean_leader_election_enable"])


def _topic_search(values: Values, scenario: str, largest: int, safety: bool) -> Search:
    nodes, minimum, down = _reduced(values, scenario, largest, safety)
    faults = _faults(values, scenario, nodes, down, safety and values["ephemeral"])
    unfenced_cut = values["version"] in UNFENCED and scenario in ("partition", PARTIAL_PARTITION)
    large = scenario in _SEVERAL_FAULTS or nodes > SEARCHED or unfenced_cut
    parameters = {
        "nodes": nodes,
        "min_insync_replicas": minimum,
        "acks": values["acks"],
        "unclean_leader_election_enable": values["unclean_leader_election_enable"],
        # 2.1 and 3.7 differ only if min ISR exceeds the number of replicas.
        "version": values["version"] if values["version"] in UNFENCED else "3.7",
        ELR: values[ELR],
        "epochs": max(1, values["epochs"] - large),
    }
    if scenario == ROLLING_RESTART:
        readiness = "in-sync" if values["gate"] == "rejoined" else "registered"
        parameters |= {"readiness": readiness, "slow_followers": False, "epochs": 0}
    properties: _Properties
    if safety:
        faults["requests"] = 1
        if scenario == "power-loss" and not values["log_flush_interval_messages"]:
            parameters["power_loss"] = True
        copies = ("a_running_broker_has_each_record",) if scenario in _STAY_DOWN else ()
        properties = {
            "split-brain": ("one_broker_acknowledges",),
            "data-loss": ("acknowledged_records_survive", *copies),
        }
        if scenario == ROLLING_RESTART:
            del properties["split-brain"]
    else:
        parameters["slow_followers"] = False
        properties = _availability("records_can_be_acknowledged", "every_replica_rejoins", faults)
    note = "" if safety else "availability assumes that healthy followers keep up"
    if scenario == ROLLING_RESTART and safety:
        note = f"{scenario}: only the rollout makes a follower lag or moves the leader"
    if nodes < values["nodes"] and safety:
        note = f"searched with {nodes} of {values['nodes']} replicas and min ISR {minimum}"
    return Search(scenario, properties, faults, parameters, note, model="kafka-failover")


def quorum_scenarios(values: Values, largest: int = SEARCHED) -> Iterator[Search | NotSearched]:
    """Yield the searches for the controllers, reduced if there are more than `largest`."""
    rows = _rows(values)
    if values["nodes"] < FIVE_VOTERS:
        yield too_few_for_two_down(values["nodes"], "controllers")
    else:
        rows.append(TWO_DOWN)
    for scenario in rows:
        yield _quorum_search(values, scenario, largest, safety=True)
        if scenario != PARTIAL_PARTITION:
            yield _quorum_search(values, scenario, largest, safety=False)
    yield _quorum_in_partial_partition(values)
    if not values["voter_lists"]:
        settled = {**_SETTLED, "nodes": min(values["nodes"], SEARCHED), "epochs": 2}
        yield stable_leader("partition", {"partitions": 1, "cuts": "intersecting"}, settled)
    if largest < (voters := values["nodes"]):
        real = (_quorum_search(values, row, voters, s) for row in rows for s in (True, False))
        yield from at_real_size(real, (*_SEVERAL_FAULTS, PARTIAL_PARTITION), voters)


def _quorum_in_partial_partition(values: Values) -> Search:
    """Ask for availability at up to five voters, because three cannot show a hub with an old log."""
    voters = values["nodes"]
    nodes = min(voters, FIVE_VOTERS)
    note = reduction_note(voters, voters // 2 + 1, nodes, "controllers") if nodes < voters else ""
    # A premature timeout could end an outage that no real timer ends.
    start = {"timers": "detector"} if values["voter_lists"] else _SETTLED
    return Search(
        PARTIAL_PARTITION,
        {"availability": ("metadata_can_be_committed",)},
        {**PARTIAL_CUT, "requests": 1},
        {**start, "nodes": nodes, "epochs": 1},
        note,
        symmetry=not values["voter_lists"],
    )


def _quorum_search(values: Values, scenario: str, largest: int, safety: bool) -> Search:
    voters = values["nodes"]
    quorum = values["nodes"] // 2 + 1
    nodes = voters
    note = ""
    down = 2 if scenario == TWO_DOWN else min(values["per_host"], voters)
    if voters > largest:
        nodes = SEARCHED
        down = 1 if voters - down >= quorum else 2
        note = reduction_note(voters, quorum, nodes, "controllers")
    # A voter with kraft.version 0 is reformatted and votes again, so it stays available.
    forgets = values["ephemeral"] and (safety or values["kraft_version"])
    faults = _faults(values, scenario, nodes, down, forgets)
    if scenario == "power-loss":
        faults["storage"] = "write-back"
    # The write is the LeaderChange record with which every leader begins its epoch.
    properties = _availability("metadata_can_be_committed", "every_voter_rejoins", faults)
    if safety:
        properties = {
            "split-brain": ("election_safety",),
            "data-loss": ("leader_completeness", "state_machine_safety"),
        }
    epochs = max(values["epochs"], 3) if scenario == "two-failovers" else values["epochs"]
    parameters = {"nodes": nodes, "epochs": epochs if safety else max(1, epochs - 1)}
    if scenario == ROLLING_RESTART and not values["voter_lists"]:
        parameters["first_leader"] = 1
    symmetry = not values["voter_lists"] and scenario != "restart-all"
    return Search(scenario, properties, faults, parameters, note, symmetry)
