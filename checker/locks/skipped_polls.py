"""Tests that the polls which a search skips would have changed nothing.

Suppose that a waiter oversleeps until 90 s after its start. A trial then runs that contender for 90 s,
with every poll, while the lock stays taken. The search needs every poll in these cases:

- The contender takes another path because of the number of its attempts. A deadline is harmless,
  because it also passes for a waiter that oversleeps.
- It writes to a store or holds the lock, so that the time of the attempt matters to others.
- Its sleeps grow so long that it could miss a declared `takeover`.

No code is read, so the trial cannot be shorter than the wait. It continues when a search needs more.
"""

from collections.abc import Iterator
from itertools import islice
from typing import Any, NamedTuple

from splitbrain.locks.attempts import END, FIRST_ATTEMPTS, Attempt, attempts
from splitbrain.locks.program import Program
from splitbrain.locks.runtime.calls import Call, Reply
from splitbrain.locks.runtime.garbage import garbage
from splitbrain.locks.runtime.process import Identity, Process
from splitbrain.locks.state import Timing
from splitbrain.locks.trials import LockTrial, initial_state
from splitbrain.locks.units import NEVER, seconds_text

#: The most attempts in a row that a search can afford to take.
MAX_SEARCHED_ATTEMPTS = 20_000
#: The most attempts of a trial.
MAX_TRIAL_ATTEMPTS = 200_000
#: The attempts between two collections of their garbage.
_COLLECTION_ATTEMPTS = 2000


class Waiter(NamedTuple):
    """A contender that oversleeps."""

    contender: int
    outage_reply: Reply | None


class Finding(NamedTuple):
    """The result of a trial. By default, the skipped polls change nothing."""

    needs_every_poll: bool = False
    #: Why no search can decide, and what to do.
    doubt: str = ""


class SkippedPolls:
    """The trials of one program. Use it inside `sandbox`."""

    def __init__(
        self,
        program: Program,
        nodes: int,
        able: tuple[int, ...],
        timing: Timing,
        *,
        has_deadline: bool,
    ) -> None:
        """has_deadline: whether the user has declared `takeover`."""
        self._program = program
        self._nodes = nodes
        self._able = able
        self._lease_ms = timing.lease_ms
        # A waiter may need one poll to notice the last renewal, and another to notice the expiry.
        self._max_sleep_ms = (timing.takeover_ms - timing.lease_ms) // 2 if has_deadline else NEVER
        self._trials: dict[Waiter, _Trial] = {}

    def test(self, waiter: Waiter, wait_ms: int) -> Finding:
        """Test the polls of a waiter up to a time after its start. Raises ModelError.

        The result does not depend on earlier calls, because a replay must find the same edges.
        """
        # A trial that an exception interrupts cannot continue.
        trial = self._trials.pop(waiter, None)
        if trial is None or (trial.process.is_closed and trial.is_behind(wait_ms)):
            trial = self._new_trial(waiter)
        trial.run(wait_ms, MAX_SEARCHED_ATTEMPTS)
        is_early_change = trial.is_changed(wait_ms) and trial.count <= MAX_SEARCHED_ATTEMPTS
        is_too_long = wait_ms > trial.reach_ms
        if not is_too_long:
            trial.run(wait_ms, 2 * MAX_TRIAL_ATTEMPTS)
        self._trials[waiter] = trial

        name = trial.process.identity.name
        if is_early_change:
            return Finding(needs_every_poll=True)
        if trial.is_changed(wait_ms):
            return Finding(
                doubt=f"{name} acts differently after {trial.count - 1:,} polls, which are too many"
                " to search. For the check, lower its limit or let it sleep longer between polls"
            )
        if trial.is_behind(wait_ms):
            return Finding(
                doubt=f"{name} can poll for {seconds_text(wait_ms)}, which takes too many polls to"
                " test whether it gives up. For the check, let it sleep longer between polls"
            )
        return Finding()

    def _new_trial(self, waiter: Waiter) -> _Trial:
        rivals = [index for index in self._able if index != waiter.contender]
        holder = (rivals or self._able)[0]
        identity = initial_state(self._program, self._nodes).contenders[waiter.contender].identity
        stores = _TakenLock(self._program, self._nodes, holder, self._lease_ms, waiter.outage_reply)
        return _Trial(self._program, identity, stores, self._max_sleep_ms)


