"""Decides how much work episodes get beside one breadth-first search.

They begin only if the search is long and far from its end, so a short check keeps its time, its counts
and its shortest counterexample. The *length* of a search is an estimate of its time from its counts,
in the work that episodes would do in that time. About 40,000 units take a second.
"""

from collections.abc import Callable, Sequence

from splitbrain.search.side_hunt.projection import is_in_tail, projected

#: The states in one unit, without and with reductions, and the units of a local state or history. They
#: are those of fast models, so that a search is rarely taken to be longer than it is.
PLAIN_STATES_PER_UNIT = 60
REDUCED_STATES_PER_UNIT = 16
PART_LENGTH = 14
#: A search with fewer states is short. This saves counting their parts.
MIN_STATES = 1 << 13
#: Episodes begin once the search would have this length after its next level.
MIN_LENGTH = 240_000
#: The same in an attempt on a set network, which begins only if the ordinary search would be long.
MIN_LENGTH_OF_ATTEMPT = 30_000
#: It must be projected to grow by more than this factor. Episodes get at most the inverse share of its
#: projected length, so they add little to a search that completes.
MIN_GROWTH = 16
#: Otherwise they get this multiple of its length so far. Its next level takes nearly as long.
LENGTH_FACTOR = 4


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
        self._state_length = cost / (
            REDUCED_STATES_PER_UNIT if is_reduced else PLAIN_STATES_PER_UNIT
        )
        self._min_states = MIN_STATES / cost
        self._min_length = MIN_LENGTH_OF_ATTEMPT if is_attempt else MIN_LENGTH
        #: The latest length, with its number of states.
        self._latest = 0, 0.0

    def work_due(self, totals: Sequence[int]) -> int:
        """The total work of the episodes by now; 0 if they should not run.

        Args:
            totals: The number of states after each level.
        """
        states = totals[-1]
        if len(totals) < 2 or states < self._min_states or is_in_tail(totals):
            return 0
        levels = None if self._max_depth is None else self._max_depth - len(totals)
        growth = projected(totals, levels) / states
        if growth <= MIN_GROWTH:
            return 0
        previous_length = self._length(totals[-2])
        length = self._length(states)
        next_length = length * length / previous_length
        if next_length < self._min_length:
            return 0
        return int(length * min(LENGTH_FACTOR, growth / MIN_GROWTH))

    def _length(self, states: int) -> float:
        if self._latest[0] != states:
            length = self._state_length * states + PART_LENGTH * self._count_parts(states)
            self._latest = states, length
        return self._latest[1]
