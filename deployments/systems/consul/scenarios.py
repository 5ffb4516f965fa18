"""The searches of Consul's failure table.

Startup begins with empty servers; every other row with a cluster that has formed. More than three
voters are reduced to an instance that preserves whether one or two clusters can bootstrap, whether a
partition can tie, whether two quorums can overlap in a single server, and whether a rollout can leave
two voters. A star-shaped partition can prevent elections from four voters on, so it is searched with
four. `--deep` then searches four or five servers as configured, in most rows with one fault.
"""

from collections.abc import Iterator, Mapping
from itertools import combinations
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
    at_real_size,
    one_each,
    rollout,
    stable_leader,
    too_few_for_two_down,
)
from splitbrain.configuration.system import Values
from splitbrain.errors import UsageError
from splitbrain.models.consul.bootstrap import expectations, format_expectations
from splitbrain.systems.consul.settings import EXPECT

Expects = tuple[int, ...]
Properties = dict[Question, tuple[str, ...]]
SPLIT = "one_leader_can_commit"
LOSS = "acknowledged_writes_survive"
SAFETY: Properties = {"split-brain": (SPLIT,), "data-loss": (LOSS,)}
#: ephemeral: the servers that restart empty. voters_per_host: the most on one host. formed: the
#: cluster is running. late_voters: the last servers, which take no part in bootstrap. enterprise: read
#: replicas do not vote.
FACTS = {
    "ephemeral": "none",
    "voters_per_host": 0,
    "formed": False,
    "gate": "rejoined",
    "late_voters": 0,
    "enterprise": False,
}
#: With several faults, the write that must survive is the one in the initial state.
FAULTS: Mapping[str, Mapping[str, Any]] = {
    "node-down": {"crashes": 1, "requests": 1},
    "restart": {"crashes": 1, "restarts": 1, "requests": 1},
    "partition": {"partitions": 1, "requests": 1},
    "host-down": {"crashes": 1, "requests": 1},
    "partition-restart": {"partitions": 1, "crashes": 1, "restarts": 1},
    "pause": {"pauses": 1, "requests": 1},
    "two-failovers": {"crashes": 2, "restarts": 2},
    "power-loss": {"crashes": 1, "restarts": 1, "requests": 1},  # every change is fsynced
    "restart-all": {"crashes": 3, "restarts": 3},
    TWO_DOWN: {"crashes": 2, "requests": 1},
    ROLLING_RESTART: {},
    DISK_STALL: {"failed_disks": 1, "requests": 1},
    PARTIAL_PARTITION: {**PARTIAL_CUT, "requests": 1},
}
#: The rows that `--deep` only hunts at the real size.
TOO_LARGE = ("partition-restart", "pause", "two-failovers", "restart-all", ROLLING_RESTART)


def founders(expects: Expects, joined: bool = True) -> list[int]:
    """Return the value of each server that finds enough compatible servers to bootstrap."""
    return [k for k in expects if k == 1 or (joined and 1 < k <= _pool(expects, k))]


def _pool(expects: Expects, *values: int) -> int:
    return sum(k in (0, *values) for k in expects)