class _TakenLock:
    """Stores in which the lock has always been taken recently, so that no waiter sees it expire."""

    def __init__(
        self, program: Program, nodes: int, holder: int, lease_ms: int, outage_reply: Reply | None
    ) -> None:
        self._program = program
        self._nodes = nodes
        self._holder = holder
        self._renewal_ms = max(1, lease_ms // 2)
        self._outage_reply = outage_reply
        self._taken_ms = -1
        self._data: dict[str, Any] = {}
        self._now_ms = 0
        self.write_count = 0

    def answer(self, call: Call, now_ms: int) -> Reply | None:
        if self._outage_reply:
            return self._outage_reply
        taken_ms = now_ms - now_ms % self._renewal_ms
        if taken_ms > self._taken_ms:
            self._take(taken_ms)
        before = self._data[call.store]
        served = self._program.serve(before, call, self._now_ms)
        if served.data != before:
            self._data[call.store] = served.data
            if self._program.is_write(call.store, before, served.data):
                self.write_count += 1
        return served.reply

    def _take(self, time_ms: int) -> None:
        trial = LockTrial(self._program, self._nodes, time_ms)
        trial.acquires(self._holder)
        self._taken_ms = time_ms
        self._data = trial.state.data
        self._now_ms = trial.state.now_ms


class _Trial:
    """One waiter that takes every poll."""

    def __init__(
        self, program: Program, identity: Identity, stores: _TakenLock, max_sleep_ms: int
    ) -> None:
        self._program = program
        self._stores = stores
        self._max_sleep_ms = max_sleep_ms
        self.process = program.input_tree.start_unrecorded(identity)
        self._series = self._attempts(self.process)
        self._known: set[tuple[int, ...]] = set()
        self._has_called = False
        self.count = 0
        #: The time of the next attempt; NEVER if the trial is over.
        self._next_ms = 0
        #: The time of the first attempt that a search must not skip.
        self._change_ms = NEVER
        #: How far `MAX_TRIAL_ATTEMPTS` would get, at the rate of the first `MAX_SEARCHED_ATTEMPTS`.
        self.reach_ms = NEVER

    def is_behind(self, wait_ms: int) -> bool:
        return self._next_ms <= wait_ms

    def is_changed(self, wait_ms: int) -> bool:
        return self._change_ms <= wait_ms

    def run(self, wait_ms: int, max_attempts: int) -> None:
        garbage.hide()
        while self.is_behind(wait_ms) and self.count < max_attempts:
            write_count = self._stores.write_count
            attempt = next(self._series)
            self.count += 1
            self._next_ms = NEVER if attempt.paths[-1] == END else attempt.last.next_timer_ms
            if self._matters(attempt, writes=self._stores.write_count > write_count):
                self._change_ms = attempt.start_ms
                self._next_ms = NEVER
            self._known.add(attempt.paths)
            if self.count == MAX_SEARCHED_ATTEMPTS:
                self.reach_ms = attempt.end_ms * MAX_TRIAL_ATTEMPTS // MAX_SEARCHED_ATTEMPTS
            if self.count % _COLLECTION_ATTEMPTS == 0:
                garbage.collect_new()

    def _matters(self, attempt: Attempt, *, writes: bool) -> bool:
        last = attempt.last
        is_end = attempt.paths[-1] == END
        sleep_ms = 0 if is_end else last.next_timer_ms - attempt.end_ms
        if not (self._has_called or is_end):
            # No search skips the first attempt that calls a store, or the sleep after it.
            self._has_called = len(attempt.paths) > 1
            if self._has_called:
                self._max_sleep_ms = max(self._max_sleep_ms, sleep_ms)
            return False
        if writes or last.holds_until_ms or last.sent or sleep_ms > self._max_sleep_ms:
            return True
        if self.count <= FIRST_ATTEMPTS:
            return is_end
        return attempt.paths not in self._known and not self._is_deadline(attempt)

    def _is_deadline(self, attempt: Attempt) -> bool:
        """Whether a process that oversleeps until this attempt takes the same paths."""
        process = self._program.input_tree.start_unrecorded(self.process.identity)
        try:
            if len(list(islice(self._attempts(process), FIRST_ATTEMPTS))) < FIRST_ATTEMPTS:
                return False
            return next(self._attempts(process, attempt.start_ms)).paths == attempt.paths
        finally:
            process.close()

    def _attempts(self, process: Process, now_ms: int = 0) -> Iterator[Attempt]:
        return attempts(
            process.step, lambda call: self._stores.answer(call, process.now_ms), now_ms
        )
