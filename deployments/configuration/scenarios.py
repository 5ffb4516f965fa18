"""The vocabulary of the failure table, in which a system says what to search."""

from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Any, Literal, get_args

from attrs import evolve, field, frozen

Question = Literal["split-brain", "data-loss", "availability"]
QUESTIONS: tuple[Question, ...] = get_args(Question)

#: The default rows that every system must answer.
SCENARIOS = {
    "startup": "no fault",
    "node-down": "any one node stays down",
    "restart": "any one node restarts, with the storage that the deployment gives it",
    "partition": "one partition, which may heal",
    "host-down": "all nodes of one host or zone fail",
}
#: The rows that `--deep` adds, and that every system must answer.
DEEP_SCENARIOS = {
    "partition-restart": "one partition, and one node crashes and restarts",
    "pause": "one node, such as the leader, is paused",
    "two-failovers": "two failovers in a row",
    "power-loss": "a restart that loses whatever was not fsynced",
    "restart-all": "all nodes restart",
}
TWO_DOWN = "two-down"
ROLLING_RESTART = "rolling-restart"
DISK_STALL = "disk-stall"
PARTIAL_PARTITION = "partial-partition"
#: Further rows. They do not apply to a system that leaves them out.
OPTIONAL_SCENARIOS = {
    ROLLING_RESTART: "all nodes stop and start in turn, as the deployment would do it",
    TWO_DOWN: "any two of five or more voters stay down",
    DISK_STALL: "one node cannot write to its disk",
    PARTIAL_PARTITION: "one link fails, a node only sends or only receives, or all reach only one",
}
#: The rows of a table in order, without and with `--deep`.
DEFAULT_ROWS = ("startup", "node-down", "restart", ROLLING_RESTART, "partition", "host-down")
DEEP_ROWS = tuple(dict.fromkeys((*DEFAULT_ROWS, *DEEP_SCENARIOS, *OPTIONAL_SCENARIOS)))
#: The faults of the row `partial-partition`.
PARTIAL_CUT: Mapping[str, Any] = {"partitions": 1, "cuts": "intersecting,into,out-of,star"}
#: The property of `stable_leader`.
STABLE_LEADER = "a_working_leader_is_not_deposed"
#: The fewest voters of which a majority survives two failures, and the most that `--deep` searches.
FIVE_VOTERS = 5
#: The most voters among which `--deep` hunts.
HUNTED_VOTERS = 9
#: The fault budgets of the rows that need no knowledge of a system's roles or storage.
COMMON_FAULTS: Mapping[str, Mapping[str, Any]] = {
    "startup": {},
    "node-down": {"crashes": 1},
    "restart": {"crashes": 1, "restarts": 1},
    "partition": {"partitions": 1},
    "partition-restart": {"partitions": 1, "crashes": 1, "restarts": 1},
    "pause": {"pauses": 1},
}


def one_each(numbers: Iterable[int], prefix: str = "n") -> str:
    """Return a budget of one fault for each of these processes, as in `n1=1,n3=1`."""
    return ",".join(f"{prefix}{number}=1" for number in sorted(numbers))


def all_scenarios(shared_hosts: bool) -> list[str]:
    """Return the default and deep rows; `host-down` only if nodes share hosts."""
    return [row for row in (*SCENARIOS, *DEEP_SCENARIOS) if row != "host-down" or shared_hosts]


@frozen
class Search:
    """One search, which answers some questions of a scenario. A cell may combine several."""

    scenario: str
    #: The property names that answer each question. A vacuous one does not hold.
    properties: Mapping[Question, tuple[str, ...]]
    #: Budgets and rules of the environment, by the names and with the values of the command-line
    #: options (`crashes=1`, `lost_disks="n1=1,n2=1"`, `storage="write-back"`). Budgets that are not
    #: named are 0. A cell holds only if each named fault and request occurred.
    faults: Mapping[str, Any] = field(factory=dict)
    #: Overrides the cluster's parameters: bounds, or the sizes of a reduced instance.
    parameters: Mapping[str, Any] = field(factory=dict)
    #: Printed below the table; required for a reduced instance.
    note: str = ""
    #: Use symmetry reduction, which must be sound for these properties and faults.
    symmetry: bool = False
    #: Another model to search. It then gets only `parameters`.
    model: str = ""
    #: Apply every sound reduction, as `--reduce` does. It pays from about five nodes.
    reduce: bool = False
    #: It runs only with `--deep`, after the scenario's searches of a reduced instance. It replaces
    #: those of its model in each cell that it decides within the limits, unless it restricts
    #: healing. A short hunt in the same scope precedes it.
    real_size: bool = False
    #: It fills no cell. A violation that the reference does not share is a warning.
    advisory: bool = False
    #: With `real_size`, it is known not to finish, so only its hunt runs.
    hunt_only: bool = False


@frozen
class NotSearched:
    """Cells without a search: they do not apply, or are undetermined because none is feasible."""

    scenario: str
    reason: str
    questions: tuple[Question, ...] = QUESTIONS
    verdict: Literal["not applicable", "undetermined"] = "not applicable"


def at_real_size(
    entries: Iterable[Search | NotSearched],
    too_large: Collection[str] = (),
    voters: int = FIVE_VOTERS,
) -> Iterator[Search]:
    """Mark the searches of an unreduced cluster as those that `--deep` prefers.

    too_large: the scenarios that are known not to finish, and so are only hunted. With more than
    five voters, that applies to all.
    """
    if voters > HUNTED_VOTERS:
        return
    for entry in entries:
        if isinstance(entry, Search) and not entry.advisory:
            hunt_only = entry.hunt_only or entry.scenario in too_large or voters > FIVE_VOTERS
            yield evolve(entry, symmetry=False, reduce=True, real_size=True, hunt_only=hunt_only)


def rollout(values: Mapping[str, Any]) -> dict[str, Any]:
    """Return the faults of the row `rolling-restart`, for a model that declares the fact `gate`."""
    return {"rollouts": 1, "gate": values["gate"]}


def stable_leader(
    scenario: str, faults: Mapping[str, Any], parameters: Mapping[str, Any], model: str = ""
) -> Search:
    """Return the search for an election that a follower forces on a working leader."""
    asked: dict[Question, tuple[str, ...]] = {"availability": (STABLE_LEADER,)}
    return Search(scenario, asked, faults, parameters, model=model, advisory=True)


def too_few_for_two_down(voters: int, noun: str = "voters") -> NotSearched:
    """Return the row `two-down` of a cluster with fewer than five voters."""
    return NotSearched(TWO_DOWN, f"it needs {FIVE_VOTERS} {noun}, and the cluster has {voters}")


@frozen
class Violation:
    """A violated property, for a system to explain."""

    #: Empty if the user chose the faults.
    scenario: str
    property: str
    #: The parameters and facts of the real cluster, not of a reduced instance.
    values: Mapping[str, Any]
    #: The property's own message.
    reason: str
    #: The name of each step of the counterexample.
    actions: tuple[str, ...]
