"""Livelocks: states from which no run reaches quiescence, which `@at_rest` properties cannot see.

Only fault-free steps are followed (`System.fault_free_steps`): deliveries, timeouts, polls without lost
replies, and correct reports of the failure detector. Faults, restarts, healing and client requests
are not. These states, and all that can reach them, are never livelocks:

- quiescent states;
- states in which only a `limit` disables a step, because a bound proves nothing;
- states with a partition or a paused process, because these may end.
"""

from collections.abc import Callable, Sequence

import attrs

from splitbrain.search.graphs import leading_to
from splitbrain.search.lasso import Lasso, close
from splitbrain.search.runs import Run
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property

#: The name of the livelock pseudo-property in a trace. No function can have this name.
COMING_TO_REST = Property(
    "coming-to-rest", "recoverable", lambda views: False, "The cluster becomes quiescent.", ""
)

#: The maximum number of states in which the reference engine looks for livelocks.
MOST_STATES = 20_000


@attrs.frozen
class Livelock:
    """The number of states that cannot reach quiescence, and a run that shows one."""

    states: int
    lasso: Lasso


@attrs.frozen
class Unsought:
    """Why the livelock analysis was skipped or not finished."""

    reason: StopReason


def find_livelock(
    system: System,
    states: Sequence[ClusterState],
    number: Callable[[ClusterState], int],
    path: Callable[[int], Run],
) -> Livelock | Unsought | None:
    """Find the states of a complete search from which no run reaches quiescence.

    Args:
        number: The index in `states` of an equivalent state.
        path: The run to a state.
    """
    if len(states) > MOST_STATES:
        return Unsought(StopReason("states", MOST_STATES))
    before: dict[int, list[int]] = {at: [] for at in range(len(states))}
    escapes = []
    for at, state in enumerate(states):
        after = []
        if not may_escape(system, state):
            after = [s for _, s in (*system.fault_free_steps(state), *system.last_copies(state))]
        for successor in after:
            before[number(successor)].append(at)
        if not after:
            escapes.append(at)
    stuck = before.keys() - leading_to(escapes, before)
    return Livelock(len(stuck), close(system, path(min(stuck)))) if stuck else None


def may_escape(system: System, state: ClusterState) -> bool:
    """Whether a state is exempt from being a livelock, although it is not quiescent."""
    return (
        state.world.is_transient
        or not system.undisturbed(state)
        or system.is_blocked_by_limit(state)
        or not system.is_within(state)
    )
