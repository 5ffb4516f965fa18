"""The conditions for "as expected". tests/cli/test_regress.py has those of a stored trace's file."""

import pytest
from attrs import evolve

from splitbrain.catalogue import regression
from splitbrain.search.api import Limits
from splitbrain.semantics.stop_reason import StopReason
from tests.support.cli_samples import write_catalogue, write_model

SCOPE = "three"
BUG = "RING-1"


@pytest.fixture(autouse=True)
def catalogue(tmp_path):
    write_catalogue(tmp_path)


def change_reports(monkeypatch, change):
    real_check = regression.check
    monkeypatch.setattr(regression, "check", lambda plan: change(real_check(plan)))


def change_explorations(monkeypatch, **fields):
    change_reports(
        monkeypatch, lambda report: evolve(report, exploration=evolve(report.exploration, **fields))
    )


@pytest.mark.ci
@pytest.mark.parametrize(
    ("row", "old", "new", "problem"),
    [
        (SCOPE, "\ndistinct = 7", "\ndistinct = 6", "distinct is 7"),
        (SCOPE, "\ntransitions = 6", "\ntransitions = 7", "transitions is 6"),
        (SCOPE, "depth = 6", "depth = 0", "depth is 6"),
        (SCOPE, "depth = 6", 'depth = 6\nverdict = "violated"', "the verdict is holds"),
        (SCOPE, "depth = 6", 'depth = 6\nverified = ["00"]', "verified is"),
        (SCOPE, "depth = 6", "depth = 6\nset = {kep = true}", "no parameter"),
        (BUG, "depth = 2", "depth = 3", "depth is 2"),
        (BUG, "control_distinct = 7", "control_distinct = 8", "control_distinct is 7"),
        (BUG, "control_transitions = 6", "control_transitions = 5", "control_transitions is 6"),
        (BUG, "{keep = true}", "{keep = false}", "one_leader is not violated"),
        (BUG, "{keep = false}", "{rounds = 1}", "the control does not hold: violated"),
        (BUG, "{keep = false}", '{start = "nobody"}', "the control does not hold: vacuous"),
    ],
)
def test_each_expectation_is_compared(ring, tmp_path, row, old, new, problem):
    write_catalogue(tmp_path, (old, new))
    result = regression.run(ring, row)
    assert not result.ok
    assert problem in result.problems[0]


def test_an_incomplete_scope_fails_although_its_counts_are_right(ring, monkeypatch):
    assert regression.run(ring, SCOPE).ok
    change_explorations(monkeypatch, stopped=StopReason("states", 7))
    assert "the search is not complete" in str(regression.run(ring, SCOPE).wrong)


def test_an_unfinished_search_is_neither_a_bug_nor_a_control(ring, monkeypatch):
    real_check = regression.check
    monkeypatch.setattr(
        regression, "check", lambda plan: real_check(plan.searched(limits=Limits(depth=1)))
    )
    bug, control = regression.run(ring, BUG).wrong
    assert bug == "one_leader is not violated: undetermined"
    assert control.startswith("the control does not hold: undetermined")


def test_a_reduction_that_was_given_up_fails(ring, monkeypatch):
    change_reports(monkeypatch, lambda report: evolve(report, dropped={"symmetry": "n1 differs"}))
    assert regression.run(ring, SCOPE).wrong == ("symmetry does not apply: n1 differs",)


@pytest.mark.parametrize("row", [SCOPE, BUG])
def test_an_error_in_the_model_fails(tmp_path, row):
    ring = write_model(tmp_path, ("holds=True", "holds=1 / 0"))
    (problem,) = regression.run(ring, row).wrong
    assert "ZeroDivisionError" in problem


def test_an_interruption_is_no_result(ring, monkeypatch, command):
    change_explorations(monkeypatch, stopped=StopReason("interrupted"))
    assert command("regress", "--model", ring, "--jobs", 1) == 130


@pytest.mark.ci
@pytest.mark.parametrize(
    ("old", "new", "problem"),
    [
        ("rounds = 1", "rounds = 2", "differs from its row"),
        ('"bag"', '"fifo"', "differs from its row"),
        ('"one_leader"', '"a_leader_is_elected"', "differs from its row"),
        (":Ring", ":Other", "is a trace of"),
    ],
)
def test_a_stored_trace_must_belong_to_its_row(blessed, tmp_path, old, new, problem):
    (file,) = tmp_path.rglob("*.trace")
    file.write_text(file.read_text(encoding="utf-8").replace(old, new), encoding="utf-8")
    assert problem in str(regression.run(blessed, BUG).stale)


@pytest.mark.ci
def test_a_stored_trace_must_be_a_shortest_one(blessed, tmp_path):
    (file,) = tmp_path.rglob("*.trace")
    file.write_bytes(file.read_bytes() + b"  3  n2 pass_on\n")
    assert "differs from its row" in str(regression.run(blessed, BUG).stale)


def test_one_failed_row_fails_the_json_report(ring, command):
    result = command.json("regress", "--model", ring, "--jobs", 1)
    assert [row["as_expected"] for row in result["rows"]] == [True, False]
    assert result["exit_code"] == 30


@pytest.mark.ci
def test_a_control_holds_if_its_fix_forbids_every_step(tmp_path, command):
    guard = "when=lambda s: s.holds", "when=lambda self, s: s.holds and self.keep"
    model = write_model(tmp_path, guard)
    assert regression.run(model, BUG).wrong == ()
    assert command("check", model) == 21
