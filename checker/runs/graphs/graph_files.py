"""A state graph as a file: data for other tools, or a picture while it is small."""

import json
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping
from html import escape
from typing import Any

import graphviz
import networkx as nx

from splitbrain.errors import UsageError
from splitbrain.runs.graphs.state_graph import Graph
from splitbrain.traces.characters import printable
from splitbrain.traces.diagrams.dot import image, quoted
from splitbrain.traces.diagrams.picture import AMBER, CODE, FAINT, INK, RED, SLATE, WHITE
from splitbrain.traces.partitions import label as cut_label
from splitbrain.traces.plain import NOTHING, short
from splitbrain.traces.trace import Envelope
from splitbrain.traces.wording.actions import envelope_text
from splitbrain.traces.wording.lines import broken
from splitbrain.traces.wording.scope import amount

Attributes = Mapping[str, Any]
#: The values in a state, by subject and field name.
Facts = Mapping[tuple[str, str], str]
#: The edge that first reaches each state. It is empty unless the drawing is compact.
Entries = Mapping[int, tuple[int, int, int]]

_LINE = ",\n"
_FONT = "Helvetica"
_LEADS = "#d5efe8"
_BREAK = '<BR ALIGN="LEFT"/>'
#: Characters in a line of a box.
_WIDEST = 64
_WIDEST_COMPACT = 30
#: Characters that are drawn of a value, and of a text that stays on one line. A tooltip has them all.
_LONGEST_VALUE = 1000
_LONGEST_LABEL = 200
#: In a larger graph a box shows only the step that first reaches it, and the changes of that step.
MOST_DETAILED = 30


def _json(graph: Graph, _: str) -> bytes:
    """Nodes and edges as networkx writes them, one a line; the values are plain data."""
    parts = []
    for name, value in nx.node_link_data(graph, edges="edges").items():
        # Without an indentation json is ten times faster.
        lines = isinstance(value, list)
        text = f"[{_LINE.join(map(json.dumps, value))}]" if lines else json.dumps(value)
        parts.append(f"{json.dumps(name)}: {text}")
    return f"{{{_LINE.join(parts)}}}\n".encode()


def _graphml(graph: Graph, _: str) -> bytes:
    """Write scalars as typed attributes, and collections, which GraphML lacks, as JSON text."""
    flat: Graph = nx.MultiDiGraph(**dict(_flat(graph.graph)))
    for node, attributes in graph.nodes(data=True):
        flat.add_node(node, **dict(_flat(attributes)))
    for before, after, attributes in graph.edges(data=True):
        flat.add_edge(before, after, **dict(_flat(attributes)))
    return ("\n".join(nx.generate_graphml(flat)) + "\n").encode()


def _flat(data: Attributes, prefix: str = "") -> Iterator[tuple[str, Any]]:
    """The scalars in nested records, by dotted path: `processes.n1.term`."""
    for key, value in data.items():
        name = printable(f"{prefix}{key}")
        if value is None or value == NOTHING:
            continue
        if isinstance(value, Mapping) and not any(key.startswith("#") for key in value):
            yield from _flat(value, f"{name}.")
        elif isinstance(value, bool | int):
            yield name, value
        else:
            yield name, printable(value if isinstance(value, str) else json.dumps(value))


def _dot(graph: Graph, _: str) -> bytes:
    return str(_drawing(graph).source).encode()


def _image(graph: Graph, ending: str) -> bytes:
    try:
        return image(_drawing(graph), ending, f"the {ending} diagram")
    except graphviz.ExecutableNotFound:
        raise UsageError(
            f"{ending} needs Graphviz, and its program `dot` is not on the PATH: install Graphviz, or"
            " write .dot"
        ) from None


