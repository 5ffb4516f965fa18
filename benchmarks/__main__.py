"""`python -m benchmarks`: splitbrain beside SPIN, Stateright and TLC on the same protocols."""

import json
import shlex
import sys
from pathlib import Path

import click
from rich.console import Console

from benchmarks import report
from benchmarks.floors import floors
from benchmarks.machine import facts
from benchmarks.measuring import Row, measure
from benchmarks.readings import Reading
from benchmarks.running import run
from benchmarks.shipped import long_searches, shipped, small_check
from benchmarks.sizes import BRIEF, GROWTH, LARGE, QUICK, SYMMETRIC_ONLY, Size
from benchmarks.tools import BRIEF_TOOLS, ROOT, TABLE, TABLE_SYMMETRY, tools

#: Columns where there is no terminal.
WIDTH = 150
PAGE = ROOT / "docs/development/benchmarks.md"
#: --write keeps the page from this line on.
OTHERS = "\n<!-- The figures below are copied from the commands that they name. -->\n"
#: The names for --only that are not sizes.
PARTS = ("shipped", "workers", "small")


@click.command()
@click.option(
    "--brief",
    is_flag=True,
    help="Only the runs that docs/development/benchmarks.md shows.",
)
@click.option("--quick", is_flag=True, help="Smaller sizes.")
@click.option(
    "--only",
    metavar="NAME",
    multiple=True,
    help="Only these sizes, such as raft-5-2; also `shipped`, `workers` and `small`.",
)
@click.option("--repeat", type=click.IntRange(1), default=1, show_default=True, metavar="N")
@click.option(
    "--reference",
    is_flag=True,
    help="The reference explorer also beyond 100,000 states: half an hour.",
)
@click.option("--tlc", type=click.Path(path_type=Path), envvar="TLC_JAR", metavar="PATH")
@click.option(
    "--before",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    metavar="PYTHON",
    help="Run also the version of splitbrain that is installed for this Python.",
)
@click.option("--probe", is_flag=True, help="Random reads of memory, the physical limit.")
@click.option("--growth", is_flag=True, help="How cost grows with the number of states.")
@click.option("--write", is_flag=True, help="Write the results to docs/development/benchmarks.md.")
def main(
    brief: bool,
    quick: bool,
    only: tuple[str, ...],
    repeat: int,
    reference: bool,
    tlc: Path | None,
    before: Path | None,
    probe: bool,
    growth: bool,
    write: bool,
) -> None:
    """Run splitbrain, SPIN, Stateright and TLC in turn on the same protocols, and compare them.

    Exits with 1 if a tool finds another number of states than is known, or fails.
    """
    if "small" in only and not before:
        raise click.UsageError("--only small compares two versions: add --before PYTHON")
    # Resolving the symbolic link would leave the virtual environment.
    before_python = before and before.absolute()
    parts = only or (() if quick else PARTS)
    told, console = Console(stderr=True), Console(width=None if sys.stdout.isatty() else WIDTH)
    machine = facts(tlc)
    sizes = BRIEF if brief and not only else _sizes(quick, only)
    groups = []
    for size in sizes:
        # It takes minutes where the others take seconds.
        reference_too = reference or size.distinct < 10**5
        compared = tools(tlc and tlc.resolve(), reference_too, before_python)
        groups.append(measure(size, BRIEF_TOOLS if brief else compared, repeat, told.print))
    if not (only or quick or brief):
        groups.append(measure(SYMMETRIC_ONLY, [TABLE_SYMMETRY], repeat, told.print))
    summary = report.summary(groups)
    grids = [report.comparison(rows) for rows in groups]
    if brief:
        grids = [grid.select(report.BRIEF_COLUMNS) for grid in grids]
    found = [floor for rows in groups for floor in floors(rows)]
    if "shipped" in parts:
        grids.append(shipped(repeat, before_python))
    if "workers" in parts:
        grids.append(long_searches(repeat, with_bound=not brief))
    if "small" in parts and before_python:
        grid, floor = small_check(before_python)
        grids.append(grid)
        found.append(floor)
    grids.append(report.scaling(groups))
    grown: list[Row] = []
    if growth:
        for size in GROWTH:
            if not quick or size.distinct < 10**6:
                grown += measure(size, [TABLE], repeat, told.print)
        grids.append(report.growth(grown))
    if probe:
        readings = _probe()
        grids += [report.reads(readings), report.limits(readings, groups)]
    targets = report.demands([floor for floor in found if floor.reached or not brief])
    for grid in (summary, *grids, targets):
        if grid.rows:
            report.show(console, grid)
    if write:
        paths = {str(tlc): "tla2tools.jar", str(before): "PYTHON"}
        command = shlex.join(
            ["python", "-m", "benchmarks", *(paths.get(a, a) for a in sys.argv[1:])]
        )
        _, mark, rest = PAGE.read_text(encoding="utf-8").partition(OTHERS)
        page = report.page(machine, command, summary, grids)
        PAGE.write_text(page + mark + rest, encoding="utf-8")
        told.print(f"written: {PAGE}")
    rows = [row for rows in (*groups, grown) for row in rows]
    sys.exit(int(any(row.wrong or row.failed for row in rows)))


def _sizes(quick: bool, only: tuple[str, ...]) -> list[Size]:
    sizes = {size.name: size for size in (*LARGE, *QUICK)}
    if not only:
        return list(QUICK if quick else LARGE)
    for name in only:
        if name not in (*sizes, *PARTS):
            raise click.BadParameter(f"no size {name!r}: there are {', '.join((*sizes, *PARTS))}")
    return [sizes[name] for name in only if name in sizes]


def _probe() -> list[Reading]:
    """Run the probe in its own process, so that the compiler does not inflate other tools' memory."""
    ran = run([sys.executable, "-m", "benchmarks.memory_probe"], ROOT)
    return [Reading(**reading) for reading in json.loads(ran.out)]


if __name__ == "__main__":
    main()
