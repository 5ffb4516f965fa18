"""The verdicts of MongoDB's failure table, and its reduced instances."""

from functools import cache

import pytest

from splitbrain import check
from splitbrain.models.mongodb.model import Mongodb
from splitbrain.models.mongodb.topology import topology
from splitbrain.models.mongodb_pv0.model import MongodbPv0
from splitbrain.models.systems.mongodb.reduction import Instance, reduced
from splitbrain.models.systems.mongodb.scenarios import FACTS, scenarios, searches

LOSS, STALL = "data-loss", "availability"


def cluster(members="1,1,1", **values):
    defaults = {"w": "default", "j": True, "catch_up": True, "initiated_separately": False}
    return {**FACTS, **defaults, "nodes": members.count(",") + 1, "members": members, **values}


@cache
def run(model, names, faults):
    report = check(model, properties=names, go_on=True, **dict(faults))
    return {name: str(verdict) for name, verdict in report.verdicts.items()}


def violated(found, values):
    questions = set()
    for search in found:
        own = {name: values[name] for name in ("catch_up", "initiated_separately")}
        model = (
            Mongodb(**search.parameters, **own)
            if values["protocol_version"]
            else MongodbPv0(**search.parameters)
        )
        verdicts = run(
            model,
            sum(search.properties.values(), ()),
            tuple({"partitions": 0, **search.faults}.items()),
        )
        assert "undetermined" not in verdicts.values()
        questions |= {q for q, (name,) in search.properties.items() if verdicts[name] != "holds"}
    return questions


@pytest.mark.sampled(4)
@pytest.mark.parametrize(
    ("row", "changes", "expected"),
    [
        ("node-down", {}, set()),
        ("node-down", {"w": "1"}, {LOSS}),
        ("node-down", {"w": "3"}, {STALL}),
        ("node-down", {"members": "1,1,arbiter"}, {LOSS}),
        ("node-down", {"members": "1,1,arbiter", "w": "majority"}, {STALL}),
        ("node-down", {"members": "1,1,0"}, set()),
        ("node-down", {"members": "1,0,0"}, {STALL}),
        ("node-down", {"members": "1,1,delayed"}, {STALL}),
        ("node-down", {"members": "1,1,nonvoting"}, {STALL}),
        ("node-down", {"members": "1,1"}, {STALL}),
        ("partition", {"protocol_version": 0}, {LOSS}),
        ("startup", {"members": "2,1,arbiter"}, set()),
        ("startup", {"members": "2,1,arbiter", "catch_up": False}, {LOSS}),
        ("startup", {"initiated_separately": True}, {"split-brain", LOSS}),
        ("restart", {"members": "1,0", "w": "1"}, set()),
        ("restart", {"members": "1,0", "w": "1", "ephemeral": "1"}, {LOSS}),
        ("power-loss", {"members": "1,0"}, set()),
        ("power-loss", {"members": "1,0", "j": False}, {LOSS}),
        ("host-down", {"members": "1,1,1,1,1", "shared_hosts": "1,2"}, set()),
        ("host-down", {"members": "1,1,1,1,1", "shared_hosts": "1,2,3"}, {STALL}),
        ("two-down", {"members": "1,1,1,1,1"}, set()),
        ("two-down", {"members": "1,1,1,1,1", "w": "2"}, {LOSS}),
        ("two-down", {"members": "1,1,1,1,1", "w": "4"}, {STALL}),
        ("two-down", {"members": "1,1,0,0,0"}, {STALL}),
    ],
)
def test_row(row, changes, expected):
    values = cluster(**changes)
    found = [s for s in scenarios(values) if s.scenario == row and not s.real_size]
    assert found and violated(found, values) == expected


@pytest.mark.slow
@pytest.mark.parametrize("w", ["1", "2", "3", "4", "majority"])
@pytest.mark.parametrize(
    ("members", "changes"),
    [
        ("1,1,1,1", {}),
        ("1,1,1,1", {"protocol_version": 0}),
        ("2,1,1,arbiter", {}),
        ("1,1,0,nonvoting", {}),
        ("1,1,0,nonvoting", {"catch_up": False}),
        ("1,1,0,delayed,arbiter", {}),
        ("1,1,0,arbiter,arbiter", {}),
    ],
)
def test_reduced_instances_give_the_real_verdicts(members, changes, w):
    values = cluster(members, w=w, ephemeral="1", **changes)
    layout = topology(values["nodes"], members, w)
    for row, marked in {
        "node-down": (),
        "restart": (1,),
        "partition": (),
        "host-down": (1, 3),
    }.items():
        real = Instance(layout, frozenset(marked))
        small = reduced(real, row, values["catch_up"], bool(values["protocol_version"]))
        assert len(small.layout.roles) <= 4
        if small != real:
            assert violated(searches(row, small, values), values) == violated(
                searches(row, real, values), values
            ), row
