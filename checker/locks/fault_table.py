"""The result of checking a lock under each fault."""

from collections.abc import Iterator

from attrs import define, field

from splitbrain.checks.grades import Grade
from splitbrain.checks.report import EXIT
from splitbrain.errors import INTERRUPTED
from splitbrain.locks.faults import Fault
from splitbrain.locks.state import Timing
from splitbrain.search.monitor import Verdict
from splitbrain.traces.text.trace_text import trace_text
from splitbrain.traces.trace import Trace

#: The heading of the column of each property.
COLUMNS = {"exclusive": "two holders", "taken_over": "no holder", "no_error": "errors"}


@define
class Cell:
    """One property under one fault."""

    #: The result.
    grade: Grade = Grade.UNDETERMINED
    #: The explanation of a result other than "holds".
    reason: str = "not searched"
    #: The counterexample, if there is one.
    trace: Trace | None = None
    #: The parameters of the search that has found the trace.
    parameters: dict[str, int | None] = field(factory=dict)
    #: For a known limit, why correct code has it too, and what helps.
    remedy: str = ""
    #: Whether it is undetermined until the class declares the fact that `reason` names.
    needs_declaration: bool = False


@define
class Row:
    """The results under one fault, in a `FaultTable`."""

    fault: Fault
    #: The cells of the properties `"exclusive"`, `"taken_over"` and `"no_error"`.
    cells: dict[str, Cell] = field(factory=lambda: {name: Cell() for name in COLUMNS})
    #: The largest bounds under which a search has finished; empty if none has.
    bounds: dict[str, int | None] = field(factory=dict)
    #: The number of states of the search under `bounds`.
    states: int = 0


@define(repr=False)
class FaultTable:
    """The result of `Contenders.check_faults`."""

    #: The rows, by the names of their faults.
    rows: dict[str, Row]
    timing: Timing
    #: The number of contenders and the horizon, in words.
    size: str
    #: The lease, the grace period and the takeover time, in words.
    durations: str
    #: The remarks that the command prints below the table.
    notes: tuple[str, ...]
    is_interrupted: bool = False

    def __repr__(self) -> str:
        bugs = [f"{COLUMNS[name]} ({row.fault.name})" for row, name, _ in self.graded(Grade.BUG)]
        return f"<{self.verdict}: {', '.join(bugs) or self.size}>"

    def __bool__(self) -> bool:
        return self.verdict is Verdict.HOLDS

    def graded(self, *grades: Grade | str) -> Iterator[tuple[Row, str, Cell]]:
        """Find the cells with certain results.

        Args:
            *grades: The results to look for, such as `Grade.LIMIT` or `"limit"`, in the order in
                which to return them.

        Returns:
            The row, the name of the property and the cell of each match.

        Raises:
            ValueError: A string is not the value of a `Grade`.
        """
        for grade in [*map(Grade, grades)]:
            for row in self.rows.values():
                for name, cell in row.cells.items():
                    if cell.grade is grade:
                        yield row, name, cell

    @property
    def verdict(self) -> Verdict:
        """The worst result, apart from known limits."""
        for _, _, cell in self.graded(Grade.BUG, Grade.UNDETERMINED, Grade.VACUOUS):
            return Verdict.VIOLATED if cell.grade is Grade.BUG else Verdict(cell.grade.value)
        return Verdict.UNDETERMINED if self.is_interrupted else Verdict.HOLDS

    @property
    def exit_code(self) -> int:
        """The exit code of `splitbrain check`."""
        return INTERRUPTED if self.is_interrupted else EXIT[self.verdict]

    def assert_holds(self) -> None:
        """Assert that every cell holds or is a known limit.

        Raises:
            AssertionError: A cell is violated, vacuous or undetermined. The message has the
                counterexample or the reason.
        """
        for row, name, cell in self.graded(Grade.BUG, Grade.UNDETERMINED, Grade.VACUOUS):
            if cell.trace:
                raise AssertionError(trace_text(cell.trace))
            problem = f"{row.fault.name}: {name} is {cell.grade}: {cell.reason}"
            raise AssertionError("\n".join([problem, *self.notes]))
        if self.is_interrupted:
            raise AssertionError("the check was interrupted")
