"""The result of checking a lock under each fault."""

from collections.abc import Iterator
from enum import StrEnum

from attrs import define, field

from splitbrain.checks.report import EXIT
from splitbrain.locks.faults import Fault
from splitbrain.locks.world import Timing
from splitbrain.search.monitor import Verdict
from splitbrain.traces.text import trace_text
from splitbrain.traces.trace import Trace

#: The heading of the column of each property.
COLUMNS = {"exclusive": "two holders", "taken_over": "no holder", "no_error": "errors"}


class Grade(StrEnum):
    """The content of a cell."""

    HOLDS = "holds"
    #: Violated, but correct code of this design would be too.
    LIMIT = "limit"
    VACUOUS = "vacuous"
    UNDETERMINED = "undetermined"
    BUG = "bug"


@define
class Cell:
    """One property under one fault."""

    grade: Grade = Grade.UNDETERMINED
    reason: str = "not searched"
    trace: Trace | None = None
    #: The parameters of the search that has found the trace.
    parameters: dict[str, int | None] = field(factory=dict)


@define
class Row:
    """One fault."""

    fault: Fault
    cells: dict[str, Cell] = field(factory=lambda: {name: Cell() for name in COLUMNS})
    #: The largest bounds under which a search has finished; empty if none has.
    bounds: dict[str, int | None] = field(factory=dict)
    states: int = 0


@define(repr=False)
class FaultTable:
    """The result of `Contenders.check_faults`."""

    #: The rows, by the names of their faults.
    rows: dict[str, Row]
    timing: Timing
    #: The contenders and the horizon, and the durations, in words.
    size: str
    durations: str
    notes: tuple[str, ...]
    is_interrupted: bool = False

    def __repr__(self) -> str:
        bugs = [f"{COLUMNS[name]} ({row.fault.name})" for row, name, _ in self.graded(Grade.BUG)]
        return f"<{self.verdict}: {', '.join(bugs) or self.size}>"

    def __bool__(self) -> bool:
        return self.verdict is Verdict.HOLDS

    def graded(self, *grades: Grade) -> Iterator[tuple[Row, str, Cell]]:
        """The cells of each grade in turn, with their rows and the names of their properties."""
        for grade in grades:
            for row in self.rows.values():
                for name, cell in row.cells.items():
                    if cell.grade is grade:
                        yield row, name, cell

    @property
    def verdict(self) -> Verdict:
        """The worst result. A limit is no violation."""
        for _, _, cell in self.graded(Grade.BUG, Grade.UNDETERMINED, Grade.VACUOUS):
            return Verdict.VIOLATED if cell.grade is Grade.BUG else Verdict(cell.grade.value)
        return Verdict.UNDETERMINED if self.is_interrupted else Verdict.HOLDS

    @property
    def exit_code(self) -> int:
        """The exit code of `splitbrain check`."""
        return 130 if self.is_interrupted else EXIT[self.verdict]

    def assert_holds(self) -> None:
        """Raise AssertionError unless every cell holds or is a limit."""
        for row, name, cell in self.graded(Grade.BUG, Grade.UNDETERMINED, Grade.VACUOUS):
            if cell.trace:
                raise AssertionError(trace_text(cell.trace))
            raise AssertionError(f"{row.fault.name}: {name} is {cell.grade}: {cell.reason}")
