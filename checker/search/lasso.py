"""Lassos: runs that miss a goal, and end in a quiescent state or a cycle."""

import attrs

from splitbrain.search.graphs import Path, breadth_first
from splitbrain.search.runs import Run
from splitbrain.semantics.state import ClusterState, Move
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System

#: The maximum number of states to expand for the nearest quiescent state or shortest cycle.
MAX_EXPANDED_STATES = 5_000


@attrs.frozen
class Lasso:
    """A run on which the goal becomes unreachable.

    run: from an initial state, including the cycle. trapped: the index of the first state from
    which no run reaches the goal. loop: the index of the state that equals the last one, or None if
    the last state is quiescent. fair: the run violates a liveness property instead. The goal is
    then false from `trapped` on, or infinitely often, and a loop of None is stuttering. shift: the
    number of rounds by which the cycle raises every epoch.
    """

    run: Run
    trapped: int
    loop: int | None
    fair: bool = False
    shift: int = 0


@attrs.frozen
class Recovery:
    """The result for one recoverable or liveness property.

    met: whether some state satisfies the goal. asked: whether the property applies in some state.
    lasso: a counterexample. states: the number of states in which it applies and the goal is
    unreachable. suspect: without a counterexample, the run to a state in which only a bound may
    prevent recovery; bounds: the handlers whose `limit` is reached there. stopped: why the analysis
    is incomplete.
    """

    met: bool = False
    asked: bool = False
    states: int = 0
    lasso: Lasso | None = None
    suspect: Run | None = None
    bounds: tuple[str, ...] = ()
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
        moves = system.unaided(run[-1][1], restarts=restarts)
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


def _near(system: System, start: ClusterState, restarts: bool) -> tuple[Run | None, Run]:
    """The shortest path to a quiescent state, or None, and the shortest cycle through the start, or
    (), within the limit on states."""
    resting: list[Path] = []

    def moves(path: Path) -> list[Move]:
        if not (found := system.unaided(path.state, restarts=restarts)):
            resting.append(path)
        return found

    cycle: Run = ()
    for path, _ in breadth_first([start], moves, limit=MAX_EXPANDED_STATES + 1):
        if resting:
            break
        if path.state == start and not cycle:
            cycle = path.run()[1:]
    return resting[0].run()[1:] if resting else None, cycle