def _drawing(graph: Graph) -> graphviz.Digraph:
    """The Graphviz graph."""
    # Boxes are wide, so stack the states of a level vertically if there are many.
    depths = Counter(graph.nodes[node]["depth"] for node in graph)
    direction = "LR" if max(depths.values()) > len(depths) else "TB"
    entries = _entries(graph) if _is_compact(graph) else {}
    drawing = graphviz.Digraph(
        "states",
        graph_attr={
            "label": _caption(graph),
            "labelloc": "t",
            "fontname": _FONT,
            "rankdir": "LR" if entries else direction,
            "nodesep": "0.08" if entries else "0.25",
        },
        node_attr={
            "shape": "box",
            "style": "filled",
            "margin": "0.15,0.055",
            "fontname": _FONT,
            "fontsize": "10",
        },
        edge_attr={"fontname": _FONT, "fontsize": "10"},
    )
    _add_boxes(drawing, graph, entries)
    _add_arrows(drawing, graph, entries)
    return drawing


def _add_boxes(drawing: graphviz.Digraph, graph: Graph, entries: Entries) -> None:
    """Draw the states, without the fields that are equal in all of them."""
    lanes = tuple(graph.graph["processes"])
    facts = {node: _facts(attributes, lanes) for node, attributes in graph.nodes(data=True)}
    varying = _varying(facts.values())
    for node, attributes in graph.nodes(data=True):
        shown = {name: fact for name, fact in facts[node].items() if name in varying}
        whole = "\n".join(f"{' '.join(name).strip()}: {fact}" for name, fact in facts[node].items())
        violates = bool(attributes["violates"])
        title = _title(node, attributes)
        if edge := entries.get(node):
            title = f"{node}. {graph.edges[edge]['label'].partition(' (')[0]}"
            before = facts[edge[0]]
            shown = {k: v for k, v in shown.items() if k[0] in lanes and before.get(k) != v}
        drawing.node(
            str(node),
            _box(title, attributes, shown, _WIDEST_COMPACT if entries else _WIDEST),
            tooltip=quoted(whole),
            color=RED if attributes["on_counterexample"] or violates else INK,
            fillcolor=_fill(attributes),
            fontcolor=WHITE if violates else "black",
            penwidth="3" if attributes["initial"] else "1",
            peripheries="2" if attributes["at_rest"] else "1",
        )


def _varying(states: Collection[Facts]) -> set[tuple[str, str]]:
    names = {name for facts in states for name in facts}
    return {name for name in names if len({facts.get(name) for facts in states}) > 1}


def _add_arrows(drawing: graphviz.Digraph, graph: Graph, entries: Entries) -> None:
    for source, target, key, attributes in graph.edges(keys=True, data=True):
        is_minor = bool(entries) and entries.get(target) != (source, target, key)
        broken = [f"violates {name}" for name in attributes["violates"]]
        label = printable("; ".join([attributes["label"], *broken]))
        if attributes["on_counterexample"] or broken:
            color = RED
        else:
            color = FAINT if is_minor else SLATE
        drawing.edge(
            str(source),
            str(target),
            # Pad the label, because Graphviz leaves no margin around it.
            f"  {quoted(_clipped(label))}  " if broken or not entries else "",
            tooltip=quoted(label),
            style="dashed" if is_minor else "solid",
            weight="1" if is_minor else "20",
            color=color,
            fontcolor=RED if broken else CODE,
            penwidth="2.5" if attributes["on_counterexample"] else "1",
        )


def _is_compact(graph: Graph) -> bool:
    """A merged state is not the result of one step, so its box always shows its fields."""
    return len(graph) > MOST_DETAILED and "merged_by" not in graph.graph


def _title(number: int, node: Attributes) -> str:
    if "states" not in node:
        return f"state {number}"
    title = amount(node["states"], "states")
    return f"{title}, {node['violating']:,} violating" if node["violating"] else title


def _fill(node: Attributes) -> str:
    if node["violates"]:
        return RED
    return {0: WHITE, 1: _LEADS}.get(len(node.get("leads", ())), AMBER)


def _entries(graph: Graph) -> Entries:
    """The edge that first reaches each state."""
    return {n: min(graph.in_edges(n, keys=True)) for n in graph if not graph.nodes[n]["initial"]}


