"""Collects the parts of a picture, and draws the marks that a diagram and its legend share."""

from attrs import define, evolve, field

from splitbrain.traces.diagrams import lettering
from splitbrain.traces.diagrams.picture import AMBER, INK, RED, WHITE, Label, Line, Shape

_CROSS = 4.5
#: The height of a line of text, as a multiple of the font size.
LEADING = 1.35


@define
class Canvas:
    """A picture under construction."""

    lines: list[Line] = field(factory=list, init=False)
    shapes: list[Shape] = field(factory=list, init=False)
    labels: list[Label] = field(factory=list, init=False)

    def add_enlarged(self, other: Canvas, factor: float) -> None:
        """Draw another canvas at a multiple of its size."""
        for line in other.lines:
            points = tuple((x * factor, y * factor) for x, y in line.points)
            self.lines.append(evolve(line, points=points, width=line.width * factor))
        for shape in other.shapes:
            self.shapes.append(
                evolve(_enlarged(shape, factor), stroke_width=shape.stroke_width * factor)
            )
        for label in other.labels:
            self.labels.append(evolve(_enlarged(label, factor), size=label.size * factor))

    def cross(self, x: float, y: float, color: str = RED, role: str = "lost") -> None:
        """Draw a cross around a point."""
        for sign in (1, -1):
            ends = ((x - _CROSS, y - _CROSS * sign), (x + _CROSS, y + _CROSS * sign))
            self.lines.append(Line(role, ends, color, 2.6))

    def mark(self, mark: str | None, x: float, y: float) -> None:
        """Draw the mark of an event on a lifeline."""
        if mark == "dot":
            self.shapes.append(Shape("dot", "ellipse", x, y, 10, 10, INK, WHITE))
        elif mark == "crash":
            self.cross(x, y, INK, "crash")
        elif mark == "restart":
            self.shapes.append(Shape("restart", "ellipse", x, y, 10, 10, WHITE, INK, 2.0))
        elif mark == "resume":
            self.shapes.append(Shape("resume", "box", x, y, 9, 9, WHITE, INK, 2.0))
        elif mark == "pause":
            self.shapes.append(Shape("pause", "box", x, y, 12, 12, WHITE))
            for side in (-3, 3):
                self.shapes.append(Shape("pause", "box", x + side, y, 3, 11, INK))

    def badge(self, role: str, step: int, x: float, y: float) -> None:
        """Draw the number of a decisive step around a point."""
        width = max(16.0, lettering.width(str(step), 9, bold=True) + 4)
        self.shapes.append(Shape("decisive", "box", x, y, width, 14, AMBER))
        box = (x - width / 2, y - 7, width, 14)
        self.labels.append(Label(role, str(step), *box, 9, INK, bold=True, centred=True))

    def paragraph(
        self,
        role: str,
        text: str,
        box: tuple[float, float, float],
        size: float,
        color: str = INK,
        bold: bool = False,
    ) -> float:
        """Write wrapped text, and return its lower edge.

        Args:
            box: Left, top and width.
        """
        x, y, width = box
        for line in lettering.wrapped(text, width, size, bold=bold):
            self.labels.append(Label(role, line, x, y, width, size * LEADING, size, color, bold))
            y += size * LEADING
        return y


def _enlarged[Box: (Shape, Label)](box: Box, factor: float) -> Box:
    return evolve(
        box,
        x=box.x * factor,
        y=box.y * factor,
        width=box.width * factor,
        height=box.height * factor,
    )
