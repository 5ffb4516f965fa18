"""Tables of the measurements, for the terminal and docs/development/benchmarks.md."""

from collections.abc import Sequence

from attrs import frozen
from rich.console import Console
from rich.table import Table

from benchmarks.floors import Floor
from benchmarks.measuring import Ratio, Row, ratio
from benchmarks.tools import (
    SPIN_BREADTH,
    SPIN_DEPTH,
    STATERIGHT_BREADTH,
    STATERIGHT_DEPTH,
    TABLE,
    TABLE_2,
    TABLE_TWICE,
)

MB = 1_000_000
FIGURES = ("distinct", "transitions", "seconds", "CPU s", "states/s", "peak MB", "bytes/state")
BRIEF_COLUMNS = ("tool", "distinct", "seconds", "CPU s", "peak MB")


@frozen
class Grid:
    """A table: its title, its columns, its cells; the style of a row where it has one."""

    title: str
    columns: tuple[str, ...]
    rows: tuple[tuple[str, ...], ...]
    styles: tuple[str, ...]

    def select(self, columns: tuple[str, ...]) -> Grid:
        """The same table with only these columns."""
        rows = tuple(tuple(row[self.columns.index(name)] for name in columns) for row in self.rows)
        return Grid(self.title, columns, rows, self.styles)


def summary(groups: Sequence[Sequence[Row]]) -> Grid:
    """One row per workload, with the time of each peer divided by that of one worker."""
    staterights = STATERIGHT_BREADTH.name, STATERIGHT_DEPTH.name
    cells = []
    for rows in groups:
        right = {row.tool: row for row in rows if row.counts and not row.wrong}
        if not (ours := right.get(TABLE.name)):
            continue
        spins = [right[t.name].rounds for t in (SPIN_DEPTH, SPIN_BREADTH) if t.name in right]
        ratios = [ratio([min(times) for times in zip(*spins, strict=False)], ours.rounds)]
        ratios += [
            ratio(right[name].cpu_rounds, ours.cpu_rounds) if name in right else None
            for name in staterights
        ]
        if any(ratios):
            cells.append((ours.size.title, f"{ours.distinct:,}", *map(_outcome, ratios)))
    columns = "workload", "states", "against SPIN", *(f"against {name}" for name in staterights)
    return Grid("Speed of splitbrain with one worker", columns, tuple(cells), ("",) * len(cells))


def _outcome(speed: Ratio | None) -> str:
    if speed is None:
        return "no result"
    shown = round(speed.median, 2)
    return f"{'faster' if shown > 1 else 'slower' if shown < 1 else 'equal'}: {speed}"


def comparison(rows: Sequence[Row]) -> Grid:
    """All tools on one size."""
    base = next((row for row in rows if row.tool == TABLE.name and row.counts), None)
    cells = []
    for row in rows:
        if row.counts is None:
            cells.append((f"{row.tool}: {row.note}", *[""] * (len(FIGURES) + 2)))
            continue
        time = str(ratio(row.rounds, base.rounds)) if base else ""
        memory = f"{row.peak / base.peak:.2f}" if base else ""
        cells.append((row.tool, *_figures(row), time, memory))
    return Grid(
        rows[0].size.title,
        ("tool", *FIGURES, "time ratio", "memory ratio"),
        tuple(cells),
        tuple("red" if row.wrong or row.failed else "" for row in rows),
    )


def _figures(row: Row) -> tuple[str, ...]:
    """The figures of a run, its count with the right one where it is wrong."""
    assert row.counts is not None
    taken = row.counts.transitions
    return (
        f"{row.distinct:,}" + (f" (not {row.expected:,})" if row.wrong else ""),
        "" if taken is None else f"{taken:,}",
        f"{row.seconds:.2f}",
        f"{row.cpu:.2f}",
        f"{row.rate:,.0f}",
        f"{row.peak / MB:,.0f}",
        f"{row.bytes_per_state:,.0f}",
    )


