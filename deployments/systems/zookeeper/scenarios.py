"""The searches of ZooKeeper's failure table.

Up to three voters are searched as configured. For a larger ensemble three comparisons are computed
exactly on the real membership, and a small ensemble with the same outcomes is searched:

- Can two quorums be disjoint?
- Can two quorums overlap only in servers that lose data in this scenario?
- Can the failure leave no quorum?

A star, in which all servers reach only one, needs four voters to differ from one broken link.
"""

from collections.abc import Iterable, Iterator, Mapping
from itertools import combinations
from typing import Any

from attrs import evolve, frozen

from splitbrain.configuration.scenarios import (
    COMMON_FAULTS,
    DEEP_ROWS,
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
    stable_leader,
    too_few_for_two_down,
)
from splitbrain.configuration.system import Values
from splitbrain.models.zab.layout import Layout, Servers, layout_of, numbers

SPLIT_BRAIN = ("one_leader_can_commit",)
DATA_LOSS = ("acknowledged_writes_survive",)
AVAILABILITY = (
    "writes_can_resume",
    "ensemble_forms",
    "writes_resume_after_restart",
    "all_members_rejoin",
)
SAFETY: tuple[Question, ...] = ("split-brain", "data-loss")
#: ephemeral: `all`, or the voters that restart empty. shared_hosts: voters by host, as in 1,2/3,4.
FACTS = {"ephemeral": "", "shared_hosts": "", "gate": "rejoined"}
#: Matches the readiness probes that pass only once a server follows or leads.
REJOIN_PROBES = r"zkServer\S* status|\bMode\b|zkCli"
RESTARTS = (
    "restart",
    "partition-restart",
    "two-failovers",
    "power-loss",
    "restart-all",
    ROLLING_RESTART,
)

LARGEST_SEARCHED = 3
#: Two leaders at startup are found quickly, so up to this size that trace has the real servers.
LARGEST_TRACED = 5
#: Quorums other than majorities are compared by enumerating subsets.
LARGEST_ENUMERATED = 15

_FAULTS: Mapping[str, Mapping[str, Any]] = {
    **COMMON_FAULTS,
    "two-failovers": {"crashes": 2, "restarts": 1},
    "power-loss": {"crashes": 1, "restarts": 1},
    TWO_DOWN: {"crashes": 2},
    DISK_STALL: {"failed_disks": 1},
    PARTIAL_PARTITION: PARTIAL_CUT,
}
_RESTARTS_ALL = ("restart-all", ROLLING_RESTART)
_TOPOLOGY = ("nodes", "groups", "weights", "server_lists", "myids")
_MAJORITY = {"groups": "", "weights": "", "server_lists": "", "myids": "", "synced": ""}
_INTACT = {"force_sync": True, "synced": "", "ephemeral": ""}


def real_layout(values: Values) -> Layout:
    """Return the quorums of the ensemble with these parameters."""
    return layout_of(*(values[name] for name in _TOPOLOGY))


