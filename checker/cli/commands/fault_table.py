"""Prints the table of a subject that is checked under each fault in turn."""

import json
import shlex
from collections import defaultdict
from collections.abc import Sequence
from functools import partial
from typing import Any

import click
from rich.console import Console
from rich.table import Table
from rich.text import Text

from splitbrain.checks.grades import Grade, result_word
from splitbrain.cli.options.selection import Selection
from splitbrain.cli.output import print_json
from splitbrain.cli.reports.pictures import Pictures
from splitbrain.cli.reports.status import StatusLine
from splitbrain.cli.reports.table_parts import (
    CELLS,
    NamedTrace,
    new_grid,
    print_written,
    write_traces,
)
from splitbrain.cli.reports.text_report import COLOURS
from splitbrain.cli.reports.verdict import print_verdict_line
from splitbrain.locks.fault_table import COLUMNS, Cell, FaultTable
from splitbrain.locks.scope import PAUSE_CAVEAT, bounds_text
from splitbrain.search.monitor import Verdict
from splitbrain.traces.characters import printable
from splitbrain.traces.formats import itf
from splitbrain.traces.text.console import open_console
from splitbrain.traces.text.trace_text import StepListing
from splitbrain.traces.wording.scope import listed

#: A cell with the bug of an earlier row.
_SAME_BUG = Text(result_word(Grade.BUG, "same"), "dim")
_MARK_LEADERSHIP = (
    "If a leader keeps the lock while it is idle, stay in node.holding() for as long as it leads, or"
    " --set takeover to more than its longest break."
)


def check_each_fault(
    selected: Selection, out: Sequence[str], as_json: bool, with_traces: bool
) -> int:
    """Fill and print the table, and return the exit code."""
    plan = selected.plan
    with StatusLine() as status:
        if not (as_json or with_traces):
            status.announce("running the code to learn its lease, and then under each fault")
        on_first_bug = partial(_print_first_bug, status, selected)
        table: FaultTable = plan.subject.fault_table(
            plan, selected.origins, status.show, on_first_bug
        )
    pictures = _write_traces(table, out)
    code = pictures.exit_code(table.exit_code)
    if as_json or with_traces:
        print_json(code, _facts(selected, table, pictures, with_traces))
    else:
        console = open_console()
        console.print(Text.assemble((plan.model.name, "bold"), f"  {table.size}"))
        console.print(Text(table.durations), end="\n\n")
        console.print(_grid(table))
        _print_findings(console, selected, table)
        console.print()
        for note in (*_bounds_texts(table), *_remaining_notes(table)):
            console.print(Text(printable(note)))
        print_written(console, pictures)
        _print_verdict(console, table)
    pictures.report()
    return code


def _print_first_bug(status: StatusLine, selected: Selection, fault: str, cell: Cell) -> None:
    """Print to stderr, so that stdout stays one report or one JSON document."""
    status.clear()
    lines = (
        f"first violation ({fault}): {cell.reason}",
        f"  {_command(selected, cell)}",
        "The other cells are still being checked. Press Ctrl-C to see the report and the run now.",
    )
    for line in lines:
        click.echo(printable(line), err=True)


def _bugs(table: FaultTable) -> list[tuple[str, str, Cell]]:
    """The fault, property and cell of each bug. One that needs no fault is listed once."""
    bugs: dict[int, tuple[str, str, Cell]] = {}
    for row, name, cell in table.graded(Grade.BUG):
        bugs.setdefault(id(cell), (row.fault.name, name, cell))
    return list(bugs.values())


def _write_traces(table: FaultTable, out: Sequence[str]) -> Pictures:
    traces = []
    for fault, name, cell in _bugs(table):
        assert cell.trace
        traces.append(
            NamedTrace(f"{fault} {name}", f"{fault.replace(' ', '-')}.{name}", cell.trace)
        )
    return write_traces(traces, out)


def _grid(table: FaultTable) -> Table:
    grid = new_grid("fault", *COLUMNS.values())
    first = {(fault, name) for fault, name, _ in _bugs(table)}
    for fault, row in table.rows.items():
        cells = [
            _SAME_BUG
            if cell.grade is Grade.BUG and (fault, name) not in first
            else CELLS[cell.grade]
            for name, cell in row.cells.items()
        ]
        grid.add_row(fault, *cells)
    return grid


def _bounds_texts(table: FaultTable) -> list[str]:
    """A line for each set of bounds that some rows have reached."""
    faults_by_text = defaultdict(list)
    for fault, row in table.rows.items():
        if row.bounds:
            faults_by_text[bounds_text(**row.bounds)].append(fault)
    return [
        f"bounds ({'all rows' if len(faults) == len(table.rows) else ', '.join(faults)}): {text}"
        for text, faults in faults_by_text.items()
    ]


def _bugs_by_property(table: FaultTable) -> dict[str, dict[str, Cell]]:
    """One mistake usually shows under several faults, so a report has one entry for each column."""
    bugs: dict[str, dict[str, Cell]] = defaultdict(dict)
    for fault, name, cell in _bugs(table):
        bugs[name][fault] = cell
    return bugs


