"""Finds the polling loops in which a waiting contender may oversleep.

A real sleep can last longer than requested, so such a run is a real one. It stands for the run with all
polls unless the code counts its attempts, which is tested here on a store that never changes.
"""

from collections import Counter
from collections.abc import Iterator
from itertools import islice
from typing import NamedTuple

from splitbrain.locks.program import Program
from splitbrain.locks.rules import ENDED_SERIES
from splitbrain.locks.runtime.calls import Failure, Input, Reply
from splitbrain.locks.runtime.histories import History
from splitbrain.locks.state import LockState, Timing
from splitbrain.locks.units import NEVER

#: The attempts up to which counting is noticed, without and with an outage.
MAX_ATTEMPTS = 4000
MAX_FAILED_ATTEMPTS = 200
#: The attempts after which a loop must have shown all its paths.
FIRST_ATTEMPTS = 12
#: A loop is left alone unless it polls more often than this in one lease.
MIN_POLLS_PER_LEASE = 32


class _Attempt(NamedTuple):
    """The steps of a contender from one timer to its next sleep."""

    start_ms: int
    paths: tuple[int, ...]
    history: History


def polling_paths(
    program: Program, state: LockState, timing: Timing, outage_reply: Reply | None
) -> frozenset[int]:
    """The paths at which the last contender sleeps between equal attempts that it does not count.

    state: one in which another contender has the lock.
    """
    root = program.input_tree.root(state.contenders[-1].identity)
    attempts = _attempts(program, state, root, state.now_ms, outage_reply)
    first = list(islice(attempts, FIRST_ATTEMPTS))
    if len(first) < FIRST_ATTEMPTS:
        return frozenset()
    if ENDED_SERIES.is_in(program.rules) and first[-1].paths[-1] == -1:
        return frozenset()
    interval_ms = (first[-1].start_ms - first[0].start_ms) / (FIRST_ATTEMPTS - 1)
    if interval_ms * MIN_POLLS_PER_LEASE >= timing.lease_ms:
        return frozenset()

    known = Counter(attempt.paths for attempt in first)
    max_attempts = MAX_FAILED_ATTEMPTS if outage_reply else MAX_ATTEMPTS
    for attempt in islice(attempts, max_attempts):
        if attempt.start_ms > timing.horizon_ms:
            break
        if attempt.paths not in known:
            # A deadline also passes if the attempts in between are left out. A count does not.
            direct = _attempts(program, state, first[-1].history, attempt.start_ms, outage_reply)
            if next(direct).paths != attempt.paths:
                return frozenset()
            break
    return frozenset(paths[-1] for paths, count in known.items() if count > 1)


def _attempts(
    program: Program, state: LockState, history: History, now_ms: int, outage_reply: Reply | None
) -> Iterator[_Attempt]:
    """Wake a contender again and again. An attempt that ends the series has the last path -1."""
    while True:
        start_ms = now_ms
        history = program.input_tree.after(history, Input(now_ms))
        paths = [history.observation.path]
        while len(history.observation.sent) == 1 and len(paths) < MAX_FAILED_ATTEMPTS:
            (call,) = history.observation.sent
            reply = outage_reply or program.serve(state.data[call.store], call, state.now_ms).reply
            if reply is Failure.TIMEOUT:
                now_ms += call.timeout_ms
            if reply is None or now_ms >= NEVER or history.observation.has_ended:
                break
            history = program.input_tree.after(history, Input(now_ms, call.number, reply))
            paths.append(history.observation.path)
        last = history.observation
        if last.sent or last.holds_until_ms or last.next_timer_ms >= NEVER:
            yield _Attempt(start_ms, (*paths, -1), history)
            return
        yield _Attempt(start_ms, tuple(paths), history)
        now_ms = max(now_ms, last.next_timer_ms)
