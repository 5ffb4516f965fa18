"""The states, time and memory that the current pass of a search will probably still need."""

from typing import NamedTuple

from splitbrain.search.api import Counts
from splitbrain.search.forecast import forecast

#: Later states need fewer new table entries, so they may take only this share of the memory.
MIN_MEMORY_SHARE = 0.5

Range = tuple[float, float]


class Outlook(NamedTuple):
    """Each range has its lower end first."""

    states_left: Range
    #: None while the search finds no states.
    seconds_left: Range | None
    bytes_in_all: Range

    @property
    def likely_bytes(self) -> float:
        return float((self.bytes_in_all[0] * self.bytes_in_all[1]) ** 0.5)


def outlook(counts: Counts, rate: float, bytes_at_start: int, bytes_now: int) -> Outlook | None:
    """None if there is no forecast, or if the pass has outgrown it.

    Args:
        rate: The states per second.
        bytes_at_start: The memory of the process when this pass began.
    """
    final = forecast(counts.totals)
    if final is None or final.high <= counts.distinct:
        return None
    low = max(final.low - counts.distinct, 0)
    high = final.high - counts.distinct
    bytes_per_state = max(bytes_now - bytes_at_start, 0) / max(counts.distinct, 1)
    return Outlook(
        (low, high),
        (low / rate, high / rate) if rate > 0 else None,
        (bytes_now + MIN_MEMORY_SHARE * low * bytes_per_state, bytes_now + high * bytes_per_state),
    )


def time_range(seconds: Range) -> str:
    """For example "2 to 9 min"."""
    unit, size = next(
        (unit for unit in (("h", 3600), ("min", 60)) if seconds[1] > 3 * unit[1]), ("s", 1)
    )
    return f"{seconds[0] / size:.0f} to {max(seconds[1] / size, 1):.0f} {unit}"


def memory_range(sizes: Range) -> str:
    """For example "0.8 to 2.5 GB"."""
    return f"{sizes[0] / 2**30:.1f} to {sizes[1] / 2**30:.1f} GB"
