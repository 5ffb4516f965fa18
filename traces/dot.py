"""A run as a Graphviz graph: its nodes are the events, and its paths are the happens-before order.

No node or edge exists only for the layout, so other tools can read the graph as it is.
"""

from collections.abc import Iterable

import graphviz

from splitbrain.traces import summary
from splitbrain.traces.characters import printable
from splitbrain.traces.comparison_text import heading
from splitbrain.traces.events import Edge, Event, event_graph
from splitbrain.traces.lines import broken
from splitbrain.traces.naming import with_roles
from splitbrain.traces.picture import BLUE, GREEN, GREY, PALE, PALE_AMBER, PURPLE, SLATE, WHITE
from splitbrain.traces.story import Story, story
from splitbrain.traces.trace import Trace

_FONT = "Helvetica"
#: Characters in a line.
_EVENT_WIDTH = 40
_CAPTION_WIDTH = 100
_EDGE_STYLES = {
    "process": {"color": GREY},
    "message": {"color": BLUE},
    "read": {"color": PURPLE, "style": "dashed"},
}
_EDGE_LEGEND = {
    "process": "grey arrow: order in a process",
    "message": "blue arrow: message",
    "read": "dashed arrow: state that a step reads",
}


def to_dot(trace: Trace) -> str:
    """The source of the graph."""
    content = story(trace)
    events, edges = event_graph(with_roles(trace), content)
    graph = graphviz.Digraph(
        "trace",
        graph_attr={
            "label": _label(_caption(content, edges, trace), _CAPTION_WIDTH),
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
    return str(graphviz.escape(text.replace("&", "&amp;")))


def _event_attributes(event: Event) -> dict[str, str]:
    process = _value(event.lanes[0] if event.lanes else "")
    background = WHITE if event.number else PALE
    return {
        "label": _label(event.lines, _EVENT_WIDTH),
        "kind": _value(event.kind),
        "process": process,
        "group": process,
        "fillcolor": PALE_AMBER if event.is_decisive else background,
        "color": GREEN if event.leads else SLATE,
        "penwidth": "3" if event.leads else "1",
    }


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


def _caption(content: Story, edges: Iterable[Edge], trace: Trace) -> list[str]:
    lines = []
    if claim := summary.headline(content):
        lines += [claim, summary.expectation(content), *summary.outcome(content)]
    lines += map(summary.operation_text, content.operations)
    lines += summary.final_table_lines(content)
    marks = [*dict.fromkeys(_EDGE_LEGEND[edge.kind] for edge in edges)]
    if trace.timeline:
        marks += ["green frame: holds the lock", "shaded: fault"]
    else:
        marks += ["green frame: leads", "shaded: decisive step"]
    return [
        *lines,
        content.title,
        *content.settings,
        *heading(trace.explanation.comparison),
        "; ".join(marks),
    ]


def _label(paragraphs: Iterable[str], width: int) -> str:
    lines = (line for text in paragraphs for line in broken(printable(text), width, rest="  "))
    return "".join(f"{quoted(line)}\\l" for line in lines)


def _value(text: str) -> str:
    """A text in an attribute that is not drawn, which must not be taken for HTML."""
    value: str = graphviz.escape(printable(text))
    return value
