"""Finds the polling loops in which a waiting contender may oversleep.

A real sleep can last longer than requested, so such a run is a real one. This module only spares the
search the loops that soon show a count of their attempts. A pass rests on `skipped_polls.py`.
"""

from collections import Counter
from itertools import islice

from splitbrain.locks.attempts import END, FIRST_ATTEMPTS, attempts
from splitbrain.locks.program import Program
from splitbrain.locks.rules import ENDED_SERIES
from splitbrain.locks.runtime.calls import Call, Input, Observation, Reply
from splitbrain.locks.state import LockState, Timing

#: The attempts up to which counting is noticed, without and with an outage. Stored runs depend on them.
MAX_ATTEMPTS = 4000
MAX_FAILED_ATTEMPTS = 200
#: A loop is left alone unless it polls more often than this in one lease.
MIN_POLLS_PER_LEASE = 32


def polling_paths(
    program: Program, state: LockState, timing: Timing, outage_reply: Reply | None
) -> frozenset[int]:
    """The paths at which the last contender sleeps between equal attempts that it does not count.

    state: one in which another contender has the lock.
    """
    history = program.input_tree.root(state.contenders[-1].identity)

    def step(given: Input) -> Observation:
        nonlocal history
        history = program.input_tree.after(history, given)
        return history.observation

    def answer(call: Call) -> Reply | None:
        return outage_reply or program.serve(state.data[call.store], call, state.now_ms).reply

    series = attempts(step, answer, state.now_ms)
    first = list(islice(series, FIRST_ATTEMPTS))
    after_first = history
    if len(first) < FIRST_ATTEMPTS:
        return frozenset()
    if ENDED_SERIES.is_in(program.rules) and first[-1].paths[-1] == END:
        return frozenset()
    interval_ms = (first[-1].start_ms - first[0].start_ms) / (FIRST_ATTEMPTS - 1)
    if interval_ms * MIN_POLLS_PER_LEASE >= timing.lease_ms:
        return frozenset()

    known = Counter(attempt.paths for attempt in first)
    max_attempts = MAX_FAILED_ATTEMPTS if outage_reply else MAX_ATTEMPTS
    for attempt in islice(series, max_attempts):
        if attempt.start_ms > timing.horizon_ms:
            break
        if attempt.paths not in known:
            # A deadline also passes if the attempts in between are left out. A count does not.
            history = after_first
            if next(attempts(step, answer, attempt.start_ms)).paths != attempt.paths:
                return frozenset()
            break
    return frozenset(paths[-1] for paths, count in known.items() if count > 1)
