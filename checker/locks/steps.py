"""The effect of each step on a `LockState`. `choices.py` decides which steps the search takes.

A step is made of the parts in `transit.py`, `running.py`, `serving.py`, `holding.py` and `excuses.py`.
"""

from collections.abc import Sequence
from enum import Enum

from splitbrain.locks.excuses import Excuses
from splitbrain.locks.holding import Holding
from splitbrain.locks.listener import Listener, announce
from splitbrain.locks.program import Program
from splitbrain.locks.rules import INTENT_NEEDS_EVIDENCE, PROMOTED_REPLICAS
from splitbrain.locks.running import Running
from splitbrain.locks.runtime.calls import Failure, Input, Reply, SessionId
from splitbrain.locks.serving import Serving
from splitbrain.locks.state import (
    BLOCKED,
    CRASHED,
    ENDED,
    LATE,
    READY,
    RUNNING,
    SLOW,
    Flight,
    Habits,
    LockState,
    Timing,
)
from splitbrain.locks.transit import Transit
from splitbrain.locks.units import MAX_PERIOD_MS, seconds_text


class CallFault(Enum):
    """A fault that strikes one call."""

    CRASH = ("crashes", True, "crashes after this call")
    PAUSE_BEFORE = ("pauses", False, "is paused before this call")
    PAUSE_AFTER = ("pauses", True, "is paused before it reads the reply")
    LOST_REQUEST = ("lost_calls", False, "the request is lost")
    LOST_REPLY = ("lost_calls", True, "the reply is lost")
    SLOW_REQUEST = ("slow_calls", False, "the request is delayed")
    SLOW_REPLY = ("slow_calls", True, "the reply is delayed")
    CANCEL = ("cancellations", True, "main is cancelled before it reads the reply")

    def __init__(self, budget: str, is_served: bool, text: str) -> None:
        self.budget = budget
        #: Whether the store executes the request before the fault strikes.
        self.is_served = is_served
        self.text = text


