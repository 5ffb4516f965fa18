"""Verdicts over a grid of settings, as a matrix, CSV or an SVG heat map."""

import csv
import io
from collections.abc import Mapping, Sequence
from textwrap import wrap
from typing import Any
from xml.etree import ElementTree

from attrs import asdict, frozen

from splitbrain.traces.characters import printable

#: Background colours. Every cell also has its verdict as text.
_FILLS = {"holds": "#c7ecd0", "violated": "#ffc1bd", "invalid": "#e6e6e6"}
_OPEN = "#fff1b0"
_CHARACTER = 8
_PADDING = 12
_ROW = 30
_LINE = 18


@frozen
class GridPoint:
    """The result for one combination. It is `invalid` if the model rejects the combination."""

    values: Mapping[str, str]
    verdict: str
    property: str | None = None
    trace_length: int | None = None
    distinct: int | None = None
    reason: str = ""
    command: str | None = None
    scope: str = ""

    def label(self) -> str:
        """Return the text of its cell. An invalid point was not searched, so it has no result."""
        return "n/a (invalid)" if self.verdict == "invalid" else self.verdict


@frozen
class Grid:
    """A point for each combination of the axes' values, with the last axis varying fastest."""

    model: str
    axes: Mapping[str, Sequence[str]]
    points: Sequence[GridPoint]

    def matrix(self) -> list[list[str]]:
        """Return headings and rows. With several axes, the last one forms the columns."""
        *names, last = self.axes
        if not names:
            return [[last, "verdict"], *([p.values[last], p.label()] for p in self.points)]
        width = len(self.axes[last])
        rows = (self.points[start : start + width] for start in range(0, len(self.points), width))
        return [
            [*names, *(f"{last}={value}" for value in self.axes[last])],
            *([*(row[0].values[n] for n in names), *(p.label() for p in row)] for row in rows),
        ]

    def scope(self) -> str:
        """Describe the scope of the first point that was checked."""
        for point in self.points:
            if point.scope:
                values = " ".join(f"{name}={value}" for name, value in point.values.items())
                return f"scope at {values}: {point.scope}"
        return ""

    def data(self) -> dict[str, Any]:
        """Return the grid as plain data."""
        return asdict(self)

    def csv(self) -> str:
        """Return one line for each point."""
        stream = io.StringIO()
        writer = csv.writer(stream, lineterminator="\n")
        columns = ("verdict", "property", "trace_length", "distinct", "reason", "command", "scope")
        writer.writerow((*self.axes, *columns))
        for point in self.points:
            cells = (*point.values.values(), *(getattr(point, column) for column in columns))
            writer.writerow(map(_inert, cells))
        return stream.getvalue()

    def svg(self) -> str:
        """Return a heat map."""
        matrix = [[printable(cell) for cell in row] for row in self.matrix()]
        widths = [max(map(len, c)) * _CHARACTER + 2 * _PADDING for c in zip(*matrix, strict=True)]
        width = max(sum(widths), len(self.model) * _CHARACTER) + 2 * _PADDING
        caption = wrap(printable(self.scope()), max(width // _CHARACTER - 3, 50))
        width = max(width, max(map(len, caption), default=0) * _CHARACTER + 2 * _PADDING)
        bottom = (len(matrix) + 1) * _ROW
        height = bottom + len(caption) * _LINE + _PADDING
        root = _element(None, "svg", xmlns="http://www.w3.org/2000/svg", width=width, height=height)
        root.attrib |= {"font-family": "monospace", "font-size": "13"}
        _element(root, "rect", width=width, height=height, fill="white")
        _element(root, "text", printable(self.model), x=_PADDING, y=20, font_weight="bold")
        points = iter(self.points)
        labels = max(len(self.axes) - 1, 1)
        for number, row in enumerate(matrix):
            for column, text in enumerate(row):
                x = _PADDING + sum(widths[:column])
                y = (number + 1) * _ROW
                cell = _element(root, "g")
                if number and column >= labels:
                    point = next(points)
                    fill = _FILLS.get(point.verdict, _OPEN)
                    _element(cell, "title", printable(point.property or point.reason or text))
                    _element(
                        cell, "rect", x=x, y=y, width=widths[column] - 2, height=_ROW - 2, fill=fill
                    )
                _element(
                    cell, "text", text, x=x + widths[column] // 2, y=y + 19, text_anchor="middle"
                )
        for number, line in enumerate(caption, 1):
            _element(root, "text", line, x=_PADDING, y=bottom + number * _LINE)
        return ElementTree.tostring(root, encoding="unicode") + "\n"


def _inert(cell: object) -> object:
    """Keep a spreadsheet from evaluating text as a formula."""
    formula = isinstance(cell, str) and cell.startswith((*"=+-@",)) and not cell[1:].isdecimal()
    return f"'{cell}" if formula else cell


def _element(
    parent: ElementTree.Element | None, tag: str, text: str = "", **attributes: object
) -> ElementTree.Element:
    element = ElementTree.Element(tag, {k.replace("_", "-"): str(v) for k, v in attributes.items()})
    element.text = text
    if parent is not None:
        parent.append(element)
    return element
