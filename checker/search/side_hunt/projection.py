"""Estimates how large a breadth-first search will become, from its states after each level."""

from collections.abc import Sequence
from itertools import pairwise
from math import inf

#: How many levels ahead the size of a search is projected.
HORIZON_LEVELS = 100
#: A search is in its tail while a level is smaller than this share of the mean level.
TAIL_SHARE = 0.5
#: For at most this many levels, a search is expected to keep its growth.
STEADY_LEVELS = 8


def projected(totals: Sequence[int], levels: int | None = None) -> float:
    """The final number of states of a search; infinite if there is no end in sight.

    The projection lets the ratio between the sizes of consecutive levels keep falling at its latest
    rate.

    Args:
        levels: The most levels that will follow, if there is a limit.
    """
    sizes = [after - before for before, after in pairwise(totals[-4:])]
    if len(sizes) < 3 or not all(sizes):
        return inf
    ratio = sizes[2] / sizes[1]
    decay = min(ratio * sizes[0] / sizes[1], 1.0)
    size = float(sizes[2])
    total = float(totals[-1])
    for level in range(HORIZON_LEVELS):
        if levels is not None and level >= levels:
            return total
        ratio *= decay
        size *= ratio
        total += size
        if size < 1:
            return total
    return inf


def is_in_tail(totals: Sequence[int]) -> bool:
    """Whether the levels have become small. Three of equal size would then project no end."""
    if len(totals) < 2:
        return False
    mean_level = totals[-1] / len(totals)
    return totals[-1] - totals[-2] < TAIL_SHARE * mean_level


def is_near_end(totals: Sequence[int], growth: float) -> bool:
    """Whether a search will probably grow by less than this factor."""
    return is_in_tail(totals) or projected(totals) < growth * totals[-1]


def steady_growth(totals: Sequence[int]) -> float:
    """The growth of a search that keeps its latest rate for half as many levels again, up to a bound.

    Unlike a projection, this is always finite, and hardly changes with the size of a single level.
    """
    if len(totals) < 2:
        return 1.0
    return float((totals[-1] / totals[-2]) ** min(len(totals) / 2, STEADY_LEVELS))


def expected_growth(totals: Sequence[int], levels: int | None = None) -> float:
    """A cautious estimate of the factor by which a search will still grow. See `projected`."""
    if is_in_tail(totals):
        return 1.0
    return min(steady_growth(totals), projected(totals, levels) / totals[-1])
