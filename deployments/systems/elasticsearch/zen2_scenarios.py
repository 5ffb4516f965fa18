"""The searches of the failure table for Zen2.

Faults hit a cluster that has formed. Restarts and partitions also hit it while it bootstraps. More than
three voters are reduced to three, preserving whether the cluster can bootstrap, whether it can do so
twice, and whether a majority with a full master survives the fault.
"""

from collections.abc import Iterator, Sequence
from itertools import combinations
from typing import Any

from attrs import evolve, frozen

from splitbrain.configuration.rules.quorum import reduction_note
from splitbrain.configuration.scenarios import (
    FIVE_VOTERS,
    PARTIAL_PARTITION,
    ROLLING_RESTART,
    TWO_DOWN,
    NotSearched,
    Search,
    one_each,
    stable_leader,
    too_few_for_two_down,
)
from splitbrain.configuration.system import Values
from splitbrain.models.elasticsearch_zen2.topology import (
    Numbers,
    bootstrap_lists,
    format_lists,
    format_numbers,
    numbers,
)
from splitbrain.systems.elasticsearch.zen2 import LISTS
from splitbrain.systems.elasticsearch.zen_scenarios import (
    AVAILABLE,
    FAULTS,
    FORMS,
    STAR,
    Properties,
    availability,
    faults_of,
    with_all_nodes,
)

TWO_CLUSTERS: Properties = {"split-brain": ("one_cluster_forms",)}
SPLIT: Properties = {"split-brain": ("one_cluster_forms", "no_lasting_split_brain")}
LOSS: Properties = {"data-loss": ("committed_updates_survive",)}
WRITE = {"requests": 1}
#: With several faults, the update that must survive is the one in the initial state.
_LARGE = ("partition-restart", "two-failovers", "restart-all", ROLLING_RESTART)


@frozen
class VoterLayout:
    """The master-eligible nodes, by number."""

    lists: Sequence[Numbers | None]
    voting_only: Numbers
    ephemeral: Numbers

    @classmethod
    def of(cls, values: Values) -> VoterLayout:
        """Parse the parameters of a cluster."""
        size = values["nodes"]
        sets = (numbers(values[name], size) for name in ("voting_only", "ephemeral"))
        return cls(bootstrap_lists(values[LISTS], size), *sets)

    @property
    def size(self) -> int:
        return len(self.lists)

    @property
    def founders(self) -> dict[int, Numbers]:
        """The nodes that can bootstrap, with their lists."""
        lists = {n: (n,) if listed is None else listed for n, listed in enumerate(self.lists, 1)}
        return {n: own for n, own in lists.items() if n in own and 2 * own.count(0) < len(own)}

    @property
    def can_split(self) -> bool:
        """Whether two founders can find disjoint majorities of their lists."""
        return any(
            len(first) // 2 < len({*first} - {0, b})
            and len(second) // 2 < len({*second} - {0, a})
            and len(first) // 2 + len(second) // 2 + 2 <= len({*first, *second} - {0})
            for (a, first), (b, second) in combinations(self.founders.items(), 2)
        )

    def reduced(self, lost: int) -> VoterLayout:
        """Return three nodes that behave like these when a fault removes `lost` of them."""
        if self.size <= 3:
            return self
        founders = self.founders
        full = self.size - len(self.voting_only)
        shortest = min(map(len, founders.values()), default=0)
        lists = "self" if self.can_split else {0: "none", 1: "1", 2: "1,2"}.get(shortest, "all")
        masters = 0 if not full else 1 if full <= lost else 2 if self.voting_only else 3
        first = 1 if {*founders} & {*self.ephemeral} else 2
        ephemeral = (1, 2, 3)[first - 1 :][: len(self.ephemeral)]
        return VoterLayout(bootstrap_lists(lists, 3), (1, 2, 3)[masters:], ephemeral)

    def masters(self, down: Numbers) -> list[int]:
        """Return one possible master of each kind."""
        full = [n for n in range(self.size, 0, -1) if n not in self.voting_only]
        kinds = {(n in self.ephemeral and self.founders.get(n), n in down): n for n in full}
        return sorted(kinds.values())

    def parameters(self) -> dict[str, Any]:
        """Return the model's parameters."""
        voting_only = format_numbers(self.voting_only, self.size)
        return {"nodes": self.size, LISTS: format_lists(self.lists), "voting_only": voting_only}


def scenarios(values: Values) -> Iterator[Search | NotSearched]:
    """Yield the searches of every row."""
    real = VoterLayout.of(values)
    yield from _rows(real, values, reduce=True)
    if real.size > 3:
        for search in with_all_nodes(_rows(real, values, reduce=False), real.size):
            # Five nodes bootstrap in too many ways, and so do those that restart empty.
            is_large = not search.parameters.get("established") or "lost_disks" in search.faults
            yield evolve(search, hunt_only=search.hunt_only or is_large)


