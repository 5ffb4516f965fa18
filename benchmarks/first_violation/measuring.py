"""One search of one error within the limits, and the table of such attempts."""

import tempfile
from collections.abc import Sequence
from pathlib import Path

from attrs import frozen

from benchmarks.first_violation.modes import Mode
from benchmarks.first_violation.problems import Problem
from benchmarks.report import Grid
from benchmarks.running import Limits, Resource, run

COLUMNS = ("model", "search", "CPU s", "steps", "peak MB")


@frozen
class Attempt:
    """A search that found a violation, or was killed at a limit."""

    cpu_seconds: float
    peak_bytes: int
    #: The length of the counterexample, if there is one.
    steps: int | None = None
    exhausted: Resource | None = None

    def __str__(self) -> str:
        if self.exhausted == "memory":
            return f"not found (memory, after {self.cpu_seconds:.0f} s)"
        if self.exhausted == "time":
            return "not found (time)"
        return f"{self.cpu_seconds:.2f}"


@frozen
class Row:
    """The attempts of one mode on one error, in the order of their seeds."""

    problem: Problem
    mode: Mode
    attempts: Sequence[Attempt]


def attempt(problem: Problem, mode: Mode, seed: int, limits: Limits) -> Attempt:
    """Raises ToolError if the search ends by itself without a violation."""
    with tempfile.TemporaryDirectory(prefix="splitbrain-benchmarks-") as scratch:
        place = Path(scratch)
        command = mode.prepare(problem, seed, place)
        ran = run(command, place, limits)
    if ran.exhausted:
        return Attempt(ran.cpu, ran.peak, exhausted=ran.exhausted)
    return Attempt(ran.cpu, ran.peak, steps=mode.counterexample_steps(ran))


def table(rows: Sequence[Row]) -> Grid:
    cells = tuple(_cells(row) for row in rows)
    return Grid("time to the first violation", COLUMNS, cells, ("",) * len(cells))


def _cells(row: Row) -> tuple[str, ...]:
    seconds = ", ".join(str(each) for each in row.attempts)
    steps = ", ".join("–" if each.steps is None else str(each.steps) for each in row.attempts)
    peak_bytes = max(each.peak_bytes for each in row.attempts)
    model = f"`{row.problem.name}.py`"
    return model, row.mode.title, seconds, steps, f"{peak_bytes / 10**6:,.0f}"
