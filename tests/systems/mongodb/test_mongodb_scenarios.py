"""The verdicts of MongoDB's failure table, and its reduced instances."""

from functools import cache

import pytest

from splitbrain import check
from splitbrain.configuration.scenarios import STABLE_LEADER, NotSearched
from splitbrain.models.mongodb.model import Mongodb
from splitbrain.models.mongodb.topology import topology
from splitbrain.models.mongodb_pv0.model import MongodbPv0
from splitbrain.systems.mongodb.reduction import MarkedTopology, reduced
from splitbrain.systems.mongodb.scenarios import FACTS, scenarios, searches
from tests.support.systems import audited, judged, notable, write
from tests.systems.mongodb.deployments import ARBITER, MAJORITY, deployed, initiate
from tests.tiers.markers import marked

LOSS, STALL = "data-loss", "availability"


def cluster(members="1,1,1", **values):
    defaults = {"w": "default", "j": True, "catch_up": True, "initiated_separately": False}
    defaults |= {"chaining": True, "arbiter_veto": True}
    return {**FACTS, **defaults, "nodes": members.count(",") + 1, "members": members, **values}


@cache
def run(model, names, faults):
    report = check(model, properties=names, go_on=True, **dict(faults))
    return {name: str(verdict) for name, verdict in report.verdicts.items()}


def violated(found, values):
    questions = set()
    for search in found:
        own = {name: values[name] for name in ("catch_up", "initiated_separately", "arbiter_veto")}
        model = (
            Mongodb(**search.parameters, **own)
            if values["protocol_version"]
            else MongodbPv0(**search.parameters)
        )
        faults = {"partitions": 0, "requests": 0, **search.faults}
        faults["cuts"] = tuple(faults.get("cuts", "symmetric").split(","))
        if not faults["partitions"]:
            del faults["cuts"]
        verdicts = run(model, sum(search.properties.values(), ()), tuple(faults.items()))
        assert "undetermined" not in verdicts.values()
        questions |= {
            question
            for question, names in search.properties.items()
            if any(verdicts[name] != "holds" for name in names)
        }
    return questions


@pytest.mark.release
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
        pytest.param("node-down", {"members": "1,1,delayed"}, {STALL}, marks=pytest.mark.ci),
        ("node-down", {"members": "1,1,nonvoting"}, {STALL}),
        ("node-down", {"members": "1,1"}, {STALL}),
        ("partition", {"protocol_version": 0}, {LOSS}),
        ("startup", {"members": "2,1,arbiter"}, set()),
        ("startup", {"members": "2,1,arbiter", "catch_up": False}, {LOSS}),
        ("startup", {"initiated_separately": True}, {"split-brain", LOSS}),
        ("restart", {"members": "1,0", "w": "1"}, set()),
        pytest.param(
            "restart", {"members": "1,0", "w": "1", "ephemeral": "1"}, {LOSS}, marks=pytest.mark.ci
        ),
        ("power-loss", {"members": "1,0"}, set()),
        ("power-loss", {"members": "1,0", "j": False}, {LOSS}),
        ("host-down", {"members": "1,1,1,1,1", "shared_hosts": "1,2"}, set()),
        ("host-down", {"members": "1,1,1,1,1", "shared_hosts": "1,2,3"}, {STALL}),
        ("two-down", {"members": "1,1,1,1,1"}, set()),
        ("two-down", {"members": "1,1,1,1,1", "w": "2"}, {LOSS}),
        ("two-down", {"members": "1,1,1,1,1", "w": "4"}, {STALL}),
        ("two-down", {"members": "1,1,0,0,0"}, {STALL}),
        ("partition", {"members": "1,1,arbiter", "w": "majority"}, {STALL}),
        ("partition", {"members": "2,1,1,0"}, {STALL}),
        ("partition", {"members": "1,1,1,1,1,1"}, {STALL}),
        ("partition", {"members": "1,1,1,nonvoting"}, set()),
        ("node-down", {"chaining": False}, set()),
        ("node-down", {"members": "2,1,0", "chaining": False}, {STALL}),
        ("node-down", {"members": "1,1,1,1,0", "chaining": False}, set()),
        ("node-down", {"members": "1,1,1,0,0", "chaining": False}, {STALL}),
        ("node-down", {"members": "1,1,1,1,1,0,0", "chaining": False}, set()),
        ("node-down", {"members": "2,1,0-noindex"}, {STALL}),
        ("node-down", {"members": "1,1,1,1,0-noindex"}, {STALL}),
        ("node-down", {"members": "1,1,1,1,0-noindex", "catch_up": False}, set()),
        ("node-down", {"members": "2,1,0-noindex", "protocol_version": 0}, {STALL}),
        pytest.param("restart", {"members": "2,1,0-noindex"}, set(), marks=pytest.mark.ci),
        ("disk-stall", {"members": "1,1,arbiter", "w": "majority"}, {STALL}),
        ("rolling-restart", {"members": "1,1,arbiter", "w": "majority"}, set()),
        ("rolling-restart", {"members": "1,1,arbiter", "w": "2", "ephemeral": "3"}, {STALL}),
        ("rolling-restart", {"w": "1"}, {LOSS}),
        ("rolling-restart", {"members": "1,0", "ephemeral": "all", "w": "2"}, set()),
        (
            "rolling-restart",
            {"members": "1,0", "ephemeral": "all", "w": "2", "gate": "started"},
            {LOSS, STALL},
        ),
        ("partial-partition", {"members": "1,1,arbiter", "w": "majority"}, {STALL}),
    ],
)
def test_row(row, changes, expected):
    values = cluster(**changes)
    found = [s for s in scenarios(values) if s.scenario == row and not s.real_size]
    found = [search for search in found if not search.advisory]
    assert found and violated(found, values) == expected


