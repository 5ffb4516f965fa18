"""How results become a cell, cells a verdict, and a changed table a verified fix."""

from types import SimpleNamespace

import pytest
from attrs import evolve, frozen

from splitbrain.configuration.scenarios import TWO_DOWN
from splitbrain.failures import fixes
from splitbrain.failures.cells import NO_PLACEMENT, Cell, verdict_of
from splitbrain.failures.evaluation import Evaluator, Policy, _cell
from splitbrain.failures.jobs import Job


def cell_with(status, scenario="restart", job=None):
    if status in ("error", "warning", "known limit"):
        return Cell(scenario, "data-loss", "violated", status, job)
    return Cell(scenario, "data-loss", status, job=job)


def severity(scenario, question, *, is_shared=False, failover_required=False, require=()):
    check = SimpleNamespace(rules=SimpleNamespace(failover_required=failover_required))
    evaluator = Evaluator(check, None, Policy(require=require))
    return evaluator._severity(
        Cell(scenario, question, "violated"), is_shared, {"fails_over": True}
    )


@pytest.mark.parametrize(
    ("require", "expected"),
    [((), "known limit"), (("availability",), "known limit"), (("data-loss",), "error")],
)
def test_a_shared_violation_is_a_known_limit_unless_its_column_is_required(require, expected):
    assert severity("restart", "data-loss", is_shared=True, require=require) == expected


@pytest.mark.parametrize(
    ("scenario", "question", "expected"),
    [
        ("node-down", "availability", "warning"),
        ("startup", "availability", "error"),
        ("node-down", "data-loss", "error"),
        ("node-down", "split-brain", "error"),
    ],
)
def test_only_unavailability_after_a_fault_is_a_warning(scenario, question, expected):
    assert severity(scenario, question) == expected


@pytest.mark.parametrize(
    ("scenario", "expected"),
    [("node-down", "error"), (TWO_DOWN, "warning"), ("partition-restart", "warning")],
)
def test_a_required_failover_excludes_partitions_and_the_loss_of_two_voters(scenario, expected):
    assert severity(scenario, "availability", failover_required=True) == expected


def test_a_required_failover_may_depend_on_the_parameters():
    def fails_over(values):
        return values["fails_over"]

    assert severity("node-down", "availability", failover_required=fails_over) == "error"


@pytest.mark.parametrize(
    ("scenario", "verdict"),
    [("restart", "undetermined"), (TWO_DOWN, "not applicable"), ("host-down", "not applicable")],
)
def test_a_cell_without_a_search_is_undetermined_unless_its_row_is_optional(scenario, verdict):
    cell = _cell([], scenario, "data-loss")
    assert cell.verdict == verdict
    assert (cell.reason == NO_PLACEMENT) == (scenario == "host-down")


@pytest.mark.parametrize("scenario", ["restart", "host-down"])
@pytest.mark.parametrize("status", ["error", "undetermined", "known limit"])
def test_a_cell_is_its_worst_part(scenario, status):
    held = cell_with("holds", scenario, Job("ledger", (), (), ("first",)))
    worst = cell_with(status, scenario, Job("ledger", (), (), ("second",)))
    assert _cell([held, worst], scenario, "data-loss") == worst


def test_a_cell_that_holds_is_rerun_with_the_properties_of_one_search():
    first = Job("ledger", (), (), ("first",))
    second = evolve(first, properties=("second",))
    larger = Job("ledger", (("nodes", 5),), (), ("third",))
    parts = [cell_with("holds", job=job) for job in (first, larger, None, second)]
    assert _cell(parts, "restart", "data-loss").job == evolve(first, properties=("first", "second"))


def test_a_cell_may_hold_without_a_job():
    assert _cell([cell_with("holds")], "restart", "data-loss") == cell_with("holds")


@pytest.mark.parametrize(
    ("statuses", "verdict"),
    [
        (["holds", "warning", "known limit", "not applicable"], "holds"),
        (["holds", "undetermined"], "undetermined"),
        (["not applicable"], "undetermined"),
        (["holds", "undetermined", "error"], "violated"),
    ],
)
def test_a_table_holds_only_with_a_searched_cell_and_no_error_or_open_cell(statuses, verdict):
    assert verdict_of([cell_with(status) for status in statuses]) == verdict


def cluster(statuses=(), *, single="", outages=(), changes=(), doubts=()):
    """Stands for a `Check`. Its rows hold, except for those in `statuses`."""
    health = SimpleNamespace(outages=outages, changes=changes, doubts=doubts)
    spec = SimpleNamespace(single=single, health=health)
    return SimpleNamespace(spec=spec, statuses=dict(statuses), cases=lambda: [{}], searched=[])


@frozen
class ScriptedEvaluator:
    check: SimpleNamespace
    policy: Policy

    def evaluate(self, values, only=()):
        rows = only or self.policy.scenarios
        self.check.searched += rows
        cells = [cell_with(self.check.statuses.get(row, "holds"), row) for row in rows]
        return SimpleNamespace(cells=cells)


@pytest.fixture
def is_verified(monkeypatch):
    def verify(fixed, *, damaged=None, **health):
        """Verify a fix of the row `restart`. health: that of the cluster without the fix."""
        monkeypatch.setattr(fixes, "changed_checks", lambda check, changes: [fixed])
        monkeypatch.setattr(fixes, "degraded_checks", lambda check: [damaged])
        evaluator = ScriptedEvaluator(cluster({"restart": "error"}, **health), Policy())
        return fixes._verify(evaluator, evaluator.evaluate({}), {}, {}) is not None

    return verify


@pytest.mark.parametrize("status", ["holds", "undetermined", "error"])
def test_a_fix_is_verified_only_if_the_other_rows_hold_too(is_verified, status):
    assert is_verified(cluster({"partition": status})) == (status == "holds")


def test_a_fix_that_leaves_the_error_is_rejected_after_the_failed_row(is_verified):
    fixed = cluster({"restart": "error"})
    assert not is_verified(fixed)
    assert fixed.searched == ["restart"]


def test_a_fix_may_not_leave_a_single_node(is_verified):
    assert not is_verified(cluster(single="a single server"))


def test_a_fix_may_keep_an_outage_but_not_add_one(is_verified):
    assert is_verified(cluster(outages=["no quorum"]), outages=["no quorum"])
    assert not is_verified(cluster(outages=["no quorum"]))


@pytest.mark.parametrize(
    ("row", "health", "expected"),
    [
        ("node-down", {"changes": {"nodes": 2}}, False),
        ("startup", {"changes": {"nodes": 2}}, True),
        ("node-down", {"changes": {"nodes": 2}, "doubts": ["terms differ"]}, True),
        ("node-down", {}, True),
    ],
)
def test_a_fix_must_hold_after_startup_in_a_cluster_whose_damage_is_known(
    is_verified, row, health, expected
):
    assert is_verified(cluster(), damaged=cluster({row: "error"}), **health) == expected
