"""Fills the fault table. The bounds of each row rise until a fixed amount of work is done."""

from collections.abc import Callable, Collection, Iterator
from time import monotonic

import attrs

from splitbrain.checks.check import check
from splitbrain.checks.grades import Grade
from splitbrain.checks.plan import Plan
from splitbrain.checks.report import Report, Result
from splitbrain.errors import ModelError, UsageError
from splitbrain.locks.fault_table import Cell, FaultTable, Row
from splitbrain.locks.faults import FAULTS, LOST_SESSION, STALLED_SESSION, Fault
from splitbrain.locks.graph import Graph
from splitbrain.locks.model import LockModel, least_late_starts
from splitbrain.locks.properties import (
    exclusive,
    no_error,
    strictly_exclusive,
    strictly_taken_over,
    taken_over,
)
from splitbrain.locks.scope import notes, size_text, timing_text
from splitbrain.locks.state import LockState
from splitbrain.runs.recording import record
from splitbrain.search.monitor import Verdict
from splitbrain.spec.properties import Property
from splitbrain.traces.wording.scope import listed

#: The `Program.work` that a row may take at its least bounds, without which it has no result.
REQUIRED_WORK = 2_500_000
#: The work of the whole table up to which the bounds rise.
TOTAL_WORK = 300_000
#: This replaces both once a bug is known, which the user should see soon.
WORK_AFTER_BUG = 120_000
#: A level is not begun if the remaining work is less than this multiple of the level before it.
_LEAST_GROWTH = 2
#: A low level is worth more than a high one. This factor weighs that against its cost.
_LEVEL_PENALTY = 3.0
_BOUNDS = ("races", "late_starts", "repeats")
#: The values of those bounds. Each level includes all runs of the one before it.
_LEVELS = ((0, 0, 1), (0, 1, 1), (1, 1, 1), (1, 2, 1), (2, 2, 2), (None, 2, None))
#: Why a program needs each of its least bounds.
_NEEDS = {
    "races": "taking the lock needs several calls",
    "late_starts": "a contender that finds the lock taken does not keep trying",
}
#: The column in which the violation of each strict property is a limit.
_STRICT = {strictly_exclusive.name: exclusive.name, strictly_taken_over.name: taken_over.name}

Level = dict[str, int | None]
OnBug = Callable[[str, Cell], None]


def fill_table(
    plan: Plan, given: Collection[str], show: Callable[[str], None], on_first_bug: OnBug | None
) -> FaultTable:
    """Check a lock under each fault. See `Subject.fault_table`."""
    for prop in plan.properties:
        if prop not in LockModel.properties:
            raise UsageError(
                f"the table of a lock has no column for {prop.name}: check it with --property, or"
                " write it as an assertion in main"
            )
    return _Deepening(plan, given, show, on_first_bug).run()


def _fixed_bounds(model: LockModel, given: Collection[str]) -> dict[str, int | None]:
    fields = attrs.fields_dict(LockModel)
    fixed = {
        name: getattr(model, name)
        for name in _BOUNDS
        if name in given or getattr(model, name) != fields[name].default
    }
    if "late_starts" in fixed:
        fixed["late_starts"] = min(model.late_starts, model.nodes - 1)
    return fixed


def _least_bounds(model: LockModel, fault: Fault) -> dict[str, int]:
    """The bounds below which a row would miss the usual bugs of such a program."""
    # The commonest race needs no fault: two contenders read that the lock is free, and both take it.
    needs_race = model.calibration.habits.has_several_calls and not fault.budgets
    return {"races": 1 if needs_race else 0, "late_starts": least_late_starts(model)}


def _levels(model: LockModel, fault: Fault, fixed: Level) -> list[Level]:
    levels: list[Level] = []
    for races, late_starts, repeats in _LEVELS:
        values = (races, min(late_starts, model.nodes - 1), repeats)
        level = dict(zip(_BOUNDS, values, strict=True)) | fixed
        for name, least in _least_bounds(model, fault).items():
            if (value := level[name]) is not None:
                level[name] = max(value, least)
        if level not in levels:
            levels.append(level)
    return levels


