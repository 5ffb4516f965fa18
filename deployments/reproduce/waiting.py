"""Polling with a deadline."""

from collections.abc import Callable
from time import monotonic, sleep


class DivergedError(Exception):
    """The servers did not do what the trace requires."""


def within[T](seconds: float, probe: Callable[[], T]) -> T:
    """Return the first true result of `probe`, or its last result at the deadline."""
    deadline = monotonic() + seconds
    pause = 0.02
    while not (result := probe()) and monotonic() < deadline:
        sleep(pause)
        pause = min(2 * pause, 0.4)
    return result


def until[T](expectation: str, probe: Callable[[], T | None], seconds: float = 60) -> T:
    """Return the first true result of `probe`. Raises DivergedError at the deadline."""
    if result := within(seconds, probe):
        return result
    raise DivergedError(f"not within {seconds:g} s: {expectation}")
