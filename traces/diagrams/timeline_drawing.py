"""The diagram of a timeline: a time ruler, a narrow lane for each process, and one row of text."""

from collections.abc import Callable, Iterator
from itertools import groupby

from splitbrain.traces.characters import printable
from splitbrain.traces.diagrams import lettering
from splitbrain.traces.diagrams.canvas import Canvas
from splitbrain.traces.diagrams.captions import head
from splitbrain.traces.diagrams.layout import MARGIN
from splitbrain.traces.diagrams.picture import (
    BLUE,
    FAINT,
    GREY,
    INK,
    PALE_AMBER,
    PALE_GREEN,
    RED,
    SLATE,
    Dash,
    Line,
    Picture,
    Shape,
)
from splitbrain.traces.timeline import Entry, Timeline
from splitbrain.traces.wording.story import Story

_SIZE = 10.0
_SMALL = 8.5
_LANE_WIDTH = 30.0
_TEXT_WIDTH = 340.0
_SOURCE_WIDTH = 170.0
_PADDING = 4.0
#: The distance of a row's mark from its top.
_MARK_OFFSET = 11.0
_BAND_WIDTH = 16.0
_OVERLAP_COLOR = "#f09aa0"


def draw_timeline(story: Story, timeline: Timeline) -> Picture:
    """The picture of a trace that has a timeline."""
    return _Artist(story, timeline).picture()