@pytest.mark.release
@pytest.mark.parametrize(("postpones", "verdict"), [(True, "holds"), (False, "undetermined")])
def test_a_sync_source_ends_the_elections_across_a_broken_link(postpones, verdict):
    model = Mongodb(primary=1, terms=3, postpone_elections=postpones)
    report = check(model, properties=["no_lasting_split_brain"], cuts=["intersecting"], requests=0)
    assert report.verdict == verdict


def test_two_failovers_can_precede_the_postponement(command):
    scope = "--set=primary=1", "--set=postpone_elections=true", "--cuts=intersecting"
    two_terms = "all(member.term < 3 for member in nodes)"
    assert command("check", "mongodb", *scope, "--invariant", two_terms) == 12


@pytest.mark.parametrize(
    ("changes", "deposed"),
    [
        ({}, False),
        ({"members": "2,1,1"}, False),
        ({"protocol_version": 0}, False),
        ({"members": "1,1,arbiter"}, False),
        ({"members": "1,1,arbiter", "arbiter_veto": False}, True),
        ({"members": "5,1,arbiter,nonvoting", "arbiter_veto": False}, True),
    ],
)
def test_only_an_old_arbiter_deposes_a_working_primary(changes, deposed):
    values = cluster(**changes)
    (search,) = [s for s in scenarios(values) if getattr(s, "advisory", False)]
    assert search.properties == {STALL: (STABLE_LEADER,)}
    assert bool(violated([search], values)) is deposed


@pytest.mark.parametrize(
    ("members", "searched"),
    [("1,1,1,1,1", 5), ("1,1,1,1,1,1", 4), ("1,1,1,1,1,1,1", 5), ("2,1,1,1,0,0,0", None)],
)
def test_partial_partitions_keep_the_star(members, searched):
    (entry,) = [s for s in scenarios(cluster(members)) if s.scenario == "partial-partition"]
    assert (None if isinstance(entry, NotSearched) else entry.parameters["nodes"]) == searched


@pytest.mark.release
@pytest.mark.parametrize(
    "changes",
    [
        {},
        {"w": "1"},
        {"members": "2,1,0", "chaining": False},
        {"members": "1,1,0-noindex"},
        {"members": "1,1,arbiter", "w": "majority"},
    ],
    ids=str,
)
def test_the_primarys_turn_gives_the_verdicts_of_the_whole_rollout(changes):
    values = cluster(**changes)
    short, whole = (s for s in scenarios(values) if s.scenario == "rolling-restart")
    assert whole.faults["rollouts"] == 1 != short.faults["rollouts"]
    assert violated([short], values) == violated([whole], values)


@pytest.mark.soak
@pytest.mark.parametrize("w", marked(["1", "2", "3", "4", "majority"], release=["majority"]))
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
        ("1,1,0,nonvoting", {"chaining": False}),
        ("1,1,1,nonvoting-noindex", {}),
    ],
)
def test_reduced_instances_give_the_real_verdicts(members, changes, w):
    values = cluster(members, w=w, ephemeral="1", **changes)
    layout = topology(values["nodes"], members, w, values["chaining"])
    for row, affected in {
        "node-down": (),
        "restart": (1,),
        "partition": (),
        "host-down": (1, 3),
    }.items():
        real = MarkedTopology(layout, frozenset(affected))
        small = reduced(real, row, values["catch_up"], bool(values["protocol_version"]))
        assert len(small.layout.roles) <= 4
        if small != real:
            assert violated(searches(row, small, values), values) == violated(
                searches(row, real, values), values
            ), row


@pytest.mark.release
@pytest.mark.parametrize(
    ("files", "rule", "words"),
    [
        pytest.param(
            deployed(initiate({"priority": 0}, settings={"chainingAllowed": False})),
            "no-sync-source",
            "without chaining",
            marks=pytest.mark.ci,
        ),
        (
            deployed(initiate({"priority": 0, "buildIndexes": False})),
            "no-sync-source",
            "buildIndexes",
        ),
        (deployed(initiate(ARBITER) + MAJORITY), "write-concern-stalls", "w: majority"),
        (deployed(initiate(ARBITER), image="mongo:3.4.1"), "arbiter-flapping", "SERVER-27125"),
    ],
)
def test_the_warning_names_the_cause(files, rule, words, tmp_path):
    (prepared,) = audited(write(tmp_path, files))
    found = notable(finding.diagnostic for finding in judged(prepared).findings)
    (warning,) = {each for each in found if each.severity == "warning"}
    assert warning.rule == f"mongodb/{rule}" and words in warning.message
