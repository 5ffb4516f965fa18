"""Runs a waiting contender alone, one attempt after another."""

from collections.abc import Callable, Iterator
from typing import NamedTuple

from splitbrain.locks.runtime.calls import Call, Failure, Input, Observation, Reply
from splitbrain.locks.units import NEVER

#: The attempts after which a loop must have shown all its paths.
FIRST_ATTEMPTS = 12
#: An attempt with more steps ends the series.
MAX_STEPS = 200
#: The last path of an attempt after which the contender does not sleep.
END = -1


class Attempt(NamedTuple):
    """The steps of a contender from one timer to its next sleep."""

    start_ms: int
    end_ms: int
    paths: tuple[int, ...]
    last: Observation


def attempts(
    step: Callable[[Input], Observation], answer: Callable[[Call], Reply | None], now_ms: int
) -> Iterator[Attempt]:
    """Wake a contender again and again, until it holds the lock, exits or is blocked.

    Args:
        step: Gives the contender an input.
        answer: The reply to a call; None if it blocks.
    """
    while True:
        start_ms = now_ms
        last = step(Input(now_ms))
        paths = [last.path]
        while len(last.sent) == 1 and len(paths) < MAX_STEPS:
            (call,) = last.sent
            reply = answer(call)
            if reply is Failure.TIMEOUT:
                now_ms += call.timeout_ms
            if reply is None or now_ms >= NEVER or last.has_ended:
                break
            last = step(Input(now_ms, call.number, reply))
            paths.append(last.path)
        if last.sent or last.holds_until_ms or last.next_timer_ms >= NEVER:
            yield Attempt(start_ms, now_ms, (*paths, END), last)
            return
        yield Attempt(start_ms, now_ms, tuple(paths), last)
        now_ms = max(now_ms, last.next_timer_ms)
