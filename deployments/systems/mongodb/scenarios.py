"""The searches of the failure table. Each has one write; faults hit a set that has a primary."""

import re
from collections.abc import Iterator, Mapping
from typing import Any

from attrs import evolve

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
    stable_leader,
    too_few_for_two_down,
)
from splitbrain.configuration.system import Values
from splitbrain.errors import UsageError
from splitbrain.models.mongodb.topology import ARBITER, Members, Topology, topology
from splitbrain.systems.mongodb.reduction import MarkedTopology, at_most_five, reduced

#: ephemeral: `all`, `none`, or the members whose data a restart erases, as in 1,3.
#: shared_hosts: the members of each host that has several, as in 1,2/3,4.
FACTS = {"ephemeral": "none", "shared_hosts": "", "protocol_version": 1, "gate": "rejoined"}
#: Readiness probes that test the state of the member, as `db.hello().secondary` does.
REJOIN_PROBES = r"\.secondary\b|\bSECONDARY\b|\bmyState\b"
SPLIT = "no_lasting_split_brain"
LOSS = "acknowledged_writes_survive"

_FAULTS: Mapping[str, Mapping[str, Any]] = {
    **COMMON_FAULTS,
    "two-failovers": {"crashes": 2, "restarts": 2},
    TWO_DOWN: {"crashes": 2},
    ROLLING_RESTART: {},
    DISK_STALL: {"failed_disks": 1},
}
_ALL_RESTART = ("power-loss", "restart-all")
#: The rows that `--deep` does not search at the real size.
_TOO_LARGE = ("partition-restart", "two-failovers", *_ALL_RESTART, ROLLING_RESTART)


def layout_of(values: Values) -> Topology:
    """Return the topology that a cluster's parameters describe."""
    return topology(values["nodes"], values["members"], values["w"], values["chaining"])


def scenarios(values: Values) -> Iterator[Search | NotSearched]:
    """Yield the searches of every row."""
    layout = layout_of(values)
    rows = [(row, _marked(row, layout, values)) for row in (*_FAULTS, *_ALL_RESTART)]
    hosts = filter(None, values["shared_hosts"].split("/"))
    rows += [("host-down", _members(host, layout)) for host in hosts]
    separate = values.get("initiated_separately")
    feasible = layout.satisfies(layout.everyone)
    for row, marked in rows:
        real = MarkedTopology(layout, marked)
        if separate and row != "startup":
            yield NotSearched(row, "the members never form one replica set")
            continue
        if row == TWO_DOWN and len(layout.voters) < FIVE_VOTERS:
            yield too_few_for_two_down(len(layout.voters))
            continue
        small = reduced(real, row, values.get("catch_up", True), values["protocol_version"] == 1)
        note = "" if small == real else _note(small.layout, layout)
        for search in searches(row, small, values, note):
            yield from (
                _short_rollout(search, small, values) if row == ROLLING_RESTART else (search,)
            )
        if small != real:
            yield from at_real_size(searches(row, real, values), _TOO_LARGE, len(layout.roles))
        if not feasible:
            yield NotSearched(row, "no write can satisfy the write concern", ("data-loss",))
    if separate:
        yield NotSearched(PARTIAL_PARTITION, "the members never form one replica set")
    else:
        yield from _partial_partition(layout, values)
        yield _stable_primary(layout, values)


def _short_rollout(whole: Search, instance: MarkedTopology, values: Values) -> Iterator[Search]:
    """Yield smaller searches in place of the whole rollout, which has over 100,000 states.

    The turn of a secondary only matters if some member restarts without its data, or in protocol
    version 0: otherwise a holder of each write is always up for the winner's catch-up.
    """

    def noted(note: str) -> Search:
        return evolve(
            whole, note="; ".join(filter(None, (whole.note, f"{whole.scenario}: {note}")))
        )

    if not values["protocol_version"]:
        yield whole
    elif instance.marked:
        search = noted("one failover; recovery may use more")
        # Each election adds an oplog entry, so only data loss needs a client's write.
        for loss in sorted({question == "data-loss" for question in whole.properties}):
            yield evolve(
                search,
                properties={
                    q: p for q, p in whole.properties.items() if (q == "data-loss") == loss
                },
                faults={**whole.faults, "requests": int(loss)},
                parameters={**whole.parameters, "terms": 2},
            )
    else:
        search = noted("all members keep their data, so only the primary's turn is searched")
        turns = one_each([whole.parameters["primary"]])
        yield evolve(search, faults={**whole.faults, "rollouts": turns})
        if len(instance.layout.roles) == values["nodes"] <= 3:
            yield evolve(whole, real_size=True)


