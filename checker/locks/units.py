"""Simulated time, which is a whole number of milliseconds since the start of a run."""

import math

#: A time after every horizon.
NEVER = 10**15
#: The Unix time at which every run starts: 2030-01-01 00:00 UTC.
UNIX_START_SECONDS = 1_893_456_000


def to_ms(seconds: float | None) -> int:
    """A duration, rounded up to milliseconds. None means forever."""
    if seconds is None or seconds * 1000 >= NEVER:
        return NEVER
    if seconds <= 0:
        return 0
    # The inner rounding removes the error of a difference between two Unix times.
    return max(1, math.ceil(round(seconds * 1000, 2)))


def seconds_text(time_ms: int) -> str:
    """A time or duration for people, such as "3.999 s"."""
    return f"{time_ms / 1000:.3f}".rstrip("0").rstrip(".") + " s"


#: A job may skip its work for this long, in order to run once in each period.
MAX_PERIOD_MS = 400 * 24 * 3600 * 1000
