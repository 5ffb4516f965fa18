"""Fills the fault table. The bounds of each row rise until the time is used up."""

from collections.abc import Callable, Collection
from time import monotonic, process_time

import attrs

from splitbrain.checks.check import check
from splitbrain.checks.plan import Plan
from splitbrain.checks.report import Report, Result
from splitbrain.errors import ModelError
from splitbrain.locks.fault_table import Cell, FaultTable, Grade, Row
from splitbrain.locks.faults import FAULTS
from splitbrain.locks.model import LockModel
from splitbrain.locks.properties import exclusive, no_error, strictly_exclusive, taken_over
from splitbrain.locks.scope import PAUSE_CAVEAT, UNEXPLORED, size_text, timing_text
from splitbrain.runs.recording import record
from splitbrain.search.monitor import Verdict
from splitbrain.spec.properties import Property
from splitbrain.traces.scope import listed

#: The CPU time in which the bounds rise, after every row has been searched once.
SECONDS = 10.0
#: The CPU time in which they rise if a bug is known, which the user should see soon.
SECONDS_AFTER_BUG = 4.0
#: Without late starts "holds" is weak. If no bug is known, they are tried up to this total CPU time.
LATE_START_SECONDS = 50.0
#: The CPU time of each row at the lowest bounds, unless a bug has already decided the verdict.
FIRST_LEVEL_SECONDS = 60.0

#: A low level is worth more than a high one. This factor weighs that against its cost.
_LEVEL_PENALTY = 3.0
_BOUNDS = ("races", "late_starts", "repeats")
#: The values of those bounds. Each level includes all runs of the one before it.
_LEVELS = ((0, 0, 1), (0, 1, 1), (1, 1, 1), (1, 2, 1), (2, 2, 2), (None, 2, None))


def fill_table(plan: Plan, given: Collection[str], show: Callable[[str], None]) -> FaultTable:
    """Check a lock under each fault. given: the parameters that must not change. show: for progress."""
    return _Deepening(plan, given, show).run()


def _levels(model: LockModel, given: Collection[str]) -> list[dict[str, int | None]]:
    fields = attrs.fields_dict(LockModel)
    fixed = {
        name: getattr(model, name)
        for name in _BOUNDS
        if name in given or getattr(model, name) != fields[name].default
    }
    levels: list[dict[str, int | None]] = []
    for races, late_starts, repeats in _LEVELS:
        values = (races, min(late_starts, model.nodes - 1), repeats)
        level = dict(zip(_BOUNDS, values, strict=True)) | fixed
        if level not in levels:
            levels.append(level)
    return levels


