"""Tells the user how many states a breadth-first search will probably have in the end.

The number of states after each level follows an S-shaped curve. Two such curves are laid through three
of the latest levels: one that ends abruptly, and one with a long tail. `side_hunt/projection.py` looks
only at the last levels, so it reacts sooner, but it varies too much from level to level to be shown.
"""

from collections.abc import Sequence
from itertools import pairwise
from math import inf
from typing import NamedTuple

#: A forecast needs this many levels.
MIN_LEVELS = 6
#: The three levels are this share of all levels apart.
SPACING = 1 / 12
#: The exponents of the two Richards curves; 1 is the logistic curve.
ABRUPT = 1.0
LONG_TAILED = 0.5
#: The factors on the states that remain under each curve. benchmarks.md says how often they suffice.
LOW_MARGIN = 0.5
HIGH_MARGIN = 2.0
#: If more than this many times the states so far may remain, no end is in sight. A slight bend of the
#: levels suggests such an end long before the true one.
MAX_GROWTH = 4


class Forecast(NamedTuple):
    """The range of the final number of states."""

    low: float
    high: float


def forecast(totals: Sequence[int]) -> Forecast | None:
    """None until the growth of the levels has fallen enough to suggest an end.

    Args:
        totals: The number of states after each level.
    """
    if len(totals) < MIN_LEVELS:
        return None
    sizes = [after - before for before, after in pairwise(totals[-MIN_LEVELS:])]
    # The values of an unbounded field give levels of a constant size.
    if min(sizes) == max(sizes):
        return None
    high = HIGH_MARGIN * _remaining(totals, LONG_TAILED)
    if high > MAX_GROWTH * totals[-1]:
        return None
    return Forecast(totals[-1] + LOW_MARGIN * _remaining(totals, ABRUPT), totals[-1] + high)


def _remaining(totals: Sequence[int], exponent: float) -> float:
    """On a Richards curve, this power of the totals approaches its limit geometrically."""
    apart = max(1, round(SPACING * len(totals)))
    first, second, third = ((totals[-1] / totals[-1 - n * apart]) ** exponent for n in (2, 1, 0))
    if first - second <= second - third:
        return inf
    ratio = (second - third) / (first - second)
    limit = third - (second - third) * ratio / (1 - ratio)
    return totals[-1] * (limit ** (-1 / exponent) - 1) if limit > 0 else inf
