"""Lets the ordinary search and an attempt on a set network take turns, until one of them ends.

Either can be larger than the other by orders of magnitude, and no early measure tells which. Each turn
begins again with many times the work of the last, so the repeated work is a small part of the total.
The work is counted in states, so the turns are the same on every machine.
"""

from collections.abc import Mapping, Sequence
from math import inf
from typing import Any

from splitbrain.checks.execution.tally import Tally
from splitbrain.checks.reducing.gain import message_gain
from splitbrain.search import thresholds
from splitbrain.search.reductions.symmetry import Symmetry
from splitbrain.search.side_hunt.projection import is_near_end, projected
from splitbrain.search.work import STATES_PER_UNIT, LevelMeter


class Turns:
    """Its tests get the number of states after each level."""

    def __init__(self, tally: Tally, stored: Mapping[str, Any] | None = None) -> None:
        """stored: a result of `describe`."""
        stored = stored or {}
        self._tally = tally
        self._due_states = stored.get("due_states", thresholds.WORK_BEFORE_ATTEMPT)
        #: The projected states of the ordinary search.
        self._ordinary_size = stored.get("ordinary_size") or inf
        self._attempt_work = stored.get(
            "attempt_work", thresholds.FIRST_ATTEMPT_WORK // STATES_PER_UNIT
        )
        self._meter = LevelMeter(1)

    def describe(self) -> dict[str, float | None]:
        """What a checkpoint stores."""
        return {
            "due_states": self._due_states,
            "ordinary_size": None if self._ordinary_size == inf else self._ordinary_size,
            "attempt_work": self._attempt_work,
        }

    def ends_ordinary(self, symmetry: Symmetry | None, totals: Sequence[int]) -> bool:
        """Whether the ordinary search gives way to an attempt."""
        states = totals[-1]
        state_at = self._tally.counts.state_at
        if (
            states < self._due_states
            or is_near_end(totals, thresholds.TURN_GROWTH)
            or state_at is None
        ):
            return False
        self._due_states = 2 * states
        self._ordinary_size = projected(totals)
        min_gain = (
            thresholds.GAIN_WORTH_ATTEMPT
            if states < thresholds.LONG_WORK
            else thresholds.GAIN_WORTH_ATTEMPT_IF_LONG
        )
        return message_gain(symmetry, state_at, states) >= min_gain

    def ends_attempt(self, totals: Sequence[int]) -> bool:
        """Whether the attempt gives way to the ordinary search, which then gets as much work."""
        states = totals[-1]
        work = self._meter.work(states, self._tally.counts.count_parts)
        is_promising = is_near_end(
            totals, min(thresholds.TURN_GROWTH, self._ordinary_size / states)
        )
        has_work_left = work < self._attempt_work and states < self._ordinary_size
        if (is_promising or has_work_left) and len(totals) <= thresholds.MAX_ATTEMPT_LEVELS:
            return False
        self._due_states = max(self._due_states, STATES_PER_UNIT * work)
        self._attempt_work = thresholds.TURN_GROWTH * work
        self._meter = LevelMeter(1)
        return True
