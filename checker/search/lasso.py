"""Runs that never come to where they should: into a trap, and on to its rest or round its cycle."""

from collections import deque

import attrs

from splitbrain.search.runs import Run
from splitbrain.semantics.state import ClusterState, Move
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System

#: How many states are expanded at the most to find the nearest rest, or the shortest cycle, to show.
PATIENCE = 5_000


@attrs.frozen
class Lasso:
    """A run after which nothing helps any more: from some place on, the goal is out of reach.

    run: all of it, from an initial state, the steps of the cycle included. trapped: the place in it of
    the first state from which no run leads to the goal. loop: the place of the state that the last one
    is equal to, so that the steps between them repeat for ever; None where nothing more can happen of
    itself after the last state. fair: it violates a liveness property instead. The goal is then false
    from `trapped` on, or again and again, and a loop of None is stuttering. shift: by how many rounds
    the cycle raises every epoch.
    """

    run: Run
    trapped: int
    loop: int | None
    fair: bool = False
    shift: int = 0


@attrs.frozen
class Recovery:
    """What a search says of one recoverable or liveness property.

    met: whether the goal is met in some state. asked: whether there is a state in which it is asked.
    lasso: into a trap, which is a proof. states: from how many states, in which it is asked, the goal
    is out of reach. suspect: where there is no trap, the run to a state from which a bound of the
    scope alone may keep the goal out of reach; bounds: the handlers whose `limit` holds a process
    back there. stopped: why it was not looked for to the end.
    """

    met: bool = False
    asked: bool = False
    states: int = 0
    lasso: Lasso | None = None
    suspect: Run | None = None
    bounds: tuple[str, ...] = ()
    stopped: StopReason | None = None


def close(system: System, run: Run, *, restarts: bool = False) -> Lasso:
    """Go on from the end of a run, which is in a trap, until nothing more can happen or a state comes
    again.

    restarts: whether crashed processes come back of themselves. A trap is finite, so this ends.
    """
    trapped = len(run) - 1
    rest, cycle = _near(system, run[-1][1], restarts)
    if rest is not None:
        return Lasso((*run, *rest), trapped, None)
    # Where neither is near, what happens first leads to one of them in the end.
    places = {run[-1][1]: trapped}
    while not cycle:
        moves = system.unaided(run[-1][1], restarts=restarts)
        if not moves:
            return Lasso(run, trapped, None)
        run = (*run, moves[0])
        state = moves[0][1]
        if state in places:
            begun = places[state] + 1
            run, cycle = run[:begun], _near(system, state, restarts)[1] or run[begun:]
        places[state] = len(run) - 1
    return Lasso((*run, *cycle), trapped, len(run) - 1)


def _near(system: System, start: ClusterState, restarts: bool) -> tuple[Run | None, Run]:
    """The shortest way to a state at rest, None if there is none near, and the shortest cycle through
    the start, () if there is none near."""
    came: dict[ClusterState, tuple[Move, ClusterState]] = {}
    cycle: Run = ()

    def way(state: ClusterState) -> Run:
        steps = []
        while state != start:
            move, state = came[state]
            steps.append(move)
        return tuple(reversed(steps))

    waiting = deque([start])
    while waiting and len(came) < PATIENCE:
        state = waiting.popleft()
        moves = system.unaided(state, restarts=restarts)
        if not moves:
            return way(state), cycle
        for move in moves:
            if move[1] == start:
                cycle = cycle or (*way(state), move)
            elif move[1] not in came:
                came[move[1]] = move, state
                waiting.append(move[1])
    return None, cycle
