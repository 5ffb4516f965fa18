"""The conditions for "holds", "known limit" and exit code 0. See also test_step_rules.py."""

import asyncio
import time

import pytest
from attrs import evolve

from splitbrain import check
from splitbrain.checks.grades import Grade
from splitbrain.errors import ModelError
from splitbrain.locks import deepening
from splitbrain.locks.fault_table import COLUMNS, Cell, FaultTable, Row
from splitbrain.locks.faults import FAULTS
from splitbrain.locks.state import LockState, Symptoms, Timing
from splitbrain.search.failure import Failure
from splitbrain.search.monitor import Verdict
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.stores import Plain
from tests.locks.support import SMALLEST, Lease, program
from tests.support.places import ROOT

BOTH = ("n1", "n2")
EVERY_SYMPTOM = Symptoms(overlap=BOTH, unexcused=BOTH, is_overdue=True, error="planted")


async def in_turns(node):
    if node.name == "n2":
        await asyncio.sleep(2)
    node.db().put(node.name, 1)
    with node.holding():
        await asyncio.sleep(1)


def lock(**parameters):
    return program(in_turns, {"db": Plain(Lease(), loses_writes=True)}, lease=2, **parameters)


def grades(row):
    return [cell.grade for cell in row.cells.values()]


def shrink_table(monkeypatch, fault):
    rows = [each for each in FAULTS if each.name in ("no fault", fault)]
    monkeypatch.setattr(deepening, "FAULTS", rows)
    monkeypatch.setattr(deepening, "_LEVELS", ((0, 0, 1), (1, 0, 1)))


@pytest.fixture
def table_with(monkeypatch):
    """Fills the first row and one other, in which every state after the fault has given symptoms.

    With `races=1`, which is the default of a lock, that bound rises from 0.
    """

    def fill(fault, symptoms, **bounds):
        shrink_table(monkeypatch, fault)
        monkeypatch.setattr(
            LockState, "symptoms", lambda state, timing: symptoms if state.has_fault else Symptoms()
        )
        return lock(**bounds).check_faults(repeats=1)

    return fill


def stop_searches(monkeypatch, kind, applies):
    """Let the searches of certain models end early, with only the violations that they found."""
    real_check = deepening.check

    def stopped_check(plan, *arguments):
        report = real_check(plan, *arguments)
        if not applies(plan.protocol):
            return report
        results = [
            each if each.run else evolve(each, verdict=Verdict.UNDETERMINED)
            for each in report.results
        ]
        exploration = evolve(report.exploration, stopped=StopReason(kind, 1))
        return evolve(report, results=tuple(results), exploration=exploration)

    monkeypatch.setattr(deepening, "check", stopped_check)


@pytest.mark.parametrize(
    ("fault", "budgets", "grade"),
    [
        ("crash", ["crashes"], "bug"),
        ("crash and restart", ["crashes", "restarts"], "bug"),
        ("pause", ["pauses"], "bug"),
        ("lost call", ["lost_calls"], "bug"),
        ("slow call", ["slow_calls"], "bug"),
        ("outage", ["outages"], "bug"),
        ("cancellation", ["cancellations"], "bug"),
        ("clock skew", ["clock_skews"], "limit"),
        ("failover", ["failovers"], "limit"),
    ],
)
def test_a_violation_is_a_bug_unless_its_fault_breaks_an_assumption(
    table_with, fault, budgets, grade
):
    row = table_with(fault, EVERY_SYMPTOM).rows[fault]
    assert grades(row) == [grade] * 3
    assert row.cells["exclusive"].parameters == dict.fromkeys(budgets, 1) | SMALLEST


@pytest.mark.ci
@pytest.mark.parametrize("fault", ["pause", "slow call"])
def test_a_tolerated_overlap_stays_a_limit_while_the_bounds_rise(table_with, fault):
    row = table_with(fault, Symptoms(overlap=BOTH), races=1).rows[fault]
    assert grades(row) == ["limit", "holds", "holds"]
    assert row.bounds["races"] == 1


@pytest.mark.ci
def test_a_limit_becomes_a_bug_at_higher_bounds(monkeypatch):
    def symptoms(state, timing):
        if not state.has_fault:
            return Symptoms()
        return Symptoms(overlap=BOTH, unexcused=BOTH if state.races else ())

    shrink_table(monkeypatch, "pause")
    monkeypatch.setattr(LockState, "symptoms", symptoms)
    assert lock(races=1).check_faults(repeats=1).rows["pause"].cells["exclusive"].grade == "bug"


def test_an_unfinished_search_gives_neither_ok_nor_a_limit(table_with, monkeypatch):
    stop_searches(monkeypatch, "time", lambda model: model.pauses)
    row = table_with("pause", Symptoms(overlap=BOTH)).rows["pause"]
    assert grades(row) == ["undetermined"] * 3
    assert row.bounds == {}