class LockSteps:
    """The steps of one program. Each public method changes a state in place."""

    def __init__(
        self,
        program: Program,
        timing: Timing,
        listener: Listener | None = None,
        habits: Habits | None = None,
    ) -> None:
        self._habits = habits or Habits()
        self._program = program
        self._timing = timing
        self._listener = listener or Listener()
        self._excuses = Excuses(program, timing, self._habits)
        self._serving = Serving(program, self._habits, self._listener)
        self._holding = Holding(program, timing, self._habits, self._listener)
        self._running = Running(program, self._habits, self._listener, self._serving, self._holding)
        self.transit = Transit(program, self._habits, self._serving, self._running, self._excuses)
        #: For how long the lock is unused before a newcomer arrives.
        self.arrival_ms = timing.takeover_ms
        if self._habits.renews_when_refused:
            until_half_lease_ms = timing.lease_ms // 2 - self._habits.exit_delay_ms
            self.arrival_ms = min(timing.takeover_ms, max(1, until_half_lease_ms))

    def begin(
        self,
        state: LockState,
        late: tuple[int, ...],
        skews_ms: tuple[int, ...],
        is_aligned: bool = False,
        begin_ms: int = 0,
    ) -> None:
        """Set the wall clocks, and start all contenders but the late ones.

        is_aligned: whether their first calls coincide, instead of their starts.
        """
        state.has_begun = True
        state.begin_ms = begin_ms
        state.now_ms = begin_ms
        if self._habits.gives_up:
            state.possible_newcomers = self._habits.able
        state.budgets.pop("clock_skews", None)
        startup_ms = self._habits.startup_ms if is_aligned else {}
        first_call_ms = max(startup_ms.values(), default=0)
        for index, contender in enumerate(state.contenders):
            # A late start at this very time would only be a race.
            contender.fault_ms = begin_ms
            if skew_ms := skews_ms[index]:
                state.has_fault = True
                contender.identity = contender.identity._replace(skew_ms=skew_ms)
                announce(self._listener, state, contender, skew_text(skew_ms), is_fault=True)
            if index not in late:
                self._running.launch(contender)
                delay_ms = first_call_ms - startup_ms.get(index, first_call_ms)
                contender.timer_ms = begin_ms + delay_ms

    def begin_long_run(self, state: LockState) -> None:
        """Start all contenders, for a run without faults that outlasts the horizon."""
        self.begin(state, late=(), skews_ms=(0,) * len(state.contenders))
        state.end_faults()
        state.takes_every_poll = True
        state.is_long_run = True

    def start(self, state: LockState, index: int) -> None:
        """Start a late contender, or restart a crashed one."""
        contender = state.contenders[index]
        text = "starts"
        if contender.status is CRASHED:
            self._spend(state, "restarts")
            identity = contender.identity
            contender.identity = identity._replace(restarts=identity.restarts + 1)
            text = "restarts"
        early_ms = 0
        if contender.status is LATE:
            early_ms = min(state.now_ms - state.begin_ms, self._habits.startup_ms.get(index, 0))
        self._running.launch(contender)
        if early_ms:
            self._running.start_up(contender, state.now_ms - early_ms, state.now_ms)
            text = f"has started {seconds_text(early_ms)} ago"
        state.active = index
        announce(self._listener, state, contender, text)

    def start_again(self, state: LockState, index: int) -> None:
        """After all faults, start a contender that has exited. It must get the unused lock."""
        contender = state.contenders[index]
        contender.identity = contender.identity._replace(restarts=contender.identity.restarts + 1)
        state.end_faults()
        state.newcomer = index
        state.orphaned_ms += state.vacant_ms
        state.vacant_ms = 0
        self._running.launch(contender)
        announce(self._listener, state, contender, "starts again")

    def start_much_later(self, state: LockState, index: int) -> None:
        """End all contenders, and start one when any period is over. It must do the work again."""
        for other in range(len(state.contenders)):
            self.remove(state, other)
        state.end_faults()
        state.later_start_ms = max(MAX_PERIOD_MS, state.now_ms)
        self.advance(state, state.later_start_ms, is_deadline=False)
        state.is_work_done = False
        state.orphaned_ms = self._timing.takeover_ms
        self.start_again(state, index)

    def replace(self, state: LockState, index: int) -> None:
        """Let a new process of one of two contenders try the lock that the other holds.

        It stands for a third contender, but the code may know only two names.
        """
        state.end_faults()
        state.tested_holder = 1 - index
        self.remove(state, index)
        contender = state.contenders[index]
        contender.identity = contender.identity._replace(restarts=contender.identity.restarts + 1)
        self._running.launch(contender)
        start_ms = max(state.begin_ms, state.now_ms - self._habits.startup_ms.get(index, 0))
        self._running.start_up(contender, start_ms, state.now_ms)
        announce(self._listener, state, contender, "starts anew, in place of a third contender")

    def wake(self, state: LockState, index: int) -> None:
        """Fire the timers of a contender."""
        self._running.run(state, index, Input(state.now_ms))

    def pause(self, state: LockState, index: int) -> None:
        """Stop all threads of a contender just before a timer fires."""
        self._spend(state, "pauses")
        self._running.suspend(state, index)
        announce(self._listener, state, state.contenders[index], "is paused", is_fault=True)

    def resume(self, state: LockState, index: int) -> None:
        """End a pause. A reply that has arrived is read before any timeout is noticed."""
        contender = state.contenders[index]
        assert contender.history
        duration = seconds_text(state.now_ms - contender.fault_ms)
        contender.status = RUNNING
        contender.timer_ms = contender.history.observation.next_timer_ms
        self._excuses.excuse_pause(state, contender)
        self._recover(state, index, f"resumes after {duration}")
        for flight in state.flights:
            if flight.sender == index and flight.stage is READY and flight.reply is not None:
                self.call(state, flight)
                break

    def cancel(self, state: LockState, index: int) -> None:
        """Cancel an async `main`."""
        self._spend(state, "cancellations")
        announce(self._listener, state, state.contenders[index], "main is cancelled", is_fault=True)
        self._running.run(state, index, Input(state.now_ms, cancels=True))

    def call(self, state: LockState, flight: Flight) -> None:
        """Execute a call and deliver its reply."""
        self.transit.take(state, flight)
        remark = "(reads the reply)" if isinstance(flight.reply, bytes) else ""
        flight = self.transit.send(state, flight)
        if flight.reply is None:
            remark = "blocks"
        if flight.is_dropped:
            self._listener.on_call(state, flight._replace(reply=None), "gets no reply")
        else:
            self._listener.on_call(state, flight, remark)
        self.transit.deliver(state, flight)

    def overlap(self, state: LockState, flight: Flight, rival: int) -> None:
        """Execute a call, but let another contender continue before the call commits."""
        call = flight.call
        state.data[call.store] = self._program.before_commit(
            state.data[call.store], call, state.now_ms
        )
        state.flights[state.flights.index(flight)] = flight._replace(is_committing=True)
        state.active = rival
        self._listener.on_call(state, flight, "runs, but has not committed yet")
        self._serving.serve_blocked(state)

    def strike(self, state: LockState, flight: Flight, fault: CallFault) -> None:
        """Let a fault strike a call."""
        self.transit.take(state, flight)
        self._spend(state, fault.budget)
        if fault.is_served:
            flight = self.transit.send(state, flight)
        match fault:
            case CallFault.CRASH:
                self._running.stop(state, flight.sender, CRASHED)
            case CallFault.PAUSE_BEFORE | CallFault.PAUSE_AFTER:
                state.flights.append(flight)
                self._running.suspend(state, flight.sender)
            case CallFault.SLOW_REQUEST | CallFault.SLOW_REPLY:
                state.flights.append(flight._replace(stage=SLOW, since_ms=state.now_ms))
        self._listener.on_call(state, flight, fault=fault.text)
        match fault:
            case CallFault.LOST_REQUEST | CallFault.LOST_REPLY:
                self.transit.deliver(state, flight._replace(stage=READY, reply=Failure.RESET))
            case CallFault.CANCEL:
                state.flights.append(flight)
                self._running.run(state, flight.sender, Input(state.now_ms, cancels=True))
        self._serving.close_sessions(state, flight.sender)

    def arrive(self, state: LockState, flight: Flight) -> None:
        """End the delay of a slow request or reply."""
        self.transit.take(state, flight)
        if flight.is_awaited:
            self._excuses.excuse_delay(state, flight)
        state.vacant_ms = 0
        state.mark_event()
        part = "request" if flight.reply is None else "reply"
        remark = f"the {part} arrives {seconds_text(state.now_ms - flight.since_ms)} late"
        flight = self._serving.serve(state, flight._replace(stage=READY, since_ms=0))
        self._listener.on_call(state, flight, fault=remark)
        self.transit.deliver(state, flight)

    def disconnect(self, state: LockState, flight: Flight, reply: Reply) -> None:
        """Begin an outage, in which this call and all later ones of its contender fail."""
        self.transit.take(state, flight)
        self._spend(state, "outages")
        contender = state.contenders[flight.sender]
        contender.outage_reply = reply
        contender.fault_ms = state.now_ms
        if reply is Failure.TIMEOUT:
            self._listener.on_call(state, flight, fault="an outage begins, which drops packets")
            flight = flight._replace(reply=reply, stage=BLOCKED, since_ms=state.now_ms)
        else:
            flight = flight._replace(reply=reply)
            self._listener.on_call(state, flight, fault="an outage begins")
        self.transit.deliver(state, flight)

    def reconnect(self, state: LockState, index: int) -> None:
        """End an outage. TCP sends the dropped requests again, unless they have timed out."""
        contender = state.contenders[index]
        contender.outage_reply = None
        if self._program.session_stores and not INTENT_NEEDS_EVIDENCE.is_in(self._program.rules):
            self._excuses.excuse_backoff(state, contender)
        for position, flight in enumerate(state.flights):
            if flight.sender == index and flight.is_dropped:
                state.flights[position] = Flight(index, flight.call)
                self._excuses.excuse_delay(state, flight)
        self._recover(state, index, "the outage ends")
        self._serving.close_sessions(state, index)

    def end_session(self, state: LockState, index: int, session: SessionId) -> None:
        """End a session that owns a lock, without telling its contender."""
        self._spend(state, "lost_sessions")
        contender = state.contenders[index]
        if session in contender.lock_sessions or not contender.holds:
            self._excuses.excuse_lost_session(state, contender)
        store = self._program.lock_owners(state, contender)[session]
        announce(
            self._listener,
            state,
            contender,
            f"loses session {session}, and is not told",
            is_fault=True,
        )
        self._serving.end_session(state, store, session)

    def remove(self, state: LockState, index: int) -> None:
        """End a contender and its sessions, for a trial."""
        self._running.stop(state, index, ENDED)
        self._serving.close_sessions(state, index)

    def fail_over(self, state: LockState, store: str) -> None:
        """Promote a replica that lacks the last write."""
        self._spend(state, "failovers")
        replica = state.replicas.pop(store)
        if "failovers" not in state.budgets:
            state.replicas.clear()
        if PROMOTED_REPLICAS.is_in(self._program.rules):
            replica = self._program.stores[store].promoted(replica, state.now_ms)
        state.data[store] = self._program.stores[store].expire(replica, state.now_ms)
        self._listener.on_event(state, store, "fails over and loses its last write", is_fault=True)
        self._serving.serve_blocked(state)

    def advance(
        self,
        state: LockState,
        time_ms: int,
        is_deadline: bool,
        late_timers_ms: Sequence[tuple[int, int]] = (),
    ) -> None:
        """Let time pass. Nothing may be due before `time_ms`.

        late_timers_ms: the contenders that oversleep, each with the time at which it wakes.
        """
        for index, timer_ms in late_timers_ms:
            contender = state.contenders[index]
            if timer_ms > contender.timer_ms:
                contender.has_overslept = True
            contender.timer_ms = timer_ms
        if self._program.session_stores:
            self._excuses.update_stall(state)
        if state.is_vacant():
            state.vacant_ms += time_ms - state.now_ms
        else:
            state.vacant_ms = 0
        state.now_ms = time_ms
        state.active = -1
        state.calls_in_instant = 0
        state.is_turning_point = is_deadline
        self._serving.expire(state)
        for contender in state.contenders:
            if contender.holds:
                # `replace` was possible before this step.
                contender.is_overwritten = False
                self._holding.update(state, contender)
        for flight in tuple(state.flights):
            is_queued = flight.stage is BLOCKED and flight.reply is None
            if is_queued and not state.contenders[flight.sender].holds:
                state.contenders[flight.sender].is_waiting = True
            if self.transit.timeout_ms(flight) <= time_ms:
                self.transit.time_out(state, flight)
        if self._program.session_stores:
            self._serving.serve_blocked(state)

    def _recover(self, state: LockState, index: int, text: str) -> None:
        state.contenders[index].fault_ms = 0
        state.active = index
        state.vacant_ms = 0
        announce(self._listener, state, state.contenders[index], text)

    def _spend(self, state: LockState, budget: str) -> None:
        state.budgets[budget] -= 1
        if not state.budgets[budget]:
            del state.budgets[budget]
        state.has_fault = True
        state.fault_ms = state.now_ms
        state.vacant_ms = 0
        state.mark_event()


def skew_text(skew_ms: int) -> str:
    """The error of a wall clock, as a verb phrase."""
    direction = "ahead" if skew_ms > 0 else "behind"
    return f"has a clock that is {seconds_text(abs(skew_ms))} {direction}"