def _rows(real: VoterLayout, values: Values, *, reduce: bool) -> Iterator[Search | NotSearched]:
    small, note = (real.reduced(0), _note(real)) if reduce else (real, "")
    founded = any(values["discovery"] or len(own) == 1 for own in real.founders.values())
    host_rows = ["host-down"] if values["hosts"] else []
    rows = [row for row in (*FAULTS, *host_rows) if row != "startup"]
    if not (founded or values["formed"]) or len(real.voting_only) == real.size:
        reason = "the cluster never forms"
        yield Search("startup", FORMS, {}, small.parameters(), note)
        yield NotSearched("startup", reason, ("split-brain", "data-loss"))
    elif real.can_split:
        reason = "separate clusters can form at startup"
        yield Search("startup", {**TWO_CLUSTERS, **LOSS}, WRITE, small.parameters(), note)
        yield NotSearched("startup", reason, ("availability",))
    else:
        reason = "a single node" if real.size == 1 else ""
        start = small.parameters() | {"established": 0 if founded else small.masters(())[0]}
        yield Search("startup", {**SPLIT, **LOSS, **AVAILABLE}, WRITE, start, note)
    for row in (*rows, TWO_DOWN):
        if reason:
            yield NotSearched(row, reason)
            continue
        if row == TWO_DOWN and real.size < FIVE_VOTERS:
            yield too_few_for_two_down(real.size, "master-eligible nodes")
            continue
        yield from _formed(row, real, values, reduce=reduce)
        if founded and row in ("restart", "partition"):
            yield from _bootstrapping(row, small, values, note)
        if row == "partition":
            start = small.parameters() | {LISTS: "none", "established": small.masters(())[0]}
            yield stable_leader(row, {"partitions": 1, "cuts": "intersecting"}, start)
        if row == PARTIAL_PARTITION and small is not real:
            yield _star(real)


def _bootstrapping(row: str, layout: VoterLayout, values: Values, note: str) -> Iterator[Search]:
    """Yield the searches in which the fault hits empty nodes."""
    faults = faults_of(row, values, layout.size, layout.ephemeral)
    parameters = layout.parameters()
    if "lost_disks" in faults:
        yield Search(row, {**TWO_CLUSTERS, **LOSS}, faults | WRITE, parameters, note)
        yield Search(row, availability(row), faults, parameters, note)
    else:
        yield Search(row, SPLIT, faults, parameters, note)


def _formed(row: str, real: VoterLayout, values: Values, *, reduce: bool) -> Iterator[Search]:
    """Yield the searches that start with a master."""
    note = _note(real) if reduce else ""
    failing_hosts = values["hosts"].split("/") if row == "host-down" else ("",)
    for host in failing_hosts:
        down = numbers(host, real.size)
        small = real.reduced(_masters_lost(row, real, down)) if reduce else real
        if down and small is not real:
            # The host keeps its minority or majority among the three nodes.
            down = (1,) if 2 * len(down) < real.size else (1, 2)
        faults: dict[str, Any]
        if row == TWO_DOWN:
            faults = {"crashes": 1 if reduce else 2}
        elif down:
            faults = {"crashes": one_each(down) if len(down) > 1 else 1}
        else:
            faults = faults_of(row, values, small.size, small.ephemeral)
        parameters = small.parameters()
        if "lost_disks" not in faults or values["bootstrap_once"]:
            parameters[LISTS] = "none"
        if "lost_disks" in faults and row == ROLLING_RESTART:
            parameters["terms"] = 3  # New node ids multiply the states of each election.
        for master in small.masters(down):
            start = parameters | {"established": master}
            write = {} if row in _LARGE else WRITE
            if faults.get("gate") == "started" and start[LISTS] != "none":
                # Empty nodes bootstrap in many ways, so that search ends at the second cluster.
                yield Search(row, {**TWO_CLUSTERS, **LOSS}, faults, start, note)
                start = start | {LISTS: "none"}
            yield Search(row, {**SPLIT, **LOSS, **availability(row)}, faults | write, start, note)


def _masters_lost(row: str, real: VoterLayout, down: Numbers) -> int:
    """Return how many possible masters a row's fault can remove. `down` are on the failed host."""
    if row == TWO_DOWN:
        return 2
    if row.startswith("partition"):
        return real.size // 2
    return max(len({*down} - {*real.voting_only}), 1)


def _star(real: VoterLayout) -> Search:
    """Return the search of a star, which three nodes cannot show, with up to five."""
    size = min(real.size, FIVE_VOTERS)
    passive = range(size - min(len(real.voting_only), size - 1) + 1, size + 1)
    layout = VoterLayout(bootstrap_lists("none", size), (*passive,), ())
    start = layout.parameters() | {"established": 1}
    note = f"a star is searched with {size} of {real.size} master-eligible nodes, for availability"
    return Search(PARTIAL_PARTITION, AVAILABLE, STAR, start, note)


def _note(real: VoterLayout) -> str:
    voters = real.size
    return reduction_note(voters, voters // 2 + 1, 3, "master-eligible nodes") if voters > 3 else ""
