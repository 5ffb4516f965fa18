"""The console that everything is printed on: terminals, pipes and text files alike."""

import io
import os
import re
from collections.abc import Iterator

from rich.console import Console, ConsoleOptions, ConsoleRenderable, RenderableType, RenderHook
from rich.segment import Segment

from splitbrain.traces.characters import printable

#: The width of output without a terminal, which is the same in every pipe and file.
WIDTH = 80


def open_console(*, stderr: bool = False, soft_wrap: bool = False) -> Console:
    """Open a console that prints neither control characters nor blanks at the end of a line.

    In a pipe or a file its width is that of COLUMNS, if the environment sets it, or else `WIDTH`.
    """
    console = Console(stderr=stderr, soft_wrap=soft_wrap, highlight=False, emoji=False)
    if not console.is_terminal and not os.environ.get("COLUMNS", "").isdigit():
        # Rich would take the width of the terminal that the command was started from.
        console.width = WIDTH
    # On Windows, Rich takes a pipe for an old console, with fewer characters and one column less.
    console.legacy_windows &= console.is_terminal
    console.push_render_hook(_Cleaning())
    return console


def plain_text(renderable: RenderableType) -> str:
    """Write what a console would print, without colours, for a file: the same on every machine."""
    file = io.StringIO()
    console = Console(
        file=file,
        width=WIDTH,
        highlight=False,
        emoji=False,
        color_system=None,
        force_terminal=False,
        force_jupyter=False,
        legacy_windows=False,
    )
    console.push_render_hook(_Cleaning())
    console.print(renderable)
    return file.getvalue()


class _Cleaning(RenderHook):
    """Cleans all that a console prints."""

    def process_renderables(self, renderables: list[ConsoleRenderable]) -> list[ConsoleRenderable]:
        return [_Cleaned(renderable) for renderable in renderables]


class _Cleaned:
    """A renderable's output without control characters and trailing blanks."""

    def __init__(self, renderable: RenderableType) -> None:
        self._renderable = renderable

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> Iterator[Segment]:
        blanks: list[Segment] = []
        for segment in console.render(self._renderable, options):
            if segment.control:
                yield segment
                continue
            for part in re.split("(\n)", segment.text):
                if part == "\n":
                    blanks.clear()
                    yield Segment.line()
                    continue
                text = part.rstrip(" ")
                if text:
                    yield from blanks
                    blanks.clear()
                    yield Segment(printable(text), segment.style)
                if len(text) < len(part):
                    blanks.append(Segment(part[len(text) :], segment.style))
        yield from blanks
