"""Liveness under fairness: the meaning of `@eventually`, `@leads_to` and their relatives.

A violation is a fair cycle in the *region*: the states that can follow the cause without passing the
goal. If a strongly connected component neglects a condition (see `neglected`), the states that enable
it are removed and the rest is decomposed again. A state in which nothing fair is enabled is a cycle of
its own.

A step that a `limit` holds back is enabled but never taken, so a limit makes no cycle. It leaves the
property undetermined, as does any state whose successors are unknown, because a run may go on
to a cause or leave the goal. Only for `@eventually` do states outside the region not matter.

A set network repeats a dead node's message only finitely often, so no cycle delivers one from
`Outages.silenced`. That needs a step which removes the message, or some states would have no fair
run, and every goal would hold there. A clean crash has none; see `checks/provisional/last_copies.py`.

This is the plain version, over the states of the reference engine.
"""

from collections.abc import Collection, Iterator, Sequence

from splitbrain.errors import CallError
from splitbrain.search.lasso import ProgressResult
from splitbrain.search.monitor import Monitor
from splitbrain.search.progress.fair_lassos import Demand, Edge, fair_lasso, neglected, undecided
from splitbrain.search.progress.recovery import Explored, Goal, find_recovery
from splitbrain.search.runs import Run
from splitbrain.semantics.fair_steps import Fairness, delivers_from, fair_steps
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property


def find_progress(
    system: System, monitor: Monitor, prop: Property, explored: Explored
) -> ProgressResult:
    """Decide a recoverable or liveness property."""
    if prop.is_liveness:
        return PlainGraph(system, monitor, prop, explored).find()
    goal = Goal(system, monitor, prop)
    region = PlainGraph(system, monitor, prop, explored).region() if goal.has_region else None
    return find_recovery(goal, explored, region)


class PlainGraph:
    """The region of one property. See `FairGraph`."""

    def __init__(
        self, system: System, monitor: Monitor, prop: Property, explored: Explored
    ) -> None:
        self.system = system
        self._monitor = monitor
        self._prop = prop
        #: For `region`, the property is the form `NAME_stays_reachable` of one of this kind.
        self._kind = prop.declared.kind
        self._explored = explored
        self.fairness = Fairness(system.model_cache)
        self.key = explored.key
        self._lacks = [monitor.value(prop, state) is not True for state in explored.states]
        self._edges: dict[int, list[Edge]] = {}
        #: Those of them that a cycle may take.
        self._cycle_edges: dict[int, list[Edge]] = {}
        self._demands: dict[int, Demand] = {}
        self._components: dict[int, int] = {}

    def state(self, at: int) -> ClusterState:
        return self._explored.states[at]

    def run_to(self, at: int, /) -> Run:
        """See `FairGraph`."""
        return self._explored.path(at)

    def edges(self, at: int) -> Sequence[Edge]:
        """See `FairGraph`."""
        return self._edges[at]

    def demand(self, at: int) -> Demand:
        """See `FairGraph`."""
        return self._demands[at]

    def are_connected(self, first: int, second: int) -> bool:
        """Whether a state is in the fair component of the first."""
        return self._components.get(second) == self._components[first]

    def region(self) -> Collection[int]:
        """The states that owe the goal."""
        parents, _ = self._walk_region()
        return parents

    def _walk_region(self) -> tuple[dict[int, int | None], list[int]]:
        """The parent of each state of the region, and the states with unknown successors."""
        parents: dict[int, int | None] = dict.fromkeys(self._starts())
        region = list(parents)
        held = []
        for at in region:
            if not self._expand(at):
                held.append(at)
            for after, _ in self._edges.get(at, ()):
                if after >= 0 and after not in parents:
                    parents[after] = at
                    region.append(after)
        return parents, held

    def find(self) -> ProgressResult:
        """Decide the property."""
        parents, held = self._walk_region()
        for component in self._fair_components(set(self._edges)):
            self._components |= dict.fromkeys(component, min(component))
        entry = next(filter(self._can_enter_cycle, parents), None)
        if entry is None:
            if self._kind != "eventually":
                held += [
                    at
                    for at in range(len(self._lacks))
                    if at not in parents and not self._expand(at)
                ]
            return undecided(self.system, self.state(min(held)) if held else None)
        path = [entry]
        while (parent := parents[path[0]]) is not None:
            path.insert(0, parent)
        return ProgressResult(True, True, lasso=fair_lasso(self, self._prop, path))

    def _can_enter_cycle(self, at: int) -> bool:
        if at not in self._components or not self._lacks[at]:
            return False
        return not self._monitor.is_excused(self._prop, self.state(at))

    def _starts(self) -> Iterator[int]:
        prop = self._prop
        explored = self._explored
        initial = set(map(explored.find, self.system.initial_states()))
        for at, state in enumerate(explored.states):
            if self._lacks[at] and (self._kind != "eventually" or at in initial):  # noqa: SIM102
                if prop.about is None or self._monitor.value(prop.about, state) is True:
                    yield at

    def _expand(self, at: int) -> bool:
        """Record the edges of a state that can be in a cycle. Returns whether they are complete."""
        system = self.system
        state = self.state(at)
        try:
            if not system.is_within(state):
                return False
            steps = fair_steps(system, state)
            silenced = system.outages.silenced(state.world)
            repeats = [move for label, move in steps.moves if delivers_from(label, silenced)]
            moves = (move for move in system.successors(state) if move not in repeats)
            others = [(None, after) for _, after in moves if after != state]
        except CallError:
            return False
        edges: list[Edge] = []
        cycle_edges: list[Edge] = []
        is_held = steps.is_held
        for label, after in (*((label, move[1]) for label, move in steps.moves), *others):
            target = self._explored.find(after)
            is_held |= target is None
            if target is None or not (self._lacks[target] or self._kind == "eventually_always"):
                target = -1
            if label or all(target != known for known, _ in cycle_edges):
                edges.append((target, label))
                if not delivers_from(label, silenced):
                    cycle_edges.append(edges[-1])
        self._edges[at] = edges
        self._cycle_edges[at] = cycle_edges if repeats else edges
        self._demands[at] = Demand.of(self.fairness, steps.enabled, steps.waiting)
        return not is_held

    def _fair_components(self, states: set[int]) -> Iterator[set[int]]:
        # Imported lazily, because it is slow to load.
        import networkx

        edges = self._cycle_edges
        waiting = [states]
        for part in waiting:
            graph: networkx.DiGraph[int] = networkx.DiGraph()
            graph.add_nodes_from(part)
            graph.add_edges_from((at, to) for at in part for to, _ in edges[at] if to in part)
            for component in networkx.strongly_connected_components(graph):
                inner = [label for at in component for to, label in edges[at] if to in component]
                unmet = neglected(self.fairness, [*map(self.demand, component)], inner)
                rest = {at for at in component if unmet.isdisjoint(self.demand(at).enabled)}
                if rest == component:
                    yield component
                elif rest:
                    waiting.append(rest)
