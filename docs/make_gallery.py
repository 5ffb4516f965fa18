"""Writes the interactive pages and thumbnails of gallery.md, for `make_site.py`."""

import re
import sys
from pathlib import Path

from attrs import evolve

from splitbrain.catalogue.catalogue import read
from splitbrain.catalogue.fixes import fix_of
from splitbrain.cli.commands.bugs import bug_facts
from splitbrain.loading.registry import find
from splitbrain.runs.rerun import rerun
from splitbrain.traces.diagrams.drawing import draw
from splitbrain.traces.diagrams.svg import to_svg
from splitbrain.traces.formats import schedule
from splitbrain.traces.render import render
from splitbrain.traces.trace import Trace

PAGES = Path(__file__).resolve().parent
MARGIN_POINTS = 6


def thumbnail(trace: Trace) -> str:
    """Draw the lanes of a run as SVG, without the title above them and the legend below."""
    picture = draw(trace)
    # Each lane has a box with its name at both ends.
    boxes = [shape for shape in picture.shapes if shape.role == "lane"]
    top = min(box.y - box.height / 2 for box in boxes) - MARGIN_POINTS
    bottom = max(box.y + box.height / 2 for box in boxes) + MARGIN_POINTS
    lines = tuple(
        evolve(line, points=tuple((x, y - top) for x, y in line.points))
        for line in picture.lines
        if any(top <= y <= bottom for _, y in line.points)
    )
    shapes = tuple(
        evolve(each, y=each.y - top) for each in picture.shapes if top <= each.y <= bottom
    )
    labels = tuple(
        evolve(each, y=each.y - top) for each in picture.labels if top <= each.y <= bottom
    )
    return to_svg(
        evolve(picture, height=bottom - top, lines=lines, shapes=shapes, labels=labels, hovers=())
    )


def write_gallery(folder: Path) -> None:
    """Replay the stored counterexample of each linked catalogue row. Exits if one does not replay."""
    page = (PAGES / "gallery.md").read_text(encoding="utf-8")
    thumbnails = set(re.findall(r"\(traces/([\w-]+)/([\w-]+)\.svg\)", page))
    for model, name in sorted(thumbnails):
        rows = read(find(model))
        bug = {bug.name: bug for bug in rows.bugs}[name]
        stored = schedule.read(bug_facts(rows, bug)["counterexample"])
        trace, outcome = rerun(stored, find(stored.model), controls=fix_of(rows.model, bug))
        if not outcome.ok:
            sys.exit(f"{model}/{name} departs at step {outcome.departs}: {outcome.why}")
        (folder / model).mkdir(parents=True, exist_ok=True)
        if f"(traces/{model}/{name}.html)" in page:
            render(trace, folder / model / f"{name}.html")
        (folder / model / f"{name}.svg").write_bytes(thumbnail(trace).encode())