def can_split(expects: Expects, joined: bool = True) -> bool:
    """Whether two servers can bootstrap configurations with disjoint majorities."""
    pairs = combinations(founders(expects, joined), 2)
    return any(a // 2 + b // 2 + 2 <= _pool(expects, a, b) for a, b in pairs)


def reduced(expects: Expects) -> Expects:
    """Return at most four servers that bootstrap like these."""
    able = founders(expects)
    if len(expects) <= 3:
        return expects
    if can_split(expects):
        return {0: (3, 3, 0, 0), 1: (1, 2, 2)}.get(able.count(1), (1, 1, 1))
    if not able:
        return (4, 4, 4) if any(expects) else (0, 0, 0)
    if 1 in able:
        return (1, 0, 0)
    if len({*expects} - {0}) > 1:
        return (2, 2, 3)
    return (3, 3, 3) if able[0] == len(expects) else (2, 2, 2)


def bootstrapping(values: Values) -> Expects:
    """Return the value of each server that takes part in bootstrap."""
    count = max(1, values["nodes"] - values["late_voters"])
    return expectations(values[EXPECT], values["nodes"])[:count]


def scenarios(values: Values) -> Iterator[Search | NotSearched]:
    """Yield the searches of every row."""
    yield from _rows(values, reduce=values["nodes"] > 3)
    if values["nodes"] > 3:
        for search in at_real_size(_rows(values, reduce=False), TOO_LARGE, values["nodes"]):
            heal = {"heal": "never"} if "partitions" in search.faults else {}
            # A server that leaves or restarts empty breaks the symmetry.
            is_large = "lost_disks" in search.faults or "leaver" in search.parameters
            faults = {**search.faults, **heal}
            yield evolve(search, faults=faults, hunt_only=search.hunt_only or is_large)


def _rows(values: Values, reduce: bool) -> Iterator[Search | NotSearched]:
    expects = bootstrapping(values)
    joined = values["joined"]
    rows = [row for row in FAULTS if row != "host-down" or values["voters_per_host"]]
    small = reduced(expects) if reduce else expects
    start = _parameters(values, small, 0) | {"min_quorum": 0, "cleanup_dead_servers": True}
    note = _note(values, start)
    write = {"requests": 1}
    reason = ""
    asked: Properties = {**SAFETY, "availability": ("writes_can_resume",)}
    if values["formed"]:
        yield Search("startup", asked, write, start | {"established": 1}, note)
    elif can_split(expects, joined):
        reason = "separate clusters can form at startup"
        yield Search("startup", SAFETY, write, start | {"terms": 2}, note)
        yield NotSearched("startup", reason, ("availability",))
    elif not founders(expects, joined):
        reason = "the cluster never forms"
        yield Search("startup", {"availability": ("cluster_forms",)}, {}, start, note)
        yield NotSearched("startup", reason, ("split-brain", "data-loss"))
    else:
        yield Search("startup", asked, write, start | {"terms": values["terms"] - 1}, note)
    expects = expectations(values[EXPECT], values["nodes"])
    if joined and not reason:
        # A follower restarts, and campaigns before the next heartbeat arrives.
        start = _parameters(values, (0, 0, 0)[: len(expects)], 1)
        yield stable_leader(
            "restart", {"crashes": one_each([start["nodes"]]), "restarts": 1}, start
        )
    for row in rows:
        if reason:
            yield NotSearched(row, reason)
        elif row == TWO_DOWN and len(expects) < FIVE_VOTERS:
            yield too_few_for_two_down(len(expects))
        elif not joined:
            yield NotSearched(row, "only the bootstrap server is a member", verdict="undetermined")
        else:
            yield from _row(row, values, expects, reduce=reduce)


def _row(row: str, values: Values, expects: Expects, *, reduce: bool) -> Iterator[Search]:
    faults = _faults(row, values, len(expects), reduce=reduce)
    wiped = ephemeral(values) if "restarts" in faults or row == ROLLING_RESTART else set()
    # Only a server that loses its data bootstraps again; None marks one that keeps it.
    servers = [k if number in wiped else None for number, k in enumerate(expects, 1)]
    if reduce:
        yield from _reduced_row(row, values, faults, servers, loses_data=bool(wiped))
    elif row == ROLLING_RESTART:
        yield from _rollouts(values, servers)
    else:
        yield from _searches(row, values, faults, servers)


def _faults(row: str, values: Values, size: int, *, reduce: bool) -> dict[str, Any]:
    """Return a row's faults, with the crashes that have its effect at the searched size."""
    faults = dict(FAULTS[row])
    if row == "host-down" and size > 3 and not reduce:
        faults["crashes"] = values["voters_per_host"]
    elif row == "host-down" and 2 * values["voters_per_host"] >= size > 2:
        faults["crashes"] = 2
    elif row == TWO_DOWN and reduce:
        faults["crashes"] = 1
    return faults


def _reduced_row(
    row: str, values: Values, faults: dict[str, Any], servers: list[int | None], *, loses_data: bool
) -> Iterator[Search]:
    """Search three servers, and also two where an even size changes the result."""
    is_even = len(servers) % 2 == 0
    two = _weakest(servers, 2)
    three = _weakest(servers, 3)
    if row == ROLLING_RESTART and is_even and loses_data and values["gate"] == "rejoined":
        # Two quorums share two servers, of which only one is empty at a time.
        for search in _rollouts(values, two):
            yield evolve(search, properties=SAFETY)
        for search in _rollouts(values, three):
            yield evolve(search, properties={"availability": search.properties["availability"]})
    elif row == ROLLING_RESTART:
        yield from _rollouts(values, three)
    elif is_even and (row == "partition" or (loses_data and row in ("restart", "power-loss"))):
        yield from _searches(row, values, faults, two)
        yield from _searches(row, values, faults, [None] * 3)
    else:
        yield from _searches(row, values, faults, three)
    if row == PARTIAL_PARTITION:
        # Without pre-vote the same elections are lost, and only the terms differ.
        start = _parameters(values, (0,) * 4, 1) | {"terms": 3, "pre_vote": True}
        asked: Properties = {"availability": ("writes_can_resume",)}
        yield Search(row, asked, faults | {"cuts": "star"}, start, _note(values, start))


def _weakest(servers: list[int | None], size: int) -> list[int | None]:
    """Shrink a cluster. Prefer servers that lose their data, above all those in bootstrap mode."""
    ordered = sorted(servers, key=lambda k: (k is None, k != 1))
    return [None if k is None else min(k, size) for k in ordered[:size]]


def _rollouts(values: Values, servers: list[int | None]) -> Iterator[Search]:
    """Roll all servers or, if the rollout has many more states, any two in a row."""
    leaves = values["leave_on_terminate"]
    numbers = range(1, len(servers) + 1)
    lost = {number for number in numbers if servers[number - 1] is not None}
    plain = values["gate"] == "rejoined" and not (leaves or lost)
    resumes = "writes_resume_after_restart" if leaves else "writes_can_resume"
    asked: Properties = {**SAFETY, "availability": (resumes, "every_member_can_vote")}
    # Writes stop if a server stops while there are two voters, whatever the size of the cluster.
    shrinks = values["cleanup_dead_servers"] and values["min_quorum"] < len(servers)
    notes = ["rolling-restart is searched for any two servers in a row"] if not plain else []
    if leaves:
        notes.append("after a leave, writes need only resume once the server is back")
    for leader in (servers.index(kind) + 1 for kind in dict.fromkeys(servers)):
        start = _parameters(values, tuple(k or 0 for k in servers), leader) | {
            "terms": 3,
            "cleanup_dead_servers": shrinks,
            "leave_on_terminate": leaves,
            "new_address": values["new_address"],
        }
        note = "; ".join(filter(None, (_note(values, start), *notes)))
        pairs = {
            frozenset((n == leader, servers[n - 1]) for n in pair): pair
            for pair in combinations(numbers, 2)
        }
        rolled_sets = [tuple(numbers)] if plain else pairs.values()
        for rolled in rolled_sets:
            faults = rollout(values) | ({} if plain else {"rollouts": one_each(rolled)})
            if wiped := lost.intersection(rolled):
                faults |= {"lost_disks": one_each(wiped), "requests": 1}
            yield Search(ROLLING_RESTART, asked, faults, start, note)


def _searches(
    row: str, values: Values, faults: Mapping[str, Any], servers: list[int | None]
) -> Iterator[Search]:
    """Yield a search for each kind of server that may lead when the fault occurs."""
    faults = dict(faults)
    size = len(servers)
    if lost := [number for number, k in enumerate(servers, 1) if k is not None]:
        faults["lost_disks"] = one_each(lost)
    if row == "restart-all":
        faults |= {"crashes": one_each(range(1, size + 1)), "restarts": size}
    resumes = "writes_resume_after_restart" if "restarts" in faults else "writes_can_resume"
    for kind in dict.fromkeys(servers):
        start = _parameters(values, tuple(k or 0 for k in servers), servers.index(kind) + 1)
        asked: Properties = {**SAFETY, "availability": (resumes,)}
        yield Search(row, asked, faults, start, _note(values, start))
        if row == "restart" and values["leave_on_terminate"]:
            # The leader, or a follower, leaves before it restarts.
            for leaver in dict.fromkeys((start["established"], start["established"] % size + 1)):
                graceful = {**FAULTS[row], "crashes": f"n{leaver}=1"}
                leaves = start | {"leave_on_terminate": True, "leaver": leaver}
                yield Search(row, asked, graceful, leaves, _note(values, start))


def ephemeral(values: Values) -> set[int]:
    """Return the numbers of the servers that lose their data in a restart."""
    if values["ephemeral"] == "all":
        return {*range(1, values["nodes"] + 1)}
    words = {*values["ephemeral"].split(",")} - {"none"}
    if not all(word.isdecimal() for word in words):
        raise UsageError("ephemeral should be all, none, or server numbers such as 1,2")
    return {*map(int, words)}


def _parameters(values: Values, expects: Expects, leader: int) -> dict[str, Any]:
    cleans = values["cleanup_dead_servers"] and values["min_quorum"] < values["nodes"]
    # A minimum of 2 always applies, and in a reduced instance only `cleans` is preserved.
    minimum = values["min_quorum"] if cleans and len(expects) == values["nodes"] > 3 else 0
    return {
        "nodes": len(expects),
        EXPECT: format_expectations(expects),
        "established": leader,
        "cleanup_dead_servers": cleans,
        "min_quorum": minimum,
        "leave_on_terminate": False,
        "new_address": False,
    }


def _note(values: Values, searched: Values) -> str:
    size = values["nodes"]
    small = searched["nodes"]
    return reduction_note(size, size // 2 + 1, small, "servers") if size > small else ""