class _Deepening:
    def __init__(self, plan: Plan, given: Collection[str], show: Callable[[str], None]) -> None:
        model = plan.protocol
        assert isinstance(model, LockModel)
        self._begun = monotonic()
        self._time_limit = plan.request.limits.seconds
        self._cpu_begun = process_time()
        #: The CPU time of the last search of each row whose bounds can still rise.
        self._costs: dict[str, float] = {}
        self._model = model
        self._plan = plan.searched(until="decided")
        self._show = show
        self._levels = _levels(model, given)
        self._table = FaultTable(
            rows={fault.name: Row(fault) for fault in FAULTS if fault.applies(model.program)},
            timing=model.calibration.timing,
            size=size_text(model),
            durations=timing_text(model),
            notes=(PAUSE_CAVEAT, UNEXPLORED),
        )

    def run(self) -> FaultTable:
        rows = self._table.rows
        for row in rows.values():
            has_bug = any(self._table.graded(Grade.BUG))
            self._deepen(row, SECONDS if has_bug else FIRST_LEVEL_SECONDS)
        # A race that needs no fault is the most likely bug, and the cheapest to look for.
        baseline = rows[FAULTS[0].name]
        while baseline.fault.name in self._costs and baseline.bounds["races"] == 0:
            self._deepen(baseline, SECONDS)
        rising_begun = process_time()
        while self._costs:
            row = rows[min(self._costs, key=self._priority)]
            deadline = rising_begun + SECONDS
            if any(self._table.graded(Grade.BUG)):
                deadline = rising_begun + SECONDS_AFTER_BUG
            elif row.bounds == self._levels[0]:
                deadline = max(deadline, self._cpu_begun + LATE_START_SECONDS)
            if self._time_limit is not None or process_time() < deadline:
                self._deepen(row, deadline - process_time())
            else:
                del self._costs[row.fault.name]
        return self._table

    def _priority(self, name: str) -> float:
        """The cheapest row goes next, so that a costly one does not starve the others."""
        row = self._table.rows[name]
        return self._costs[name] * _LEVEL_PENALTY ** self._levels.index(row.bounds)

    def _deepen(self, row: Row, cpu_seconds: float) -> None:
        """Search a row at its next level. The user's time limit replaces `cpu_seconds`."""
        start = process_time()
        self._costs.pop(row.fault.name, None)
        properties = self._open_properties(row)
        if not properties or self._table.is_interrupted:
            return
        level = self._levels[self._levels.index(row.bounds) + 1 if row.bounds else 0]
        parameters = {**row.fault.budgets, **level}
        model = self._model.with_bounds(**parameters)
        if self._time_limit is None:
            model.state_graph.stop_after(cpu_seconds)
        plan = attrs.evolve(self._plan, protocol=model, properties=properties)
        self._show(row.fault.name)
        report = check(plan, lambda counts: self._show(row.fault.name), self._begun)
        exploration = report.exploration
        if exploration.failure:
            raise ModelError(exploration.failure.message)
        self._table.is_interrupted = exploration.interrupted
        for result in report.results:
            self._grade(row, report, result, parameters)
        if exploration.complete:
            row.bounds = level
            row.states = exploration.counts.distinct
            if level != self._levels[-1]:
                self._costs[row.fault.name] = process_time() - start

    def _open_properties(self, row: Row) -> tuple[Property, ...]:
        """The properties whose cells a larger search can make worse."""
        final = [Grade.BUG, Grade.LIMIT] if row.fault.breaks_assumption else [Grade.BUG]
        properties = [
            prop
            for prop in (exclusive, taken_over, no_error)
            if row.cells[prop.name].grade not in final
        ]
        has_grace = row.fault.remedy and not row.fault.breaks_assumption
        if has_grace and row.cells[exclusive.name].grade not in (Grade.BUG, Grade.LIMIT):
            properties.append(strictly_exclusive)
        return tuple(properties)

    def _grade(
        self, row: Row, report: Report, result: Result, parameters: dict[str, int | None]
    ) -> None:
        is_strict = result.property is strictly_exclusive
        name = exclusive.name if is_strict else result.property.name
        cell = row.cells[name]
        if is_strict:
            # An overlap is only a limit once a complete search has shown that it is always brief.
            if result.verdict is Verdict.VIOLATED and cell.grade is Grade.HOLDS:
                row.cells[name] = Cell(
                    Grade.LIMIT, result.reason, record(report, result), parameters
                )
        elif result.verdict is Verdict.VIOLATED:
            found = Cell(Grade.BUG, result.reason, record(report, result), parameters)
            if not _has_fault(report, result):
                # Every row includes the runs without a fault.
                for other in self._table.rows.values():
                    if other.cells[name].grade is not Grade.BUG:
                        other.cells[name] = found
                return
            if row.fault.breaks_assumption:
                found.grade = Grade.LIMIT
            row.cells[name] = found
        elif result.verdict is Verdict.UNDETERMINED:
            if not row.bounds:
                cell.reason = result.reason
        elif result.verdict is Verdict.VACUOUS and (idle := self._model.calibration.never_held):
            reason = f"no run was found in which {listed(idle)} entered node.holding()"
            row.cells[name] = Cell(Grade.VACUOUS, reason)
        elif cell.grade is not Grade.LIMIT:
            row.cells[name] = Cell(Grade(result.verdict.value), result.reason)


def _has_fault(report: Report, result: Result) -> bool:
    model = report.plan.protocol
    assert result.run and isinstance(model, LockModel)
    _, last = result.run[-1]
    return model.state_graph.worlds[last.locals[0].key].has_fault
