"""Trial runs in which the holder crashes as soon as it has the lock, and another contender takes it."""

from bisect import bisect_left
from typing import NamedTuple

from splitbrain.locks.program import Program
from splitbrain.locks.trials import LockTrial
from splitbrain.locks.units import NEVER

#: The steps of each trial in a bisection. A contender that needs more is tried again later.
MAX_BISECTION_STEPS = 200


class Successions(NamedTuple):
    """These runs for one program."""

    program: Program
    nodes: int
    #: The indices of the contenders that acquire the lock when they are alone.
    able: list[int]
    #: The time at which the holder starts.
    begin_ms: int = 0

    def times_ms(self, start_ms: int, max_steps: int) -> list[int]:
        """The times from the crash until each call of the successor, and until it has the lock.

        The successor starts `start_ms` after the crash. The list is empty if it does not get the lock.
        """
        holder = self.able[0]
        successor = self.able[-1]
        trial = LockTrial(self.program, self.nodes, self.begin_ms)
        trial.acquires(holder)
        crash_ms = trial.state.now_ms
        trial.abandon(holder)
        trial.skip(start_ms)
        trial.call_times_ms.clear()
        if not trial.acquires(successor, max_steps):
            return []
        return sorted(time_ms - crash_ms for time_ms in {*trial.call_times_ms, trial.state.now_ms})

    def duration_ms(self, start_ms: int, max_steps: int) -> int | None:
        """The last of these times; None if the successor does not get the lock."""
        return max(self.times_ms(start_ms, max_steps), default=None)

    def exact_leases_ms(self, measured_ms: int, acquisition_ms: int) -> tuple[int, ...]:
        """A measured lease without its rounding up to the next poll or the next second.

        An expired lock may take longer to acquire than a free one, which takes `acquisition_ms`. The
        result then has several values, because any call of the earliest successor that loses no
        further time may be the one at the expiry.
        """

        def wait_ms(start_ms: int) -> int:
            succession_ms = self.duration_ms(start_ms, MAX_BISECTION_STEPS)
            return NEVER if succession_ms is None else succession_ms - start_ms

        least_wait_ms = max(wait_ms(measured_ms), acquisition_ms)
        # A successor that times the lease from its own first look always waits for as long.
        if wait_ms(0) <= least_wait_ms:
            return (measured_ms,)
        start_ms = bisect_left(
            range(measured_ms), True, key=lambda at: wait_ms(at) <= least_wait_ms
        )
        shortest_ms = start_ms + acquisition_ms
        times_ms = self.times_ms(start_ms, MAX_BISECTION_STEPS)
        return (shortest_ms, *[time_ms for time_ms in times_ms if time_ms > shortest_ms])
