"""Tables of what was measured: on the terminal, and in docs/development/benchmarks.md."""

from collections.abc import Sequence

from attrs import frozen
from rich.console import Console
from rich.table import Table

from benchmarks.floors import Floor
from benchmarks.measuring import Row, ratio
from benchmarks.readings import Reading
from benchmarks.tools import SPIN_BREADTH, SPIN_DEPTH, TABLE, TABLE_2, TABLE_TWICE

MB = 1_000_000
FIGURES = ("distinct", "transitions", "seconds", "CPU s", "states/s", "peak MB", "bytes/state")


@frozen
class Grid:
    """A table: its title, its columns, its cells; the style of a row where it has one."""

    title: str
    columns: tuple[str, ...]
    rows: tuple[tuple[str, ...], ...]
    styles: tuple[str, ...]


def summary(groups: Sequence[Sequence[Row]]) -> Grid:
    """One row per workload: a first check with one worker, and SPIN in its faster search order."""
    cells = []
    for rows in groups:
        right = {row.tool: row for row in rows if row.counts and not row.wrong}
        spins = [right[tool.name] for tool in (SPIN_DEPTH, SPIN_BREADTH) if tool.name in right]
        if spins and (ours := right.get(TABLE.name)):
            spin = min(spins, key=lambda row: row.seconds)
            cells.append((
                ours.size.title, f"{ours.distinct:,}", f"{ours.seconds:.2f}", f"{spin.seconds:.2f}",
                str(ratio(spin.rounds, ours.rounds)), f"{ours.peak / MB:.0f}", f"{spin.peak / MB:.0f}",
            ))  # fmt: skip
    columns = (
        "workload",
        "states",
        "splitbrain, s",
        "SPIN, s",
        "SPIN / splitbrain",
        "splitbrain, MB",
        "SPIN, MB",
    )
    return Grid("First checks with one worker", columns, tuple(cells), ("",) * len(cells))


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


def growth(rows: Sequence[Row]) -> Grid:
    """How the cost grows with the number of states: one tool, one size after the other."""
    cells = []
    for before, row in zip([None, *rows[:-1]], rows, strict=True):
        if row.counts is None:
            cells.append((f"{row.size.title}: {row.note}", *[""] * (len(FIGURES) + 1)))
            continue
        more = ""
        if before is not None and before.counts is not None and row.distinct > before.distinct:
            more = f"{(row.peak - before.peak) / (row.distinct - before.distinct):,.0f}"
        cells.append((row.size.title, *_figures(row), more))
    return Grid(
        f"Growth ({TABLE.name})",
        ("size", *FIGURES, "bytes/further state"),
        tuple(cells),
        tuple("red" if row.wrong or row.failed else "" for row in rows),
    )


def reads(readings: Sequence[Reading]) -> Grid:
    """The memory probe."""
    single = {reading.kind: reading.per_second for reading in readings if reading.threads == 1}
    return Grid(
        "Random 8-byte reads of this machine, and arithmetic without any",
        ("reads", "threads", "million/s", "ns each, per thread", "times one thread"),
        tuple(
            (
                reading.kind,
                str(reading.threads),
                f"{reading.per_second / 1e6:.1f}",
                f"{1e9 * reading.threads / reading.per_second:.1f}",
                f"{reading.per_second / single[reading.kind]:.2f}",
            )
            for reading in readings
        ),
        ("",) * len(readings),
    )


def limits(readings: Sequence[Reading], groups: Sequence[Sequence[Row]]) -> Grid:
    """States per second if a successor cost one independent read, and what share was reached."""
    single = next(r for r in readings if r.kind == "independent" and r.threads == 1)
    cells = []
    for rows in groups:
        size = rows[0].size
        limit = single.per_second * size.distinct / size.transitions
        found = next((row for row in rows if row.tool == TABLE.name and row.counts), None)
        reached = f"{found.rate:,.0f}" if found else ""
        share = f"{found.rate / limit:.1%}" if found else ""
        cells.append(
            (size.title, f"{size.transitions / size.distinct:.2f}", f"{limit:,.0f}", reached, share)
        )
    return Grid(
        "States/s on one core if each successor cost one independent read",
        ("size", "successors/state", "limit", TABLE.name, "share"),
        tuple(cells),
        ("",) * len(cells),
    )


def scaling(groups: Sequence[Sequence[Row]]) -> Grid:
    """What two workers gain, and what two cores would if nothing had to be shared or waited for."""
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
    lines = [f"## {grid.title}", "", f"| {' | '.join(grid.columns)} |"]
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

Both tools explore the same state spaces (`benchmarks/models/`, `benchmarks/peers/`). A ratio above 1
means that splitbrain is faster. `python -m benchmarks` generates this page; do not edit it.

{tables}

## Method

- Every figure is that of a first check, without cached tables. Each tool runs in its own process, in
  turn, for several rounds; a run of over a minute is not repeated. Times cover the whole process in
  its fastest round.
- Compilation is excluded: SPIN's, once per model, and splitbrain's, once per installation.
- Times include the check of set order, which starts six short processes for a model that is not
  shipped. They also use a second core.
- Python is a distribution's build. One compiled without `--enable-optimizations`, as pyenv does by
  default, takes about 10 % longer on the SPIN comparisons.
- CPU s is the processor time of all threads. If a single-threaded tool took clearly more seconds than
  that, the machine was busy.
- Peak memory is resident memory, including Python and LLVM, which dominate small searches.
- SPIN stores states exactly (`-O2 -DSAFETY`, one core). TLC, if measured, has two workers. Under
  symmetry the distinct states are orbits, and the time includes verifying the symmetry.
- *Recoverable* adds the check that the goal (a leader, or a decision of all) is reachable from every
  state. TLC's closest equivalent is liveness under fairness, which holds for two-phase commit only.
- *Twice at once* runs the same search in two processes: an upper bound on the gain from two workers.
- *Time ratio* and *memory ratio* are relative to {TABLE.name}; above 1 is slower or larger.
  A ratio of times is the median over the rounds, followed by its range.
- State counts of the comparisons are checked against known values. A wrong count is shown in bold.

## Machine

| | |
| --- | --- |
{machine}

## Reproducing

`pip install -e .`, `apt-get install spin gcc`, then on an idle machine:

    {command}

Without `--brief` there are more workloads and configurations.
`--quick` uses smaller sizes, `--tlc JAR` adds TLC, `--before PYTHON` compares CPU time and memory with
one run of another installed version, `--growth` measures scaling and `--probe` the speed of memory
(it needs numba).
"""
