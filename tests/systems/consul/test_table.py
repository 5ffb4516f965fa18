"""Consul's failure table, and the reduced instances behind it."""

from pathlib import Path

import pytest

from splitbrain.failures.evaluation import Evaluator, Policy
from splitbrain.failures.jobs import Job, scenario_plan
from splitbrain.failures.searcher import Searcher
from splitbrain.loading.registry import find
from splitbrain.systems.consul.scenarios import FAULTS, LOSS, SPLIT, can_split, reduced
from tests.support.systems import configured

RECOMMENDED = Path(__file__).parent / "contract" / "recommended-3"
EXPECT = "bootstrap_expect"
OUTRUNS = "rollout-outruns-autopilot"
BOTH = {"split-brain", "data-loss"}


def violated(row, **values):
    """The violated columns of one row, and the rules of their findings."""
    (check,) = configured("consul", RECOMMENDED, **{EXPECT: "all", "terms": 3, **values}).checks
    cells = Evaluator(check, Searcher(), Policy()).evaluate(next(check.cases()), [row]).cells
    assert "undetermined" not in {cell.verdict for cell in cells}
    return {cell.question: cell.finding.rule for cell in cells if cell.finding}


def search(faults, name, **parameters):
    model = find("consul")
    job = Job.of(model, scenario_plan(model, {"terms": 3, **parameters}, faults, (name,)))
    result = Searcher().run([job])[job]
    return str(result.properties[name].verdict)


def slow(*values):
    return pytest.param(*values, marks=pytest.mark.release)


@pytest.mark.release
@pytest.mark.parametrize(
    ("row", "values", "columns", "rule"),
    [
        pytest.param("startup", {EXPECT: "1"}, BOTH, "several-bootstraps", marks=pytest.mark.ci),
        ("startup", {EXPECT: "0"}, {"availability"}, "no-bootstrap"),
        ("startup", {EXPECT: "5"}, {"availability"}, "no-bootstrap"),
        ("startup", {"joined": False}, {"availability"}, "no-bootstrap"),
        ("startup", {EXPECT: "1,0,0"}, (), ""),
        ("startup", {EXPECT: "3", "nodes": 5, "formed": True}, (), ""),
        slow("startup", {EXPECT: "4", "nodes": 5}, (), ""),
        ("node-down", {"nodes": 2, "pre_vote": False}, {"availability"}, "quorum-lost"),
        ("host-down", {"voters_per_host": 2}, {"availability"}, "quorum-lost"),
        ("host-down", {"voters_per_host": 2, "nodes": 5}, (), ""),
        slow("startup", {EXPECT: "3", "nodes": 5}, BOTH, "several-bootstraps"),
        slow("startup", {EXPECT: "2,2,3"}, {"availability"}, "no-bootstrap"),
        slow("startup", {EXPECT: "2", "pre_vote": False, "terms": 4}, (), ""),
        slow("restart", {"ephemeral": "3"}, {"data-loss"}, "ephemeral-storage"),
        slow("restart", {"ephemeral": "1", EXPECT: "1,0,0"}, BOTH, "ephemeral-storage"),
        slow("restart", {"leave_on_terminate": True, "pre_vote": False, "terms": 4}, (), ""),
        ("disk-stall", {}, {"availability"}, "stalled-leader"),
        ("rolling-restart", {"nodes": 2}, {"availability"}, "quorum-lost"),
        ("startup", {EXPECT: "3,3,3,0", "nodes": 4, "late_voters": 1}, (), ""),
        slow("rolling-restart", {"gate": "started"}, {"availability"}, OUTRUNS),
        slow("rolling-restart", {"gate": "started", "min_quorum": 3}, (), ""),
        slow("rolling-restart", {"gate": "started", "min_quorum": 3, "nodes": 5}, (), ""),
        slow(
            "rolling-restart",
            {"gate": "started", "min_quorum": 3, "new_address": True},
            {"availability"},
            OUTRUNS,
        ),
        slow("rolling-restart", {"gate": "started", "leave_on_terminate": True}, (), ""),
        slow("rolling-restart", {"new_address": True, "pre_vote": False}, (), ""),
        slow("rolling-restart", {"ephemeral": "3"}, {"data-loss"}, "ephemeral-storage"),
        slow("rolling-restart", {"ephemeral": "3", "nodes": 4}, (), ""),
        slow("partial-partition", {"nodes": 5}, {"availability"}, "constrained-election"),
        slow("partition-restart", {}, {"availability"}, "quorum-lost"),
        slow("partition-restart", {"min_quorum": 3}, (), ""),
        slow("partition-restart", {"cleanup_dead_servers": False}, (), ""),
    ],
)
def test_row(row, values, columns, rule):
    assert violated(row, **values) == dict.fromkeys(columns, f"consul/{rule}")


def test_interrupted_leave_stops_two_servers():
    assert not violated("restart", nodes=2)
    assert "availability" in violated("restart", nodes=2, leave_on_terminate=True)


def test_pre_vote_keeps_an_isolated_server_from_campaigning():
    verdicts = [
        search({"crashes": 1}, "only_voters_campaign", nodes=2, pre_vote=on) for on in (True, False)
    ]
    assert verdicts == ["vacuous", "holds"]


@pytest.mark.release
@pytest.mark.parametrize(
    "text",
    [
        "1111",
        "1000",
        "1333",
        "1444",
        "2200",
        "2000",
        "3300",
        "3000",
        "4444",
        "2233",
        "3335",
        "33000",
        "44000",
        "55000",
    ],
)
def test_reduced_bootstrap_splits_like_the_real_one(text):
    real = tuple(map(int, text))
    for expects in (real, reduced(real)):
        parameters = {"nodes": len(expects), EXPECT: ",".join(map(str, expects))}
        verdict = search({}, SPLIT, terms=2, established=0, **parameters)
        assert verdict == ("violated" if can_split(real) else "holds")


@pytest.mark.release
@pytest.mark.parametrize(
    ("nodes", "row"),
    [(4, "node-down"), (4, "restart"), (4, "partition"), (5, "node-down"), (5, "restart")],
)
def test_reduced_row_agrees_with_the_real_size(nodes, row):
    faults = {**FAULTS[row], **({"lost_disks": "n1=1"} if row == "restart" else {})}
    question, name = (
        ("data-loss", LOSS) if row == "restart" else ("availability", "writes_can_resume")
    )
    parameters = {"nodes": nodes, "cleanup_dead_servers": False}
    expected = "violated" if question in violated(row, ephemeral="1", **parameters) else "holds"
    assert search(faults, name, **parameters) == expected
