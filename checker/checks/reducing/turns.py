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
from splitbrain.search.reductions.symmetry import Symmetry
from splitbrain.search.side_hunt.projection import is_near_end, projected
from splitbrain.search.work import STATES_PER_UNIT, LevelMeter

#: The states of the ordinary search before its first test.
FIRST_STATES = 1 << 15
#: An attempt begins if this many states, on average, differ only in their messages. Duplicates add
#: local states, whose calls to the model cost more than a smaller gain would save.
MIN_GAIN = 128
#: Beyond this many states, a smaller gain is worth that risk.
LONG_STATES = 1 << 22
MIN_GAIN_IF_LONG = 20
#: The work of the first attempt.
FIRST_WORK = (1 << 20) // STATES_PER_UNIT
#: The factor between two turns. A search goes on if its next turn would probably complete it.
GROWTH = 16
#: An attempt with more levels is counting duplicates, and its small levels would seem to be its last.
MAX_LEVELS = 1_000


class Turns:
    """Its tests get the number of states after each level."""

    def __init__(self, tally: Tally, stored: Mapping[str, Any] | None = None) -> None:
        """stored: a result of `describe`."""
        stored = stored or {}
        self._tally = tally
        self._due_states = stored.get("due_states", FIRST_STATES)
        #: The projected states of the ordinary search.
        self._ordinary_size = stored.get("ordinary_size") or inf
        self._attempt_work = stored.get("attempt_work", FIRST_WORK)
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
        if states < self._due_states or is_near_end(totals, GROWTH) or state_at is None:
            return False
        self._due_states = 2 * states
        self._ordinary_size = projected(totals)
        min_gain = MIN_GAIN if states < LONG_STATES else MIN_GAIN_IF_LONG
        return message_gain(symmetry, state_at, states) >= min_gain

    def ends_attempt(self, totals: Sequence[int]) -> bool:
        """Whether the attempt gives way to the ordinary search, which then gets as much work."""
        states = totals[-1]
        work = self._meter.work(states, self._tally.counts.count_parts)
        is_promising = is_near_end(totals, min(GROWTH, self._ordinary_size / states))
        has_work_left = work < self._attempt_work and states < self._ordinary_size
        if (is_promising or has_work_left) and len(totals) <= MAX_LEVELS:
            return False
        self._due_states = max(self._due_states, STATES_PER_UNIT * work)
        self._attempt_work = GROWTH * work
        self._meter = LevelMeter(1)
        return True
