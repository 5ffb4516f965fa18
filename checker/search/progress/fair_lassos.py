"""Builds the lasso through a fair component, and tests whether a lasso violates a liveness property."""

from collections.abc import Callable, Iterable, Sequence
from itertools import pairwise
from typing import Any, NamedTuple, Protocol

from splitbrain.errors import CallError, SplitbrainError
from splitbrain.search.graphs import StatePath, breadth_first
from splitbrain.search.lasso import Lasso, ProgressResult
from splitbrain.search.monitor import Monitor
from splitbrain.search.runs import Run
from splitbrain.semantics.fair_steps import Fairness, FairnessLabel, delivers_from, fair_steps
from splitbrain.semantics.outages import is_delivery_from
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Envelope
from splitbrain.spec.values import Id

#: A successor and the label of the step; None for a fault or request. The successor is negative if the
#: step leaves the graph, or cannot be taken.
Edge = tuple[int, FairnessLabel | None]
#: How often a cycle that raises the epochs is repeated to test it.
CYCLE_REPETITIONS = 3


class Demand(NamedTuple):
    """The conditions that a state enables."""

    enabled: set[int]
    #: These, and those of its waiting timers.
    persisting: set[int]

    @classmethod
    def of(
        cls,
        fairness: Fairness,
        enabled: Iterable[FairnessLabel | None],
        waiting: Iterable[FairnessLabel | None],
    ) -> Demand:
        """The demand of a state whose steps have these labels."""
        now, later = ({c for x in xs for c in fairness.conditions(x)} for xs in (enabled, waiting))
        return cls(now, now | later)


def neglected(
    fairness: Fairness, demands: Sequence[Demand], taken: Iterable[FairnessLabel | None]
) -> set[int]:
    """The conditions that a cycle violates, given the demands of its states and its steps.

    A condition counts only if some state enables it. A scheduler that always takes the enabled step
    that has waited longest is therefore fair, so every state has a fair continuation.
    """
    always = set.intersection(*(demand.persisting for demand in demands))
    enabled = set[int]().union(*(demand.enabled for demand in demands))
    due = {c for c in enabled if fairness.is_strong[c] or c in always}
    return due - {c for label in taken for c in fairness.conditions(label)}


class FairGraph(Protocol):
    """The states of a search in which a liveness property may be violated."""

    system: System
    fairness: Fairness
    #: Equivalent states have the same key.
    key: Callable[[ClusterState], Any]

    def run_to(self, at: int, /) -> Run:
        """A shortest run to a state."""

    def state(self, at: int) -> ClusterState:
        """The state with this number."""

    def edges(self, at: int) -> Sequence[Edge]:
        """The steps of a state, in the order of the system."""

    def demand(self, at: int) -> Demand:
        """The conditions that a state enables."""

    def are_connected(self, first: int, second: int) -> bool:
        """Whether a state is in the fair component of the first."""


def undecided(system: System, held: ClusterState | None) -> ProgressResult:
    """The result if there is no fair cycle.

    Args:
        held: A state of the region with unknown successors.
    """
    if held is None:
        return ProgressResult(True, True)
    try:
        names = system.exceeded_bounds(held) or system.limited_handlers(held)
    except CallError:
        names = ()
    return ProgressResult(True, True, stopped=StopReason("held", during=", ".join(names)))


def fair_lasso(graph: FairGraph, prop: Property, path: Sequence[int]) -> Lasso:
    """The run along a path that ends in a fair component, and once around a fair cycle there."""
    run = graph.run_to(path[0])
    cause = len(run) - 1
    for before, after in pairwise(path):
        run = _extended(graph, run, next(edge for edge in graph.edges(before) if edge[0] == after))
    loop = len(run) - 1
    cycle = _fair_cycle(graph, path[-1])
    for edge in cycle:
        run = _extended(graph, run, edge)
    span = graph.system.model_cache.shifts.state_span
    shift = span(run[-1][1])[0] - span(run[loop][1])[0]
    first = cause if prop.kind in ("eventually", "leads_to") else loop
    return Lasso(run, first, loop if cycle else None, fair=True, shift=shift)


def _extended(graph: FairGraph, run: Run, edge: Edge) -> Run:
    target, label = edge
    state = run[-1][1]
    key = graph.key(graph.state(target))
    moves = graph.system.successors(state)
    if label:
        moves = [move for each, move in fair_steps(graph.system, state).moves if each == label]
    for move in moves:
        if graph.key(move[1]) == key:
            return (*run, move)
    raise SplitbrainError("an edge of a fair cycle is not a step of the model")


def _fair_cycle(graph: FairGraph, start: int) -> list[Edge]:
    """A closed walk that satisfies every condition. It is empty if stuttering does."""
    fairness = graph.fairness
    walk: list[Edge] = []
    demands = [graph.demand(start)]
    while True:
        at = walk[-1][0] if walk else start
        unmet = neglected(fairness, demands, (label for _, label in walk))
        if not unmet and at == start:
            return walk
        weak = {condition for condition in unmet if not fairness.is_strong[condition]}

        def helps(edge: Edge, unmet: set[int] = unmet, weak: set[int] = weak) -> bool:
            if not unmet:
                return edge[0] == start
            takes = not unmet.isdisjoint(fairness.conditions(edge[1]))
            return takes or not weak <= graph.demand(edge[0]).persisting

        more = _nearest(graph, at, helps)
        walk += more
        demands += (graph.demand(target) for target, _ in more)


