"""The rules by which a result grades a cell of the fault table, on rows built by hand."""

from types import SimpleNamespace

import pytest

from splitbrain.checks.grades import Grade
from splitbrain.checks.report import Result
from splitbrain.locks import deepening
from splitbrain.locks.fault_table import Cell, Row
from splitbrain.locks.faults import FAULTS
from splitbrain.locks.properties import exclusive, strictly_exclusive
from splitbrain.search.monitor import Verdict

HOLDS, VACUOUS, UNDETERMINED, VIOLATED = Verdict
MAX_WORK = 10


class Grader(deepening._Deepening):
    """Has a row for each fault, and no program."""

    def __init__(self, *, never_held=(), work=0, time_limit=None):
        self.rows = {fault.name: Row(fault) for fault in FAULTS}
        self._table = SimpleNamespace(rows=self.rows)
        self._time_limit = time_limit
        self._model = SimpleNamespace(
            calibration=SimpleNamespace(never_held=never_held, doubt=""),
            program=SimpleNamespace(work=work),
        )

    def put(self, fault, cell):
        self.rows[fault].cells[exclusive.name] = cell

    def cell(self, fault):
        return self.rows[fault].cells[exclusive.name]

    def grade(self, fault, verdict, prop=exclusive, *, has_fault=True, question=""):
        """Grade a result whose run has one state, and return the cell."""
        last = SimpleNamespace(has_fault=has_fault, has_lost_session=False)
        run = ((None, SimpleNamespace(locals=[SimpleNamespace(key=0)])),)
        report = SimpleNamespace(
            graph=SimpleNamespace(states=[last], max_work=MAX_WORK, doubt=""),
            plan=SimpleNamespace(subject=SimpleNamespace(open_question=lambda prop: question)),
        )
        self._grade(self.rows[fault], report, Result(prop, verdict, "why", run), {})
        return self.cell(fault)

    def faults_with(self, grade):
        return [fault for fault in self.rows if self.cell(fault).grade is grade]


@pytest.fixture(autouse=True)
def reports_without_a_model(monkeypatch):
    monkeypatch.setattr(deepening, "record", lambda report, result: "a trace")
    monkeypatch.setattr(deepening, "_graph", lambda report: report.graph)


@pytest.mark.parametrize("verdict", [HOLDS, VACUOUS, UNDETERMINED])
def test_a_cell_without_a_violation_has_the_verdict_of_its_search(verdict):
    cell = Grader().grade("crash", verdict)
    assert (cell.grade, cell.reason) == (Grade(verdict.value), "why")


@pytest.mark.parametrize(
    ("before", "verdict", "after"),
    [
        (Grade.HOLDS, VIOLATED, Grade.LIMIT),
        (Grade.HOLDS, HOLDS, Grade.HOLDS),
        (Grade.UNDETERMINED, VIOLATED, Grade.UNDETERMINED),
        (Grade.UNDETERMINED, HOLDS, Grade.UNDETERMINED),
        (Grade.BUG, VIOLATED, Grade.BUG),
    ],
)
def test_a_strict_violation_is_a_known_limit_only_in_a_cell_that_holds(before, verdict, after):
    grader = Grader()
    grader.put("pause", Cell(before))
    assert grader.grade("pause", verdict, strictly_exclusive).grade is after


def test_a_bug_shows_in_each_row_that_allows_its_faults():
    grader = Grader()
    grader.grade("crash", VIOLATED)
    assert grader.faults_with(Grade.BUG) == ["crash", "crash and restart"]


def test_a_run_without_a_fault_is_a_bug_in_every_row():
    grader = Grader()
    grader.grade("clock skew", VIOLATED, has_fault=False)
    assert grader.faults_with(Grade.BUG) == [*grader.rows]


def test_a_cell_keeps_its_first_bug():
    grader = Grader()
    grader.put("crash and restart", Cell(Grade.BUG, "first"))
    grader.grade("crash", VIOLATED)
    assert grader.cell("crash and restart").reason == "first"


def test_a_violation_that_needs_a_broken_assumption_is_a_known_limit():
    grader = Grader()
    cell = grader.grade("clock skew", VIOLATED)
    assert (cell.grade, cell.remedy) == (Grade.LIMIT, grader.rows["clock skew"].fault.remedy)
    assert grader.faults_with(Grade.BUG) == []


def test_a_missing_declaration_is_no_known_limit():
    grader = Grader()
    grader.grade("no fault", UNDETERMINED, question="declare it")
    cell = grader.grade("clock skew", VIOLATED)
    assert (cell.grade, cell.reason) == (Grade.UNDETERMINED, "declare it")


@pytest.mark.parametrize(
    ("question", "grade", "reason"),
    [("", Grade.HOLDS, ""), ("declare it", Grade.UNDETERMINED, "declare it")],
)
def test_an_undetermined_level_withdraws_holds_only_with_an_open_question(question, grade, reason):
    grader = Grader()
    grader.put("crash", Cell(Grade.HOLDS, ""))
    grader.rows["crash"].bounds = {"races": 0}
    cell = grader.grade("crash", UNDETERMINED, question=question)
    assert (cell.grade, cell.reason) == (grade, reason)


@pytest.mark.parametrize(
    ("work", "time_limit", "is_advised"),
    [(MAX_WORK + 1, None, True), (MAX_WORK, None, False), (MAX_WORK + 1, 5, False)],
)
def test_a_time_limit_is_advised_only_if_the_default_work_is_exceeded(work, time_limit, is_advised):
    cell = Grader(work=work, time_limit=time_limit).grade("crash", UNDETERMINED)
    assert ("--time-limit" in cell.reason) == is_advised


def test_a_contender_that_never_holds_explains_only_a_vacuous_result():
    grader = Grader(never_held=("n2",))
    cell = grader.grade("crash", VACUOUS)
    assert cell.grade is Grade.VACUOUS
    assert "n2 entered node.holding()" in cell.reason
    assert grader.grade("crash", HOLDS).grade is Grade.HOLDS


def test_a_later_search_that_holds_keeps_a_known_limit():
    grader = Grader()
    grader.put("pause", Cell(Grade.LIMIT))
    assert grader.grade("pause", HOLDS).grade is Grade.LIMIT
