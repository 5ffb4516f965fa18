"""A run as a Graphviz graph: its nodes are the events, and its paths are the happens-before order.

No node or edge exists only for the layout, so other tools can read the graph as it is.
"""

from collections.abc import Iterable

import graphviz

from splitbrain.traces.characters import printable
from splitbrain.traces.diagrams.picture import (
    BLUE,
    GREEN,
    GREY,
    MAGENTA,
    PALE,
    PALE_AMBER,
    PALE_MAGENTA,
    PALE_RED,
    PURPLE,
    RED,
    SLATE,
    WHITE,
)
from splitbrain.traces.errors import TraceError
from splitbrain.traces.naming import with_roles
from splitbrain.traces.trace import Trace
from splitbrain.traces.wording import summary
from splitbrain.traces.wording.comparison_text import condition, heading
from splitbrain.traces.wording.events import Edge, LaneEvent, event_graph
from splitbrain.traces.wording.lines import broken
from splitbrain.traces.wording.story import Story, story

_FONT = "Helvetica"
#: Characters in a line.
_EVENT_WIDTH = 40
_HEADER_WIDTH = 90
#: Graphviz 2.43 reads at most 16,384 bytes of a string in one piece, and a character has up to four.
_LONGEST_PIECE = 4000
_EDGE_STYLES = {
    "process": {"color": GREY},
    "message": {"color": BLUE},
    "read": {"color": PURPLE, "style": "dashed"},
}


def to_dot(trace: Trace) -> str:
    """The source of the graph."""
    content = story(trace)
    events, edges = event_graph(with_roles(trace), content)
    graph = graphviz.Digraph(
        "trace",
        graph_attr={
            "label": _label(_header(content, events, trace), _HEADER_WIDTH),
            "comment": _value("; ".join(_details(content))),
            "labelloc": "t",
            "labeljust": "l",
            "fontname": _FONT,
            "fontsize": "11",
            "ranksep": "0.2",
        },
        node_attr={"shape": "box", "style": "rounded,filled", "fontname": _FONT, "fontsize": "10"},
        edge_attr={"arrowsize": "0.6"},
    )
    # The starts come first. A lane's own name could be taken for a port or a keyword.
    names = {
        event: f"e{event.number}" if event.number else f"start{index}"
        for index, event in enumerate(events, 1)
    }
    for event, name in names.items():
        graph.node(name, **_event_attributes(event))
    for edge in edges:
        graph.edge(names[edge.before], names[edge.after], **_edge_attributes(edge))
    return str(graph.source)


def quoted(text: str) -> str:
    """A text that Graphviz draws as it stands: it reads escapes, and entities as HTML has them."""
    return _escaped(text.replace("&", "&amp;"))


def image(graph: graphviz.Digraph, ending: str, name: object) -> bytes:
    """Let Graphviz draw a graph. Raises TraceError with this name, or ExecutableNotFound."""
    try:
        drawn: bytes = graph.pipe(format=ending.lower().removeprefix("."), quiet=True)
    except graphviz.CalledProcessError as error:
        message = (error.stderr or b"").decode(errors="replace").strip()
        raise TraceError(
            f"{name}: Graphviz failed with status {error.returncode}: {message}"
        ) from error
    except OSError as error:
        # It ended before it had read what was piped to it.
        raise TraceError(f"{name}: Graphviz failed: {error}") from error
    return drawn


def _escaped(text: str) -> str:
    """A string that is not taken for HTML. A long one continues on further lines of the source."""
    pieces = (text[at : at + _LONGEST_PIECE] for at in range(0, len(text), _LONGEST_PIECE))
    escaped: str = graphviz.nohtml("\\\n".join(map(graphviz.escape, pieces)))
    return escaped


def _event_attributes(event: LaneEvent) -> dict[str, str]:
    process = _value(event.lanes[0] if event.lanes else "")
    frame = _frame(event)
    return {
        "label": _label(event.lines, _EVENT_WIDTH),
        "kind": _value(event.kind),
        "process": process,
        "group": process,
        "fillcolor": _background(event),
        "color": frame,
        "penwidth": "1" if frame == SLATE else "3",
    }


def _background(event: LaneEvent) -> str:
    if event.differs:
        return PALE_MAGENTA
    if event.is_violation:
        return PALE_RED
    if event.is_decisive:
        return PALE_AMBER
    return WHITE if event.number else PALE


def _frame(event: LaneEvent) -> str:
    if event.is_violation:
        return RED
    if event.differs:
        return MAGENTA
    return GREEN if event.leads else SLATE


def _edge_attributes(edge: Edge) -> dict[str, str]:
    is_lifeline = (
        edge.kind == "process" and edge.before.lanes[0] == edge.after.lanes[0] == edge.subject
    )
    return {
        "kind": edge.kind,
        "message" if edge.kind == "message" else "process": _value(edge.subject),
        # Each step gets a rank of its own, so time runs downwards.
        "minlen": str(edge.after.number - edge.before.number),
        "weight": "10" if is_lifeline else "1",
        "penwidth": "2.5" if is_lifeline else "1",
        **_EDGE_STYLES[edge.kind],
    }


def _header(content: Story, events: Iterable[LaneEvent], trace: Trace) -> list[str]:
    lines = summary.titles(content)
    if summary.headline(content):
        lines += summary.outcome(content)[: 2 if content.trap else 1]
    meanings = {
        RED: "red: violation",
        PALE_MAGENTA: f"pink: differs {condition(trace.explanation.comparison)}",
        PALE_AMBER: "amber: fault" if trace.timeline else "amber: write, fault or delay",
        GREEN: "green: holds the lock" if trace.timeline else "green: leads",
    }
    used = {color for event in events for color in (_frame(event), _background(event))}
    return [*lines, "; ".join(meaning for color, meaning in meanings.items() if color in used)]


def _details(content: Story) -> list[str]:
    """The rest of a diagram's captions, for a reader of the file."""
    lines = [content.title, *content.settings, *heading(content.explanation.comparison)]
    if summary.headline(content):
        lines += [summary.expectation(content), *summary.outcome(content)]
    lines += map(summary.operation_text, content.operations)
    return [*lines, *summary.final_table_lines(content)]


def _label(paragraphs: Iterable[str], width: int) -> str:
    lines = (line for text in paragraphs for line in broken(printable(text), width, rest="  "))
    return "".join(f"{quoted(line)}\\l" for line in lines)


def _value(text: str) -> str:
    """A text in an attribute that is not drawn."""
    return _escaped(printable(text))
