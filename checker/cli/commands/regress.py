"""`splitbrain regress` and `bless`: the rows of the catalogue, run with their controls."""

import os
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

import click
from rich.console import Console
from rich.markup import escape

from splitbrain.catalogue.catalogue import (
    Bug,
    Catalogue,
    Row,
    Scope,
    find_row,
    is_called,
    read,
    rewrite,
)
from splitbrain.catalogue.diagrams import INDEX, require_room, write_diagrams
from splitbrain.catalogue.junit import JunitCase, junit_xml
from splitbrain.catalogue.regression import RowResult, run_all
from splitbrain.cli.commands.bugs import catalogues, model_option
from splitbrain.cli.failure import attempt
from splitbrain.cli.options.model_options import writable_place
from splitbrain.cli.output import json_option, print_json, reader_left
from splitbrain.errors import UsageError
from splitbrain.host.processors import cores
from splitbrain.loading.entry_points import entry_points
from splitbrain.loading.registry import find_installed
from splitbrain.search.sources import model_files
from splitbrain.traces.errors import TraceError
from splitbrain.traces.formats.files import read_text, write_whole
from splitbrain.traces.formats.schedule import load
from splitbrain.traces.lengths import LONGEST_WITHOUT_OUTLINE
from splitbrain.traces.text.console import open_console
from splitbrain.traces.wording.scope import counted

#: The exit code when a row did not turn out as expected.
UNEXPECTED = 30


def _catalogues_for(names: Sequence[str], model: str | None) -> list[Catalogue]:
    """The catalogues in which to look for these names. Reading all of them imports every model."""
    if model is None and names and {*names} <= entry_points().keys():
        named = [find_installed(name) for name in sorted({*names})]
        if all(each.catalogue for each in named):
            return [read(each) for each in named]
    return catalogues(model)


def _selected(names: Sequence[str], model: str | None, slow: bool) -> list[Row]:
    """The rows of these names or models (of all, if none is named), in catalogue order.

    A slow row is run if it is named itself, or with `slow`.
    """
    found = _catalogues_for(names, model)
    rows = [(catalogue, row) for catalogue in found for row in catalogue.rows]
    models = [catalogue.model.name for catalogue in found]
    meant: list[str] = []
    for name in names:
        target = next((known for known in models if is_called(name, known)), "")
        if not target:
            catalogue, row = find_row(name, rows, "row or model", models)
            target = catalogue.full_name(row)
        if target in meant:
            raise UsageError(f"{target} is named twice: name it once")
        meant.append(target)
    chosen = [
        (catalogue, row)
        for catalogue, row in rows
        if catalogue.full_name(row) in meant
        or ((not names or catalogue.model.name in meant) and (slow or not row.slow))
    ]
    if not chosen:
        raise UsageError("no rows to run; add --slow to include slow rows")
    return chosen


_options = [
    click.argument("names", nargs=-1),
    model_option,
    click.option("--slow", is_flag=True, help="Include the rows that take minutes."),
    click.option("--jobs", type=click.IntRange(1), default=cores(), show_default=True,
                 metavar="N", help="Number of rows to run in parallel."),
]  # fmt: skip


def _row_options(function: click.decorators.FC) -> click.decorators.FC:
    for option in reversed(_options):
        function = option(function)
    return function


@click.command()
@_row_options
@click.option("--junit", type=click.Path(), metavar="FILE", help="Write the outcome as JUnit XML.")
@click.option(
    "--out",
    type=click.Path(file_okay=False, path_type=Path),
    metavar="FOLDER",
    help="Draw each bug's counterexample here, and write index.html.",
)
@json_option
def regress(
    names: tuple[str, ...],
    model: str | None,
    slow: bool,
    jobs: int,
    junit: str | None,
    out: Path | None,
    as_json: bool,
) -> int:
    """Run catalogue rows, each with its control.

    NAMES are rows, such as raft/two-terms, or models; without any, all rows that are not slow. Exit
    30 if a result differs from the catalogue.
    """
    rows = _selected(names, model, slow)
    if junit:
        writable_place(junit, _inputs(rows))
    if out:
        _make_folder(out)
        require_room(out, rows)
    _outdate_reports(junit, out, rows)
    # With --json, the rows are progress.
    console = open_console(stderr=as_json)
    width = max(len(catalogue.full_name(row)) for catalogue, row in rows)
    results: list[RowResult] = []
    unwritten = 0
    try:
        for result in run_all([(c.model.name, row.name) for c, row in rows], jobs, draw=bool(out)):
            results.append(result)
            _print(console, result, width)
            if reader_left():
                raise BrokenPipeError
    finally:
        unfinished = rows[len(results) :]
        if junit:
            unwritten = attempt(
                lambda: write_whole(junit, _junit(results, unfinished), is_named=True)
            )
        if out:
            unwritten = attempt(lambda: _draw(console, out, rows, results)) or unwritten
        if unfinished:
            missing = f"no result for {len(unfinished)} of {counted(len(rows), 'rows')}"
            console.print(f"\n[bold yellow]The run was interrupted:[/] {missing}")
    failed = sum(not result.ok for result in results)
    code = UNEXPECTED if failed else unwritten
    if as_json:
        print_json(code, {"command": "regress", "rows": list(map(_facts, results))})
        return code
    total = sum(result.seconds for result in results)
    failures = f"[bold red]{failed} not as expected[/], " if failed else ""
    console.print(f"\n{failures}{len(results) - failed} as expected, {total:.1f} s of work")
    return code


