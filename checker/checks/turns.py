"""Lets the ordinary search and an attempt on a set network take turns, until one of them ends.

Either can be larger than the other by orders of magnitude, and no early measure tells which. Each turn
therefore begins again with many times the work of the last, so the repeated work is a small part of
the total. The work is counted in states, so the turns are the same on every machine.
"""

import os
from collections.abc import Sequence

from splitbrain.checks.gain import message_gain
from splitbrain.checks.tally import Tally
from splitbrain.search.projection import is_near_end
from splitbrain.search.symmetry import Symmetry
from splitbrain.search.work import STATES_PER_UNIT, LevelMeter

#: The states of the ordinary search before its first test.
FIRST_STATES = 1 << 15
#: An attempt begins if this many states, on average, differ only in their messages.
MIN_GAIN = 128
#: Beyond this many states, a smaller gain is worth an attempt.
LONG_STATES = 1 << 22
MIN_GAIN_IF_LONG = 20
#: The work of the first attempt, and the factor by which that of each further one is larger.
FIRST_WORK = (1 << 20) // STATES_PER_UNIT
GROWTH = 16


class Turns:
    """Serves one planned search. Its tests get the number of states after each level."""

    def __init__(self, tally: Tally) -> None:
        self._tally = tally
        self._due_states = FIRST_STATES
        self._attempt_work = FIRST_WORK
        self._meter = LevelMeter(1)

    def ends_ordinary(self, symmetry: Symmetry | None, totals: Sequence[int]) -> bool:
        """Whether the ordinary search gives way to an attempt."""
        states = totals[-1]
        state_at = self._tally.counts.state_at
        if states < self._due_states or is_near_end(totals, GROWTH) or state_at is None:
            return False
        self._due_states = 2 * states
        gain = message_gain(symmetry, state_at, states)
        if os.environ.get("DBG"):
            print("gain", states, int(gain), "x%.0g" % (__import__("splitbrain.search.projection").search.projection.projected(totals)/states), file=__import__("sys").stderr)
        return gain >= (MIN_GAIN if states < LONG_STATES else MIN_GAIN_IF_LONG)

    def ends_attempt(self, totals: Sequence[int]) -> bool:
        """Whether the attempt gives way to the ordinary search, which then gets as many states."""
        work = self._meter.work(totals[-1], self._tally.counts.count_parts)
        # Its next turn would complete such an attempt, so it need not begin again.
        if work < self._attempt_work or is_near_end(totals, GROWTH):
            return False
        self._due_states = max(self._due_states, STATES_PER_UNIT * work)
        self._attempt_work = GROWTH * work
        self._meter = LevelMeter(1)
        return True
