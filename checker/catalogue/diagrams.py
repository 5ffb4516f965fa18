"""Writes the folder of `regress --out`: a diagram of each counterexample, and an index page."""

from collections.abc import Sequence
from pathlib import Path

from splitbrain.catalogue.catalogue import Row
from splitbrain.catalogue.regression import RowResult
from splitbrain.traces.files import write_whole
from splitbrain.traces.html import templates
from splitbrain.traces.render import render

INDEX = "index.html"


def write_diagrams(folder: Path, results: Sequence[RowResult], unfinished: Sequence[Row]) -> None:
    """The index lists every row, and links only to the files of this run. Raises TraceError.

    unfinished: the rows that have no result, because the run was interrupted.
    """
    stems = {}
    for result in results:
        if result.counterexample:
            stems[result.name] = result.name.replace("/", ".")
            for suffix in (".svg", ".html"):
                render(result.counterexample, folder / f"{stems[result.name]}{suffix}")
    page = templates("splitbrain.catalogue").get_template(INDEX)
    write_whole(
        folder / INDEX, page.render(results=results, stems=stems, unfinished=unfinished).encode()
    )
