"""Decides how much work episodes get beside one breadth-first search.

They begin only if the search is long and far from its end, so a short check keeps its time, its counts
and its shortest counterexample. The work of the search is in the unit of `search/thresholds.py`.
"""

from collections.abc import Callable, Sequence

from splitbrain.search import thresholds
from splitbrain.search.side_hunt.projection import is_in_tail, projected


class EpisodeSchedule:
    """Call `work_due` after each level."""

    def __init__(
        self,
        count_parts: Callable[[int], int],
        max_depth: int | None,
        *,
        cost: int,
        is_reduced: bool,
        is_attempt: bool = False,
    ) -> None:
        """
        Args:
            count_parts: See `Counts`.
            cost: Of one state, relative to the compiled search.
        """
        self._count_parts = count_parts
        self._max_depth = max_depth
        self._state_cost = cost * (thresholds.REDUCED_STATE_COST if is_reduced else 1)
        self._min_states = thresholds.WORK_BEFORE_COUNTING / cost
        self._min_work = thresholds.WORK_BEFORE_EPISODES
        if is_attempt:
            self._min_work = thresholds.ATTEMPT_WORK_BEFORE_EPISODES
        #: The latest number of states, with their work.
        self._latest = 0, 0.0

    def work_due(self, totals: Sequence[int]) -> int:
        """The total work of the episodes by now, in the unit of `work.py`; 0 if they should not run.

        Args:
            totals: The number of states after each level.
        """
        states = totals[-1]
        if len(totals) < 2 or states < self._min_states or is_in_tail(totals):
            return 0
        levels = None if self._max_depth is None else self._max_depth - len(totals)
        growth = projected(totals, levels) / states
        if growth <= thresholds.GROWTH_WORTH_EPISODES:
            return 0
        previous_work = self._work(totals[-2])
        work = self._work(states)
        next_work = work * work / previous_work
        if next_work < self._min_work:
            return 0
        factor = min(thresholds.EPISODES_FACTOR, growth / thresholds.GROWTH_WORTH_EPISODES)
        return int(work * factor / thresholds.EPISODE_UNIT_COST)

    def _work(self, states: int) -> float:
        if self._latest[0] != states:
            calls = thresholds.PART_COST_FOR_EPISODES * self._count_parts(states)
            self._latest = states, self._state_cost * states + calls
        return self._latest[1]