def demands(found: Sequence[Floor]) -> Grid:
    """The floors, and whether this run met them."""
    words = {True: "met", False: "NOT MET", None: "not measured"}
    styles = {True: "green", False: "yellow", None: "dim"}
    return Grid(
        "Targets (ratios within this run)",
        ("size", "ratio", "at least", "this run", ""),
        tuple(
            (
                floor.size,
                floor.what,
                f"{floor.asked:g}",
                "" if floor.reached is None else str(floor.reached),
                words[floor.met],
            )
            for floor in found
        ),
        tuple(styles[floor.met] for floor in found),
    )


def scaling(groups: Sequence[Sequence[Row]]) -> Grid:
    """The speed-up of two workers, and that of two cores without sharing or waiting."""
    cells = []
    for rows in groups:
        rounds = {row.tool: row.rounds for row in rows if row.counts}
        one, two, twice = (rounds.get(tool.name, ()) for tool in (TABLE, TABLE_2, TABLE_TWICE))
        gain, half = ratio(one, two), ratio(one, twice)
        if gain is not None and half is not None:
            both = 2 * half.median
            figures = (f"{both:.2f}", str(gain), f"{gain.median / both:.0%}")
            cells.append((rows[0].size.title, *figures))
    return Grid(
        "Gain from two cores",
        ("size", "two searches at once", "two workers", "share"),
        tuple(cells),
        ("",) * len(cells),
    )


def show(console: Console, grid: Grid) -> None:
    """On the terminal."""
    table = Table(title=grid.title, title_justify="left")
    for number, column in enumerate(grid.columns):
        table.add_column(column, justify="left" if number == 0 else "right")
    for cells, style in zip(grid.rows, grid.styles, strict=True):
        table.add_row(*cells, style=style)
    console.print(table)


def markdown(grid: Grid) -> str:
    """As a section of a page."""
    lines = [f"## {grid.title[0].upper()}{grid.title[1:]}", "", f"| {' | '.join(grid.columns)} |"]
    lines.append("| --- |" + " ---: |" * (len(grid.columns) - 1))
    for cells, style in zip(grid.rows, grid.styles, strict=True):
        if not any(cells[1:]) and style != "red":
            continue
        shown = [f"**{cell}**" if cell and style == "red" else cell for cell in cells]
        lines.append(f"| {' | '.join(shown)} |")
    return "\n".join(lines)


def page(facts: Sequence[tuple[str, str]], command: str, first: Grid, grids: Sequence[Grid]) -> str:
    """docs/development/benchmarks.md."""
    machine = "\n".join(f"| {name} | {value} |" for name, value in facts)
    tables = "\n\n".join(markdown(grid) for grid in grids if grid.rows)
    return f"""# Benchmarks

{markdown(first)}

Each figure is the other tool's time divided by splitbrain's: the median of the rounds, followed by
their range. SPIN is compared by elapsed time in its faster search order, and Stateright by CPU time.
splitbrain and SPIN store whole states. Stateright stores only 64-bit fingerprints, so a hash
collision can hide a state.

{tables}

## Method

- All tools explore the same state spaces (`benchmarks/models/`, `benchmarks/peers/`). A state count
  that differs from the known value is shown in bold.
- The tools run in turn. Time and peak memory cover the whole process in its fastest round.
- The figure for eight cores is a projection from the CPU clocks of eight workers
  (`benchmarks/critical_path.py`), not a measurement. It ignores memory bandwidth. It counts
  episodes as if the search waited for them, which lowers the figure of a search that takes them.
- Peak memory cannot be measured below that of the benchmark's own process, so the
  smallest figures for Stateright are upper bounds.
- splitbrain starts without cached tables, and its time includes checking that the model does not
  depend on set order.
- SPIN (`-O2 -DSAFETY`) and Stateright (a release build) use one thread. Compilation is not timed.
  They compile once per model, and splitbrain once per installation.
- With *symmetry*, states that differ only in node names count once. *Recoverable* also checks that
  a leader or a decision is reachable from every state.

## Machine

| | |
| --- | --- |
{machine}

## Reproducing

Install splitbrain, SPIN, gcc and cargo. Then generate the tables above on an idle machine:

    {command}

Use a distribution's Python, because pyenv's default build is about 10 % slower. `--help` lists
further measurements, including TLC.
"""