class _Artist:
    def __init__(self, story: Story, timeline: Timeline) -> None:
        self._story = story
        self._entries = timeline.entries
        self._canvas = Canvas()
        time_width = max(lettering.width(each.time, _SIZE, bold=True) for each in self._entries)
        name_width = max(lettering.width(each.lane, _SIZE, bold=True) for each in self._entries)
        self._ruler_x = MARGIN + max(time_width, 30) + 10
        self._lane_x = {
            lane: self._ruler_x + _LANE_WIDTH * number
            for number, lane in enumerate(timeline.lanes, 1)
        }
        self._name_x = self._ruler_x + _LANE_WIDTH * (len(timeline.lanes) + 1)
        self._text_x = self._name_x + name_width + 8
        self._source_x = self._text_x + _TEXT_WIDTH + 10
        self._width = self._source_x + _SOURCE_WIDTH + MARGIN
        #: The top of each row, and then the bottom of the last.
        self._edges: list[float] = []

    def picture(self) -> Picture:
        canvas = self._canvas
        canvas.labels += head(self._story, self._width).labels
        top = max(label.y + label.height for label in canvas.labels) + 14
        canvas.paragraph("lane", "time", (MARGIN, top, 40), _SIZE, SLATE)
        for lane, x in self._lane_x.items():
            canvas.paragraph("lane", lane, (x - 7, top, _LANE_WIDTH), _SIZE, bold=True)
        self._edges.append(top + 18)
        for time, entries in groupby(self._entries, lambda entry: entry.time):
            self._tick(time, self._edges[-1])
            for entry in entries:
                self._edges.append(self._row(entry, self._edges[-1]))
        self._vertical("ruler", self._ruler_x, self._edges[0], self._edges[-1], INK)
        for lane in self._lane_x:
            self._lane(lane)
        bottom = self._legend(self._edges[-1] + 22)
        return Picture(
            width=self._width,
            height=bottom + MARGIN,
            lines=tuple(canvas.lines),
            shapes=tuple(canvas.shapes),
            labels=tuple(canvas.labels),
            title=printable(self._story.title),
            rows=((top, self._edges[0]), *map(self._extent, range(1, self._story.rows))),
            columns=tuple(self._lane_x.items()),
        )

    def _extent(self, step: int) -> tuple[float, float]:
        """The top and bottom of a step's rows. A step without entries is a thin strip."""
        first = len([entry for entry in self._entries if entry.step < step])
        end = len([entry for entry in self._entries if entry.step <= step])
        return self._edges[first], max(self._edges[end], self._edges[first] + 2)

    def _tick(self, time: str, y: float) -> None:
        ends = ((MARGIN, y), (self._width - MARGIN, y))
        self._canvas.lines.append(Line("tick", ends, FAINT, 0.7))
        box = (MARGIN, y + _PADDING, self._ruler_x - MARGIN)
        self._canvas.paragraph("time", time, box, _SIZE, bold=True)

    def _row(self, entry: Entry, top: float) -> float:
        """Write an entry, and return its lower edge."""
        write = self._canvas.paragraph
        y = top + _PADDING
        write("name", entry.lane, (self._name_x, y, self._text_x - self._name_x), _SIZE, bold=True)
        source_y = write(
            "source", entry.source, (self._source_x, y + 1, _SOURCE_WIDTH), _SMALL, SLATE
        )
        color = BLUE if entry.source else INK
        y = write("event", entry.text, (self._text_x, y, _TEXT_WIDTH), _SIZE, color)
        y = write("repetition", entry.repetition, (self._text_x, y, _TEXT_WIDTH), _SMALL, SLATE)
        y = write("fault", entry.fault, (self._text_x, y, _TEXT_WIDTH), _SIZE, RED, bold=True)
        bottom = max(y, source_y) + _PADDING
        if entry.fault:
            left = self._name_x - _PADDING
            right = self._width - MARGIN
            frame = ((left + right) / 2, (top + bottom) / 2, right - left, bottom - top - 2)
            self._canvas.shapes.append(Shape("fault", "box", *frame, PALE_AMBER))
        return bottom

    def _lane(self, lane: str) -> None:
        x = self._lane_x[lane]
        for span in self._spans(lambda entry: lane in entry.holders):
            self._vertical("holding", x, *span, PALE_GREEN, _BAND_WIDTH)
        for span in self._spans(lambda entry: lane in entry.holders and len(entry.holders) > 1):
            self._vertical("overlap", x, *span, _OVERLAP_COLOR, _BAND_WIDTH)
        for span in self._spans(lambda entry: lane in entry.running):
            self._vertical("lifeline", x, *span, GREY)
        for span in self._spans(lambda entry: lane in entry.paused):
            self._vertical("paused", x, *span, INK, 2.5, "dotted")
        for entry, top in zip(self._entries, self._edges, strict=False):
            if entry.lane == lane and entry.fault:
                self._canvas.cross(x, top + _MARK_OFFSET, role="fault")
            elif entry.lane == lane and entry.source:
                self._canvas.mark("dot", x, top + _MARK_OFFSET)

    def _spans(self, condition: Callable[[Entry], bool]) -> Iterator[tuple[float, float]]:
        """The top and bottom of each series of entries after which a condition is true."""
        first = 0
        for is_true, entries in groupby(self._entries, condition):
            end = first + len(list(entries))
            if is_true:
                bottom = min(self._edges[end] + _MARK_OFFSET, self._edges[-1])
                yield self._edges[first] + _MARK_OFFSET, bottom
            first = end

    def _vertical(
        self,
        role: str,
        x: float,
        top: float,
        bottom: float,
        color: str,
        width: float = 1.2,
        dash: Dash = "solid",
    ) -> None:
        self._canvas.lines.append(Line(role, ((x, top), (x, bottom)), color, width, dash))

    def _legend(self, y: float) -> float:
        span = (y - 7, y + 7)
        samples: dict[str, Callable[[float], None]] = {
            "call": lambda x: self._canvas.mark("dot", x, y),
            "fault": lambda x: self._canvas.cross(x, y, role="legend"),
            "paused": lambda x: self._vertical("legend", x, *span, INK, 2.5, "dotted"),
            "holds the lock": lambda x: self._vertical("legend", x, *span, PALE_GREEN, 14),
            "several holders": lambda x: self._vertical("legend", x, *span, _OVERLAP_COLOR, 14),
        }
        x = MARGIN + 7
        for text, draw_sample in samples.items():
            draw_sample(x)
            width = lettering.width(text, _SMALL) + 1
            self._canvas.paragraph("legend", text, (x + 12, y - 6, width), _SMALL, SLATE)
            x += width + 38
        return y + 7
