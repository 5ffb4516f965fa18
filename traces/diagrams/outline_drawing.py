"""The outline in a diagram: its lines above the lanes, and a labelled band for each episode."""

from splitbrain.traces.diagrams import lettering
from splitbrain.traces.diagrams.canvas import Canvas
from splitbrain.traces.diagrams.layout import EPISODE_FONT, GUTTER, MARGIN, Layout
from splitbrain.traces.diagrams.picture import (
    GREY,
    INK,
    PALE,
    PALE_AMBER,
    Label,
    Line,
    Shape,
)
from splitbrain.traces.wording.story import Story
from splitbrain.traces.wording.summary import OutlineEntry, outline_entries

_SIZE = 10.0
_PADDING = 2.5


def draw_outline(canvas: Canvas, story: Story, y: float, width: float) -> None:
    """Draw the lines of the outline from `y` on. Those with marked steps are shaded."""
    y = canvas.paragraph("outline", "Outline", (MARGIN, y, width), 11, bold=True)
    entries = outline_entries(story)
    indent = max(lettering.width(_numbers(entry), _SIZE, bold=True) for entry in entries) + 14
    left = MARGIN + indent
    room = width - indent - 4
    for entry in entries:
        top = y + 2
        y = top + _PADDING
        canvas.paragraph("outline", _numbers(entry), (MARGIN + 4, y, indent - 8), _SIZE, bold=True)
        events, result = entry.parts(lambda text: lettering.width(text, _SIZE) <= room)
        y = canvas.paragraph("outline", events, (left, y, room), _SIZE)
        if result:
            box = (left + 10, y, room - 10)
            y = canvas.paragraph("outline", f"⇒ {result}", box, _SIZE)
        y += _PADDING
        fill = PALE_AMBER if entry.is_marked else PALE
        frame = (MARGIN + width / 2, (top + y) / 2, width, y - top)
        canvas.shapes.append(Shape("outline", "box", *frame, fill))


def _numbers(entry: OutlineEntry) -> str:
    return f"{entry.numbers} ↻" if entry.repeats else entry.numbers


def draw_bands(canvas: Canvas, story: Story, layout: Layout) -> None:
    """Draw a line across the page above each episode, and a box with its label beside its steps."""
    column = layout.episodes
    left = MARGIN + GUTTER + 2
    width = column.width - 6 * column.scale
    inset = 4 * column.scale
    for line in story.outline:
        first = layout.rows[line.steps[0]]
        top = first.top - 8
        bottom = layout.rows[-1].bottom + 4
        if line.steps.stop < story.rows:
            bottom = layout.rows[line.steps.stop].top - 10
        ends = ((MARGIN, top), (layout.width - MARGIN, top))
        canvas.lines.append(Line("episode", ends, GREY, 0.8 * column.scale))
        frame = (left + width / 2, (top + 2 + bottom) / 2, width, bottom - top - 2)
        canvas.shapes.append(Shape("episode", "box", *frame, PALE))
        for number, text in enumerate(column.lines[line.steps[0]]):
            y = first.top + number * column.line_height
            box = (left + inset, y, width - 2 * inset, column.line_height)
            size = EPISODE_FONT * column.scale
            canvas.labels.append(Label("episode", text, *box, size, INK, bold=True))
