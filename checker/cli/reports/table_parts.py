"""The parts that the table of a lock and that of a deep check have in common."""

from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from rich.console import Console
from rich.table import Table
from rich.text import Text

from splitbrain.checks.grades import Grade, result_word
from splitbrain.cli.failure import failure_of
from splitbrain.cli.reports.pictures import Pictures, unchanged_state
from splitbrain.traces.errors import TraceError
from splitbrain.traces.formats.files import require_expendable
from splitbrain.traces.render import render
from splitbrain.traces.trace import Trace

_STYLES = {Grade.HOLDS: "green", Grade.BUG: "bold red", Grade.ERROR: "bold red"}
CELLS = {grade: Text(result_word(grade), _STYLES.get(grade, "yellow")) for grade in Grade}


class NamedTrace(NamedTuple):
    """key: under which `Pictures` lists its files. suffix: for the name of a further file."""

    key: str
    suffix: str
    trace: Trace


def new_grid(*headings: str) -> Table:
    """An empty table without borders."""
    return Table(*headings, box=None, padding=(0, 2, 0, 0), pad_edge=False)


def write_traces(traces: Sequence[NamedTrace], out: Sequence[str]) -> Pictures:
    """Write the first trace to each file, and the others beside it."""
    pictures = Pictures()
    for file in map(Path, out):
        if not traces:
            state = unchanged_state(file) if file.exists() else "not written"
            pictures.notes.append(f"{file} is {state}: no bug was found")
        for number, (key, suffix, trace) in enumerate(traces):
            path = file.with_stem(f"{file.stem}.{suffix}") if number else file
            try:
                require_expendable(path, is_named=number == 0)
                render(trace, path)
            except TraceError as error:
                pictures.failures.append(failure_of(error))
            else:
                pictures.files.setdefault(key, []).append(str(path))
    return pictures


def print_written(console: Console, pictures: Pictures) -> None:
    """Name the files that were written."""
    for paths in pictures.files.values():
        for path in paths:
            console.print(Text(f"written: {path}"), soft_wrap=True)
