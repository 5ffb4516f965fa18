"""Writes the files of `check --out`, and removes stale ones."""

import json
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

import attrs
import click

from splitbrain.checks.report import Report, Result
from splitbrain.cli.failure import CommandFailure, failure_of
from splitbrain.search.livelock import COMING_TO_REST
from splitbrain.search.monitor import Verdict
from splitbrain.traces.errors import TraceError

if TYPE_CHECKING:
    from splitbrain.runs.comparisons.controls import Controls

#: The formats that show a run without a further program, unlike DOT and Mermaid.
_DIAGRAM_SUFFIXES = (".svg", ".html", ".png", ".pdf")


@attrs.frozen
class Pictures:
    """The outcome of writing traces. files, documents: paths and ITF data, by property. failures,
    notes: errors and remarks about files that were not written."""

    files: dict[str, list[str]] = attrs.field(factory=dict)
    documents: dict[str, Any] = attrs.field(factory=dict)
    failures: list[CommandFailure] = attrs.field(factory=list)
    notes: list[str] = attrs.field(factory=list)

    def report(self) -> None:
        """Print the failures and notes on stderr."""
        for failure in self.failures:
            failure.tell()
        for note in self.notes:
            click.echo(note, err=True)

    def exit_code(self, verdict: int) -> int:
        """The verdict's exit code or, if that is 0, the first failure's."""
        return verdict or (self.failures[0].exit_code if self.failures else 0)


def has_diagram(paths: Iterable[str]) -> bool:
    """Whether one of the files shows its run, so that a report need not print every step."""
    return any(Path(path).suffix.lower() in _DIAGRAM_SUFFIXES for path in paths)


def write_pictures(
    report: Report,
    out: Sequence[str],
    inline: bool,
    names: Mapping[str, str],
    controls: Controls | None = None,
    inputs: Sequence[str] = (),
) -> Pictures:
    """Write the first trace to the files in `out`, and add the property's name for the others.

    inline: also return ITF documents. names: display names of processes. inputs: the files that
    the check has read. Errors are only recorded.
    """
    pictures = Pictures()
    if not out and not inline:
        return pictures
    # Imported lazily, because most checks write no trace.
    from splitbrain.runs.comparisons.comparison import record_compared
    from splitbrain.traces.formats.files import require_expendable
    from splitbrain.traces.formats.itf import dump
    from splitbrain.traces.naming import named
    from splitbrain.traces.render import render

    runs = _shown(report)
    try:
        for result in runs:
            name = result.property.name
            trace = named(record_compared(report, result, controls), names)
            if inline:
                pictures.documents[name] = json.loads(dump(trace))
            for file in out:
                path = Path(file) if result is runs[0] else beside(file, name)
                try:
                    require_expendable(path, inputs, is_named=result is runs[0])
                    render(trace, path)
                except TraceError as error:
                    pictures.failures.append(failure_of(error))
                else:
                    pictures.files.setdefault(name, []).append(str(path))
        # The traces come first, because collecting a log runs the library again.
        for result in runs:
            _add_logs(report, result, pictures.files.get(result.property.name, []))
    except BaseException as error:
        # Do not lose the search's result to an internal error or Ctrl-C while drawing.
        pictures.failures.append(failure_of(error))
    for file in out:
        pictures.notes.extend(_notes(report, file, pictures, inputs))
    goals = [r.property.name for r in report.results if r.property.kind == "reachable" and r.run]
    if out and goals and not runs:
        options = " or ".join(f"--property {name}" for name in goals)
        pictures.notes.append(f"to write a witness, check only its goal: {options}")
    return pictures


def _add_logs(report: Report, result: Result, files: list[str]) -> None:
    """Save the library's log beside each `.trace` file, and add it to the list."""
    from splitbrain.runs.library_log import save_log

    traces = [file for file in files if Path(file).suffix == ".trace"]
    for trace in traces:
        if path := save_log(report, result, trace):
            files.append(str(path))


def _shown(report: Report) -> list[Result]:
    return report.shown + ([report.endless] if report.endless else [])


def beside(file: str, name: str) -> Path:
    """The path for the trace of a further property."""
    path = Path(file)
    return path.with_name(f"{path.stem}.{name}{path.suffix}")


def _notes(report: Report, file: str, pictures: Pictures, inputs: Sequence[str]) -> list[str]:
    """Remove stale files that this check disproves, and return notes on unwritten files."""
    written = {path for paths in pictures.files.values() for path in paths}
    runs = _shown(report)
    # The verdict for each path that has no trace to write.
    verdicts = {Path(file): None if runs else report.verdict}
    if not report.endless:
        sought = any(result.property.kind == "at_rest" for result in report.results)
        none = sought and report.exploration.complete and report.exploration.livelock is None
        path = beside(file, COMING_TO_REST.name)
        verdicts[path] = Verdict.HOLDS if none else Verdict.UNDETERMINED
    for result in report.results:
        path = beside(file, result.property.name)
        verdicts[path] = None if result in runs else result.verdict
    notes = []
    for path, verdict in verdicts.items():
        none = verdict in (Verdict.HOLDS, Verdict.VACUOUS)
        if str(path) in written:
            continue
        if path.is_file():
            if none and _removed(path, inputs):
                what = "removed: there is no counterexample now"
                notes.append(f"{path} is from an earlier run, and {what}")
            else:
                notes.append(f"{path} is {unchanged_state(path)}")
        elif path == Path(file) and verdict is not None:
            why = "there is no counterexample" if none else "no counterexample was found"
            notes.append(f"{path} is not written: {why}")
    return notes


def unchanged_state(path: Path) -> str:
    """Describe a file that is at the place of a counterexample, and that the check does not touch."""
    from splitbrain.traces.formats.files import require_expendable

    try:
        require_expendable(path)
    except TraceError:
        return "not a result of this check, and left unchanged"
    return "from an earlier run, and left unchanged"


def _removed(path: Path, inputs: Sequence[str]) -> bool:
    """Try to remove a file of ours with its log, and return whether that succeeded."""
    from splitbrain.runs.library_log import remove_log
    from splitbrain.traces.formats.files import remove_own

    if not remove_own(path, inputs):
        return False
    if path.suffix == ".trace":
        remove_log(path)
    return True
