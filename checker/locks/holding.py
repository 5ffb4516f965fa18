"""Who holds the lock, and who waits for it."""

from splitbrain.locks.excuses import limit_grace_periods
from splitbrain.locks.listener import Listener, announce
from splitbrain.locks.program import Program
from splitbrain.locks.rules import EAGER_NEWCOMERS, INTENT_NEEDS_EVIDENCE
from splitbrain.locks.runtime.calls import Call
from splitbrain.locks.state import Contender, Habits, LockState, Timing

#: The keys in `LockState.step_counts` of a leader's further `holding` blocks.
_ENTERS_AGAIN = 0
_LEAVES_AGAIN = 1


class Holding:
    """Derives `holds` and `is_waiting` from the blocks and the calls of a contender."""

    def __init__(
        self, program: Program, timing: Timing, habits: Habits, listener: Listener
    ) -> None:
        self._program = program
        self._timing = timing
        self._habits = habits
        self._listener = listener

    def update(self, state: LockState, contender: Contender) -> None:
        """Apply the start or the end of a `holding` block, if there is one."""
        holds = contender.holds_until_ms > state.now_ms
        if holds == contender.holds:
            if contender.doubly_holds_until_ms > state.now_ms:
                limit_grace_periods(state)
            return
        contender.holds = holds
        contender.has_written = False
        contender.is_waiting = False
        if holds:
            name = contender.identity.name
            state.never_held = tuple(other for other in state.never_held if other != name)
            state.newcomer = -1
            state.orphaned_ms = 0
            if INTENT_NEEDS_EVIDENCE.is_in(self._program.rules):
                # The wait ends here, so no later state of this instant is judged as overdue.
                state.vacant_ms = 0
            contender.lock_sessions = tuple(self._program.lock_owners(state, contender))
            contender.lacks_lock = self._habits.is_session_lock and not contender.lock_sessions
            if state.now_ms > contender.notified_ms:
                # A holder that knows of its loss may finish its work, but not begin more.
                contender.session_grace_ms = -1
            limit_grace_periods(state)
            self._listener.on_hold(state, contender)
            if self._habits.holds_repeatedly:
                state.is_holding_routine = state.last_holder == name and contender.released_ms >= 0
                state.last_holder = name
        else:
            contender.released_ms = state.now_ms
            self._listener.on_release(state)
            state.is_work_done = self._habits.runs_once and not self._habits.skipping_turns
        self._holding_event(state, contender)

    def _holding_event(self, state: LockState, contender: Contender) -> None:
        text = "holds the lock" if contender.holds else "stops holding"
        name = contender.identity.name
        if not (state.is_holding_routine and state.last_holder == name):
            announce(self._listener, state, contender, text)
            return
        # A leader that works in rounds repeats itself, as a waiter that polls does.
        kind = _ENTERS_AGAIN if contender.holds else _LEAVES_AGAIN
        if kind not in state.step_counts:
            state.step_counts[kind] = 1
            state.is_turning_point = True
        state.up_to_date = ()
        self._listener.on_event(state, name, text)

    def note_attempt(self, contender: Contender, call: Call) -> None:
        """A contender waits from a call of the kind with which it first got the lock."""
        if contender.released_ms >= 0 and not self._program.stores[call.store].may_acquire(
            call.request
        ):
            return
        operation = self._program.operation(call.store, call.request)
        if contender.released_ms < 0 and operation not in contender.acquisition:
            contender.acquisition += (operation,)
        if operation in contender.acquisition and not contender.skips_work:
            contender.is_waiting = True

    def note_giving_up(self, state: LockState) -> None:
        """A waiter has exited, which it may do only in situations that no trial run has shown."""
        if EAGER_NEWCOMERS.is_in(self._program.rules) and not self._habits.gives_up:
            state.possible_newcomers = self._habits.able

    def refuse_newcomer(self, state: LockState) -> None:
        """A newcomer has exited without the unused lock. Another follows, until it is overdue."""
        if state.orphaned_ms >= self._timing.takeover_ms:
            state.vacant_ms = self._timing.takeover_ms + 1
            return
        state.possible_newcomers = (state.newcomer,)
        state.newcomer = -1
        state.orphaned_ms += state.vacant_ms
        state.vacant_ms = 0
