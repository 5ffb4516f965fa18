"""`python -m benchmarks`: splitbrain beside SPIN, Stateright and TLC on the same protocols."""

import sys
from pathlib import Path

import click
from rich.console import Console

from benchmarks import report
from benchmarks.floors import floors
from benchmarks.machine import facts
from benchmarks.measuring import measure
from benchmarks.sizes import BRIEF, LARGE, QUICK, SYMMETRIC_ONLY, Size
from benchmarks.tools import BRIEF_TOOLS, ROOT, TABLE_SYMMETRY, tools

#: Columns where there is no terminal.
WIDTH = 150
PAGE = ROOT / "docs/development/benchmarks.md"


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
    help="Only these sizes, such as raft-5-2.",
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
    help="Run also the version of splitbrain that is installed for this Python: 0.6.0 or later.",
)
@click.option(
    "--write",
    is_flag=True,
    help="Update the machine and the speed in docs/development/benchmarks.md.",
)
def main(
    brief: bool,
    quick: bool,
    only: tuple[str, ...],
    repeat: int,
    reference: bool,
    tlc: Path | None,
    before: Path | None,
    write: bool,
) -> None:
    """Run splitbrain, SPIN, Stateright and TLC in turn on the same protocols, and compare them.

    Exits with 1 if a tool finds another number of states than is known, or fails.
    """
    # Resolving the symbolic link would leave the virtual environment.
    before_python = before and before.absolute()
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
    found = [floor for rows in groups for floor in floors(rows)]
    grids.append(report.scaling(groups))
    targets = report.demands([floor for floor in found if floor.reached or not brief])
    for grid in (summary, *grids, targets):
        if grid.rows:
            report.show(console, grid)
    if write:
        page = PAGE.read_text(encoding="utf-8")
        PAGE.write_text(report.updated_page(page, machine, summary), encoding="utf-8")
        told.print(f"written: {PAGE}")
    rows = [row for rows in groups for row in rows]
    sys.exit(int(any(row.wrong or row.failed for row in rows)))


def _sizes(quick: bool, only: tuple[str, ...]) -> list[Size]:
    sizes = {size.name: size for size in (*LARGE, *QUICK)}
    if not only:
        return list(QUICK if quick else LARGE)
    for name in only:
        if name not in sizes:
            raise click.BadParameter(f"no size {name!r}: there are {', '.join(sizes)}")
    return [sizes[name] for name in only]


if __name__ == "__main__":
    main()
