"""Writes the folder of `regress --out`: a diagram of each counterexample, and a report on all rows."""

import os
import re
from collections.abc import Sequence
from pathlib import Path

from attrs import field, frozen

from splitbrain.catalogue.catalogue import Bug, Catalogue, Row
from splitbrain.catalogue.regression import RowResult
from splitbrain.traces.diagrams.drawing import draw
from splitbrain.traces.diagrams.html import templates, to_html
from splitbrain.traces.diagrams.svg import to_svg
from splitbrain.traces.formats.files import require_expendable, write_whole
from splitbrain.traces.naming import without_folder
from splitbrain.traces.trace import Trace
from splitbrain.traces.wording.scope import counted

INDEX = "index.html"
#: A longer report on several systems starts with them collapsed, as its table of contents.
MAX_EXPANDED_ROWS = 20
_PIXELS_PER_POINT = 4 / 3
#: A web address, without the punctuation that follows it in a sentence.
_URL = re.compile(r"(https?://(?:[^\s<>\"()]|\([\w-]*\))+(?<![.,;:!?']))")


@frozen
class _Diagram:
    """The files of a counterexample. The page needs the size to load the picture lazily."""

    stem: str
    width_pixels: int
    height_pixels: int


@frozen
class _Entry:
    """A finished row, as the report shows it."""

    result: RowResult
    problems: list[str]
    diagram: _Diagram | None


@frozen
class _System:
    """The finished rows of one catalogue."""

    bugs: list[_Entry] = field(factory=list)
    scopes: list[_Entry] = field(factory=list)

    @property
    def unexpected(self) -> list[_Entry]:
        return [entry for entry in (*self.bugs, *self.scopes) if entry.problems]


def require_room(folder: Path, rows: Sequence[Row]) -> None:
    """Raise TraceError if a file of the user has the name of the report or of a diagram."""
    require_expendable(folder / INDEX)
    for catalogue, row in rows:
        if isinstance(row, Bug):
            for suffix in (".svg", ".html"):
                require_expendable(folder / f"{_stem(catalogue.full_name(row))}{suffix}")


def write_diagrams(folder: Path, rows: Sequence[Row], results: Sequence[RowResult]) -> None:
    """The report lists every row, and links only to the files of this run. Raises TraceError.

    Args:
        folder: An existing folder.
        rows: All rows that were to be run.
        results: Their results, in the same order. An interrupted run has fewer results than rows.
    """
    systems: dict[str, _System] = {}
    for (catalogue, row), result in zip(rows, results, strict=False):
        diagram = None
        if result.counterexample:
            diagram = _write_diagram(folder, result.name, result.counterexample)
        problems = [_without_folders(problem, catalogue) for problem in result.problems]
        system = systems.setdefault(catalogue.system, _System())
        entries = system.bugs if isinstance(row, Bug) else system.scopes
        entries.append(_Entry(result, problems, diagram))
    environment = templates("splitbrain.catalogue")
    environment.filters["counted"] = counted
    environment.filters["split_at_urls"] = _URL.split
    page = environment.get_template(INDEX).render(
        total=len(rows),
        results=results,
        systems=systems,
        unexpected=[entry for system in systems.values() for entry in system.unexpected],
        unfinished=rows[len(results) :],
        expanded=len(systems) == 1 or len(results) <= MAX_EXPANDED_ROWS,
    )
    write_whole(folder / INDEX, page.encode())


def _stem(row_name: str) -> str:
    return row_name.replace("/", ".")


def _write_diagram(folder: Path, name: str, trace: Trace) -> _Diagram:
    stem = _stem(name)
    picture = draw(trace)
    write_whole(folder / f"{stem}.svg", to_svg(picture).encode())
    write_whole(folder / f"{stem}.html", to_html(trace).encode())
    return _Diagram(
        stem,
        width_pixels=round(picture.width * _PIXELS_PER_POINT),
        height_pixels=round(picture.height * _PIXELS_PER_POINT),
    )


def _without_folders(problem: str, catalogue: Catalogue) -> str:
    """Shorten the paths in a message, because the report is read on other machines."""
    folder = re.escape(os.path.join(catalogue.path.parent, ""))
    problem = re.sub(rf"(?<![\w.]){folder}", "", problem)
    return without_folder(problem)