def _nearest(graph: FairGraph, start: int, is_end: Callable[[Edge], bool]) -> list[Edge]:
    """The shortest walk within a component whose last edge is an end."""
    silenced = graph.system.outages.silenced(graph.state(start).world)

    def moves(path: StatePath) -> Iterable[tuple[Edge, int]]:
        edges = (edge for edge in graph.edges(path.state) if not delivers_from(edge[1], silenced))
        return ((e, e[0]) for e in edges if e[0] >= 0 and graph.are_connected(start, e[0]))

    for path, _ in breadth_first([start], moves):
        if path.parent and is_end(path.action):
            return [edge for edge, _ in path.run()[1:]]
    raise SplitbrainError("a fair component has no fair cycle")


def lasso_objection(system: System, prop: Property, lasso: Lasso) -> str:
    """Like `objection`, for a lasso that a search has found."""
    states = [state for _, state in lasso.run]
    return objection(system, prop, states, lasso.trapped, lasso.loop, lasso.shift, per_message=True)


def objection(
    system: System,
    prop: Property,
    states: Sequence[ClusterState],
    first: int,
    loop: int | None,
    shift: int,
    per_message: bool = False,
) -> str:
    """Why a lasso does not violate a liveness property; "" if it does. See `Lasso` for the arguments.

    per_message: see `Fairness`. Stored lassos need not have it, because those of 0.3.0 do not.
    """
    monitor = Monitor(system, [prop], system.folds)
    last = len(states) - 1
    first = 0 if prop.kind == "eventually" else first
    if prop.about and monitor.value(prop.about, states[first]) is not True:
        return f"its cause is false after step {first}"
    begin = last if loop is None else loop
    checked = range(begin if prop.kind == "eventually_always" else first, last + 1)
    met = [at for at in checked if monitor.value(prop, states[at]) is True]
    if met and (prop.kind != "eventually_always" or len(met) == len(checked)):
        return f"its goal is met after step {met[0]}"
    cycle = states[begin:]
    lacking = (state for state in cycle if monitor.value(prop, state) is not True)
    if all(monitor.is_excused(prop, state) for state in lacking):
        return f"it is not required during the faults after step {begin}"
    if not _repeats(system, cycle, shift):
        return f"the state after step {last} does not repeat that after step {begin}"
    silenced = system.outages.silenced(cycle[0].world)
    if silenced and any(_needs_delivery(system, *step, silenced) for step in pairwise(cycle)):
        return "its end is unfair: the message of a dead node arrives forever"
    fairness = Fairness(system.model_cache, per_message)
    steps = [fair_steps(system, s) for s in cycle]
    taken = [
        label
        for each, after in zip(steps, cycle[1:], strict=False)
        for label, move in each.moves
        if move[1] == after and not delivers_from(label, silenced)
    ]
    demands = [Demand.of(fairness, each.enabled, each.waiting) for each in steps]
    if unmet := neglected(fairness, demands, taken):
        return f"its end is unfair: {fairness.names[min(unmet)]} is enabled but never happens"
    return ""


def _needs_delivery(
    system: System, before: ClusterState, after: ClusterState, senders: frozenset[Id]
) -> bool:
    """Whether only a message of these nodes leads from one state to another."""
    if before == after:
        return False
    actions = [action for action, state in system.successors(before, ()) if state == after]
    return bool(actions) and all(is_delivery_from(action, senders) for action in actions)


def owed_since(monitor: Monitor, prop: Property, states: Sequence[ClusterState]) -> int | None:
    """The first state since which a run owes the goal of a liveness property; None if it does not."""
    first = len(states)
    while first and monitor.value(prop, states[first - 1]) is not True:
        first -= 1
    if prop.kind == "eventually" and first:
        return None
    lacking = range(first, len(states))
    cause = prop.about
    return next(
        (at for at in lacking if not cause or monitor.value(cause, states[at]) is True), None
    )


def starved_message(system: System, lasso: Lasso) -> Envelope | None:
    """A message with fairness that could be delivered throughout the cycle, but never is."""
    if lasso.loop is None or lasso.shift:
        return None
    cycle = lasso.run[lasso.loop :]
    delivered = {action.envelope for action, _ in cycle[1:] if action.kind == "deliver"}
    pending = [
        [
            action.envelope
            for label, (action, _) in fair_steps(system, state).moves
            if action.envelope and label.handler and label.handler.fairness != "none"
        ]
        for _, state in cycle
    ]
    starved = set(pending[0]).intersection(*pending) - delivered
    return next((envelope for envelope in pending[0] if envelope in starved), None)


def _repeats(system: System, cycle: Sequence[ClusterState], shift: int) -> bool:
    """Whether a cycle can be taken again. If it raises the epochs, it leaves old messages behind."""
    if not shift:
        return cycle[0] == cycle[-1]
    shifted = system.model_cache.shifts.shifted_state

    def seen(state: ClusterState) -> ClusterState:
        return ClusterState(state.locals, (), state.world, state.history)

    current = {cycle[-1]} if seen(shifted(cycle[0], shift)) == seen(cycle[-1]) else set()
    for rounds in range(shift, shift * (CYCLE_REPETITIONS + 1), shift):
        for state in cycle[1:]:
            wanted = seen(shifted(state, rounds))
            following = (after for each in current for _, after in system.successors(each))
            current = {after for after in following if seen(after) == wanted}
    return bool(current)
