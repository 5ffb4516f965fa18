"""Livelocks: states from which no run without faults reaches quiescence; see `progress/settling.py`."""

import attrs

from splitbrain.search.lasso import Lasso
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property

#: The name of the livelock pseudo-property in a trace. No function can have this name.
COMING_TO_REST = Property(
    "coming-to-rest", "recoverable", lambda views: False, "The cluster becomes quiescent.", ""
)


@attrs.frozen
class Livelock:
    """The number of states that cannot reach quiescence, and a run that shows one."""

    states: int
    lasso: Lasso


@attrs.frozen
class Unsought:
    """Why the livelock analysis was skipped or not finished."""

    reason: StopReason


def is_held(system: System, state: ClusterState) -> bool:
    """Whether a `limit` or a bound may keep a state from taking some step."""
    return system.is_blocked_by_limit(state) or not system.is_within(state)


def may_escape(system: System, state: ClusterState) -> bool:
    """Whether a state is part of no livelock, although it may not be quiescent."""
    return state.world.is_transient or is_held(system, state)
