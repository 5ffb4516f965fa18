"""The searches behind the failure tables of the three modes."""

from collections.abc import Iterator
from typing import Any

from splitbrain.configuration.rules.quorum import reduction_note
from splitbrain.configuration.scenarios import (
    DISK_STALL,
    FIVE_VOTERS,
    PARTIAL_CUT,
    PARTIAL_PARTITION,
    QUESTIONS,
    ROLLING_RESTART,
    TWO_DOWN,
    NotSearched,
    Question,
    Search,
    all_scenarios,
    at_real_size,
    one_each,
    stable_leader,
    too_few_for_two_down,
)
from splitbrain.configuration.system import Values
from splitbrain.models.rocketmq import releases

#: Larger groups are searched as reduced instances.
SEARCHED = 3
#: ephemeral: a restart loses the store. per_host: how many servers fail with one host.
FACTS = {"ephemeral": False, "per_host": 0}
_SURVIVE = "acknowledged_records_survive"
#: The scenarios in which a master that still runs is replaced.
_DEPOSING = ("partition", "partition-restart", "pause", PARTIAL_PARTITION)
_STEADY = "availability assumes that healthy slaves keep up"
_NO_VOTERS = NotSearched(TWO_DOWN, "the brokers do not vote")
_Properties = dict[Question, tuple[str, ...]]
_Entries = Iterator[Search | NotSearched]


def _rows(values: Values) -> list[str]:
    rows = all_scenarios(bool(values["per_host"]))
    return [*rows, ROLLING_RESTART, DISK_STALL, PARTIAL_PARTITION]


def _faults(scenario: str, nodes: int, down: int, ephemeral: bool) -> dict[str, Any]:
    """Return a scenario's budgets. `down` brokers fail with their host."""
    each = one_each(range(1, nodes + 1))
    if scenario == ROLLING_RESTART:
        # A broker is ready before it has caught up, so no probe makes a rollout wait for that.
        return {"rollouts": 1, "gate": "started", "lost_disks": each if ephemeral else 0}
    if scenario in (DISK_STALL, PARTIAL_PARTITION):
        return {"failed_disks": 1} if scenario == DISK_STALL else dict(PARTIAL_CUT)
    crashes = {"host-down": down, "two-failovers": 2, "restart-all": each}.get(scenario, 1)
    faults: dict[str, Any] = {"partitions": 1} if scenario.startswith("partition") else {}
    if scenario == TWO_DOWN and nodes >= FIVE_VOTERS:
        crashes = 2
    if scenario == "pause":
        return {"pauses": 1}
    if scenario in ("startup", "partition"):
        return faults
    names = ["crashes"]
    if not scenario.endswith("-down"):
        names += ["restarts", "lost_disks"] if ephemeral else ["restarts"]
    return faults | dict.fromkeys(names, crashes)


def _availability(faults: Values, elects: bool = True) -> _Properties:
    if "rollouts" in faults and elects:
        return {"availability": ("sends_resume_after_restart", "all_members_rejoin")}
    restarts = "restarts" in faults or "rollouts" in faults
    return {"availability": ("sends_resume_after_restart" if restarts else "sends_can_resume",)}


def _storage(scenario: str) -> dict[str, bool]:
    """Return the parameters that say what a stop loses. An orderly one writes the buffer out."""
    orderly = {"transient_store_pool": False} if scenario == ROLLING_RESTART else {}
    return {"power_loss": scenario == "power-loss", **orderly}


def _data_loss(scenario: str) -> _Properties:
    state = "online" if scenario.endswith("-down") else "stored"
    return {"data-loss": (_SURVIVE, f"acknowledged_messages_are_{state}")}


def _version(values: Values, change: str, older: str) -> str:
    """Return one version for all that behave alike, so that their searches are shared."""
    return older if releases.before(values["version"], change) else releases.CURRENT


def copies(values: Values) -> int:
    """Return the number of copies that a master in master-slave mode waits for."""
    from splitbrain.models.rocketmq.model import RocketMQ

    return RocketMQ(**{name: values[name] for name in values.keys() - FACTS.keys()}).copies


