"""The quotient of a state graph: one node for all states that agree on some fields."""

import json
from collections.abc import Mapping, Sequence
from typing import Any

import networkx as nx

from splitbrain.errors import UsageError, did_you_mean
from splitbrain.runs.graphs.state_graph import Graph

Attributes = Mapping[str, Any]

#: The parts of a state that every model has.
_COMMON = ("leads", "down", "paused", "blocked", "network")


def merged_graph(graph: Graph, fields: Sequence[str]) -> Graph:
    """Merge the states that agree on the fields, such as `term`, `n1.term` or `leads`.

    A node has those fields, every mark of its states, and the counts `states` and `violating`. An edge
    stands for all `transitions` between two nodes. A transition within a node is kept only if it
    violates a property. Raises UsageError for an unknown field.
    """
    _check_fields(graph, fields)
    groups: dict[str, list[int]] = {}
    for node, state in graph.nodes(data=True):
        key = json.dumps(_projection(state, fields), sort_keys=True)
        groups.setdefault(key, []).append(node)
    merged: Graph = nx.MultiDiGraph(**graph.graph, merged_by=list(fields))
    numbers: dict[int, int] = {}
    for number, nodes in enumerate(groups.values()):
        numbers |= dict.fromkeys(nodes, number)
        merged.add_node(number, **_node([graph.nodes[node] for node in nodes], fields))
    bundles: dict[tuple[int, int], list[Attributes]] = {}
    for source, target, action in graph.edges(data=True):
        if numbers[source] != numbers[target] or action["violates"]:
            bundles.setdefault((numbers[source], numbers[target]), []).append(action)
    for (source, target), actions in bundles.items():
        label = ", ".join(dict.fromkeys(action["name"] for action in actions))
        merged.add_edge(source, target, label=label, transitions=len(actions), **_marks(actions))
    return merged


def _check_fields(graph: Graph, fields: Sequence[str]) -> None:
    names = {*_COMMON}
    qualified: set[str] = set()
    for _, state in graph.nodes(data=True):
        names.update(state["extra"])
        for lane, local in state["processes"].items():
            names.update(local)
            qualified.update(f"{lane}.{name}" for name in local)
    known = sorted(names | qualified)
    for field in fields:
        if field not in known:
            raise UsageError(
                f"--merge-by: no state has the field {field!r}{did_you_mean(field, known)}; use"
                f" {', '.join(sorted(names))}"
            )


def _projection(state: Attributes, fields: Sequence[str]) -> dict[str, Any]:
    kept = {name: state[name] for name in _COMMON if name in fields}
    if "leads" in kept:
        # A leader's label has its term, which is a field of its own.
        kept["leads"] = dict.fromkeys(kept["leads"], "")
    kept["extra"] = {name: value for name, value in state["extra"].items() if name in fields}
    kept["processes"] = {
        lane: {name: local[name] for name in local if name in fields or f"{lane}.{name}" in fields}
        for lane, local in state["processes"].items()
    }
    return kept


def _node(states: Sequence[Attributes], fields: Sequence[str]) -> dict[str, Any]:
    node = _projection(states[0], fields)
    leaders = states[0]["leads"].keys()
    if all(state["leads"].keys() == leaders for state in states):
        node["leads"] = dict.fromkeys(leaders, "")
    return node | {
        "states": len(states),
        "violating": sum(bool(state["violates"]) for state in states),
        "initial": any(state["initial"] for state in states),
        "depth": min(state["depth"] for state in states),
        "expanded": all(state["expanded"] for state in states),
        "at_rest": any(state["at_rest"] for state in states),
        **_marks(states),
    }


def _marks(members: Sequence[Attributes]) -> dict[str, Any]:
    """Each violated property has the reason of the first member that violates it."""
    violates: dict[str, str] = {}
    for member in reversed(members):
        violates |= member["violates"]
    on_counterexample = any(member["on_counterexample"] for member in members)
    return {"violates": violates, "on_counterexample": on_counterexample}