@pytest.mark.ci
def test_a_row_claims_only_the_bounds_that_it_has_finished(table_with, monkeypatch):
    stop_searches(monkeypatch, "time", lambda model: model.races)
    assert table_with("crash", Symptoms(), races=1).rows["crash"].bounds == SMALLEST


def test_an_interruption_counts_although_every_cell_is_ok(table_with, monkeypatch):
    stop_searches(monkeypatch, "interrupted", lambda model: model.races and not model.crashes)
    with pytest.raises(KeyboardInterrupt):
        table_with("crash", Symptoms(), races=1)


@pytest.mark.ci
def test_a_search_that_fails_is_an_error(table_with, monkeypatch):
    real_check = deepening.check

    def failing_check(*arguments):
        report = real_check(*arguments)
        failure = Failure(run=(), place="", what="", message="the code cannot be simulated")
        return evolve(report, exploration=evolve(report.exploration, failure=failure))

    monkeypatch.setattr(deepening, "check", failing_check)
    with pytest.raises(ModelError, match="cannot be simulated"):
        table_with("no fault", Symptoms())


def test_a_horizon_within_the_takeover_time_is_vacuous(table_with):
    row = table_with("no fault", Symptoms(), seconds=4, takeover=4).rows["no fault"]
    assert grades(row) == ["holds", "vacuous", "holds"]


def test_each_property_is_vacuous_if_a_contender_holds_only_after_the_horizon():
    def main(node):
        if node.name == "n2":
            time.sleep(3)
        with node.holding():
            time.sleep(1)

    report = check(program(main, seconds=2, takeover=1), engine="reference")
    assert report.verdicts == dict.fromkeys(COLUMNS, "vacuous")


@pytest.mark.ci
def test_the_durations_follow_from_the_lease_unless_they_are_given():
    # The last new step is at 3 s. A takeover, a grace period or takeover, and a lease follow it.
    assert lock().calibration.timing == Timing(2000, 2000, 4000, 13_000)
    assert lock(grace=0, takeover=1).calibration.timing == Timing(2000, 0, 1000, 7000)
    assert lock(grace=9).calibration.timing == Timing(2000, 9000, 4000, 18_000)


def table_ending_in(grade):
    rows = {}
    for fault in FAULTS:
        rows[fault.name] = Row(fault, {name: Cell(Grade.HOLDS) for name in COLUMNS})
    rows["failover"].cells["no_error"] = Cell(grade)
    return FaultTable(rows, Timing(), size="", durations="", notes=())


@pytest.mark.parametrize(
    ("grade", "verdict", "exit_code"),
    [
        (Grade.BUG, "violated", 12),
        (Grade.UNDETERMINED, "undetermined", 20),
        (Grade.VACUOUS, "vacuous", 21),
    ],
)
def test_one_cell_keeps_a_table_from_holding(grade, verdict, exit_code):
    table = table_ending_in(grade)
    assert (table.verdict, table.exit_code) == (verdict, exit_code)
    assert not table
    with pytest.raises(AssertionError, match=f"failover: no_error is {grade}"):
        table.assert_holds()


@pytest.fixture
def report_on(command, monkeypatch):
    """Runs `check` on a given table, and returns the exit code and the verdict."""

    def run(table):
        monkeypatch.setattr("splitbrain.locks.subject.fill_table", lambda *arguments: table)
        result = command.json("check", ROOT / "examples/nightly_job.py")
        assert command("check", ROOT / "examples/nightly_job.py") == result["exit_code"]
        assert f"verdict: {result['verdict']}." in command.out
        return result["exit_code"], result["verdict"]

    return run


@pytest.mark.ci
def test_an_interrupted_table_does_not_hold(report_on):
    table = table_ending_in(Grade.HOLDS)
    assert report_on(table) == (0, "holds")
    table.is_interrupted = True
    assert report_on(table) == (130, "undetermined")


@pytest.mark.ci
@pytest.mark.parametrize(
    ("grade", "word", "exit_code"),
    [(Grade.UNDETERMINED, "undetermined", 20), (Grade.VACUOUS, "vacuous", 21)],
)
def test_the_command_does_not_pass_an_open_cell(report_on, command, grade, word, exit_code):
    assert report_on(table_ending_in(grade)) == (exit_code, grade)
    assert ["failover", "holds", "holds", word] in map(str.split, command.out.splitlines())


def test_the_command_does_not_pass_a_bug(report_on, command, table_with):
    assert report_on(table_with("crash", EVERY_SYMPTOM)) == (12, "violated")
    assert ["crash", "violated", "violated", "violated"] in map(str.split, command.out.splitlines())


def test_a_table_finds_cells_by_the_string_of_a_grade():
    table = table_ending_in(Grade.LIMIT)
    assert [name for _, name, _ in table.graded("limit")] == ["no_error"]
    with pytest.raises(ValueError, match="limits"):
        next(table.graded("limits"))
