"""Follows the run without faults through jobs that outlast the horizon.

The horizon follows from a trial of limited steps. Waiters that poll every 10 ms use those up in the
first seconds of a job of 90 s, so no search would see them give up after a minute.
"""

from typing import NamedTuple

from splitbrain.locks.state import Timing
from splitbrain.locks.trials import LockTrial
from splitbrain.locks.units import seconds_text

#: The steps for which a contender is watched alone, to find the end of its job.
MAX_SOLO_STEPS = 3000
#: The most calls that the run of all contenders may need, at its rate so far.
MAX_CALLS = 400_000


class LongRun(NamedTuple):
    """The result of that run. By default, it shows nothing that a search would miss."""

    #: The time of its first overlap or error, up to which the search must take this run too.
    violation_ms: int = 0
    #: Why the run is too long to follow, and what to do.
    doubt: str = ""


def follow_jobs(solo: LockTrial, together: LockTrial, timing: Timing) -> LongRun:
    """Continue the trials until each contender can have done its job.

    Args:
        solo: A run in which a single contender has just got the lock.
        together: The run in which all have started at once.
    """
    state = together.state
    if not any(each.is_waiting for each in state.contenders):
        return LongRun()
    for _ in solo.run(MAX_SOLO_STEPS):
        pass
    end_ms = len(state.contenders) * solo.last_news_ms
    if end_ms <= max(timing.horizon_ms, state.now_ms):
        return LongRun()

    while next(together.run(), None) and state.now_ms <= end_ms:
        symptoms = state.symptoms(timing)
        if symptoms.overlap or symptoms.error:
            return LongRun(violation_ms=state.now_ms)
        if state.now_ms and together.call_count * end_ms // state.now_ms > MAX_CALLS:
            return LongRun(
                doubt=f"a job takes {seconds_text(solo.last_news_ms)}, in which waiters poll too"
                " often to test whether they give up. For the check, shorten the job or let them"
                " sleep longer"
            )
    return LongRun()
