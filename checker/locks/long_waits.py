"""Finds out why a lock is overdue, if the user has stated no deadline.

The default `takeover` is an estimate, so exceeding it shows no bug. Two trial runs without further
faults supply the evidence: one lets the waiters continue, and the other starts a new process.
"""

from enum import Enum, auto

from splitbrain.locks.choices import Bounds, Choices
from splitbrain.locks.program import Program
from splitbrain.locks.runtime.histories import History
from splitbrain.locks.state import BLOCKED, ENDED, RUNNING, Habits, LockState, Timing
from splitbrain.locks.steps import LockSteps
from splitbrain.locks.units import NEVER

#: The waiters get the longer of these times, as far as this many steps allow.
PATIENCE_MS = 65 * 60_000
PATIENCE_TAKEOVERS = 10
MAX_STEPS = 600


class Cause(Enum):
    """The reason for a long wait."""

    #: Nobody can get the lock, or a waiter is blocked in its store for ever. This is a bug.
    STUCK = auto()
    #: The lock is free by now, and no waiter is kept from it. This is no bug.
    BACKOFF = auto()
    #: The lock becomes available, but late. Only the user knows whether that is too late.
    SLOW = auto()
    #: A new process gets the lock, but the waiters do not. They may have given up on purpose.
    GAVE_UP = auto()


class LongWaits:
    """Judges the overdue states of one search. Use it inside `sandbox`."""

    def __init__(self, program: Program, timing: Timing, habits: Habits) -> None:
        self._program = program
        self._timing = timing
        self._habits = habits
        self._steps = LockSteps(program, timing, habits=habits)

    def cause(self, state: LockState) -> Cause:
        """Why nobody holds the lock in an overdue state."""
        if state.newcomer >= 0 and not state.has_waiter():
            # The search itself has started a newcomer, which was refused.
            return Cause.STUCK
        continued = state.copy()
        patience_ms = max(PATIENCE_MS, PATIENCE_TAKEOVERS * self._timing.takeover_ms)
        is_taken = self._is_taken_within(continued, patience_ms)
        if is_taken and continued.now_ms == state.now_ms:
            # The wait ends now, and an earlier state has shown its cause. The other trial would
            # end a waiter in the middle of its calls, and so orphan the lock.
            return Cause.BACKOFF
        delay_ms = self._delay_of_newcomers_ms(state)
        if not is_taken and (delay_ms == NEVER or self._hangs(continued)):
            return Cause.STUCK
        if not is_taken and continued.has_waiter():
            return Cause.GAVE_UP
        is_blocked = any(each.stage is BLOCKED and each.reply is None for each in state.flights)
        return Cause.SLOW if delay_ms > 0 or is_blocked else Cause.BACKOFF

    def sleeps_past_takeover(self, state: LockState) -> bool:
        """Whether each waiter is in a single sleep that is longer than `takeover`."""
        calling = {flight.sender for flight in state.flights}
        sleeps_ms = [
            0 if index in calling else _sleep_ms(each.history)
            for index, each in enumerate(state.contenders)
            if each.history and each.is_waiting and each.timer_ms < NEVER
        ]
        return min(sleeps_ms, default=0) > self._timing.takeover_ms

    def _hangs(self, state: LockState) -> bool:
        for flight in state.flights:
            sender = state.contenders[flight.sender]
            is_queued = flight.stage is BLOCKED and flight.reply is None
            is_endless = self._steps.transit.timeout_ms(flight) >= NEVER
            if is_queued and is_endless and sender.status is RUNNING and sender.is_waiting:
                return True
        return False

    def _delay_of_newcomers_ms(self, state: LockState) -> int:
        """How much longer than for a free lock a new process waits at worst; NEVER if in vain."""
        delays_ms = []
        # Each waiter is replaced in turn, because any of them may be the one that keeps the lock.
        for index, usual_ms in self._habits.acquisition_ms.items():
            contender = state.contenders[index]
            if contender.status is not ENDED and not contender.is_waiting:
                continue
            trial = state.copy()
            self._steps.remove(trial, index)
            self._steps.start_again(trial, index)
            # The state forgets a contender that exits, as one does that finds the work done.
            newcomer = trial.contenders[index]
            is_taken = self._is_taken_within(trial, usual_ms + self._timing.takeover_ms)
            if newcomer.skips_work:
                continue
            if not is_taken:
                return NEVER
            delays_ms.append(trial.now_ms - state.now_ms - usual_ms)
        return max(delays_ms, default=0)

    def _is_taken_within(self, state: LockState, duration_ms: int) -> bool:
        """Continue a run in place, until a running contender holds the lock."""
        state.end_faults()
        state.newcomer = -1
        state.tested_holder = -1
        # With every poll, the steps would run out within seconds.
        state.takes_every_poll = False
        state.is_long_run = False
        end_ms = state.now_ms + duration_ms
        timing = self._timing._replace(horizon_ms=end_ms - state.later_start_ms - state.begin_ms)
        habits = self._habits._replace(must_run_again=False)
        choices = Choices(self._program, timing, Bounds(), habits)
        for _ in range(MAX_STEPS):
            possible = choices.at(state)
            # The other steps end a fault or start a contender, which need never happen.
            if not possible or possible[0].step not in _NORMAL_STEPS:
                break
            choices.take(state, possible[0])
            self._program.step_count += 1
            if any(each.holds and each.status is RUNNING for each in state.contenders):
                return True
        return False


def _sleep_ms(history: History) -> int:
    """The sleep that the code has requested, which is shorter if the search lets it oversleep."""
    return history.observation.next_timer_ms - history.last_input.now_ms


_NORMAL_STEPS = (LockSteps.wake, LockSteps.call, LockSteps.advance)