class _Deepening:
    def __init__(
        self,
        plan: Plan,
        given: Collection[str],
        show: Callable[[str], None],
        on_first_bug: OnBug | None,
    ) -> None:
        model = plan.protocol
        assert isinstance(model, LockModel)
        self._begun = monotonic()
        self._time_limit = plan.request.limits.seconds
        #: The work of the last search of each row whose bounds can still rise.
        self._costs: dict[str, int] = {}
        #: Whether no trial run, and no search so far, has had a holder.
        self._has_no_holder = len(model.calibration.never_held) == model.nodes
        self._model = model
        self._plan = plan
        self._on_first_bug = on_first_bug
        self._show = show
        self._fixed = _fixed_bounds(model, given)
        self._levels = {fault.name: _levels(model, fault, self._fixed) for fault in FAULTS}
        self._work_before = model.program.work
        self._table = FaultTable(
            rows={fault.name: Row(fault) for fault in FAULTS if fault.applies(model.program)},
            timing=model.calibration.timing,
            size=size_text(model),
            durations=timing_text(model),
            notes=(),
        )

    def run(self) -> FaultTable:
        baseline, *others = self._table.rows.values()
        self._deepen(baseline, REQUIRED_WORK)
        if self._has_no_holder:
            self._skip(others)
        else:
            self._deepen_all(baseline, others)
        self._table.notes = (*self._raised_bounds(), *notes(self._model))
        return self._table

    def _skip(self, rows: list[Row]) -> None:
        """No fault can test a lock that nobody gets."""
        reason = "not searched, because no contender gets the lock even without a fault"
        for row in rows:
            for name, cell in row.cells.items():
                if cell.grade is not Grade.BUG:
                    row.cells[name] = Cell(Grade.VACUOUS, reason)

    def _deepen_all(self, baseline: Row, others: list[Row]) -> None:
        # A bug that needs no fault is the cheapest to look for, and would show in every row.
        while baseline.fault.name in self._costs and baseline.bounds["races"] == 0:
            self._deepen(baseline, self._remaining_work())
        for row in others:
            self._deepen(row, self._allowed(REQUIRED_WORK))
        while self._costs:
            name = min(self._costs, key=self._priority)
            may_finish = self._remaining_work() > _LEAST_GROWTH * self._costs[name]
            if may_finish or self._time_limit is not None:
                self._deepen(self._table.rows[name], self._remaining_work())
            else:
                del self._costs[name]

    def _has_bug(self) -> bool:
        return any(self._table.graded(Grade.BUG))

    def _allowed(self, work: int) -> int:
        return WORK_AFTER_BUG if self._has_bug() else work

    def _remaining_work(self) -> int:
        return self._allowed(TOTAL_WORK) - (self._model.program.work - self._work_before)

    def _raised_bounds(self) -> Iterator[str]:
        for name, least in _least_bounds(self._model, FAULTS[0]).items():
            given = self._fixed.get(name)
            if given is not None and given < least:
                yield f"{name} was raised to {least}, because {_NEEDS[name]}"

    def _priority(self, name: str) -> float:
        """The cheapest row goes next, so that a costly one does not starve the others."""
        row = self._table.rows[name]
        return self._costs[name] * _LEVEL_PENALTY ** self._levels[name].index(row.bounds)

    def _deepen(self, row: Row, max_work: int) -> None:
        """Search a row at its next level. The user's time limit replaces `max_work`."""
        program = self._model.program
        start = program.work
        levels = self._levels[row.fault.name]
        self._costs.pop(row.fault.name, None)
        properties = self._open_properties(row)
        if not properties or self._table.is_interrupted:
            return
        level = levels[levels.index(row.bounds) + 1 if row.bounds else 0]
        parameters = {**row.fault.budgets, **level}
        model = self._model.with_bounds(**parameters)
        if self._time_limit is None:
            model.state_graph.max_work = start + max_work
        plan = attrs.evolve(self._plan, protocol=model, properties=properties)
        exploration = self._decide(row, plan, parameters).exploration
        if self._has_no_holder:
            states = model.state_graph.states.values()
            self._has_no_holder = all(len(each.never_held) == model.nodes for each in states)
        if exploration.complete:
            row.bounds = level
            row.states = exploration.counts.distinct
            if level != levels[-1]:
                self._costs[row.fault.name] = program.work - start

    def _decide(self, row: Row, plan: Plan, parameters: dict[str, int | None]) -> Report:
        """Grade the properties of a plan, and return the report of the last search.

        Until a bug is known, a search stops at each violation, so that the user sees it at once. The
        next one has the other properties, and reuses the edges of the graph.
        """
        stops_early = not self._has_bug()
        plan = plan.searched(until="violated" if stops_early else "decided")
        self._show(row.fault.name)
        report = check(plan, lambda counts: self._show(row.fault.name), self._begun)
        exploration = report.exploration
        if exploration.failure:
            raise ModelError(exploration.failure.message)
        self._table.is_interrupted = exploration.interrupted
        for result in report.results:
            if result.property.name not in _STRICT:
                self._grade(row, report, result, parameters)
        last_report = report
        if stops_early and report.verdict is Verdict.VIOLATED:
            self._announce_bug()
            rest = [
                each.property for each in report.results if each.verdict is not Verdict.VIOLATED
            ]
            if rest and not (exploration.complete or exploration.halted):
                last_report = self._decide(
                    row, attrs.evolve(plan, properties=tuple(rest)), parameters
                )
        # The grade of a strict property depends on the final one of its column.
        for result in report.results:
            if result.property.name in _STRICT:
                self._grade(row, report, result, parameters)
        return last_report

    def _announce_bug(self) -> None:
        if self._on_first_bug and self._has_bug():
            row, _, cell = next(self._table.graded(Grade.BUG))
            self._on_first_bug(row.fault.name, cell)

    def _open_properties(self, row: Row) -> tuple[Property, ...]:
        """The properties whose cells a larger search can make worse."""
        final = [Grade.BUG, Grade.LIMIT] if row.fault.breaks_assumption else [Grade.BUG]
        properties = [
            prop
            for prop in (exclusive, taken_over, no_error)
            if row.cells[prop.name].grade not in final
        ]
        strict = [strictly_exclusive] if row.fault.remedy else []
        if self._model.program.session_stores and row.fault.budgets:
            strict = [strictly_exclusive, strictly_taken_over]
        for prop in strict:
            is_open = row.cells[_STRICT[prop.name]].grade not in (Grade.BUG, Grade.LIMIT)
            if is_open and not row.fault.breaks_assumption:
                properties.append(prop)
        return tuple(properties)

    def _grade(
        self, row: Row, report: Report, result: Result, parameters: dict[str, int | None]
    ) -> None:
        is_strict = result.property.name in _STRICT
        name = _STRICT.get(result.property.name, result.property.name)
        cell = row.cells[name]
        if is_strict:
            # An overlap is only a limit once a search at the row's bounds has found no longer one.
            if result.verdict is Verdict.VIOLATED and cell.grade is Grade.HOLDS:
                remedy = _remedy(row.fault, report, result)
                row.cells[name] = Cell(
                    Grade.LIMIT, result.reason, record(report, result), parameters, remedy
                )
        elif result.verdict is Verdict.VIOLATED:
            found = Cell(Grade.BUG, result.reason, record(report, result), parameters)
            spent = set(row.fault.budgets if _last_state(report, result).has_fault else ())
            if not (spent and row.fault.breaks_assumption):
                # Each row that allows the faults of this run has the same bug.
                for other in self._table.rows.values():
                    is_known = other.cells[name].grade is Grade.BUG
                    if spent <= other.fault.budgets.keys() and not is_known:
                        other.cells[name] = found
                return
            without_fault = self._table.rows[FAULTS[0].name].cells[name]
            if without_fault.needs_declaration:
                # The wait needs no fault, so the remedy of this one would mislead.
                row.cells[name] = without_fault
                return
            found.grade = Grade.LIMIT
            found.remedy = row.fault.remedy
            row.cells[name] = found
        elif result.verdict is Verdict.UNDETERMINED:
            if question := report.plan.subject.open_question(result.property):
                is_intent = question not in (self._model.calibration.doubt, _graph(report).doubt)
                row.cells[name] = Cell(Grade.UNDETERMINED, question, needs_declaration=is_intent)
            elif not row.bounds:
                cell.reason = result.reason
                if self._time_limit is None and self._model.program.work > _graph(report).max_work:
                    cell.reason = (
                        "the search needs more than the default work: try --time-limit 600"
                    )
        elif result.verdict is Verdict.VACUOUS and (idle := self._model.calibration.never_held):
            reason = f"no run was found in which {listed(idle)} entered node.holding()"
            row.cells[name] = Cell(Grade.VACUOUS, reason)
        elif cell.grade is not Grade.LIMIT:
            row.cells[name] = Cell(Grade(result.verdict.value), result.reason)


def _graph(report: Report) -> Graph:
    model = report.plan.protocol
    assert isinstance(model, LockModel)
    return model.state_graph


def _remedy(fault: Fault, report: Report, result: Result) -> str:
    if result.property is strictly_taken_over:
        return STALLED_SESSION
    return LOST_SESSION if _last_state(report, result).has_lost_session else fault.remedy


def _last_state(report: Report, result: Result) -> LockState:
    assert result.run
    _, last = result.run[-1]
    return _graph(report).states[last.locals[0].key]