@frozen
class EnsembleRow:
    """A scenario on an ensemble."""

    scenario: str
    values: Values
    #: The servers that fail in `host-down`.
    host: Servers = frozenset()

    @property
    def layout(self) -> Layout:
        """The ensemble's quorums."""
        return real_layout(self.values)

    @property
    def ephemeral(self) -> Servers:
        """The servers that restart empty."""
        text = str(self.values["ephemeral"])
        running = self.layout.running
        return running if text == "all" else running & {*numbers(text, "ephemeral")}

    @property
    def forgetful(self) -> Servers:
        """The servers that can lose data in a restart."""
        unsynced = self.layout.running - {*numbers(self.values["synced"], "synced")}
        return self.ephemeral if self.values["force_sync"] else self.ephemeral | unsynced

    @property
    def leader(self) -> int:
        """The first leader of a search that has only one: if possible, a server that restarts empty."""
        layout = self.layout
        if layout.is_plain and self.ephemeral in (frozenset(), layout.running):
            return 0
        return min(layout.leaders(layout.running), key=lambda server: server not in self.ephemeral)

    def loses_overlap(self) -> bool:
        """Whether two quorums can overlap only in servers that lose data."""
        together = self.scenario in _RESTARTS_ALL
        failures = [self.forgetful] if together else [frozenset({n}) for n in self.forgetful]
        return any(map(self.layout.disjoint_quorums, failures))

    def loses_quorum(self) -> bool:
        """Whether the lasting part of the failure can leave no quorum."""
        layout = self.layout
        outcomes: Iterable[tuple[Servers, ...]] = [(layout.running - self.host,)]
        if self.scenario in ("node-down", "two-failovers", DISK_STALL, PARTIAL_PARTITION):
            outcomes = [(layout.running - {server},) for server in layout.running]
        elif self.scenario == TWO_DOWN:
            outcomes = [(layout.running - {*pair},) for pair in combinations(layout.running, 2)]
        elif self.scenario.startswith("partition"):
            outcomes = layout.divisions()
        return any(not any(any(layout.leaders(side)) for side in sides) for sides in outcomes)

    def reduced(self, nodes: int, **changes: Any) -> EnsembleRow:
        """Return this scenario on a small majority ensemble, in which one server stays down."""
        storage = {"ephemeral": "all" if self.ephemeral else ""}
        values = {**self.values, **_MAJORITY, **storage, "nodes": nodes, **changes}
        return EnsembleRow(self.scenario, values, frozenset({nodes} if self.host else ()))

    def faults(self) -> dict[str, Any]:
        """Return the fault budgets, with one client write."""
        faults: dict[str, Any] = {**_FAULTS.get(self.scenario, {}), "requests": 1}
        if self.host:
            faults["crashes"] = one_each(self.host)
        if self.scenario == TWO_DOWN and self.values["nodes"] < FIVE_VOTERS:
            faults["crashes"] = 1
        if self.scenario == "restart-all":
            faults["crashes"] = faults["restarts"] = one_each(self.layout.running)
        if self.scenario == ROLLING_RESTART:
            faults |= rollout(self.values)
        if self.ephemeral:
            any_one = self.ephemeral == self.layout.running and self.scenario not in _RESTARTS_ALL
            faults["lost_disks"] = 1 if any_one else one_each(self.ephemeral)
        return faults

    def search(self, questions: Iterable[Question], note: str, **bounds: Any) -> Search:
        """Return one search of this ensemble."""
        startup = self.scenario == "startup"
        # If the failure that lasts leaves no quorum, a search would blame the bound on restarts.
        waits = self.scenario in RESTARTS and not (
            self.scenario == "two-failovers" and self.loses_quorum()
        )
        resumes = "writes_resume_after_restart" if waits else "writes_can_resume"
        # A server that is never a member has a finding of its own.
        rejoins = self.scenario == ROLLING_RESTART and not (
            self.values["server_lists"] or self.values["myids"]
        )
        further = ("ensemble_forms",) if startup else (("all_members_rejoin",) if rejoins else ())
        properties: Mapping[Question, tuple[str, ...]] = {
            "split-brain": SPLIT_BRAIN,
            "data-loss": DATA_LOSS,
            "availability": (resumes, *further),
        }
        parameters = {
            **{name: self.values[name] for name in (*_TOPOLOGY, "force_sync", "synced")},
            "observers": 0,
            "discovery_timeout": True,
            "start": "looking" if startup else "established",
            "epochs": max(self.values["epochs"], 3 if self.scenario == "two-failovers" else 2),
        }
        asked = {question: properties[question] for question in questions}
        return Search(self.scenario, asked, self.faults(), parameters | bounds, note)


def scenarios(values: Values, largest: int = LARGEST_SEARCHED) -> Iterator[Search | NotSearched]:
    """Yield the searches of all scenarios. Ensembles above `largest` voters are reduced."""
    for scenario in DEEP_ROWS:
        row = EnsembleRow(scenario, values if scenario in RESTARTS else {**values, **_INTACT})
        if scenario == ROLLING_RESTART:  # The machine keeps its page cache.
            row = EnsembleRow(scenario, {**values, "force_sync": True, "synced": ""})
        if scenario != "host-down":
            yield from _cells(row, largest)
            continue
        for text in filter(None, values["shared_hosts"].split("/")):
            host = frozenset(numbers(text, "shared_hosts"))
            if len(host) == values["nodes"]:
                yield NotSearched(scenario, "all servers run on one host")
            else:
                yield from _cells(evolve(row, host=host), largest)


def _cells(row: EnsembleRow, largest: int) -> Iterator[Search | NotSearched]:
    layout = row.layout
    nodes = row.values["nodes"]
    if row.scenario == TWO_DOWN and nodes < FIVE_VOTERS:
        yield too_few_for_two_down(nodes)
    elif nodes > LARGEST_ENUMERATED and not layout.is_plain:
        reason = f"irregular quorums are compared for at most {LARGEST_ENUMERATED} voters"
        yield NotSearched(row.scenario, reason, verdict="undetermined")
    elif nodes == 1 and row.scenario not in ("startup", "restart", "power-loss", *_RESTARTS_ALL):
        yield NotSearched(row.scenario, "there is only one server")
    elif any(layout.leaders(layout.running)):
        yield from (
            _as_configured(row, (*SAFETY, "availability")) if nodes <= largest else _reduced(row)
        )
        if nodes > largest:
            yield from at_real_size(_as_configured(row, SAFETY), DEEP_ROWS, nodes)
        if row.scenario == "partition":
            yield _stable_leader(row if nodes <= largest else row.reduced(3))
        if row.scenario == PARTIAL_PARTITION and nodes > largest:
            yield _star(row)
    elif row.scenario == "startup":
        search = row.search(["availability"], "")
        yield evolve(search, properties={"availability": ("ensemble_forms",)}, faults={})
        yield NotSearched(row.scenario, "the ensemble never forms", SAFETY)
    else:
        yield NotSearched(row.scenario, "the ensemble never forms")


