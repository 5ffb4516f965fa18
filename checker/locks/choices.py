"""Decides which steps the search takes from a state.

The bound `repeats` limits where a run may branch, and lets waiters oversleep. The arguments are in
docs/development/reductions.md, and tests/locks/test_skipping.py compares with an unbounded search.
"""

from collections.abc import Callable, Container, Iterator
from itertools import combinations, product
from typing import Any, NamedTuple

from splitbrain.locks.program import Program
from splitbrain.locks.rules import (
    EARLY_CANCELLATION,
    EARNED_GRACE,
    ORDERED_STARTS,
    SKEW_EXCEEDS_LEASE,
)
from splitbrain.locks.runtime.calls import Failure, Input, Observation, Reply
from splitbrain.locks.state import (
    BLOCKED,
    CRASHED,
    LATE,
    PAUSED,
    READY,
    RUNNING,
    SLOW,
    Flight,
    Habits,
    LockState,
    Timing,
)
from splitbrain.locks.steps import CallFault, LockSteps
from splitbrain.locks.units import NEVER

#: A contender that oversleeps still polls this often in one lease, whose end may be invisible.
MIN_POLLS_PER_LEASE = 4


class Bounds(NamedTuple):
    """The bounds of a search. `Contenders` explains them."""

    late_starts: int = 0
    repeats: int | None = 1
    tick_ms: int | None = None


class Choice(NamedTuple):
    """A method of `LockSteps`, with its arguments after the state."""

    step: Callable[..., None]
    arguments: tuple[Any, ...]
    #: The kinds of step whose repetitions it counts towards.
    kinds: tuple[int, ...] = ()
    is_race: bool = False
    #: Whether faults may end, and contenders may start, just before and after it.
    is_turning_point: bool = False


