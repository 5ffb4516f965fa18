"""The legend of a diagram: the marks that it uses, each with its meaning."""

from collections.abc import Iterator

from attrs import evolve

from splitbrain.traces import lettering
from splitbrain.traces.canvas import Canvas
from splitbrain.traces.layout import MARGIN
from splitbrain.traces.picture import (
    AMBER,
    BLUE,
    GREY,
    INK,
    MAGENTA,
    PALE_AMBER,
    PALE_GREEN,
    PALE_MAGENTA,
    PURPLE,
    RED,
    SLATE,
    WHITE,
    Line,
    Shape,
)
from splitbrain.traces.story import Story

_SAMPLE = 24.0
_SIZE = 8.5
_ROW = 17.0
_MEANINGS = {
    "dot": "event, with its reason (brown) and changes (old → new)",
    "arrow": "message (→ sent to, ← received from)",
    "in flight": "message still in flight",
    "lost": "message lost",
    "copy": "message duplicated",
    "read": "direct access to another node (hollow: read; filled: write)",
    "band": "considers itself leader",
    "crash": "crash or stop; dotted while down",
    "restart": "restart",
    "pause": "pause; dashed while paused",
    "resume": "resume",
    "wall": "partition (dashed: one direction)",
    "link": "cut link (dashed: only from the filled end)",
    "bar": "duration of a cut link",
    "trap": "start of the cycle or of the unrecoverable part",
    "loop": "steps that repeat forever",
    "operation": "client operation, from call to return (dotted: outcome unknown)",
    "decisive": "decisive step",
    "fixed": "what the fix does instead",
    "folded": "folded steps (replay --all-fields draws their details)",
    "ring": "node that the violation names",
}
#: The samples, without their positions.
_LINES = {
    line.role: line
    for line in (
        Line("arrow", (), BLUE, 1.3, head=True),
        Line("in flight", (), BLUE, 1.3, "dotted", head=True),
        Line("lost", (), BLUE, 1.3),
        Line("copy", (), BLUE, 1.3),
        Line("read", (), INK, 1.1, "dotted", head=True),
        Line("band", (), PALE_GREEN, 10),
        Line("crash", (), INK, 1.8, "dotted"),
        Line("pause", (), INK, 1.8, "dashed"),
        Line("wall", (), RED, 4.5),
        Line("link", (), RED, 1.8),
        Line("bar", (), RED, 3),
        Line("trap", (), RED, 1.2, "dashed"),
        Line("loop", (), INK, 1.6, head=True),
        Line("operation", (), PURPLE, 3),
        Line("decisive", (), PALE_AMBER, 13),
    )
}
_SHAPES = {
    shape.role: shape
    for shape in (
        Shape("copy", "ellipse", 12, 0, 8, 8, WHITE, BLUE, 1.6),
        Shape("read", "ellipse", 2, 0, 6, 6, WHITE, INK),
        Shape("link", "box", 2, 0, 7, 7, RED, RED),
        Shape("decisive", "box", 6, 0, 11, 11, AMBER),
        Shape("fixed", "box", 12, 0, 22, 11, PALE_MAGENTA, MAGENTA, 0.8),
        Shape("folded", "box", 18, 0, 4, 14, GREY),
        Shape("ring", "ellipse", 17, 0, 12, 12, "", RED, 2),
    )
}


def used_marks(story: Story) -> list[str]:
    """The marks in the whole diagram, in the order of the legend."""
    used = set(_marks(story))
    return [mark for mark in _MEANINGS if mark in used]


def _marks(story: Story) -> Iterator[str | None]:
    yield from (cell.mark for cell in story.cells)
    for flight in story.flights:
        yield {"delivered": "arrow", "discarded": "lost"}.get(flight.fate, flight.fate)
        yield "copy" if flight.copied else None
    trap = story.trap
    present = {
        "read": story.reads,
        "band": story.bands,
        "wall": any(partition.walls for partition in story.partitions),
        "link": story.links,
        "bar": story.links,
        "trap": trap and (story.repeated() if trap.fair else trap.first + 1 < story.rows),
        "loop": story.repeated(),
        "operation": story.operations,
        "decisive": story.deciding(),
        "fixed": story.explanation.differences,
        "folded": story.folded_rows,
        "ring": story.culprits,
    }
    yield from (mark for mark, parts in present.items() if parts)


def draw_legend(canvas: Canvas, story: Story, y: float, width: float) -> float:
    """Draw the legend from `y` on, and return its lower edge."""
    samples = Canvas()
    x = MARGIN
    for mark in used_marks(story):
        size = lettering.width(_MEANINGS[mark], _SIZE) + 1
        if x + _SAMPLE + 5 + size > MARGIN + width:
            x = MARGIN
            y += _ROW
        _sample(samples, mark, x, y + 6)
        canvas.paragraph("legend", _MEANINGS[mark], (x + _SAMPLE + 5, y, size), _SIZE, SLATE)
        x += _SAMPLE + size + 16
    canvas.lines += [evolve(line, role="legend") for line in samples.lines]
    canvas.shapes += [evolve(shape, role="legend") for shape in samples.shapes]
    return y + _ROW


def _sample(canvas: Canvas, mark: str, x: float, y: float) -> None:
    right = x + _SAMPLE
    if mark in _LINES:
        upright = mark in ("band", "wall", "bar", "operation")
        points = ((right - 6, y - 7), (right - 6, y + 7)) if upright else ((x, y), (right, y))
        canvas.lines.append(evolve(_LINES[mark], points=points))
    if mark in _SHAPES:
        canvas.shapes.append(evolve(_SHAPES[mark], x=x + _SHAPES[mark].x, y=y))
    if mark in ("lost", "link"):
        canvas.cross(right - 5, y)
    canvas.mark(mark, x + 5 if mark in _LINES else right - 6, y)
