"""A trace as one self-contained HTML page that steps through the space-time diagram."""

from functools import cache
from typing import TYPE_CHECKING, Any

from splitbrain.traces.changes import value_text
from splitbrain.traces.characters import printable
from splitbrain.traces.drawing import draw
from splitbrain.traces.naming import with_roles
from splitbrain.traces.partitions import label
from splitbrain.traces.picture import Picture
from splitbrain.traces.story import Story, action_text, envelope_text, story
from splitbrain.traces.svg import to_svg
from splitbrain.traces.trace import Trace

if TYPE_CHECKING:
    from jinja2 import Template


def to_html(trace: Trace) -> str:
    """The source of the page. The address fragment `#step-N` selects a step."""
    from markupsafe import Markup

    trace = with_roles(trace)
    content, picture = story(trace), draw(trace)
    return _template().render(
        story=content,
        picture=picture,
        # The XML writer has escaped all text.
        svg=Markup(to_svg(picture)),
        steps=[_step(trace, content, picture, row) for row in range(content.rows)],
    )


@cache
def _template() -> "Template":
    from jinja2 import Environment, PackageLoader, StrictUndefined

    environment = Environment(
        loader=PackageLoader("splitbrain.traces"),
        autoescape=True,
        undefined=StrictUndefined,
        finalize=lambda value: printable(value) if type(value) is str else value,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    return environment.get_template("trace.html")


def _step(trace: Trace, content: Story, picture: Picture, row: int) -> dict[str, Any]:
    action, state = trace.steps[row].action, trace.steps[row].state
    return {
        "title": action_text(action, content.lanes, state.blocked) if action else "initial state",
        "x": next((x for lane, x in picture.columns if action and lane == action.process), 0),
        "note": action.note if action and action.process else "",
        "partition": label(content.lanes, frozenset(state.blocked)) if state.blocked else "",
        "processes": [_process(trace, lane, row) for lane in content.lanes],
        "messages": [envelope_text(envelope) for envelope in state.network],
    }


def _process(trace: Trace, lane: str, row: int) -> dict[str, Any]:
    state = trace.steps[row].state
    before = trace.steps[max(row - 1, 0)].state.processes[lane]
    flags = {"leads": state.leads, "down": state.down, "paused": state.paused}
    return {
        "name": lane,
        "flags": [flag for flag, lanes in flags.items() if lane in lanes],
        "fields": [
            (name, value_text(before.get(name, value)), value_text(value))
            for name, value in state.processes[lane].items()
        ],
    }
