"""Decides when a refuted pass ends.

A pass is refuted if it has removed a message that was only early, which usually shows within a few
levels. If looking ahead would have kept those messages, the next pass begins at once. Otherwise the
pass goes on to its end, because it finds the local transitions that the next pass needs. Each decision
comes between two levels, so it is the same for both engines and any number of workers.
"""

from collections.abc import Sequence

import attrs

from splitbrain.search import thresholds
from splitbrain.semantics.reductions.dead_messages import DeadMessages


@attrs.define
class PassSchedule:
    """That of one pass. A checkpoint stores its fields."""

    number: int = 1
    #: The states of the pass before it.
    refuted_states: int = 0
    #: The states at the latest test. If the engine changes, the levels up to there are repeated.
    tested_states: int = 0
    runs_to_end: bool = False
    #: The levels after which no removal was refuted. The pass has every run of that many steps.
    sound_levels: int = 0

    def is_refuted(self, dead: DeadMessages, totals: Sequence[int]) -> bool:
        """Whether to end the pass, given its number of states after each level."""
        states = totals[-1]
        if self.runs_to_end or states <= self.tested_states:
            return False
        self.tested_states = states
        if not dead.is_refuted():
            self.sound_levels = len(totals)
            return False
        if states < max(thresholds.MIN_PASS_STATES, thresholds.PASS_GROWTH * self.refuted_states):
            return False
        self.runs_to_end = not dead.look_ahead()
        return not self.runs_to_end