def _stable_leader(row: EnsembleRow) -> Search:
    parameters = row.search((), "", first_leader=row.leader).parameters
    return stable_leader(row.scenario, {"partitions": 1, "cuts": "intersecting"}, parameters)


def _star(row: EnsembleRow) -> Search | NotSearched:
    if not row.layout.is_plain:
        reason = (
            f"a star of more than {LARGEST_SEARCHED} voters is searched only for majority quorums"
        )
        return NotSearched(row.scenario, reason, ("availability",), "undetermined")
    note = (
        f"a star is searched with 4 of {row.values['nodes']} voters; only its hub reaches a quorum"
    )
    search = row.reduced(4).search(["availability"], note)
    return evolve(search, faults={"partitions": 1, "cuts": "star"})


def _as_configured(
    row: EnsembleRow, questions: tuple[Question, ...], note: str = ""
) -> Iterator[Search]:
    layout = row.layout
    if row.scenario == "restart" and not note:
        note = "a restart is that of the machine, and loses whatever was not fsynced"
    if row.scenario == "startup":
        yield row.search(questions, note)
        return
    if layout.disjoint_quorums() and "split-brain" in questions:
        # Two leaders can be there before the fault, which an established start would hide.
        yield row.search(SAFETY, note, start="looking")
        questions = questions[len(SAFETY) :]
    if not questions:
        return
    if row.scenario == ROLLING_RESTART and not row.ephemeral:
        yield _rolling_restart(row, questions, note)
    elif row.scenario in _RESTARTS_ALL:
        yield from _restart_all(row, questions, note)
    elif layout.is_plain and not row.host and row.forgetful in (frozenset(), layout.running):
        yield row.search(questions, note)
    else:
        for leader in layout.leaders(layout.running):
            yield row.search(questions, note, first_leader=leader)


def _restart_all(row: EnsembleRow, questions: tuple[Question, ...], note: str) -> Iterator[Search]:
    """Only data loss needs a write in flight, which makes this search far larger."""
    others = [question for question in questions if question != "data-loss"]
    search = row.search(others, note, first_leader=row.leader, history=1)
    yield evolve(
        search, faults={name: n for name, n in search.faults.items() if name != "requests"}
    )
    if "data-loss" in questions:
        # ZOOKEEPER-4643 takes two further elections.
        bounds = {"epochs": 3} if row.values["epoch_first"] else {}
        yield row.search(["data-loss"], note, first_leader=row.leader, **bounds)


def _rolling_restart(row: EnsembleRow, questions: tuple[Question, ...], note: str) -> Search:
    """No server loses data, so the write precedes the rollout, which leaves room for more epochs."""
    epochs = 4 if row.values["gate"] == "rejoined" else 3
    search = row.search(questions, note, first_leader=row.leader, history=1, epochs=epochs)
    return evolve(search, faults=rollout(row.values))


def _reduced(row: EnsembleRow) -> Iterator[Search]:
    def searches(
        small: EnsembleRow, questions: tuple[Question, ...], fact: str
    ) -> Iterator[Search]:
        sizes = f"{small.values['nodes']} of {row.values['nodes']}"
        return _as_configured(
            small, questions, f"searched with {sizes} voters; in the real ensemble {fact}"
        )

    safety, fact = _safety_instance(row)
    stalls = row.loses_quorum()
    availability = row.reduced(2 if stalls else 3)
    if safety == availability:
        yield from searches(safety, (*SAFETY, "availability"), fact)
        return
    questions = SAFETY
    if (
        row.scenario == "startup"
        and safety.values["server_lists"]
        and row.values["nodes"] <= LARGEST_TRACED
    ):
        yield evolve(row.search(["split-brain"], "", epochs=1), faults={})
        questions = ("data-loss",)
    yield from searches(safety, questions, fact)
    fact = "this failure can leave no quorum" if stalls else "a quorum remains"
    yield from searches(availability, ("availability",), fact)


def _safety_instance(row: EnsembleRow) -> tuple[EnsembleRow, str]:
    if disjoint := row.layout.disjoint_quorums():
        left, right = ("+".join(f"n{server}" for server in sorted(side)) for side in disjoint)
        return row.reduced(3, server_lists="1/1:2:3/1:2:3"), f"{left} and {right} are both quorums"
    if not row.forgetful:
        return row.reduced(3), "any two quorums intersect"
    if row.loses_overlap():
        return row.reduced(3), "two quorums can share only servers that lose data"
    small = row.reduced(2, synced="1", ephemeral="2" if row.ephemeral else "")
    return small, "any two quorums share a server that keeps its data"
