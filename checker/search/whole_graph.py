"""The reference engine's analyses of the states that a search has stored.

Only the transition system of a cluster has state constraints, livelocks or properties of progress.
"""

from functools import partial
from typing import cast

from splitbrain.search.api import Counts, TransitionSystem
from splitbrain.search.lasso import ProgressResult
from splitbrain.search.livelock import Livelock, Unsought
from splitbrain.search.monitor import Monitor
from splitbrain.search.progress.fair_cycles import find_progress
from splitbrain.search.progress.recovery import Explored, is_bounded, judge
from splitbrain.search.progress.settling import find_unsettled, judge_unsettled, within_limits
from splitbrain.search.unspent import unspent_budgets
from splitbrain.search.visited import VisitedStates
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Stopped, Watchdog
from splitbrain.spec.properties import Property


def count_out_of_bounds(system: TransitionSystem, visited: VisitedStates) -> int:
    """The number of states outside the model's state constraints."""
    if not (isinstance(system, System) and system.bounds):
        return 0
    return sum(not system.is_within(state) for state in visited.states)


def find_unspent(system: TransitionSystem, visited: VisitedStates) -> tuple[str, ...]:
    """See `unspent_budgets`."""
    if not isinstance(system, System):
        return ()
    return unspent_budgets(system, (state.world for state in visited.states))


def seek_livelock(
    monitor: Monitor, system: TransitionSystem, visited: VisitedStates, watchdog: Watchdog
) -> Livelock | Unsought | None:
    """After a complete search, judge the states that never become quiescent."""
    cluster = cast(System, system)

    def look() -> None:
        if stopped := watchdog.stop_reason():
            raise Stopped(stopped)

    find = partial(find_unsettled, cluster, visited.states, visited.index_of, visited.run_to, look)
    return judge_unsettled(cluster, monitor, within_limits(find))


def judge_progress(
    monitor: Monitor,
    system: TransitionSystem,
    visited: VisitedStates,
    *,
    finished_states: int,
    stopped: StopReason | None,
    counts: Counts,
    max_depth: int | None,
) -> None:
    """After a breadth-first search, decide the recoverable and liveness properties.

    finished_states: the number of states, from the first, whose successors were all visited.
    """
    if not monitor.recoverable:
        return
    cluster = cast(System, system)
    explored = Explored(
        visited.states, finished_states, visited.indices, visited.key, visited.run_to
    )

    def find(prop: Property) -> ProgressResult:
        return find_progress(cluster, monitor, prop, explored)

    judge(monitor, stopped, find, is_bounded(cluster, stopped, counts), max_depth)
