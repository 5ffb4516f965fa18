"""The searches of the failure table for Zen discovery.

Zen compares node counts only with minimum_master_nodes, so a reduced instance preserves these
comparisons: whether one node is a quorum, whether two quorums can be disjoint, and whether the nodes
that remain after the fault are a quorum.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import permutations
from typing import Any

from attrs import evolve

from splitbrain.configuration.rules.quorum import reduction_note
from splitbrain.configuration.scenarios import (
    COMMON_FAULTS,
    DISK_STALL,
    FIVE_VOTERS,
    PARTIAL_CUT,
    PARTIAL_PARTITION,
    ROLLING_RESTART,
    TWO_DOWN,
    NotSearched,
    Question,
    Search,
    at_real_size,
    one_each,
    rollout,
    too_few_for_two_down,
)
from splitbrain.configuration.system import Values

Properties = Mapping[Question, tuple[str, ...]]
SPLIT: Properties = {"split-brain": ("no_lasting_split_brain",)}
AVAILABLE: Properties = {"availability": ("a_master_is_available",)}
FORMS: Properties = {"availability": ("the_cluster_forms",)}
UNAVAILABLE = (
    "the_cluster_forms",
    "a_master_is_available",
    "a_master_returns",
    "leadership_recovers",
    "all_members_rejoin",
)
LAST_WRITE = "acknowledged_updates_survive"
OLD_WRITE = "replicated_updates_survive"
DIVERGED = "masters_do_not_diverge"

FAULTS: Mapping[str, Mapping[str, Any]] = {
    **COMMON_FAULTS,
    "two-failovers": {"crashes": 2, "restarts": 2},
    "power-loss": {"crashes": 1, "restarts": 1},  # the cluster state is always fsynced
    "restart-all": {"crashes": 3, "restarts": 3},
    ROLLING_RESTART: {"rollouts": 1},
    DISK_STALL: {"failed_disks": 1},
    PARTIAL_PARTITION: PARTIAL_CUT,
}
#: In these the write that races with the faults gets a search of its own, which ends at the first loss.
_LARGE = ("partition-restart", "two-failovers", "restart-all", ROLLING_RESTART)
#: A partition in which all nodes reach only one.
STAR = {"partitions": 1, "cuts": "star"}


def restarts(scenario: str) -> bool:
    """Whether the nodes that stop in a row return."""
    return not {"restarts", "rollouts"}.isdisjoint(FAULTS.get(scenario, ()))


def faults_of(
    scenario: str, values: Values, size: int, ephemeral: Iterable[int] = ()
) -> dict[str, Any]:
    """Return the faults of a row for `size` nodes, of which the ephemeral ones restart empty."""
    faults = rollout(values) if scenario == ROLLING_RESTART else dict(FAULTS.get(scenario, {}))
    if scenario == "restart-all":
        faults = {"crashes": one_each(range(1, size + 1)), "restarts": size}
    if ephemeral and restarts(scenario):
        faults["lost_disks"] = one_each(ephemeral)
    return faults


def availability(scenario: str) -> Properties:
    """Return the availability property of a row, in which crashed nodes return or stay down."""
    if scenario == ROLLING_RESTART:
        return {"availability": ("a_master_returns", "all_members_rejoin")}
    return {"availability": ("a_master_returns",)} if restarts(scenario) else AVAILABLE


def scenarios(values: Values) -> Iterator[Search | NotSearched]:
    """Yield the searches of every row."""
    listed = [int(text) for text in values["minimums"].split(",") if text]
    quorums = sorted(listed or [values["minimum_master_nodes"]] * values["nodes"])
    host_rows = ["host-down"] if values["voters_per_host"] else []
    for scenario in (*FAULTS, *host_rows, TWO_DOWN):
        if scenario == TWO_DOWN and len(quorums) < FIVE_VOTERS:
            yield too_few_for_two_down(len(quorums), "master-eligible nodes")
        elif quorums[0] <= len(quorums) > 1:
            yield from _row(scenario, values, quorums)
            if len(quorums) > 3:
                yield from with_all_nodes(_real_row(scenario, values, quorums), len(quorums))
        elif scenario != "startup":
            yield NotSearched(
                scenario, "a single node" if quorums[0] <= 1 else "the cluster never forms"
            )
        elif quorums[0] <= 1:
            yield from _row(scenario, values, quorums)
        else:
            small = quorums if len(quorums) <= 3 else [4] * 3
            yield Search(scenario, FORMS, {}, _instance(small), _note(quorums, small))
            yield NotSearched(scenario, "the cluster never forms", ("split-brain", "data-loss"))


def _row(scenario: str, values: Values, quorums: list[int]) -> Iterator[Search]:
    size = len(quorums)
    small = _reduced(quorums)
    faults = faults_of(scenario, values, len(small))
    lost = {"node-down": 1, "host-down": values["voters_per_host"], TWO_DOWN: 2}.get(scenario, 0)
    if scenario in ("host-down", TWO_DOWN):
        faults = {"crashes": min(lost, 1 if size - lost >= quorums[0] > 1 else 2)}
    elif scenario == PARTIAL_PARTITION:
        lost = 1
        if size > 3 and quorums[0] > 2:  # Only the hub of a star then reaches a quorum.
            yield Search(
                scenario,
                AVAILABLE,
                STAR,
                _instance([3] * 4) | {"established": 1},
                _note(quorums, [3] * 4),
            )
    elif "partitions" in faults:
        lost = size // 2
    if size > 3 and size - lost < quorums[0]:
        stopped = {"partitions": 1} if "partitions" in faults else {"crashes": 1}
        yield Search(scenario, AVAILABLE, stopped, _instance([2, 2]), _note(quorums, [2, 2]))
    if scenario.startswith("partition") and small[0] > 1 and quorums[0] + quorums[1] <= size:
        halves = {"partitions": 1, "cuts": "symmetric", "requests": 1}
        asked: Properties = {**SPLIT, "data-loss": (DIVERGED,)}
        yield Search(scenario, asked, halves, _instance([2] * 4), _note(quorums, [2] * 4))
    # Node ids, which break ties in an election, are random.
    for order in sorted({*permutations(small)}):
        instance = _instance(order) | {"gateway": restarts(scenario) and not values["ephemeral"]}
        for asked, write, start in _starts(scenario):
            yield Search(scenario, asked, faults | write, instance | start, _note(quorums, small))


def _real_row(scenario: str, values: Values, quorums: list[int]) -> Iterator[Search]:
    """Yield the searches of a row with all nodes."""
    faults = faults_of(scenario, values, len(quorums))
    if lost := {"host-down": values["voters_per_host"], TWO_DOWN: 2}.get(scenario):
        faults = {"crashes": lost}
    instance = _instance(quorums) | {"gateway": restarts(scenario) and not values["ephemeral"]}
    # Differing quorums would need a search for each order of the nodes, and small ones allow
    # several masters at once.
    is_irregular = quorums[0] != quorums[-1] or 2 * quorums[0] <= len(quorums)
    for asked, write, start in _starts(scenario):
        is_large = is_irregular or not start
        yield Search(scenario, asked, faults | write, instance | start, hunt_only=is_large)


def with_all_nodes(entries: Iterable[Search | NotSearched], size: int) -> Iterator[Search]:
    """Mark searches at the real size, and restrict healing as far as five nodes need."""
    for search in at_real_size(entries, _LARGE, size):
        faults = dict(search.faults)
        if "partitions" in faults:
            faults["heal"] = "never" if "requests" in faults else "at-rest"
        # Zen orders its nodes by id, and removing dead messages costs more than it saves.
        yield evolve(search, faults=faults, reduce=False)


def _starts(scenario: str) -> Iterator[tuple[Properties, dict[str, Any], dict[str, Any]]]:
    """Yield the properties, the client's budget and the initial state of each search of a row."""
    write = {"requests": 1}
    if scenario == "partition":
        yield SPLIT, {}, {}
    if scenario in _LARGE:
        yield {"data-loss": (LAST_WRITE,)}, write, {"established": 1}
    else:
        asked: Properties = {
            **SPLIT,
            "data-loss": (DIVERGED, OLD_WRITE, LAST_WRITE),
            **availability(scenario),
        }
        yield asked, write, {"established": int(scenario != "startup")}
    if scenario not in ("startup", "node-down", "host-down", TWO_DOWN, DISK_STALL):
        start = {"established": 2, "updated": True}
        yield {**SPLIT, "data-loss": (OLD_WRITE,), **availability(scenario)}, {}, start


def _reduced(quorums: list[int]) -> list[int]:
    """Map the sorted quorums of more than three nodes to those of three."""
    size = len(quorums)
    if size <= 3:
        return quorums
    return [
        q if q <= 1 else 2 if q < size else 3 for q in (quorums[0], quorums[1], quorums[size // 2])
    ]


def _instance(quorums: Sequence[int]) -> dict[str, Any]:
    differing = ",".join(map(str, quorums)) if len({*quorums}) > 1 else ""
    return {"nodes": len(quorums), "minimum_master_nodes": min(quorums), "minimums": differing}


def _note(real: Sequence[int], searched: Sequence[int]) -> str:
    if len(real) == len(searched):
        return ""
    return reduction_note(len(real), max(real[0], 1), len(searched), "master-eligible nodes")