class Choices:
    """The branches of one search."""

    def __init__(
        self, program: Program, timing: Timing, bounds: Bounds, habits: Habits | None = None
    ) -> None:
        self._habits = habits or Habits()
        self._program = program
        self._timing = timing
        self._bounds = bounds
        #: Whether late contenders start in the order of their names, and two only after the fault.
        self._limits_starts = ORDERED_STARTS.is_in(program.rules) and bounds.repeats == 1
        self._steps = LockSteps(program, timing, habits=habits)

    def at(self, state: LockState) -> list[Choice]:
        """The possible steps. The first needs no fault or race, if there is such a step."""
        if not state.has_begun:
            return list(self._beginnings(state))
        has_pending = state.has_pending()
        can_branch = has_pending or bool(state.budgets) or state.races != 0
        for index, contender in enumerate(state.contenders):
            if contender.timer_ms <= state.now_ms:
                if can_branch:
                    return self._timer_choices(state, index)
                return [Choice(LockSteps.wake, (index,))]
        ready = _ready_flights(state)
        if not ready:
            if state.tested_holder >= 0 and not state.contenders[state.tested_holder].holds:
                return []
            choices = self._time_choices(state, has_pending)
            if self._habits.lacks_third and state.tested_holder < 0:
                choices += _replacements(state)
            if "cancellations" in state.budgets and EARLY_CANCELLATION.is_in(self._program.rules):
                choices += self._early_cancellations(state)
        elif can_branch:
            choices = self._call_choices(state, ready)
        else:
            return [Choice(LockSteps.call, (ready[0],))]
        if has_pending or state.replicas:
            is_before_turn = bool(choices) and choices[0].is_turning_point
            if state.is_turning_point or is_before_turn or self._bounds.repeats is None:
                choices += _interventions(state, starts_in_order=self._limits_starts)
        if "lost_sessions" in state.budgets:
            choices += self._session_ends(state, choices[0].kinds if choices else ())
        return choices

    def _session_ends(self, state: LockState, next_kinds: tuple[int, ...]) -> Iterator[Choice]:
        """An idle session with a lock can end after an event, and before each new kind of call."""
        is_new = any(self._is_new(state, kind) for kind in next_kinds)
        if not (state.is_turning_point or is_new or self._bounds.repeats is None):
            return
        busy = [
            self._program.session_of(each.call)
            for each in state.flights
            if each.stage is BLOCKED or each.is_committing
        ]
        for index, contender in enumerate(state.contenders):
            for session in self._program.lock_owners(state, contender):
                if session not in busy:
                    yield Choice(LockSteps.end_session, (index, session))

    def _early_cancellations(self, state: LockState) -> Iterator[Choice]:
        """Cancel a holder whose sleep has just begun, because its work may go on until the timer."""
        for index, contender in enumerate(state.contenders):
            if contender.status is not RUNNING or not contender.holds:
                continue
            assert contender.history
            if contender.history.last_input.now_ms < state.now_ms or contender.timer_ms == NEVER:
                continue
            if self._is_new(state, self._timer_kind(state, index, contender.timer_ms)):
                yield Choice(LockSteps.cancel, (index,))

    def take(self, state: LockState, choice: Choice, steps: LockSteps | None = None) -> None:
        """Change a state by one of its choices.

        Args:
            steps: Those to use, if they have a listener.
        """
        if choice.is_race and state.races is not None:
            state.races -= 1
        if repeats := self._bounds.repeats:
            for kind in choice.kinds:
                state.step_counts[kind] = min(repeats, state.step_counts.get(kind, 0) + 1)
        choice.step(steps or self._steps, state, *choice.arguments)
        is_early_start = choice.step is LockSteps.start and not state.has_fault
        if is_early_start and self._limits_starts and state.contenders[-1].status is LATE:
            state.budgets.clear()
            state.replicas.clear()
        if choice.is_turning_point:
            state.is_turning_point = True

    def _is_new(self, state: LockState, kind: int) -> bool:
        repeats = self._bounds.repeats
        return repeats is None or state.step_counts.get(kind, 0) < repeats

    def _beginnings(self, state: LockState) -> Iterator[Choice]:
        count = len(state.contenders)
        skew_ms = self._timing.lease_ms
        if SKEW_EXCEEDS_LEASE.is_in(self._program.rules):
            # A lease that has just been renewed must look expired, also in whole seconds.
            skew_ms += 1000
        skews = []
        for skewed in _subsets(range(count), state.budgets.get("clock_skews", 0)):
            options = [(skew_ms, -skew_ms) if i in skewed else (0,) for i in range(count)]
            skews += list(product(*options))
        first_late = max(1, count - self._bounds.late_starts)
        beginnings_ms = (0, *self._habits.further_beginnings_ms)
        for begin_ms, late in product(beginnings_ms, _subsets(range(first_late, count), count)):
            if self._limits_starts and late != tuple(range(count - len(late), count)):
                continue
            for skews_ms in skews:
                yield Choice(LockSteps.begin, (late, skews_ms, False, begin_ms))
                # Only simultaneous calls race, which a random sleep at the start would prevent.
                if state.races != 0 and len(set(self._habits.startup_ms.values())) > 1:
                    yield Choice(LockSteps.begin, (late, skews_ms, True, begin_ms))
        if self._habits.long_run_ms:
            yield Choice(LockSteps.begin_long_run, ())

    def _preview(self, state: LockState, index: int, given: Input) -> Observation:
        history = state.contenders[index].history
        assert history
        return self._program.input_tree.after(history, given).observation

    def _timer_kind(self, state: LockState, index: int, time_ms: int) -> int:
        return hash((index, self._preview(state, index, Input(time_ms)).path))

    def _timer_choices(self, state: LockState, index: int) -> list[Choice]:
        kind = self._timer_kind(state, index, state.now_ms)
        choices = [Choice(LockSteps.wake, (index,), (kind,))]
        history = state.contenders[index].history
        if state.budgets and history and history.parent and self._is_new(state, kind):
            if "pauses" in state.budgets:
                choices.append(Choice(LockSteps.pause, (index,)))
            if "cancellations" in state.budgets:
                choices.append(Choice(LockSteps.cancel, (index,)))
        return choices

    def _call_choices(self, state: LockState, ready: list[Flight]) -> list[Choice]:
        first, *others = ready
        choices = self._outcomes(state, first)
        if state.races == 0 or not others or self._program.is_preparation(first.call):
            return choices
        kinds = [*choices[0].kinds, *(self._request_kind(state, other)[0] for other in others)]
        if any(self._is_new(state, kind) for kind in kinds):
            for other in others:
                choices += [each._replace(is_race=True) for each in self._outcomes(state, other)]
            choices += self._overlaps(state, first, others)
        return choices

    def _overlaps(self, state: LockState, first: Flight, others: list[Flight]) -> Iterator[Choice]:
        """One statement is not atomic: two of them can both see that the lock is free."""
        if first.reply is not None or self._steps.transit.outage_reply(state, first):
            return
        data = state.data[first.call.store]
        if self._program.before_commit(data, first.call, state.now_ms) is not None:
            rivals = dict.fromkeys(each.sender for each in others)
            for rival in rivals:
                yield Choice(LockSteps.overlap, (first, rival), is_race=True)

    def _request_kind(self, state: LockState, flight: Flight) -> tuple[int, Reply | None, bool]:
        """The kind of a call as its store sees it, the reply, and whether it writes."""
        reply = flight.reply or self._steps.transit.outage_reply(state, flight)
        is_served = reply is None
        writes = False
        if is_served:
            data = state.data[flight.call.store]
            served = self._program.serve(data, flight.call, state.now_ms)
            reply = served.reply
            writes = self._program.is_write(flight.call.store, data, served.data)
        kind = hash((flight.sender, self._program.call_kind(flight.call), is_served, writes))
        return kind, reply, writes

    def _outcomes(self, state: LockState, flight: Flight) -> list[Choice]:
        """The normal course of a call and, unless it is a repetition, its faults."""
        request_kind, reply, writes = self._request_kind(state, flight)
        path = 0
        if reply is not None and flight.is_awaited:
            given = Input(state.now_ms, flight.call.number, reply)
            path = self._preview(state, flight.sender, given).path
        kinds = (request_kind, hash((request_kind, path)))
        if not self._is_new(state, kinds[1]):
            return [Choice(LockSteps.call, (flight,), kinds)]
        fails = isinstance(reply, Failure) or bool(self._steps.transit.outage_reply(state, flight))
        blocks = reply is None
        choices = [Choice(LockSteps.call, (flight,), kinds, False, writes or fails or blocks)]
        if not (state.budgets and flight.is_awaited):
            return choices
        if flight.is_committing or self._program.is_preparation(flight.call):
            return choices
        for fault in CallFault:
            if fault.budget not in state.budgets:
                continue
            if flight.reply is not None and not fault.is_served:
                continue
            if fails and fault.budget in ("lost_calls", "slow_calls"):
                continue
            if not (blocks and fault is CallFault.SLOW_REPLY):
                choices.append(Choice(LockSteps.strike, (flight, fault)))
        if "outages" in state.budgets and not fails:
            # A dropped request is sent again, which must not take a session's lock a second time.
            is_executed = flight.reply is not None and self._program.session_of(flight.call)
            for failure in self._program.outage_replies(flight.call.store):
                if not (is_executed and failure is Failure.TIMEOUT):
                    choices.append(Choice(LockSteps.disconnect, (flight, failure)))
        return choices

    def _time_choices(self, state: LockState, has_pending: bool) -> list[Choice]:
        """The step to the next instant at which something can happen, unless the run is over."""
        newcomer = state.next_newcomer()
        if newcomer >= 0 and state.vacant_ms >= self._steps.arrival_ms and state.is_vacant():
            return [Choice(LockSteps.start_again, (newcomer,))]
        intervals_ms = self._polling_intervals_ms(state)
        next_ms, is_deadline = self._next_instant(state, has_pending, intervals_ms)
        late_timers_ms = []
        last_ms = min(next_ms - 1, state.now_ms + self._timing.lease_ms // MIN_POLLS_PER_LEASE)
        for index, interval_ms in intervals_ms.items():
            # It takes the last of its polls before anything else happens.
            timer_ms = state.contenders[index].timer_ms
            timer_ms += max(0, (last_ms - timer_ms) // interval_ms) * interval_ms
            late_timers_ms.append((index, timer_ms))
            if timer_ms < next_ms:
                next_ms = timer_ms
                is_deadline = False
        if next_ms > state.begin_ms + self._end_ms(state) + state.later_start_ms:
            return self._later_starts(state)
        return [Choice(LockSteps.advance, (next_ms, is_deadline, tuple(late_timers_ms)))]

    def _later_starts(self, state: LockState) -> list[Choice]:
        """While contenders skip finished work, none of them would notice that the lock is stuck."""
        if not self._habits.must_run_again or state.later_start_ms:
            return []
        if state.has_pending() or any(each.holds for each in state.contenders):
            return []
        return [Choice(LockSteps.start_much_later, (self._habits.able[-1],))]

    def _end_ms(self, state: LockState) -> int:
        """The horizon, which does not cut off the start after the last fault."""
        timing = self._timing
        if state.is_long_run:
            return self._habits.long_run_ms + timing.lease_ms
        if state.newcomer >= 0 or (state.next_newcomer() >= 0 and state.is_vacant()):
            startup_ms = max(self._habits.startup_ms.values(), default=0)
            arrivals = timing.takeover_ms // self._steps.arrival_ms + 1
            return timing.horizon_ms + 2 * timing.takeover_ms + 1 + arrivals * startup_ms
        return timing.horizon_ms

    def _polling_intervals_ms(self, state: LockState) -> dict[int, int]:
        """The contenders whose next poll would show nothing new, each with the length of its sleep."""
        intervals_ms: dict[int, int] = {}
        if self._bounds.repeats != 1 or state.takes_every_poll:
            return intervals_ms
        for index in state.up_to_date:
            contender = state.contenders[index]
            history = contender.history
            if contender.status is not RUNNING or contender.holds or history is None:
                continue
            paths = self._habits.polling_paths.get(contender.outage_reply, ())
            interval_ms = history.observation.next_timer_ms - history.last_input.now_ms
            if history.observation.path in paths and interval_ms > 0:
                intervals_ms[index] = interval_ms
        return intervals_ms

    def _next_instant(
        self, state: LockState, has_pending: bool, pollers: Container[int]
    ) -> tuple[int, bool]:
        """The next time that matters apart from the timers of pollers, and whether it is a deadline."""
        now_ms = state.now_ms
        expiries = [
            store.next_expiry_ms(state.data[name]) for name, store in self._program.stores.items()
        ]
        times = [self._steps.transit.timeout_ms(flight) for flight in state.flights]
        for index, contender in enumerate(state.contenders):
            if index not in pollers:
                times.append(contender.timer_ms)
            if contender.holds:
                expiries.append(contender.holds_until_ms)
                times.append(contender.pause_grace_ms + 1)
                times.append(contender.delay_grace_ms + 1)
                times.append(contender.session_grace_ms + 1)
        overdue_ms = now_ms + self._timing.takeover_ms - state.vacant_ms + 1
        if state.next_newcomer() >= 0:
            overdue_ms = now_ms + self._steps.arrival_ms - state.vacant_ms
        next_ms = min([time for time in times + expiries if time > now_ms], default=NEVER)
        if now_ms < overdue_ms < next_ms and state.is_vacant():
            next_ms = overdue_ms
        is_deadline = False
        if has_pending:
            for time in self._deadlines(state, expiries, next_ms):
                if now_ms < time <= next_ms:
                    next_ms = time
                    is_deadline = True
        return next_ms, is_deadline

    def _deadlines(self, state: LockState, expiries: list[int], next_ms: int) -> list[int]:
        """The further instants at which a fault may end, or a late contender may start."""
        times = [expiry - 1 for expiry in expiries]
        times.append(state.fault_ms + self._timing.takeover_ms)
        if min(expiries) >= NEVER:
            # The code may keep a lease that its store does not see.
            times.append(state.fault_ms + self._timing.lease_ms - 1)
        for expiry in state.hidden_expiries_ms.values():
            # The code may count the instant itself either way.
            times += [expiry - 1, expiry + 1]
        slow = [flight for flight in state.flights if flight.stage is SLOW and flight.is_awaited]
        times += [self._steps.transit.timeout_ms(flight) - 1 for flight in slow]
        for flight in state.flights:
            # The request with which an outage begins can still arrive, just before its timeout.
            if _began_outage(state, flight):
                times.append(self._steps.transit.timeout_ms(flight) - 1)
        if EARNED_GRACE.is_in(self._program.rules):
            # The shortest delay excuses the least, so a longer one cannot stand for it.
            times += [start_ms + 1 for start_ms in _starts_of_delays_ms(state)]
        delayed = [flight.sender for flight in slow]
        for index, contender in enumerate(state.contenders):
            is_next = contender.timer_ms == next_ms < NEVER
            if is_next and (contender.holds or index in delayed):
                if self._is_new(state, self._timer_kind(state, index, next_ms)):
                    times.append(next_ms - 1)
            elif contender.status is PAUSED and contender.history:
                times.append(contender.history.observation.next_timer_ms)
        if tick_ms := self._bounds.tick_ms:
            times.append((state.now_ms // tick_ms + 1) * tick_ms)
        return times


def _subsets(items: range, max_size: int) -> Iterator[tuple[int, ...]]:
    for size in range(min(max_size, len(items)) + 1):
        yield from combinations(items, size)


def _starts_of_delays_ms(state: LockState) -> Iterator[int]:
    """When each fault began whose end will start a grace period."""
    for contender in state.contenders:
        if contender.status is PAUSED:
            yield contender.fault_ms
    for flight in state.flights:
        sender = state.contenders[flight.sender]
        if (flight.stage is SLOW or _began_outage(state, flight)) and not sender.holds:
            yield flight.since_ms


def _began_outage(state: LockState, flight: Flight) -> bool:
    return flight.is_dropped and flight.since_ms == state.contenders[flight.sender].fault_ms


def _replacements(state: LockState) -> Iterator[Choice]:
    """A contender that removes its only rival's lock leaves nobody who could show the harm."""
    for index, contender in enumerate(state.contenders):
        rival = state.contenders[1 - index]
        if rival.holds and rival.is_overwritten and not contender.holds:
            yield Choice(LockSteps.replace, (index,))


def _ready_flights(state: LockState) -> list[Flight]:
    """The calls that must proceed in this instant, in their default order."""
    ready = [
        flight
        for flight in state.flights
        if flight.stage is READY and state.contenders[flight.sender].status is not PAUSED
    ]
    if len(ready) > 1:
        ready.sort(
            key=lambda flight: (flight.is_committing, flight.sender != state.active, flight.sender)
        )
    return ready


def _interventions(state: LockState, *, starts_in_order: bool) -> Iterator[Choice]:
    """The steps that no timer or call causes: the ends of faults, starts and failovers."""
    for index, contender in enumerate(state.contenders):
        if contender.status is CRASHED and "restarts" in state.budgets:
            yield Choice(LockSteps.start, (index,))
        # A fault or a late start of no duration is only a race.
        if state.now_ms == contender.fault_ms:
            continue
        must_wait = starts_in_order and state.contenders[index - 1].status is LATE
        if contender.status is LATE and not must_wait:
            yield Choice(LockSteps.start, (index,))
        if contender.status is PAUSED:
            yield Choice(LockSteps.resume, (index,))
        if contender.outage_reply:
            yield Choice(LockSteps.reconnect, (index,))
    for flight in state.flights:
        if flight.stage is SLOW and state.now_ms > flight.since_ms:
            yield Choice(LockSteps.arrive, (flight,))
    for store in state.replicas:
        yield Choice(LockSteps.fail_over, (store,))
