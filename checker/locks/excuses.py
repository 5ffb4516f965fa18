"""The faults that make an overlap or a wait a limit instead of a bug."""

from splitbrain.locks.program import Program
from splitbrain.locks.rules import EARNED_GRACE
from splitbrain.locks.runtime.calls import Call
from splitbrain.locks.state import (
    PAUSED,
    RUNNING,
    SLOW,
    Contender,
    Flight,
    Habits,
    LockState,
    Timing,
)
from splitbrain.locks.units import NEVER


class Excuses:
    """Starts and ends grace periods. `LockState.symptoms` reads them."""

    def __init__(self, program: Program, timing: Timing, habits: Habits) -> None:
        self._program = program
        self._timing = timing
        self._habits = habits

    def excuse_pause(self, state: LockState, contender: Contender) -> None:
        """A pause has ended, and may have used up the lease."""
        self._earn(state, contender, contender.fault_ms)
        contender.pause_grace_ms = state.now_ms + self._timing.grace_ms
        limit_grace_periods(state)

    def excuse_delay(self, state: LockState, flight: Flight) -> None:
        """Outside `holding`, a slow call uses up a lease as a pause does."""
        contender = state.contenders[flight.sender]
        if not contender.holds:
            self._earn(state, contender, flight.since_ms)
            contender.delay_grace_ms = state.now_ms + self._timing.grace_ms

    def _earn(self, state: LockState, contender: Contender, since_ms: int) -> None:
        """Add a delay that ends now to those whose grace period still lasts."""
        if not EARNED_GRACE.is_in(self._program.rules):
            return
        delay_ms = state.now_ms - since_ms
        if state.now_ms <= max(contender.pause_grace_ms, contender.delay_grace_ms):
            delay_ms += contender.earned_grace_ms
        contender.earned_grace_ms = min(delay_ms, self._timing.grace_ms)

    def excuse_lost_session(self, state: LockState, contender: Contender) -> None:
        """The lock is free at once, so even a careful holder overlaps the next one for a while."""
        contender.session_grace_ms = state.now_ms + self._timing.grace_ms + self._habits.notice_ms
        contender.notified_ms = NEVER
        state.has_lost_session = True

    def excuse_backoff(self, state: LockState, contender: Contender) -> None:
        """In traces of 0.7.0, a pool may sleep for twice as long as its outage has lasted."""
        if contender.timer_ms - state.now_ms <= 2 * (state.now_ms - contender.fault_ms):
            contender.backs_off_until_ms = contender.timer_ms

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


def limit_grace_periods(state: LockState) -> None:
    """If an overlap begins now, let a delay excuse it for no longer than that delay has lasted.

    This time does not count from the end of the delay: work that starts a second late outlasts its
    lease by up to a second, but only at its end.
    """
    holders = [each for each in state.contenders if each.holds and each.status is RUNNING]
    has_rival_threads = any(each.doubly_holds_until_ms > state.now_ms for each in holders)
    if len(holders) < 2 and not has_rival_threads:
        return
    for holder in holders:
        end_ms = state.now_ms + holder.earned_grace_ms
        holder.pause_grace_ms = min(holder.pause_grace_ms, end_ms)
        holder.delay_grace_ms = min(holder.delay_grace_ms, end_ms)
