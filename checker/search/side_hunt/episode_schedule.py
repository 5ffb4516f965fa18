"""Decides how much work episodes get beside one breadth-first search.

They begin only if the search is long and far from its end, so a short check keeps its time, its counts
and its shortest counterexample. The work of the search is in the unit of `search/thresholds.py`.
"""

from collections.abc import Callable, Sequence
from math import sqrt

import attrs

from splitbrain.search import thresholds
from splitbrain.search.side_hunt.projection import expected_growth


@attrs.frozen
class EpisodeSchedule:
    """Its results are totals in the unit of `work.py`, or 0 if episodes should not run.

    The argument `totals` has the number of states after each level.
    """

    #: The work of the search for a number of its states.
    work_of: Callable[[int], float]
    max_depth: int | None
    #: The work that the search must reach in its next level.
    min_work: float
    #: That of the passes that have led to this one. It earns a share too.
    earlier_work: float = 0

    def work_due(self, totals: Sequence[int]) -> int:
        """The work of the episodes by now."""
        return self._allowance(totals, levels_ahead=0)

    def work_ahead(self, totals: Sequence[int]) -> int:
        """The work that will be due after the next level, if the search keeps its growth."""
        return self._allowance(totals, levels_ahead=1)

    def _allowance(self, totals: Sequence[int], levels_ahead: int) -> int:
        levels = None if self.max_depth is None else self.max_depth - len(totals)
        share = expected_growth(totals, levels) / thresholds.FAR_GROWTH
        if share <= 1:
            return 0
        # The work of a small search omits its parts, and would make the next level seem too large.
        ratio = min(self.work_of(totals[-1]) / self.work_of(totals[-2]), totals[-1] / totals[-2])
        work = self.work_of(totals[-1]) * ratio**levels_ahead
        if work * ratio < self.min_work:
            return 0
        full_share = (self.earlier_work + work) * min(share, thresholds.EPISODES_FACTOR)
        falling_share = sqrt(full_share * thresholds.FULL_SHARE_EPISODE_WORK)
        return int(min(full_share, falling_share) / thresholds.EPISODE_UNIT_COST)
