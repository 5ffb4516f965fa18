"""The searches of the failure table. Each has one write; faults hit a set that has a primary."""

import re
from collections.abc import Iterator, Mapping
from typing import Any

from splitbrain.configuration.scenarios import (
    COMMON_FAULTS,
    FIVE_VOTERS,
    TWO_DOWN,
    NotSearched,
    Question,
    Search,
    at_real_size,
    one_each,
    too_few_for_two_down,
)
from splitbrain.configuration.system import Values
from splitbrain.errors import UsageError
from splitbrain.models.mongodb.topology import Members, Topology, topology
from splitbrain.models.systems.mongodb.reduction import Instance, reduced

#: ephemeral: `all`, `none`, or the members whose data a restart erases, as in 1,3.
#: shared_hosts: the members of each host that has several, as in 1,2/3,4.
FACTS = {"ephemeral": "none", "shared_hosts": "", "protocol_version": 1}
SPLIT, LOSS = "no_lasting_split_brain", "acknowledged_writes_survive"

_FAULTS: Mapping[str, Mapping[str, Any]] = {
    **COMMON_FAULTS,
    "two-failovers": {"crashes": 2, "restarts": 2},
    TWO_DOWN: {"crashes": 2},
}
_ALL_RESTART = ("power-loss", "restart-all")
#: The rows that `--deep` does not search at the real size.
_TOO_LARGE = ("partition-restart", "two-failovers", *_ALL_RESTART)


def layout_of(values: Values) -> Topology:
    """Return the topology that a cluster's parameters describe."""
    return topology(values["nodes"], values["members"], values["w"])


def scenarios(values: Values) -> Iterator[Search | NotSearched]:
    """Yield the searches of every row."""
    layout = layout_of(values)
    rows = [(row, _marked(row, layout, values)) for row in (*_FAULTS, *_ALL_RESTART)]
    hosts = filter(None, values["shared_hosts"].split("/"))
    rows += [("host-down", _members(host, layout)) for host in hosts]
    separate, feasible = values.get("initiated_separately"), layout.satisfies(layout.everyone)
    for row, marked in rows:
        real = Instance(layout, marked)
        if separate and row != "startup":
            yield NotSearched(row, "the members never form one replica set")
            continue
        if row == TWO_DOWN and len(layout.voters) < FIVE_VOTERS:
            yield too_few_for_two_down(len(layout.voters))
            continue
        small = reduced(real, row, values.get("catch_up", True), values["protocol_version"] == 1)
        yield from searches(
            row, small, values, "" if small == real else _note(small.layout, layout)
        )
        if small != real and len(layout.roles) <= FIVE_VOTERS:
            yield from at_real_size(searches(row, real, values), too_large=_TOO_LARGE)
        if not feasible:
            yield NotSearched(row, "no write can satisfy the write concern", ("data-loss",))


def searches(row: str, instance: Instance, values: Values, note: str = "") -> Iterator[Search]:
    """Yield the searches of one row on a real or reduced instance."""
    layout, terms = instance.layout, values["protocol_version"] == 1
    faults = _faults(row, instance, values)
    resumes = "writes_resume_after_restart" if "restarts" in faults else "writes_can_resume"
    properties: dict[Question, tuple[str, ...]] = {
        "split-brain": (SPLIT,),
        "availability": (resumes,),
    }
    if layout.satisfies(layout.everyone):
        properties["data-loss"] = (LOSS,)
    members = "" if {*layout.roles} == {"1"} else ",".join(layout.roles)
    parameters = {
        "nodes": len(layout.roles),
        "members": members,
        "w": layout.w,
        "j": "storage" not in faults,
    }
    # The reference of protocol version 0 is a replica set with version 1.
    model = "mongodb" if terms and "catch_up" not in values else ""
    for primary in (0,) if row == "startup" else instance.primaries():
        start = {**parameters, "primary": primary}
        yield Search(row, properties, {**faults, "requests": 1}, start, note, model=model)


def _unjournaled(row: str, values: Values) -> bool:
    return row == "power-loss" and not values["j"]


def _marked(row: str, layout: Topology, values: Values) -> Members:
    if _unjournaled(row, values) and values["ephemeral"] == "none":
        return layout.everyone
    restarts = row in _ALL_RESTART or "restarts" in _FAULTS[row]
    return _members(values["ephemeral"] if restarts else "none", layout)


def _faults(row: str, instance: Instance, values: Values) -> dict[str, Any]:
    if row == "host-down":
        return {"crashes": one_each(instance.marked)}
    everyone = instance.layout.everyone
    if row == TWO_DOWN and len(everyone) < FIVE_VOTERS:
        return dict(_FAULTS["node-down"])
    faults = dict(_FAULTS.get(row, {"crashes": one_each(everyone), "restarts": len(everyone)}))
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
