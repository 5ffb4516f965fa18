"""Livelocks: states from which no run reaches quiescence.

Only fault-free steps are followed (`System.fault_free_steps`): deliveries, timeouts, polls without lost
replies, and correct reports of the failure detector. Faults, restarts, healing and client requests
are not. A state is *restless* unless it can reach one of these:

- a quiescent state;
- a state in which only a `limit` disables a step, because a bound proves nothing;
- a state with a paused process, because that will resume.

An `@at_rest` property is violated if it is false in a restless state and in all that follow it. For
example, a leader that is cut off keeps counting missed pings, and never steps down. If such a run keeps
raising its epochs, no trace can show it, and the property is undetermined.

Otherwise restless states are only reported, as a possible livelock. Retrying is normal during a
partition, so those with one are reported only if some property never becomes true for good.
"""

from collections.abc import Callable, Collection, Iterable, Sequence
from functools import cache, partial
from typing import NamedTuple

import attrs

from splitbrain.search.graphs import leading_to
from splitbrain.search.lasso import Lasso, ProgressResult, can_close, close
from splitbrain.search.monitor import Monitor
from splitbrain.search.runs import Run
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property

#: The name of the livelock pseudo-property in a trace. No function can have this name.
COMING_TO_REST = Property(
    "coming-to-rest", "recoverable", lambda views: False, "The cluster becomes quiescent.", ""
)

#: The maximum number of states in which Python code looks for livelocks. It takes about a minute.
MOST_STATES = 500_000
_NO_CYCLE = StopReason("epochs")


@attrs.frozen
class Livelock:
    """The number of states that cannot reach quiescence, and a run that shows one."""

    states: int
    lasso: Lasso


@attrs.frozen
class Unsought:
    """Why the livelock analysis was skipped or not finished."""

    reason: StopReason


class Restless(NamedTuple):
    """The restless states of a complete search, by their numbers. No fault-free step leaves them."""

    numbers: set[int]
    #: Those of them that can reach one of some others, including these.
    leading_to: Callable[[Iterable[int]], set[int]]
    #: A state that no property can tell from the one with this number.
    alike: Callable[[int], ClusterState]
    #: The run to a state.
    path: Callable[[int], Run]


def find_livelock(
    system: System,
    monitor: Monitor,
    states: Sequence[ClusterState],
    number: Callable[[ClusterState], int],
    path: Callable[[int], Run],
    stop_reason: Callable[[], StopReason | None],
) -> Livelock | Unsought | None:
    """Find the restless states of a complete search, and pass them to `judge_restless`.

    Args:
        number: The index in `states` of an equivalent state.
        path: The run to a state.
        stop_reason: Tests the resource limits.
    """
    if len(states) > MOST_STATES:
        return Unsought(StopReason("states", MOST_STATES))
    before: dict[int, list[int]] = {at: [] for at in range(len(states))}
    escapes = []
    for at, state in enumerate(states):
        if stopped := stop_reason():
            return Unsought(stopped)
        after = []
        if not may_escape(system, state):
            after = [s for _, s in (*system.fault_free_steps(state), *system.last_copies(state))]
        for successor in after:
            before[number(successor)].append(at)
        if not after:
            escapes.append(at)
    numbers = before.keys() - leading_to(escapes, before)
    restless = Restless(
        numbers, lambda targets: numbers & leading_to(targets, before), states.__getitem__, path
    )
    return judge_restless(system, monitor, restless)


def judge_restless(
    system: System, monitor: Monitor, restless: Restless
) -> Livelock | Unsought | None:
    """Give the monitor each `@at_rest` property that stays false. Returns the livelock to report."""
    numbers = restless.numbers
    if not numbers:
        return None
    unjudged: set[int] = set()
    for prop in monitor.properties:
        if prop.kind != "at_rest" or prop.name in monitor.decided:
            continue
        is_false = cache(partial(_is_false, monitor, prop))
        failing = {at for at in numbers if is_false(restless.alike(at))}
        if not failing:
            continue
        if trapped := numbers - restless.leading_to(numbers - failing):
            lasso = _lasso(system, restless, trapped)
            stopped = None if lasso else _NO_CYCLE
            found = ProgressResult(True, True, len(trapped), lasso, stopped=stopped)
            monitor.recoveries[prop.name] = found
        else:
            true_for_good = numbers - restless.leading_to(failing)
            unjudged |= numbers - restless.leading_to(true_for_good)
    connected = {at for at in numbers if system.undisturbed(restless.alike(at))}
    # A livelock that needs no partition matters more.
    shown = connected or unjudged
    if not shown:
        return None
    lasso = _lasso(system, restless, shown)
    return Livelock(len(shown), lasso) if lasso else Unsought(_NO_CYCLE)


def _is_false(monitor: Monitor, prop: Property, state: ClusterState) -> bool:
    if prop.healed and not monitor.system.undisturbed(state):
        return False
    return monitor.value(prop, state) is not True and not monitor.is_excused(prop, state)


def _lasso(system: System, restless: Restless, numbers: Collection[int]) -> Lasso | None:
    run = restless.path(min(numbers))
    return close(system, run) if can_close(system, run[-1][1]) else None


def may_escape(system: System, state: ClusterState) -> bool:
    """Whether a state is not restless, although it may not be quiescent."""
    return (
        state.world.is_transient or system.is_blocked_by_limit(state) or not system.is_within(state)
    )