def _inputs(rows: Sequence[Row]) -> Iterator[Path | str]:
    """The files on which these rows depend."""
    for catalogue, row in rows:
        yield catalogue.path
        if isinstance(row, Bug):
            yield catalogue.stored_trace(row)
    for protocol in {catalogue.model.protocol for catalogue, _ in rows}:
        yield from model_files(protocol).values()


def _make_folder(folder: Path) -> None:
    try:
        folder.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise UsageError(f"{folder}: cannot create the folder: {error.strerror}") from error
    writable_place(str(folder / INDEX))


def _outdate_reports(junit: str | None, out: Path | None, rows: Sequence[Row]) -> None:
    """Overwrite the reports of an earlier run, which would pass for this one's if it is killed."""
    # The final reports are written to the same files, and tell the user of any failure.
    if junit and os.path.isfile(junit):
        with suppress(TraceError):
            write_whole(junit, _junit([], rows), is_named=True)
    if out and os.path.isfile(out / INDEX):
        with suppress(TraceError):
            write_diagrams(out, rows, [])


def _draw(
    console: Console, folder: Path, rows: Sequence[Row], results: Sequence[RowResult]
) -> None:
    write_diagrams(folder, rows, results)
    console.print(f"written: {escape(str(folder / INDEX))}", soft_wrap=True)


def _facts(result: RowResult) -> dict[str, Any]:
    """A row's result, for --json."""
    return {
        "name": result.name,
        "ids": list(result.row.ids),
        "model": result.model,
        "kind": "scope" if isinstance(result.row, Scope) else "bug",
        "as_expected": result.ok,
        "problems": list(result.problems),
        "found": result.found,
        "seconds": round(result.seconds, 3),
    }


def _print(console: Console, result: RowResult, width: int) -> None:
    word = "[green]as expected    [/]" if result.ok else "[bold red]NOT AS EXPECTED[/]"
    row = result.row
    found = result.found
    what = ""
    if result.ok and isinstance(row, Scope):
        what = f"{row.verdict}, {counted(found['distinct'], 'states')}"
    elif result.ok and isinstance(row, Bug):
        steps = counted(row.depth, "steps")
        states = counted(found["control_distinct"], "states")
        what = f"{row.property} is violated in {steps}; control holds, {states}"
    name = escape(result.name.ljust(width))
    line = f"{word}  [bold]{name}[/]  {result.seconds:6.1f} s  {what}"
    console.print(line.rstrip(), soft_wrap=True)
    for problem in result.problems:
        console.print(f"    {escape(problem)}", soft_wrap=True)


def _junit(results: Sequence[RowResult], unfinished: Sequence[Row]) -> bytes:
    cases = [
        JunitCase(
            classname=f"splitbrain.{result.model}",
            name=result.name,
            status="passed" if result.ok else "failure",
            message="".join(result.problems[:1]),
            details="\n".join(result.problems),
            seconds=result.seconds,
        )
        for result in results
    ]
    # CI servers show a suite with skipped cases as passed.
    cases += [
        JunitCase(
            classname=f"splitbrain.{catalogue.model.name}",
            name=catalogue.full_name(row),
            status="error",
            message="no result: the run was interrupted",
        )
        for catalogue, row in unfinished
    ]
    return junit_xml("splitbrain", cases).encode()


def _reworded(stored: Path, text: str) -> bool:
    """Whether a stored trace, which still replays, reads differently from the current one."""
    if stored.suffix != ".trace":
        return True
    old = load(read_text(stored))
    new = load(text)
    # A long run is ordered by episodes, and one that was stored in another order is as good.
    is_long = old.length > LONGEST_WITHOUT_OUTLINE
    is_reordered = is_long and sorted(old.steps) == sorted(new.steps)
    return old.reason != new.reason or not (old.steps == new.steps or is_reordered)


@click.command()
@_row_options
def bless(names: tuple[str, ...], model: str | None, slow: bool, jobs: int) -> int:
    """Rewrite the catalogue's numbers and stored traces.

    A bug that does not appear, or a control that does not hold, is not blessed: exit 30. Review the
    diff: a count that changes is a change of behaviour.
    """
    rows = _selected(names, model, slow)
    console = open_console()
    refused = False
    results = run_all([(c.model.name, row.name) for c, row in rows], jobs)
    for (catalogue, row), result in zip(rows, results, strict=True):
        name = escape(result.name)
        if result.wrong:
            refused = True
            why = escape("; ".join(result.wrong))
            console.print(f"[bold red]not blessed[/]  [bold]{name}[/]  {why}", soft_wrap=True)
            continue
        changed = {k: v for k, v in result.found.items() if getattr(row, k) != v}
        shown = [f"{key} {getattr(row, key)} -> {now}" for key, now in changed.items()]
        if isinstance(row, Bug) and (
            result.stale or _reworded(catalogue.stored_trace(row), result.trace)
        ):
            stored = catalogue.stored_trace(row).with_suffix(".trace")
            stored.parent.mkdir(exist_ok=True)
            # A row that records a counterexample has named this file, even if it is damaged now.
            write_whole(stored, result.trace.encode(), is_named=bool(row.depth))
            shown.append(f"stored {stored.name}")
        if changed:
            # The catalogue is the file that the user has asked this command to edit.
            text = rewrite(catalogue, {row.name: changed})
            write_whole(catalogue.path, text.encode(), is_named=True)
        changes = ", ".join(shown) or "unchanged"
        console.print(f"[green]blessed[/]      [bold]{name}[/]  {changes}", soft_wrap=True)
    return UNEXPECTED if refused else 0
