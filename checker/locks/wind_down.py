"""Measures for how long a holder may go on after a query has shown that its session is gone.

The thread that gets the error is often not the one that works, and nothing shows when the worker reads
its flag. So a holder may always finish a piece of work that has begun. It gets more only if trial runs
show that the error makes it stop.
"""

from typing import NamedTuple

from splitbrain.locks.program import Program
from splitbrain.locks.trials import LockTrial
from splitbrain.locks.units import NEVER

#: A holder that still works this many steps after its loss is taken to ignore the loss.
MAX_STEPS = 3000


class _Reaction(NamedTuple):
    """The times at which a holder gets its first error, takes its next step, and stops working."""

    notified_ms: int
    next_step_ms: int
    stop_ms: int


class _Tenure(LockTrial):
    """A run from the moment at which one contender enters `holding`."""

    def __init__(self, program: Program, nodes: int, index: int) -> None:
        super().__init__(program, nodes)
        self._index = index
        self.acquires(index)
        self.start_ms = self.state.now_ms

    def works_after(self, time_ms: int) -> bool:
        """Whether the holder is in `holding` after this time, and has kept its lock until then."""
        for state in self.run():
            holder = state.contenders[self._index]
            if not self._program.lock_owners(state, holder):
                return False
            if holder.holds and state.now_ms > time_ms:
                return True
        return False

    def reaction(self, loss_ms: int, longest_break_ms: int) -> _Reaction | None:
        """End the holder's sessions at this time. Returns None if it never stops."""
        state = self.state
        steps = self.run()
        while state.now_ms < loss_ms:
            next(steps)
        self._lose_sessions()
        notified_ms = NEVER
        next_step_ms = NEVER
        stop_ms = NEVER
        for _ in self.run(MAX_STEPS):
            holder = state.contenders[self._index]
            if holder.notified_ms < notified_ms:
                notified_ms = holder.notified_ms
                next_step_ms = holder.timer_ms
            if not holder.holds:
                stop_ms = min(stop_ms, state.now_ms)
            # After a usual break it may begin another round. With a new lock, that is no longer wrong.
            if state.now_ms > stop_ms + longest_break_ms:
                break
            if holder.holds and stop_ms < NEVER:
                if holder.lock_sessions:
                    break
                stop_ms = NEVER
        if stop_ms == NEVER:
            return None
        return _Reaction(min(notified_ms, stop_ms), next_step_ms, stop_ms)

    def _lose_sessions(self) -> None:
        state = self.state
        for session in self._program.lock_owners(state, state.contenders[self._index]):
            state.budgets["lost_sessions"] = 1
            self.steps.end_session(state, self._index, session)
        # Without a rival, a holder could take the lock again and would have no reason to stop.
        rival = (self._index + 1) % len(state.contenders)
        self.steps.start(state, rival)


def wind_down_ms(program: Program, nodes: int, index: int, together: LockTrial) -> int | None:
    """The time from a failed query to the end of `holding`; None if a holder sends no query.

    together: the run of all contenders without faults.
    """
    if not together.check_times_ms:
        return None
    piece_ms = together.longest_piece_ms
    lost = _Tenure(program, nodes, index)
    first = lost.reaction(lost.start_ms, together.longest_break_ms)
    if first is None:
        return piece_ms
    healthy = _Tenure(program, nodes, index)
    if not healthy.works_after(first.stop_ms):
        # The job has only come to its usual end.
        return piece_ms

    # A round of work ends at the same time although the loss comes later. A count of errors does not.
    middle_ms = (first.notified_ms + first.stop_ms) // 2
    loss_ms = max((each for each in healthy.check_times_ms if each <= middle_ms), default=0)
    if first.next_step_ms < first.stop_ms and loss_ms > first.notified_ms:
        second = _Tenure(program, nodes, index).reaction(loss_ms, together.longest_break_ms)
        if second is None or second.stop_ms > first.stop_ms:
            return piece_ms
    # The error may come at the start of a round, or of a longer piece than the first one.
    round_ms = first.stop_ms - lost.start_ms
    return max(round_ms, piece_ms + first.stop_ms - first.notified_ms)