def _reduced(values: Values, nodes: int) -> tuple[dict[str, Any], str]:
    """Return the parameters for `nodes` brokers, and a note if that is a reduced instance."""
    real = values["nodes"]
    names = ("in_sync_replicas", "min_in_sync_replicas")
    parameters = {name: _threshold(values[name], real, nodes) for name in names}
    note = f"searched with {nodes} of {real} brokers" if nodes < real else ""
    return {"nodes": nodes, **parameters}, note


def _threshold(count: int, real: int, nodes: int) -> int:
    """Preserve whether a count is one, several, all or more than all brokers."""
    if nodes == real:
        return count
    return nodes + (count > real) if count >= real else min(count, 2)


def _unwritable(values: Values, parameters: Values, note: str, masters: int = 1) -> _Entries:
    properties: _Properties = {"availability": ("group_becomes_writable",)}
    reason = "no message is ever acknowledged"
    if masters > 1:
        properties["split-brain"] = ("one_leader",)
    yield Search("startup", properties, {}, parameters, note)
    yield NotSearched("startup", reason, tuple(q for q in QUESTIONS if q not in properties))
    yield from (NotSearched(scenario, reason) for scenario in _rows(values)[1:])


def master_slave(values: Values, largest: int = SEARCHED) -> _Entries:
    """Yield the searches for fixed roles, reduced if there are more than `largest` brokers."""
    yield _NO_VOTERS
    real = values["nodes"]
    masters = values["masters"]
    needed = copies(values)
    nodes = real if real <= largest else SEARCHED
    base, note = _reduced(values, nodes)
    base["version"] = _version(values, releases.QUORUM_ACK, "4.9.8")
    base["masters"] = _threshold(masters, real, nodes)
    if not masters or needed > real - masters + 1:
        if nodes < real and masters > 1:
            base["masters"] = nodes
        yield from _unwritable(values, base, note, masters)
        return
    down = values["per_host"]
    if nodes < real:
        down = _threshold(needed, real, nodes) if down >= needed else 1
    for scenario in _rows(values):
        if nodes == 1 and "partition" in scenario:
            yield NotSearched(scenario, "there is only one broker")
            continue
        faults = _faults(scenario, nodes, down, values["ephemeral"])
        parameters = base | _storage(scenario)
        properties: _Properties = {"split-brain": ("one_leader",), **_data_loss(scenario)}
        properties |= _availability(faults, elects=False)
        yield Search(scenario, properties, {**faults, "requests": 2}, parameters, note)


def controlled(values: Values, largest: int = SEARCHED) -> _Entries:
    """Yield the searches for controller mode, reduced if there are more than `largest` brokers."""
    yield _NO_VOTERS
    if values["all_ack"]:
        values = {**values, "in_sync_replicas": 1}
        if not values["unclean_election"]:  # Learners are neither awaited nor elected.
            values = {**values, "nodes": values["nodes"] - values["learners"], "learners": 0}
    real = values["nodes"]
    learners = values["learners"]
    nodes = real if real <= largest or learners else SEARCHED
    base, note = _reduced(values, nodes)
    base |= {"learners": learners, "version": _version(values, releases.PROPOSED_SET, "5.1.0")}
    if values["in_sync_replicas"] > real or values["min_in_sync_replicas"] > real - learners:
        yield from _unwritable(values, {**base, "slow_slaves": False}, note)
        return
    one_master: _Properties = {"split-brain": ("one_master_acknowledges",)}
    if nodes > 1:
        link = {"partitions": "n-n=1", "cuts": "intersecting"}
        yield stable_leader("partition", link, {**base, "slow_slaves": False})
    for scenario in _rows(values):
        faults = _faults(scenario, nodes, min(values["per_host"], nodes - 1), values["ephemeral"])
        parameters = {**base, "start": "fresh" if scenario == "startup" else "settled"}
        steady = {**parameters, "slow_slaves": False}
        yield Search(scenario, _availability(faults), faults, steady, _STEADY)
        if nodes < real and _has_room_for_two_masters(values) and scenario in _DEPOSING:
            larger, remark = _reduced(values, SEARCHED + 1)
            yield Search(scenario, one_master, faults, parameters | larger, remark)
        parameters |= _storage(scenario)
        safety = one_master | _data_loss(scenario)
        yield Search(scenario, safety, {**faults, "requests": 1}, parameters, note)


