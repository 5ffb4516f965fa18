"""Reconstructs the run by which a search reached a state."""

from collections.abc import Callable, Sequence
from typing import Any

from splitbrain.errors import SplitbrainError
from splitbrain.spec.properties import Property

#: (None, initial state), (action, state), (action, state) ...
Run = tuple[tuple[Any, Any], ...]
#: Whether the violation of a property counts at the end of a run.
RunFilter = Callable[[Property, Run], bool]


def trace_back(
    successors: Callable[[Any], Sequence[tuple[Any, Any]]],
    key: Callable[[Any], Any],
    state_at: Callable[[int], Any],
    parents: Sequence[int],
    at: int,
    beyond: Any = None,
    breaks: Callable[[Any, Any, Any], bool] | None = None,
) -> Run:
    """Return the run to the state of this number, and to a successor `beyond` it if given.

    Args:
        parents: Each state's predecessor, or -1 for an initial state. Actions are not stored, so
            they are recovered by expanding the states on the run. States are compared by key,
            because under symmetry the run may reach a renaming.
        breaks: A predicate of (state, action, next state) that selects the last step if there are
            several.
    """
    line = [] if beyond is None else [beyond]
    while at >= 0:
        line.append(state_at(at))
        at = parents[at]
    state = line.pop()
    run: list[tuple[Any, Any]] = [(None, state)]
    while line:
        wanted = key(line.pop())
        moves = (move for move in successors(state) if key(move[1]) == wanted)
        if breaks and not line:
            moves = (move for move in moves if breaks(state, *move))
        step = next(moves, None)
        if step is None:
            raise SplitbrainError("a state is not a successor of its recorded predecessor")
        run.append(step)
        state = step[1]
    return tuple(run)
