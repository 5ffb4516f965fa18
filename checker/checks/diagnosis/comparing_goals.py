"""Recognises a goal that compares nodes, as "all nodes follow the same leader" does.

"Each node decides" stays true if one node's view is replaced by any other in which it met the goal.
A goal that compares nodes does not: n1 met it while it led, and conflicts with a later leader.
The views come from different runs, so the model need not have the conflict in this scope.
"""

from collections.abc import Callable, Generator, Iterator, Sequence
from itertools import islice

from splitbrain.checks.diagnosis.walks import SHORT_WALK_STEPS, STYLE_COUNT, walk
from splitbrain.semantics.conflicts import Views
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.values import Id

_WALKS = 8 * STYLE_COUNT
#: The groups of views that are mixed with each other.
_MAX_GROUPS = 60

#: The value of the goal for some views, with the faults and histories of a state. None if it fails.
Evaluate = Callable[[Views, ClusterState], bool | None]


def compares_nodes(
    system: System, evaluate: Evaluate, run: Sequence[ClusterState], voters: Sequence[Id]
) -> Generator[None, None, bool]:
    """Whether views that have each met the goal can violate it together. Yields after each state.

    Args:
        run: The states of the counterexample, which are tried before those of random runs.
    """
    groups: dict[Views, ClusterState] = {}
    for state in _sample(system, run):
        yield
        world = system.situation(state)
        views = system.views(state)
        group = tuple(view for view in views if world.reaches_majority(view.id, voters))
        if not group or group in groups or not evaluate(group, state):
            continue
        for other, other_state in groups.items():
            if _conflicts(evaluate, group, state, other):
                return True
            if _conflicts(evaluate, other, other_state, group):
                return True
        groups[group] = state
        if len(groups) == _MAX_GROUPS:
            break
    return False


def _sample(system: System, run: Sequence[ClusterState]) -> Iterator[ClusterState]:
    yield from run
    for number in range(_WALKS):
        for _, state in islice(walk(system, number), SHORT_WALK_STEPS):
            yield state


def _conflicts(evaluate: Evaluate, group: Views, state: ClusterState, other: Views) -> bool:
    """Whether one view of another group violates the goal when it joins this group."""
    for view in other:
        mixed = {each.id: each for each in (*group, view)}
        if evaluate(tuple(mixed.values()), state) is False:
            return True
    return False
