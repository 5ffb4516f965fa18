"""The faults that make an overlap or a wait a limit instead of a bug."""

from splitbrain.locks.program import Program
from splitbrain.locks.runtime.calls import Call
from splitbrain.locks.state import PAUSED, SLOW, Contender, Habits, LockState, Timing
from splitbrain.locks.units import NEVER


class Excuses:
    """Starts and ends grace periods. `LockState.symptoms` reads them."""

    def __init__(self, program: Program, timing: Timing, habits: Habits) -> None:
        self._program = program
        self._timing = timing
        self._habits = habits

    def excuse_delay(self, state: LockState, index: int) -> None:
        """Outside `holding`, a slow call uses up a lease as a pause does."""
        contender = state.contenders[index]
        if not contender.holds:
            contender.delay_grace_ms = state.now_ms + self._timing.grace_ms

    def excuse_lost_session(self, state: LockState, contender: Contender) -> None:
        """The lock is free at once, so even a careful holder overlaps the next one for a while."""
        contender.session_grace_ms = state.now_ms + self._timing.grace_ms + self._habits.notice_ms
        contender.notified_ms = NEVER
        state.has_lost_session = True

    def note_reset(self, state: LockState, contender: Contender, call: Call) -> None:
        """A call has failed, which ends its session and tells the contender so."""
        session = self._program.session_of(call)
        if session not in contender.lock_sessions:
            return
        if contender.holds and session in self._program.lock_owners(state, contender):
            self.excuse_lost_session(state, contender)
        if contender.notified_ms < NEVER:
            return
        contender.notified_ms = state.now_ms
        wind_down_ms = self._habits.wind_down_ms
        if wind_down_ms is not None and state.now_ms <= contender.session_grace_ms:
            contender.session_grace_ms = state.now_ms + wind_down_ms

    def update_stall(self, state: LockState) -> None:
        """Record whether a paused, slow or unreachable contender owns a lock while time passes."""
        delayed = {each.sender for each in state.flights if each.stage is SLOW}
        is_stalled = any(
            self._program.lock_owners(state, contender)
            for index, contender in enumerate(state.contenders)
            if contender.status is PAUSED or contender.outage_reply or index in delayed
        )
        if state.is_stalled and not is_stalled:
            state.vacant_ms = 0
        state.is_stalled = is_stalled