def _has_room_for_two_masters(values: Values) -> bool:
    """Whether two masters can each have the slaves that they need, which three brokers cannot show."""
    minimum: int = values["min_in_sync_replicas"]
    if values["all_ack"]:
        return bool(values["unclean_election"] and 2 < 2 * minimum <= values["nodes"])
    needed: int = values["in_sync_replicas"]
    return needed > 1 and needed + max(needed, minimum) <= values["nodes"]


def dledger(values: Values, largest: int = SEARCHED) -> _Entries:
    """Yield the searches for a DLedger group, reduced if it has more than `largest` members."""
    real = values["nodes"]
    quorum = values["nodes"] // 2 + 1
    nodes = real
    down = values["per_host"]
    note = ""
    if real > largest and not values["peer_lists"]:
        nodes = SEARCHED
        down = 1 if real - down >= quorum else 2
        note = reduction_note(real, quorum, nodes, "members")
    base = {"nodes": nodes, "version": _version(values, releases.DLEDGER_0_2, "4.7.1")}
    safety: _Properties = {"split-brain": ("election_safety",), "data-loss": (_SURVIVE,)}
    rows = _rows(values)
    if real < FIVE_VOTERS:
        yield too_few_for_two_down(real)
    else:
        rows.append(TWO_DOWN)
    for scenario in rows:
        faults = _faults(scenario, nodes, down, ephemeral=False)
        fresh = scenario == "startup" or values["peer_lists"]
        parameters = {**base, "start": "fresh" if fresh else "settled"}
        timed = {**parameters, "timers": "detector"}
        yield from _dledger_availability(scenario, faults, timed, values, note)
        parameters["power_loss"] = scenario == "power-loss"
        faults = _faults(scenario, nodes, down, values["ephemeral"]) | {"requests": 1}
        forgets = faults.get("lost_disks") == 1 or parameters["power_loss"]
        if forgets and nodes < real and real % 2 == 0:
            # Majorities of an even number share two members, so one of them may forget.
            pair = reduction_note(real, quorum, 2, "members")
            yield Search(scenario, safety, faults, parameters | {"nodes": 2}, pair)
        else:
            yield Search(scenario, safety, faults, parameters, note)
    if nodes > 2 and not values["peer_lists"]:
        yield from _repeated_elections(base, note)
    if nodes < real:
        yield from at_real_size(dledger(values, real), rows, real)


def _dledger_availability(
    scenario: str, faults: Values, timed: Values, values: Values, note: str
) -> _Entries:
    real = values["nodes"]
    perfect = {"detector": "perfect"}
    asked = _availability(faults, elects=not values["peer_lists"])
    if scenario == PARTIAL_PARTITION:
        timed = {**timed, "steps_down": True}
    yield Search(scenario, asked, {**faults, **perfect}, timed, note)
    if scenario == "partition" and not values["peer_lists"]:
        yield stable_leader(scenario, {**faults, **perfect, "cuts": "intersecting"}, timed)
    if timed["nodes"] == real:
        return
    if scenario.startswith("partition") and real % 2 == 0:
        halves = reduction_note(real, real // 2 + 1, 2, "members")
        yield Search(scenario, asked, {**faults, **perfect}, {**timed, "nodes": 2}, halves)
    if scenario == PARTIAL_PARTITION:
        reason = f"a star of {real} members, in which all reach only one, is too large to search"
        yield NotSearched(scenario, reason, ("availability",), "undetermined")


def _repeated_elections(base: Values, note: str) -> Iterator[Search]:
    """Yield searches that start from unequal logs, which one client request cannot produce."""
    lagging = {**base, "backlog": 2, "terms": 3}
    yield Search("partition", {"data-loss": (_SURVIVE,)}, {"partitions": 1}, lagging, note)
    diverged = {**base, "start": "figure-8", "terms": 4, "candidates": "1 1 1 2"}
    yield Search("two-failovers", {"data-loss": ("leader_completeness",)}, {}, diverged, note)