def _partial_partition(layout: Topology, values: Values) -> Iterator[Search | NotSearched]:
    row = PARTIAL_PARTITION
    small = at_most_five(layout, values.get("catch_up", True))
    if not values["protocol_version"]:
        reason = "the model of protocol version 0 omits a voter's veto for a primary that it sees"
        yield NotSearched(row, reason, verdict="undetermined")
    elif not small:
        reason = f"no set of {FIVE_VOTERS} members has the same roles and quorum comparisons"
        yield NotSearched(row, reason, verdict="undetermined")
    else:
        large = len(small.roles) > 3
        note = f"{row}: {'one failover' if large else 'two failovers'}; recovery may use more"
        if small != layout:
            note += f"; {_note(small, layout)}"
        for search in searches(row, MarkedTopology(small), values, note):
            parameters = {**search.parameters, "terms": 2 if large else 3}
            # Otherwise two members that reach only a third would depose each other forever.
            parameters["postpone_elections"] = True
            yield evolve(search, parameters=parameters, reduce=large)
        if not layout.satisfies(layout.everyone):
            yield NotSearched(row, "no write can satisfy the write concern", ("data-loss",))


def _stable_primary(layout: Topology, values: Values) -> Search:
    """Any set may fail over once if a link breaks. One whose arbiters suffice to elect should not."""
    arbiters = layout.voters - layout.data
    terms = values["protocol_version"] == 1
    decisive = terms and len(layout.electable) > 1 and len(arbiters) + 1 >= layout.majority
    if len(layout.roles) > 3:
        layout = topology(3, f"1,1,{ARBITER}" if decisive else "")
    faults = {"partitions": 1, "cuts": "intersecting" if decisive else "symmetric"}
    (search,) = searches("partition", MarkedTopology(layout), values)
    return stable_leader("partition", faults, search.parameters, search.model)


def searches(
    row: str, instance: MarkedTopology, values: Values, note: str = ""
) -> Iterator[Search]:
    """Yield the searches of one row on a real or reduced instance."""
    layout = instance.layout
    terms = values["protocol_version"] == 1
    faults = _faults(row, instance, values)
    restarts = "restarts" in faults or row == ROLLING_RESTART
    resumes = "writes_resume_after_restart" if restarts else "writes_can_resume"
    properties: dict[Question, tuple[str, ...]] = {
        "split-brain": (SPLIT,),
        "availability": (resumes, "every_member_rejoins") if row == ROLLING_RESTART else (resumes,),
    }
    if layout.satisfies(layout.everyone):
        properties["data-loss"] = (LOSS,)
    members = "" if {*layout.roles} == {"1"} else ",".join(layout.roles)
    parameters = {
        "nodes": len(layout.roles),
        "members": members,
        "w": layout.w,
        "chaining": layout.chaining,
        "j": "storage" not in faults,
    }
    # The reference of protocol version 0 is a replica set with version 1.
    model = "mongodb" if terms and "catch_up" not in values else ""
    primaries = (0,) if row == "startup" else instance.primaries()
    for primary in primaries:
        start = {**parameters, "primary": primary}
        yield Search(row, properties, {**faults, "requests": 1}, start, note, model=model)


def _unjournaled(row: str, values: Values) -> bool:
    return row == "power-loss" and not values["j"]


def _marked(row: str, layout: Topology, values: Values) -> Members:
    if _unjournaled(row, values) and values["ephemeral"] == "none":
        return layout.everyone
    restarts = row in (*_ALL_RESTART, ROLLING_RESTART) or "restarts" in _FAULTS[row]
    return _members(values["ephemeral"] if restarts else "none", layout)


def _faults(row: str, instance: MarkedTopology, values: Values) -> dict[str, Any]:
    if row == "host-down":
        return {"crashes": one_each(instance.marked)}
    if row == PARTIAL_PARTITION:
        return dict(PARTIAL_CUT)
    everyone = instance.layout.everyone
    if row == TWO_DOWN and len(everyone) < FIVE_VOTERS:
        return dict(_FAULTS["node-down"])
    faults = dict(_FAULTS.get(row, {"crashes": one_each(everyone), "restarts": len(everyone)}))
    if row == ROLLING_RESTART:
        faults |= rollout(values)
    if _unjournaled(row, values):
        faults["storage"] = "write-back"
    if instance.marked and values["ephemeral"] != "none":
        faults["lost_disks"] = one_each(instance.marked)
    return faults


def _members(text: str, layout: Topology) -> Members:
    if text in ("all", "none"):
        return layout.everyone if text == "all" else frozenset()
    if re.fullmatch(r"[0-9]{1,2}(,[0-9]{1,2})*", text):
        members = frozenset(map(int, text.split(",")))
        if members <= layout.everyone:
            return members
    raise UsageError(
        f"expected all, none or member numbers up to {len(layout.roles)}, not {text!r}"
    )


def _note(small: Topology, real: Topology) -> str:
    return (
        f"searched with {len(small.roles)} of {len(real.roles)} members, chosen to keep every quorum"
        f" comparison; election quorums of {real.majority} in {len(real.voters)} always intersect"
    )