def _caption(graph: Graph) -> str:
    """The legend for the marks in this graph."""
    nodes = [attributes for _, attributes in graph.nodes(data=True)]
    edges = [attributes for *_, attributes in graph.edges(data=True)]
    fills = {*map(_fill, nodes)}
    fields = ", ".join(graph.graph.get("merged_by", ()))
    marks = {
        f"merged by {fields}, so not every path is a run": bool(fields),
        "thick frame: initial": True,
        "double frame: quiescent": any(node["at_rest"] for node in nodes),
        "green: one leader": _LEADS in fills,
        "amber: several leaders": AMBER in fills,
        "red: a violation and a shortest path to it": any(
            each["violates"] for each in (*nodes, *edges)
        ),
        "frames and red: true of some state in the box": bool(fields),
        "...: successors omitted": not all(node["expanded"] for node in nodes),
        "symmetric states are merged": graph.graph["symmetry"],
        "a box shows the step of its solid arrow and the changed fields; dashed: other steps": (
            _is_compact(graph)
        ),
    }
    name = graph.graph["model"].rpartition("/")[2]
    title = f"{name}, {amount(graph.graph['scope']['nodes'], 'nodes')}"
    words = [title, *(mark for mark, seen in marks.items() if seen)]
    return quoted("\n".join(broken(printable("; ".join(words)), 110)))


def _facts(node: Attributes, lanes: tuple[str, ...]) -> Facts:
    """All values that can distinguish a state."""
    facts = {
        (lane, name): short(value)
        for lane, fields in node["processes"].items()
        for name, value in fields.items()
    }
    flying = (envelope_text(Envelope(**envelope)) for envelope in node.get("network", ()))
    facts["in flight", ""] = ", ".join(flying)
    facts["down", ""] = " ".join(node.get("down", ()))
    facts["paused", ""] = " ".join(node.get("paused", ()))
    if blocked := node.get("blocked"):
        facts["partition", ""] = cut_label(lanes, frozenset(blocked))
    for name, value in node["extra"].items():
        group, _, budget = name.rpartition(".")
        facts["left" if group == "budget" else name, budget if group else ""] = short(value)
    return {name: printable(fact) for name, fact in facts.items() if fact}


def _box(title: str, node: Attributes, facts: Facts, width: int) -> str:
    """The label of a state, with a line for each process or other subject."""
    marks = [f"violates {name}" for name in node["violates"]]
    leaders = {lane: _clipped(term) for lane, term in node.get("leads", {}).items()}
    marks += [f"{lane} leads{f' ({term})' if term else ''}" for lane, term in leaders.items()]
    if "states" in node and "leads" in node and not leaders:
        marks.append("no leader")
    lines: dict[str, list[str]] = {}
    for (about, name), fact in facts.items():
        lines.setdefault(about, []).append(f"{name} {_clipped(fact, _LONGEST_VALUE)}".strip())
    marks += [f"{about}: {', '.join(words)}" for about, words in lines.items()]
    if not node["expanded"]:
        marks.append("...")
    # A line has one style, because SVG viewers disagree on the space between two spans.
    texts = [f"<B>{_html(_clipped(printable(title)))}</B>"]
    for text in map(printable, marks):
        texts += map(_html, broken(text, max([width, *map(len, text.split())])))
    return f"<{''.join(f'{text}{_BREAK}' for text in texts)}>"


def _clipped(text: str, longest: int = _LONGEST_LABEL) -> str:
    return text if len(text) <= longest else f"{text[:longest]}..."


def _html(text: str) -> str:
    """A text in a label of HTML, where Graphviz still reads `\\N` as the name of the node."""
    return escape(text).replace("\\", r"\\")


#: The writer for each file extension.
WRITERS: dict[str, Callable[[Graph, str], bytes]] = {
    ".svg": _image,
    ".png": _image,
    ".pdf": _image,
    ".dot": _dot,
    ".gv": _dot,
    ".graphml": _graphml,
    ".json": _json,
}