def _print_bugs(console: Console, selected: Selection, table: FaultTable) -> None:
    for number, (name, cells) in enumerate(_bugs_by_property(table).items()):
        (fault, cell), *others = cells.items()
        assert cell.trace
        label = f"\n{result_word(Grade.BUG, fault)}: "
        console.print(Text.assemble((label, "bold red"), printable(cell.reason)))
        console.print(Text(f"  {_command(selected, cell)}", "dim"), soft_wrap=True)
        for other_fault, other in others:
            console.print(Text(f"  also with {other_fault}, perhaps for another reason:"))
            console.print(Text(f"  {_command(selected, other)}", "dim"), soft_wrap=True)
        if name == "taken_over" and not table.rows[fault].fault.budgets:
            console.print(Text(_MARK_LEADERSHIP))
        if number == 0:
            console.print()
            console.print(StepListing(cell.trace))


def _print_limits(console: Console, selected: Selection, table: FaultTable) -> None:
    limits: dict[str, dict[str, Cell]] = defaultdict(dict)
    for row, _, cell in table.graded(Grade.LIMIT):
        limits[cell.remedy].setdefault(row.fault.name, cell)
    for remedy, cells in limits.items():
        label = f"\n{result_word(Grade.LIMIT, ', '.join(cells))}: "
        console.print(Text.assemble((label, "bold yellow"), remedy))
        cell = next(iter(cells.values()))
        console.print(Text(f"  {_command(selected, cell)}", "dim"), soft_wrap=True)
    if limits:
        console.print(Text("\nA known limit does not rule out a bug beyond the bounds of its row."))


def _print_findings(console: Console, selected: Selection, table: FaultTable) -> None:
    _print_bugs(console, selected, table)
    _print_limits(console, selected, table)
    open_cells = table.graded(Grade.VACUOUS, Grade.UNDETERMINED)
    for grade, reason in dict.fromkeys((cell.grade, cell.reason) for _, _, cell in open_cells):
        console.print(Text.assemble("\n", CELLS[grade], f": {reason}"))


def _remaining_notes(table: FaultTable) -> list[str]:
    """The notes that do not repeat the advice for a known limit."""
    notes = list(table.notes)
    if any(row.fault.name == "pause" for row, _, _ in table.graded(Grade.LIMIT)):
        notes.remove(PAUSE_CAVEAT)
    return notes


def _command(selected: Selection, cell: Cell) -> str:
    """The command that shows the trace of a cell."""
    assert cell.trace
    plan = selected.plan
    values = {name: getattr(plan.protocol, name) for name in selected.origins} | cell.parameters
    words = ["splitbrain", "check", plan.model.name, "--property", cell.trace.property]
    for name, value in values.items():
        if value != plan.model.parameter(name).default:
            words += ["--set", f"{name}={'none' if value is None else value}"]
    return shlex.join(words)


def _print_verdict(console: Console, table: FaultTable) -> None:
    verdict = table.verdict
    scope = f"{table.size}, with one fault at a time and within the bounds of each row"
    if verdict is Verdict.VIOLATED:
        bugs = _bugs_by_property(table)
        found = [f"{COLUMNS[name]} ({', '.join(cells)})" for name, cells in bugs.items()]
        words = f"Found {listed(found)} for {table.size}."
    elif verdict is Verdict.HOLDS:
        races = [row.bounds.get("races") for row in table.rows.values()]
        lowest = min((bound for bound in races if bound is not None), default="any")
        words = f"No bug for {scope} (races in every row: {lowest})."
        if any(table.graded(Grade.LIMIT)):
            words += " The known limits above remain."
    elif verdict is Verdict.VACUOUS:
        words = "No bug was found, but the runs do not test the lock."
    elif any(cell.needs_declaration for _, _, cell in table.graded(Grade.UNDETERMINED)):
        words = (
            "No bug was found, but the result depends on your intent: declare it as shown above."
        )
    else:
        words = (
            "No bug was found, but the cells above say what is undetermined. If a search did not"
        )
        words += " finish, raise --time-limit or try --nodes 2."
    print_verdict_line(console, verdict, COLOURS[verdict], words)


def _facts(
    selected: Selection, table: FaultTable, pictures: Pictures, with_traces: bool
) -> dict[str, Any]:
    rows = []
    for fault, row in table.rows.items():
        cells: dict[str, dict[str, Any]] = {}
        for name, cell in row.cells.items():
            cells[name] = {
                "grade": cell.grade,
                "reason": cell.reason,
                "remedy": cell.remedy,
                "command": _command(selected, cell) if cell.trace else "",
                "files": pictures.files.get(f"{fault} {name}", []),
            }
            if with_traces and cell.trace:
                cells[name]["trace"] = json.loads(itf.dump(cell.trace))
        rows.append({"fault": fault, "bounds": row.bounds, "states": row.states, "cells": cells})
    return {
        "command": "check",
        "model": selected.plan.model.name,
        "nodes": selected.plan.protocol.nodes,
        "verdict": table.verdict,
        "timing": table.timing._asdict(),
        "faults": rows,
        "notes": table.notes,
    }
