"""The state graph of a model: every reachable state and transition, as a networkx graph."""

from collections.abc import Hashable, Sequence
from itertools import pairwise
from typing import Any

import attrs
import networkx as nx

from splitbrain.checks.plan import Plan
from splitbrain.runs.recording import Recorder
from splitbrain.search.graphs import StatePath, breadth_first
from splitbrain.search.monitor import Monitor
from splitbrain.search.reductions.symmetry import Symmetry
from splitbrain.semantics.state import Action as Label
from splitbrain.semantics.state import ClusterState, Move
from splitbrain.spec.properties import Property
from splitbrain.spec.refinement import Refinement
from splitbrain.traces.titles import titled
from splitbrain.traces.trace import Action, Envelope, State
from splitbrain.traces.wording.actions import action_text

#: States are numbered in breadth-first order.
type Graph = nx.MultiDiGraph[int]


def state_graph(plan: Plan) -> Graph:
    """Build the graph of all states that the plan reaches.

    A node has the fields of `splitbrain.traces.trace.State` and `initial`, `depth` (steps from an
    initial state), `expanded` (False if the plan's depth ended the search), `at_rest`, `violates` (the
    properties that the state breaks, with the reason) and `on_counterexample`. An edge has the fields
    of `splitbrain.traces.trace.Action` that are set, `label` (the action in one line), `violates` and
    `on_counterexample`. Raises UnsoundError if the model lacks its declared symmetry.
    """
    graph = _Builder(plan).build()
    _mark_counterexample(graph)
    return graph


class _Builder:
    """Builds the graph by breadth-first search."""

    def __init__(self, plan: Plan) -> None:
        self._system = system = plan.system()
        self._symmetry = Symmetry(system) if plan.request.symmetry else None
        self._deepest = plan.request.limits.depth
        self._monitor = Monitor(system, plan.properties, system.folds)
        self._states = [p for p in plan.properties if p.kind in ("invariant", "at_rest")]
        self._steps = [p for p in plan.properties if p.kind == "step"]
        self._recorder = Recorder(system, system.folds)
        self._numbers: dict[Hashable, int] = {}
        self._graph: Graph = nx.MultiDiGraph(
            model=plan.model.name,
            knobs=plan.parameters(),
            scope=plan.scope(),
            symmetry=plan.request.symmetry,
            depth=plan.request.limits.depth,
            processes=[str(id) for id in system.ids],
        )

    def build(self) -> Graph:
        """Explore, and check the symmetry."""
        for path, is_new in breadth_first(self._system.initial_states(), self._moves, self._number):
            if is_new:
                self._add_node(path)
            if path.parent:
                self._add_edge(path.parent, path)
        if self._symmetry:
            self._symmetry.verify(self._monitor)
        return self._graph

    def _number(self, path: StatePath) -> int:
        key = self._symmetry.key(path.state) if self._symmetry else path.state
        return self._numbers.setdefault(key, len(self._numbers))

    def _moves(self, path: StatePath) -> Sequence[Move]:
        is_expanded = self._graph.nodes[self._number(path)]["expanded"]
        return self._system.successors(path.state) if is_expanded else ()

    def _add_node(self, path: StatePath) -> None:
        state = path.state
        depth = len(path.run()) - 1
        resting = self._system.at_rest(path.state)
        asked = [p for p in self._states if p.kind == "invariant" or self._asked(p, state, resting)]
        asked += [p for p in self._steps if depth == 0 and isinstance(p, Refinement)]
        self._graph.add_node(
            self._number(path),
            initial=depth == 0,
            depth=depth,
            expanded=depth != self._deepest,
            at_rest=resting,
            violates=self._broken(asked, state),
            **_data(self._recorder.state(state)),
        )

    def _add_edge(self, before: StatePath, after: StatePath) -> None:
        written = self._recorder.action(after.action)
        fields = _data(written)
        # The label of an edge is the whole action, which includes that of its outcome.
        fields.pop("label", None)
        self._graph.add_edge(
            self._number(before),
            self._number(after),
            label=action_text(titled(written), self._recorder.lanes, after.state.world.blocked),
            **{name: v for name, v in fields.items() if v not in (None, (), [], "")},
            violates=self._broken(self._steps, after.state, before.state, after.action),
        )

    def _asked(self, prop: Property, state: ClusterState, resting: bool) -> bool:
        return resting and (not prop.healed or self._system.undisturbed(state))

    def _broken(
        self,
        properties: list[Property],
        state: ClusterState,
        before: ClusterState | None = None,
        action: Label | None = None,
    ) -> dict[str, str]:
        """The properties that are broken here, and why."""
        words = {prop.name: self._monitor.value(prop, state, before, action) for prop in properties}
        return {
            name: word if isinstance(word, str) else ""
            for name, word in words.items()
            if word is not True
        }


def _data(value: State | Action | Envelope) -> dict[str, Any]:
    """The fields of a trace record as plain data, including nested envelopes."""
    fields = attrs.asdict(value, recurse=False)
    for name, field in fields.items():
        if isinstance(field, Envelope):
            fields[name] = _data(field)
        elif name in ("network", "sends"):
            fields[name] = [_data(envelope) for envelope in field]
    return fields


def _mark_counterexample(graph: Graph) -> None:
    """Mark a shortest path from an initial state to a violation."""
    nx.set_node_attributes(graph, False, "on_counterexample")
    nx.set_edge_attributes(graph, False, "on_counterexample")
    ways = nx.multi_source_dijkstra_path(graph, [n for n in graph if graph.nodes[n]["initial"]])
    broken = [ways[node] for node in graph if graph.nodes[node]["violates"]]
    broken += [[*ways[a], b] for a, b, action in graph.edges(data=True) if action["violates"]]
    way = min(broken, key=len, default=[])
    for node in way:
        graph.nodes[node]["on_counterexample"] = True
    for edge in pairwise(way):
        alike = graph.get_edge_data(*edge)
        key = next((key for key, action in alike.items() if action["violates"]), 0)
        graph.edges[*edge, key]["on_counterexample"] = True
