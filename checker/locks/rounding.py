"""Finds the further instants within a second at which runs must begin.

Code that rounds a timestamp to seconds loses part of its lease. `int(time.time()) + 2` lasts 2 s from a
whole second, but only 1.001 s from just before one. A run of any other code is the same whenever it
begins, so further beginnings are searched only if they change some trial run.
"""

from collections.abc import Iterator
from itertools import product
from typing import Any

from splitbrain.locks.state import Habits
from splitbrain.locks.succession import MAX_BISECTION_STEPS, Successions
from splitbrain.locks.trials import LockTrial
from splitbrain.locks.units import NEVER

SECOND_MS = 1000
#: The parts of a second at which rounding loses most: down or up, and to the nearest second.
WORST_PARTS_MS = (999, 499)
#: The length of the runs that are compared. It covers the first attempts, renewals and releases.
COMPARED_STEPS = 100
#: For this many calls of the first holder, some run has the call at each worst part. Every further one
#: adds about twice the states of a lock that does not round.
MAX_ALIGNED_CALLS = 3


def with_further_beginnings(habits: Habits, successions: Successions) -> Habits:
    """Add the beginnings that matter, and the lengths that a hidden lease has after them."""
    usual = _behaviour(successions, habits)
    shifts = (successions._replace(begin_ms=part_ms) for part_ms in WORST_PARTS_MS)
    if all(_behaviour(shifted, habits) == usual for shifted in shifts):
        return habits
    pairs = product(_call_times_ms(successions), WORST_PARTS_MS)
    beginnings_ms = {(part_ms - call_ms) % SECOND_MS for call_ms, part_ms in pairs} - {0}
    leases_ms = list(habits.hidden_leases_ms)
    if leases_ms:
        # Rounding can also lengthen a lease.
        longest_ms = max(leases_ms) + SECOND_MS
        for begin_ms in sorted(beginnings_ms):
            shifted = successions._replace(begin_ms=begin_ms)
            leases_ms += shifted.exact_leases_ms(longest_ms, _acquisition_ms(successions, habits))
    return habits._replace(
        further_beginnings_ms=tuple(sorted(beginnings_ms)),
        hidden_leases_ms=tuple(dict.fromkeys(leases_ms)),
    )


def _call_times_ms(successions: Successions) -> list[int]:
    """The first times within half a second at which a lone holder takes or renews the lock."""
    trial = _started(successions, successions.able[:1])
    for _ in trial.run(COMPARED_STEPS):
        pass
    # The worst parts are half a second apart, so such times give the same beginnings.
    parts_ms = dict.fromkeys(time_ms % (SECOND_MS // 2) for time_ms in sorted(trial.call_times_ms))
    return list(parts_ms)[:MAX_ALIGNED_CALLS]


def _started(successions: Successions, starting: list[int]) -> LockTrial:
    trial = LockTrial(successions.program, successions.nodes, successions.begin_ms)
    for index in starting:
        trial.steps.start(trial.state, index)
    return trial


def _acquisition_ms(successions: Successions, habits: Habits) -> int:
    return habits.acquisition_ms[successions.able[-1]]


def _behaviour(successions: Successions, habits: Habits) -> list[Any]:
    """What a few runs show, in times since their beginning."""
    alone = successions.able[:1]
    together = list(reversed(range(successions.nodes)))
    seen = [*_course(successions, alone), *_course(successions, together)]
    if habits.hidden_leases_ms:
        # Polls can miss a change of the lease, but no successor that comes at its very end does.
        at_expiry_ms = max(1, habits.hidden_leases_ms[0] - _acquisition_ms(successions, habits))
        for start_ms in (at_expiry_ms - 1, at_expiry_ms):
            seen.append(successions.times_ms(start_ms, MAX_BISECTION_STEPS))
    return seen


def _course(successions: Successions, starting: list[int]) -> Iterator[Any]:
    begin_ms = successions.begin_ms
    trial = _started(successions, starting)
    for state in trial.run(COMPARED_STEPS):
        yield state.now_ms - begin_ms
        for contender in state.contenders:
            times_ms = (contender.timer_ms, contender.holds_until_ms)
            yield contender.holds, [ms - begin_ms for ms in times_ms if begin_ms < ms < NEVER]
    yield trial.leases_ms
