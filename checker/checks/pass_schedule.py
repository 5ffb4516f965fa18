"""Decides when a refuted pass ends.

A pass is refuted if it has removed a message that was only early, which usually shows within a few
levels. If looking ahead would have kept those messages, the next pass begins at once. Otherwise the
pass goes on to its end, because it finds the local transitions that the next pass needs. Each decision
comes between two levels, so it is the same for both engines and any number of workers.
"""

from splitbrain.semantics.dead_messages import DeadMessages

#: A pass does not end with fewer states, because it has met too few of its mistakes.
MIN_STATES = 1 << 9
#: A pass does not end until it is larger by this factor than the last, which limits their number.
GROWTH = 2


class PassSchedule:
    """Serves all passes of one search."""

    def __init__(self, dead: DeadMessages) -> None:
        self._dead = dead
        self._min_states = MIN_STATES
        #: The states at the latest test. If the engine changes, the levels up to there are repeated.
        self._tested_states = 0
        self._runs_to_end = False

    def is_refuted(self, states: int) -> bool:
        """Whether to end the pass after the level at which it has this many states."""
        if self._runs_to_end or states <= self._tested_states:
            return False
        self._tested_states = states
        if not self._dead.is_refuted() or states < self._min_states:
            return False
        self._runs_to_end = not self._dead.look_ahead()
        return not self._runs_to_end

    def begin_next_pass(self, refuted_states: int) -> None:
        """Call this after a refuted pass."""
        self._min_states = max(MIN_STATES, GROWTH * refuted_states)
        self._tested_states = 0
        self._runs_to_end = False
