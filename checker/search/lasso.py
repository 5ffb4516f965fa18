"""Lassos: runs that miss a goal, and end in a quiescent state or a cycle."""

from collections.abc import Callable
from itertools import islice

import attrs

from splitbrain.search.graphs import StatePath, breadth_first
from splitbrain.search.runs import Run
from splitbrain.semantics.state import ClusterState, Move
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System

#: The maximum number of states to expand for the nearest quiescent state or shortest cycle.
MAX_EXPANDED_STATES = 5_000
#: The maximum number of steps in which a run with epochs must repeat a state.
MAX_STEPS_TO_REPEAT = 500


@attrs.frozen
class Lasso:
    """A run on which the goal becomes unreachable."""

    #: From an initial state, including the cycle.
    run: Run
    #: The index of the first state from which no run reaches the goal.
    trapped: int
    #: The index of the state that equals the last one, or None if the last state is quiescent.
    loop: int | None
    #: The run violates a liveness property instead. The goal is then false from `trapped` on, or
    #: infinitely often, and a loop of None is stuttering.
    fair: bool = False
    #: The number of rounds by which the cycle raises every epoch.
    shift: int = 0


@attrs.frozen
class ProgressResult:
    """The result for one recoverable or liveness property."""

    #: Whether some state satisfies the goal.
    met: bool = False
    #: Whether the property applies in some state.
    asked: bool = False
    #: The number of states in which it applies and the goal is unreachable.
    states: int = 0
    #: A counterexample.
    lasso: Lasso | None = None
    #: Without a counterexample, the run to a state in which only a bound may prevent recovery.
    suspect: Run | None = None
    #: The handlers whose `limit` is reached there.
    bounds: tuple[str, ...] = ()
    #: Why the analysis is incomplete.
    stopped: StopReason | None = None


def close(system: System, run: Run, *, restarts: bool = False) -> Lasso:
    """Extend a run that ends in a trap until it is quiescent or repeats a state.

    restarts: whether crashed processes restart. This terminates, because a trap is finite.
    """
    trapped = len(run) - 1
    rest, cycle = _near(system, run[-1][1], restarts)
    if rest is not None:
        return Lasso((*run, *rest), trapped, None)
    # If neither is near, always taking the first step eventually reaches one.
    places = {run[-1][1]: trapped}
    while not cycle:
        moves = system.fault_free_steps(run[-1][1], restarts=restarts)
        if not moves:
            return Lasso(run, trapped, None)
        run = (*run, moves[0])
        state = moves[0][1]
        if state in places:
            begun = places[state] + 1
            cycle = _near(system, state, restarts)[1] or run[begun:]
            run = run[:begun]
        places[state] = len(run) - 1
    return Lasso((*run, *cycle), trapped, len(run) - 1)


def close_through(
    system: System, run: Run, is_wanted: Callable[[ClusterState], bool]
) -> Lasso | None:
    """Extend a run from one wanted state to the nearest other, until one of them repeats.

    Returns None if none does soon, as when epochs keep growing.
    """

    def moves(path: StatePath) -> list[Move]:
        return system.fault_free_steps(path.state)

    trapped = len(run) - 1
    places: dict[ClusterState, int] = {}
    while (state := run[-1][1]) not in places:
        places[state] = len(run) - 1
        following = islice(breadth_first([state], moves, limit=MAX_EXPANDED_STATES), 1, None)
        path = next((path for path, _ in following if is_wanted(path.state)), None)
        if path is None or len(run) - trapped > MAX_STEPS_TO_REPEAT:
            return None
        run = (*run, *path.run()[1:])
    return Lasso(run, trapped, places[state])


def can_close(system: System, state: ClusterState) -> bool:
    """Whether `close` terminates. A trap is infinite if its epochs keep growing."""
    if system.spread is None:
        return True
    seen = {state}
    while len(seen) < MAX_STEPS_TO_REPEAT:
        moves = system.fault_free_steps(state)
        if not moves or moves[0][1] in seen:
            return True
        state = moves[0][1]
        seen.add(state)
    return False


def _near(system: System, start: ClusterState, restarts: bool) -> tuple[Run | None, Run]:
    """The shortest path to a quiescent state, or None, and the shortest cycle through the start, or
    (), within the limit on states."""
    resting: list[StatePath] = []

    def moves(path: StatePath) -> list[Move]:
        if not (found := system.fault_free_steps(path.state, restarts=restarts)):
            resting.append(path)
        return found

    cycle: Run = ()
    for path, _ in breadth_first([start], moves, limit=MAX_EXPANDED_STATES + 1):
        if resting:
            break
        if path.state == start and not cycle:
            cycle = path.run()[1:]
    return resting[0].run()[1:] if resting else None, cycle
