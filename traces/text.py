"""A trace as text, for the terminal and for files, readable at any width.

Where there is room, the steps are a table with a column per process (`splitbrain.traces.table`).
Where there is not, they stand one below the other (`splitbrain.traces.steps`).
"""

from collections.abc import Iterator

from rich.console import Console, ConsoleOptions, Group, RenderableType, RenderResult
from rich.text import Text

from splitbrain.traces.console import plain_text
from splitbrain.traces.naming import with_roles
from splitbrain.traces.plain import MODEL_ERROR
from splitbrain.traces.steps import steps_list
from splitbrain.traces.story import Story, story
from splitbrain.traces.table import steps_table
from splitbrain.traces.trace import Trace

#: A column that is narrower than this breaks most of its lines.
_LEAST_COLUMN = 30
#: What the columns with the step and its action take.
_ACTION = 30


class Steps:
    """The steps of a trace and how they end, to be printed by rich."""

    def __init__(self, trace: Trace) -> None:
        self._trace = with_roles(trace)

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        told, width = story(self._trace), options.max_width
        if width - _ACTION >= _LEAST_COLUMN * len(told.lanes):
            yield steps_table(told, self._trace)
        else:
            yield steps_list(told, self._trace, width)
        yield Text()
        yield from _end(told)


def whole_trace(trace: Trace) -> RenderableType:
    """Everything that a trace tells, its model and settings first, to be printed by rich."""
    told = story(trace)
    head = [Text(told.title, style="bold"), *(Text(line, style="dim") for line in told.settings)]
    if told.property:
        sentence = f": {told.sentence}" if told.sentence else ""
        head.append(Text.assemble((told.property, "bold"), sentence))
    return Group(*head, Text(), Steps(trace))


def trace_text(trace: Trace) -> str:
    """Everything that a trace tells, as plain text."""
    return plain_text(whole_trace(trace))


def _end(told: Story) -> Iterator[Text]:
    """Why the last state decides the property, and since when it is as it is."""
    last = told.rows - 1
    if told.trap is not None:
        yield Text.assemble((f"{told.property} ", "bold red"), (f"is {told.ending()}", "red"))
        if told.reason:
            yield Text(f"after step {last}: {told.reason}", style="red")
    elif told.ends == "reached":
        yield Text(f"{told.property} is reached after step {last}", style="bold")
    elif told.ends == "violated":
        failed = told.property == MODEL_ERROR
        what = "the model fails" if failed else f"{told.property} is violated"
        why = f": {told.reason}" if told.reason else ""
        yield Text.assemble((f"{what} after step {last}", "bold red"), (why, "red"))
    lasting = [
        *(
            (band.first, f"{band.lane} leads", band.label)
            for band in told.bands
            if band.last == last
        ),
        *((span.first, f"{span.lane} is down", "") for span in told.down if span.last == last),
        *((span.first, f"{span.lane} is paused", "") for span in told.paused if span.last == last),
        *((cut.first, f"partition {cut.label}", "") for cut in told.partitions if cut.last == last),
    ]
    if lasting:
        words = (
            f"{what}{f' ({label})' if label else ''}"
            f" {f'since step {first}' if first else 'from the start'}"
            for first, what, label in sorted(lasting)
        )
        yield Text(f"at the end: {'; '.join(words)}")
