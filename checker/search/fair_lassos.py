"""Builds the lasso through a fair component, and tests whether a lasso violates a liveness property."""

from collections.abc import Callable, Sequence
from itertools import pairwise
from typing import Any, Protocol

from splitbrain.errors import CallError, SplitbrainError
from splitbrain.search.lasso import Lasso, Recovery
from splitbrain.search.monitor import Monitor
from splitbrain.search.runs import Run
from splitbrain.semantics.fair_steps import Fairness, Label
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property

#: A successor and the label of the step; None for a fault or request. The successor is -1 if the step
#: leaves the graph, or is only enabled.
Edge = tuple[int, Label | None]
#: How often a cycle that raises the epochs is repeated to test it.
REPETITIONS = 3


class FairGraph(Protocol):
    """The states of a search in which a liveness property may be violated."""

    system: System
    fairness: Fairness
    #: What two states share if they count as one.
    key: Callable[[ClusterState], Any]

    def run_to(self, at: int, /) -> Run:
        """A shortest run to a state."""

    def state(self, at: int) -> ClusterState:
        """The state with this number."""

    def edges(self, at: int) -> Sequence[Edge]:
        """The steps of a state, in the order of the system."""

    def are_connected(self, first: int, second: int) -> bool:
        """Whether a state is in the fair component of the first."""


def undecided(system: System, held: ClusterState | None) -> Recovery:
    """The result if there is no fair cycle. held: a state of the region with unknown successors."""
    if held is None:
        return Recovery(True, True)
    try:
        names = system.exceeded_bounds(held) or system.holding(held)
    except CallError:
        names = ()
    return Recovery(True, True, stopped=StopReason("held", during=", ".join(names)))


def fair_lasso(graph: FairGraph, prop: Property, path: Sequence[int]) -> Lasso:
    """The run along a path that ends in a fair component, and once around a fair cycle there."""
    run = graph.run_to(path[0])
    cause = len(run) - 1
    for before, after in pairwise(path):
        run = _extended(graph, run, next(edge for edge in graph.edges(before) if edge[0] == after))
    loop, cycle = len(run) - 1, _fair_cycle(graph, path[-1])
    for edge in cycle:
        run = _extended(graph, run, edge)
    span = graph.system.model_cache.shifts.state_span
    shift = span(run[-1][1])[0] - span(run[loop][1])[0]
    first = cause if prop.kind in ("eventually", "leads_to") else loop
    return Lasso(run, first, loop if cycle else None, fair=True, shift=shift)


def _extended(graph: FairGraph, run: Run, edge: Edge) -> Run:
    (target, label), state = edge, run[-1][1]
    key = graph.key(graph.state(target))
    for action, after in graph.system.unaided(state) if label else graph.system.successors(state):
        if label in (None, Label.of(action)) and graph.key(after) == key:
            return (*run, (action, after))
    raise SplitbrainError("an edge of a fair cycle is not a step of the model")


def _fair_cycle(graph: FairGraph, start: int) -> list[Edge]:
    """A closed walk that satisfies every condition. It is empty if stuttering does."""
    fairness = graph.fairness

    def enabled(at: int) -> set[int]:
        return {c for _, label in graph.edges(at) for c in fairness.conditions(label)}

    walk: list[Edge] = []
    while True:
        at = walk[-1][0] if walk else start
        unmet = _unmet(
            fairness,
            [enabled(each) for each in (start, *(target for target, _ in walk))],
            [label for _, label in walk],
        )
        if not unmet and at == start:
            return walk
        weak = {condition for condition in unmet if not fairness.is_strong[condition]}

        def helps(edge: Edge, unmet: set[int] = unmet, weak: set[int] = weak) -> bool:
            if not unmet:
                return edge[0] == start
            return not (unmet.isdisjoint(fairness.conditions(edge[1])) and weak <= enabled(edge[0]))

        walk += _nearest(graph, at, helps)


def _unmet(fairness: Fairness, enabled: list[set[int]], labels: Sequence[Label | None]) -> set[int]:
    """The conditions that a cycle violates. enabled: in each of its states."""
    taken = {condition for label in labels for condition in fairness.conditions(label)}
    strong = {c for conditions in enabled for c in conditions if fairness.is_strong[c]}
    return (set.intersection(*enabled) | strong) - taken


def _nearest(graph: FairGraph, start: int, is_end: Callable[[Edge], bool]) -> list[Edge]:
    """The shortest walk within a component whose last edge is an end."""
    came: dict[int, tuple[int, Edge]] = {}
    waiting = [start]
    for at in waiting:
        for edge in graph.edges(at):
            if edge[0] < 0 or not graph.are_connected(start, edge[0]):
                continue
            if is_end(edge):
                walk = [edge]
                while at != start:
                    at, edge = came[at]
                    walk.append(edge)
                return walk[::-1]
            if edge[0] != start and edge[0] not in came:
                came[edge[0]] = at, edge
                waiting.append(edge[0])
    raise SplitbrainError("a fair component has no fair cycle")


# -- testing a lasso -------------------------------------------------------------------------------


def lasso_objection(system: System, prop: Property, lasso: Lasso) -> str:
    """See `objection`."""
    states = [state for _, state in lasso.run]
    return objection(system, prop, states, lasso.trapped, lasso.loop, lasso.shift)


def objection(
    system: System,
    prop: Property,
    states: Sequence[ClusterState],
    first: int,
    loop: int | None,
    shift: int,
) -> str:
    """Why a lasso does not violate a liveness property; "" if it does. See `Lasso` for the
    arguments."""
    monitor, last = Monitor(system, [prop], system.folds), len(states) - 1
    first = 0 if prop.kind == "eventually" else first
    if prop.about and monitor.value(prop.about, states[first]) is not True:
        return f"its cause is false after step {first}"
    begin = last if loop is None else loop
    checked = range(begin if prop.kind == "eventually_always" else first, last + 1)
    met = [at for at in checked if monitor.value(prop, states[at]) is True]
    if met and (prop.kind != "eventually_always" or len(met) == len(checked)):
        return f"its goal is met after step {met[0]}"
    cycle = states[begin:]
    if not _repeats(system, cycle, shift):
        return f"the state after step {last} does not repeat that after step {begin}"
    fairness = Fairness(system.model_cache)
    labels = [
        Label.of(action)
        for before, after in pairwise(cycle)
        for action, successor in system.unaided(before)
        if successor == after
    ]
    steps = [[*(a for a, _ in system.unaided(each)), *system.enabled(each)[0]] for each in cycle]
    enabled = [{c for a in actions for c in fairness.conditions(Label.of(a))} for actions in steps]
    if unmet := _unmet(fairness, enabled, labels):
        return f"its end is unfair: {fairness.names[min(unmet)]} is enabled but never happens"
    return ""


def _repeats(system: System, cycle: Sequence[ClusterState], shift: int) -> bool:
    """Whether a cycle can be taken again. If it raises the epochs, it leaves old messages behind."""
    if not shift:
        return cycle[0] == cycle[-1]
    shifted = system.model_cache.shifts.shifted_state

    def seen(state: ClusterState) -> ClusterState:
        return ClusterState(state.locals, (), state.world, state.history)

    current = {cycle[-1]} if seen(shifted(cycle[0], shift)) == seen(cycle[-1]) else set()
    for rounds in range(shift, shift * (REPETITIONS + 1), shift):
        for state in cycle[1:]:
            wanted = seen(shifted(state, rounds))
            following = (after for each in current for _, after in system.successors(each))
            current = {after for after in following if seen(after) == wanted}
    return bool(current)
