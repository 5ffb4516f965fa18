"""Finds the further instants within a second at which runs must begin.

Code that rounds a timestamp to seconds loses part of its lease. `int(time.time()) + 2` lasts 2 s from a
whole second, but only 1.001 s from just before one. A run of any other code is the same whenever it
begins, so each further beginning is searched only if it changes some trial run.
"""

from collections.abc import Iterator
from typing import Any

from splitbrain.locks.state import Habits
from splitbrain.locks.succession import MAX_BISECTION_STEPS, Successions
from splitbrain.locks.trials import Trial
from splitbrain.locks.units import NEVER

SECOND_MS = 1000
#: The parts of a second at which rounding loses most: down or up, and to the nearest second.
WORST_PARTS_MS = (999, 499)
#: The length of the runs that are compared. It covers the first attempts, renewals and releases.
COMPARED_STEPS = 100


def with_further_beginnings(habits: Habits, successions: Successions) -> Habits:
    """Add the beginnings that matter, and the lengths that a hidden lease has after them."""
    first = successions.able[0]
    usual = _behaviour(successions, habits)
    beginnings_ms = []
    leases_ms = list(habits.hidden_leases_ms)
    for part_ms in WORST_PARTS_MS:
        # The first holder may sleep before it takes the lock.
        begin_ms = (part_ms - habits.acquisition_ms[first]) % SECOND_MS
        shifted = successions._replace(begin_ms=begin_ms)
        if _behaviour(shifted, habits) == usual:
            continue
        beginnings_ms.append(begin_ms)
        if habits.hidden_leases_ms:
            # Rounding can also lengthen a lease.
            longest_ms = max(habits.hidden_leases_ms) + SECOND_MS
            leases_ms += shifted.exact_leases_ms(longest_ms, _acquisition_ms(successions, habits))
    return habits._replace(
        further_beginnings_ms=tuple(beginnings_ms), hidden_leases_ms=tuple(dict.fromkeys(leases_ms))
    )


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
    trial = Trial(successions.program, successions.nodes, begin_ms)
    for index in starting:
        trial.steps.start(trial.state, index)
    for state in trial.run(COMPARED_STEPS):
        yield state.now_ms - begin_ms
        for contender in state.contenders:
            times_ms = (contender.timer_ms, contender.holds_until_ms)
            yield contender.holds, [ms - begin_ms for ms in times_ms if begin_ms < ms < NEVER]
    yield trial.leases_ms
