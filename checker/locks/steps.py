"""The effect of each step on a `LockState`. `choices.py` decides which steps the search takes."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from enum import Enum
from typing import Any

from splitbrain.errors import ModelError
from splitbrain.locks.program import Program
from splitbrain.locks.runtime.calls import Call, Failure, Input, Reply, SessionId, UnsupportedError
from splitbrain.locks.runtime.histories import History
from splitbrain.locks.state import (
    BLOCKED,
    CRASHED,
    ENDED,
    LATE,
    PAUSED,
    READY,
    RUNNING,
    SLOW,
    Contender,
    Flight,
    Habits,
    LockState,
    Status,
    Timing,
    turn,
)
from splitbrain.locks.units import NEVER, seconds_text

#: More calls without any passage of time count as an endless loop.
MAX_CALLS_IN_INSTANT = 500
#: Code may retry without sleeping during an outage. So that time passes, failures are no longer
#: immediate after this many calls in one instant, and take this long.
MAX_IMMEDIATE_FAILURES = 30
FAILURE_MS = 1000
#: The keys in `LockState.step_counts` of a leader's further `holding` blocks.
_ENTERS_AGAIN = 0
_LEAVES_AGAIN = 1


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


class Listener:
    """Is told what happens in a run. This one ignores it."""

    def on_call(self, state: LockState, flight: Flight, remark: str = "", fault: str = "") -> None:
        """A call has been answered or blocked, or a fault has struck it."""

    def on_serve(self, flight: Flight) -> None:
        """A store has executed a call."""

    def on_write(self, state: LockState, call: Call, before: Any) -> None:
        """A call has changed the data of its store."""

    def on_step(self, history: History) -> None:
        """A contender has taken the last input of this history."""

    def on_hold(self, state: LockState, holder: Contender) -> None:
        """A contender has entered `holding`."""

    def on_release(self, state: LockState) -> None:
        """A contender has left `holding`."""

    def on_event(self, state: LockState, lane: str, text: str, is_fault: bool = False) -> None:
        """Something else has happened to a contender or a store."""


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
        #: For how long the lock is unused before a newcomer arrives.
        self.arrival_ms = timing.takeover_ms
        if self._habits.renews_when_refused:
            self.arrival_ms = min(timing.takeover_ms, max(1, timing.lease_ms // 2))

    def begin(
        self,
        state: LockState,
        late: tuple[int, ...],
        skews_ms: tuple[int, ...],
        is_aligned: bool = False,
    ) -> None:
        """Set the wall clocks, and start all contenders but the late ones.

        is_aligned: whether their first calls coincide, instead of their starts.
        """
        state.has_begun = True
        if self._habits.gives_up:
            state.possible_newcomers = self._habits.able
        state.budgets.pop("clock_skews", None)
        startup_ms = self._habits.startup_ms if is_aligned else {}
        first_call_ms = max(startup_ms.values(), default=0)
        for index, contender in enumerate(state.contenders):
            if skew_ms := skews_ms[index]:
                state.has_fault = True
                contender.identity = contender.identity._replace(skew_ms=skew_ms)
                self._event(state, contender, skew_text(skew_ms), is_fault=True)
            if index not in late:
                self._launch(contender)
                contender.timer_ms = first_call_ms - startup_ms.get(index, first_call_ms)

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
            early_ms = min(state.now_ms, self._habits.startup_ms.get(index, 0))
        self._launch(contender)
        if early_ms:
            self._start_up(contender, state.now_ms - early_ms, state.now_ms)
            text = f"has started {seconds_text(early_ms)} ago"
        state.active = index
        self._event(state, contender, text)

    def start_again(self, state: LockState, index: int) -> None:
        """After all faults, start a contender that has exited. It must get the unused lock."""
        contender = state.contenders[index]
        contender.identity = contender.identity._replace(restarts=contender.identity.restarts + 1)
        state.possible_newcomers = ()
        state.newcomer = index
        state.orphaned_ms += state.vacant_ms
        state.vacant_ms = 0
        state.budgets.clear()
        state.replicas.clear()
        state.races = 0
        self._launch(contender)
        self._event(state, contender, "starts again")

    def wake(self, state: LockState, index: int) -> None:
        """Fire the timers of a contender."""
        self._run(state, index, Input(state.now_ms))

    def pause(self, state: LockState, index: int) -> None:
        """Stop all threads of a contender just before a timer fires."""
        self._spend(state, "pauses")
        self._suspend(state, index)
        self._event(state, state.contenders[index], "is paused", is_fault=True)

    def resume(self, state: LockState, index: int) -> None:
        """End a pause. A reply that has arrived is read before any timeout is noticed."""
        contender = state.contenders[index]
        assert contender.history
        duration = seconds_text(state.now_ms - contender.fault_ms)
        contender.status = RUNNING
        contender.timer_ms = contender.history.observation.next_timer_ms
        contender.pause_grace_ms = state.now_ms + self._timing.grace_ms
        self._recover(state, index, f"resumes after {duration}")
        for flight in state.flights:
            if flight.sender == index and flight.stage is READY and flight.reply is not None:
                self.call(state, flight)
                break

    def cancel(self, state: LockState, index: int) -> None:
        """Cancel an async `main` just before a timer fires."""
        self._spend(state, "cancellations")
        self._event(state, state.contenders[index], "main is cancelled", is_fault=True)
        self._run(state, index, Input(state.now_ms, cancels=True))

    def call(self, state: LockState, flight: Flight) -> None:
        """Execute a call and deliver its reply."""
        self._take(state, flight)
        remark = "(reads the reply)" if isinstance(flight.reply, bytes) else ""
        flight = self._send(state, flight)
        if flight.reply is None:
            remark = "blocks"
        if is_dropped(flight):
            self._listener.on_call(state, flight._replace(reply=None), "gets no reply")
        else:
            self._listener.on_call(state, flight, remark)
        self._deliver(state, flight)

    def overlap(self, state: LockState, flight: Flight, rival: int) -> None:
        """Execute a call, but let another contender continue before the call commits."""
        call = flight.call
        state.data[call.store] = self._program.before_commit(
            state.data[call.store], call, state.now_ms
        )
        state.flights[state.flights.index(flight)] = flight._replace(is_committing=True)
        state.active = rival
        self._listener.on_call(state, flight, "runs, but has not committed yet")
        self._serve_blocked(state)

    def outage_reply(self, state: LockState, flight: Flight) -> Reply | None:
        """The reply to a request that an outage keeps from its store."""
        reply = state.contenders[flight.sender].outage_reply
        if reply is None or flight.reply is not None:
            return None
        if reply in self._program.outage_replies(flight.call.store):
            return reply
        return Failure.RESET

    def strike(self, state: LockState, flight: Flight, fault: CallFault) -> None:
        """Let a fault strike a call."""
        self._take(state, flight)
        self._spend(state, fault.budget)
        if fault.is_served:
            flight = self._send(state, flight)
        match fault:
            case CallFault.CRASH:
                self._stop(state, flight.sender, CRASHED)
            case CallFault.PAUSE_BEFORE | CallFault.PAUSE_AFTER:
                state.flights.append(flight)
                self._suspend(state, flight.sender)
            case CallFault.SLOW_REQUEST | CallFault.SLOW_REPLY:
                state.flights.append(flight._replace(stage=SLOW, since_ms=state.now_ms))
        self._listener.on_call(state, flight, fault=fault.text)
        match fault:
            case CallFault.LOST_REQUEST | CallFault.LOST_REPLY:
                self._deliver(state, flight._replace(stage=READY, reply=Failure.RESET))
            case CallFault.CANCEL:
                state.flights.append(flight)
                self._run(state, flight.sender, Input(state.now_ms, cancels=True))
        self._close_sessions(state, flight.sender)

    def arrive(self, state: LockState, flight: Flight) -> None:
        """End the delay of a slow request or reply."""
        self._take(state, flight)
        if flight.is_awaited:
            self._excuse_delay(state, flight.sender)
        state.vacant_ms = 0
        _mark_event(state)
        part = "request" if flight.reply is None else "reply"
        remark = f"the {part} arrives {seconds_text(state.now_ms - flight.since_ms)} late"
        flight = self._serve(state, flight._replace(stage=READY, since_ms=0))
        self._listener.on_call(state, flight, fault=remark)
        self._deliver(state, flight)

    def disconnect(self, state: LockState, flight: Flight, reply: Reply) -> None:
        """Begin an outage, in which this call and all later ones of its contender fail."""
        self._take(state, flight)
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
        self._deliver(state, flight)

    def reconnect(self, state: LockState, index: int) -> None:
        """End an outage. TCP sends the dropped requests again, unless they have timed out."""
        contender = state.contenders[index]
        contender.outage_reply = None
        # A pool doubles its delay after each failure, so a long outage causes one long sleep.
        is_back_off = contender.timer_ms - state.now_ms <= 2 * (state.now_ms - contender.fault_ms)
        if is_back_off and self._program.session_stores:
            contender.backs_off_until_ms = contender.timer_ms
        for position, flight in enumerate(state.flights):
            if flight.sender == index and is_dropped(flight):
                state.flights[position] = Flight(index, flight.call)
                self._excuse_delay(state, index)
        self._recover(state, index, "the outage ends")
        self._close_sessions(state, index)

    def end_session(self, state: LockState, index: int, session: SessionId) -> None:
        """End a session that owns a lock, without telling its contender."""
        self._spend(state, "lost_sessions")
        contender = state.contenders[index]
        if session in contender.lock_sessions or not contender.holds:
            self._excuse_lost_session(state, contender)
        store = self._lock_owners(state, contender)[session]
        self._event(state, contender, f"loses session {session}, and is not told", is_fault=True)
        self._end_session(state, store, session)

    def remove(self, state: LockState, index: int) -> None:
        """End a contender and its sessions, for a trial."""
        self._stop(state, index, ENDED)
        self._close_sessions(state, index)

    def fail_over(self, state: LockState, store: str) -> None:
        """Promote a replica that lacks the last write."""
        self._spend(state, "failovers")
        replica = state.replicas.pop(store)
        if "failovers" not in state.budgets:
            state.replicas.clear()
        if self._program.rules > 1:
            replica = self._program.stores[store].promoted(replica, state.now_ms)
        state.data[store] = self._program.stores[store].expire(replica, state.now_ms)
        self._listener.on_event(state, store, "fails over and loses its last write", is_fault=True)
        self._serve_blocked(state)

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
            state.contenders[index].timer_ms = timer_ms
        if self._program.session_stores:
            self._update_stall(state)
        if state.is_vacant():
            state.vacant_ms += time_ms - state.now_ms
        else:
            state.vacant_ms = 0
        state.now_ms = time_ms
        state.active = -1
        state.calls_in_instant = 0
        state.is_turning_point = is_deadline
        for name, store in self._program.stores.items():
            if store.next_expiry_ms(state.data[name]) <= time_ms:
                with self._unblocking(state):
                    state.data[name] = store.expire(state.data[name], time_ms)
                _mark_event(state)
                self._listener.on_event(state, name, store.expiry_text)
        for contender in state.contenders:
            if contender.holds:
                self._update_holding(state, contender)
        for flight in tuple(state.flights):
            is_queued = flight.stage is BLOCKED and flight.reply is None
            if is_queued and not state.contenders[flight.sender].holds:
                state.contenders[flight.sender].is_waiting = True
            if self.timeout_ms(flight) <= time_ms:
                self._time_out(state, flight)
        if self._program.session_stores:
            self._serve_blocked(state)

    def timeout_ms(self, flight: Flight) -> int:
        """The time at which the client or the store gives up on a call."""
        if flight.stage is READY or not flight.is_awaited:
            return NEVER
        duration_ms = flight.call.timeout_ms
        if flight.stage is BLOCKED and not is_dropped(flight):
            duration_ms = min(duration_ms, self._block_timeout(flight)[0])
        return flight.since_ms + duration_ms

    def _block_timeout(self, flight: Flight) -> tuple[int, Reply]:
        if flight.reply is not None:
            return FAILURE_MS, flight.reply
        return self._program.stores[flight.call.store].block_timeout(flight.call.request)

    def _time_out(self, state: LockState, flight: Flight) -> None:
        reply: Reply = Failure.TIMEOUT
        if is_dropped(flight):
            # Otherwise it has no lease that the wait could use up, and works without one.
            if state.contenders[flight.sender].has_written:
                self._excuse_delay(state, flight.sender)
        elif flight.stage is BLOCKED:
            duration_ms, empty_reply = self._block_timeout(flight)
            if duration_ms < flight.call.timeout_ms:
                reply = empty_reply
            if flight.reply is not None:
                # The next failure of this retry loop takes time too.
                state.calls_in_instant = MAX_IMMEDIATE_FAILURES
        else:
            state.vacant_ms = 0
            _mark_event(state)
            self._excuse_delay(state, flight.sender)
        self._abandon(state, flight)
        state.flights.append(Flight(flight.sender, flight.call, READY, reply))

    def _excuse_delay(self, state: LockState, index: int) -> None:
        """Outside `holding`, a slow call uses up a lease as a pause does."""
        contender = state.contenders[index]
        if not contender.holds:
            contender.delay_grace_ms = state.now_ms + self._timing.grace_ms

    def _take(self, state: LockState, flight: Flight) -> None:
        state.flights.remove(flight)
        state.active = flight.sender
        state.is_turning_point = False
        state.calls_in_instant += 1
        if self._habits.polling_paths and flight.reply is None:
            state.up_to_date = tuple(sorted({*state.up_to_date, flight.sender}))
        if state.calls_in_instant > MAX_CALLS_IN_INSTANT:
            raise ModelError(
                f"{flight.call.site.prefix} {state.contenders[flight.sender].identity.name} repeats"
                f" {self._program.call_text(flight.call)} in an endless loop in which no time"
                " passes: sleep between attempts"
            )

    def _send(self, state: LockState, flight: Flight) -> Flight:
        if reply := self.outage_reply(state, flight):
            if reply is Failure.TIMEOUT or state.calls_in_instant > MAX_IMMEDIATE_FAILURES:
                return flight._replace(reply=reply, stage=BLOCKED, since_ms=state.now_ms)
            return flight._replace(reply=reply)
        return self._serve(state, flight)

    def _serve(self, state: LockState, flight: Flight) -> Flight:
        """The call after the store has seen it: answered or blocked."""
        if flight.reply is not None:
            return flight
        call = flight.call
        before = state.data[call.store]
        data, reply, defect = self._program.serve(before, call, state.now_ms)
        if reply is None:
            if call.store in self._program.session_stores:
                state.data[call.store] = data
                self._serve_blocked(state)
            return flight._replace(stage=BLOCKED, since_ms=state.now_ms)
        self._listener.on_serve(flight)
        if defect and not state.error and self._counts_defect(state, flight):
            state.error = f"{call.store} raises {defect} ({call.site})"
        if data != before:
            state.data[call.store] = data
            if self._program.is_write(call.store, before, data):
                self._note_write(state, flight, before)
            self._serve_blocked(state)
        return Flight(flight.sender, call, READY, reply, 0, flight.is_awaited)

    def _counts_defect(self, state: LockState, flight: Flight) -> bool:
        if flight.call.store not in self._program.session_stores:
            return True
        # Correct code may release on another session as a precaution, or after it has reconnected.
        contender = state.contenders[flight.sender]
        return contender.released_ms >= 0 and not (contender.holds or state.has_fault)

    def _note_write(self, state: LockState, flight: Flight, before: Any) -> None:
        call = flight.call
        state.up_to_date = ()
        if "outages" in state.budgets and self._program.rules > 1:
            state.contenders[flight.sender].has_written = True
        if "failovers" in state.budgets and self._program.stores[call.store].loses_writes:
            state.replicas[call.store] = before
        self._listener.on_write(state, call, before)

    def _serve_blocked(self, state: LockState) -> None:
        """Answer the blocked calls that can now proceed, the oldest first."""
        for flight in state.flights:
            if flight.stage is not BLOCKED or flight.reply is not None:
                continue
            data = state.data[flight.call.store]
            if self._program.serve(data, flight.call, state.now_ms).reply is not None:
                state.flights.remove(flight)
                state.flights.append(self._serve(state, flight))
                self._serve_blocked(state)
                return

    def _deliver(self, state: LockState, flight: Flight) -> None:
        contender = state.contenders[flight.sender]
        if not flight.is_awaited:
            self._close_sessions(state, flight.sender)
        elif flight.stage is BLOCKED or contender.status is PAUSED:
            state.flights.append(flight)
        else:
            if flight.reply is Failure.RESET:
                self._note_reset(state, contender, flight.call)
            self._run(state, flight.sender, Input(state.now_ms, flight.call.number, flight.reply))

    def _run(self, state: LockState, index: int, given: Input) -> None:
        """Give a contender an input, and apply what it does."""
        contender = state.contenders[index]
        assert contender.history
        contender.history = self._program.input_tree.after(contender.history, given)
        observation = contender.history.observation
        self._listener.on_step(contender.history)
        contender.timer_ms = observation.next_timer_ms
        if self._program.rules > 1:
            contender.doubly_holds_until_ms = observation.doubly_holds_until_ms
        if self._habits.skipping_turns and turn(contender.history) in self._habits.skipping_turns:
            contender.skips_work = True
            contender.is_waiting = False
        if contender.holds or observation.holds_until_ms:
            self._update_holding(state, contender)
        for call in observation.sent:
            state.flights.append(Flight(index, call))
            if not contender.holds and state.now_ms > contender.released_ms:
                self._note_attempt(contender, call)
        for number in observation.abandoned:
            for flight in tuple(state.flights):
                if flight.sender == index and flight.call.number == number:
                    self._abandon(state, flight)
        for uncaught in observation.uncaught:
            if not state.error and (uncaught.is_defect or not state.has_fault):
                state.error = f"{contender.identity.name} raises {uncaught.text}"
            elif uncaught.library:
                self._program.escaped.setdefault(uncaught.library, uncaught.text)
            self._event(state, contender, f"raises {uncaught.text}")
        if observation.has_ended:
            self._stop(state, index, ENDED)
            self._event(state, contender, "exits")
            is_used = any(each.holds for each in state.contenders)
            if index == state.newcomer and not (is_used or contender.skips_work):
                self._refuse_newcomer(state)
        self._close_sessions(state, index)

    def _lock_owners(self, state: LockState, contender: Contender) -> dict[SessionId, str]:
        return self._program.lock_owners(state.data, contender.identity.name)

    def _close_sessions(self, state: LockState, index: int) -> None:
        """End the sessions whose connections a contender has closed, once their stores can know."""
        contender = state.contenders[index]
        if not self._program.session_stores or contender.outage_reply is Failure.TIMEOUT:
            return
        # The end of a connection does not overtake its last request.
        kept = {
            self._program.session_of(each.call)
            for each in state.flights
            if each.reply is None and each.stage is not BLOCKED
        }
        if contender.history:
            kept.update(contender.history.observation.sessions)
            self._check_references(state, contender, contender.history)
        for name, store in self._program.session_stores.items():
            for session in store.sessions(state.data[name]):
                if session.contender == contender.identity.name and session not in kept:
                    self._end_session(state, name, session)

    def _check_references(self, state: LockState, contender: Contender, history: History) -> None:
        unreachable = self._program.input_tree.unreachable.get(history)
        if unreachable and not unreachable.isdisjoint(self._lock_owners(state, contender)):
            raise ModelError(
                f"{self._program.input_tree.sites.start.prefix} {contender.identity.name} holds the"
                " lock on a connection to which nothing refers, so the garbage collector can release"
                " it at any time: keep the connection in a variable"
            )

    def _end_session(self, state: LockState, name: str, session: SessionId) -> None:
        store = self._program.session_stores[name]
        before = state.data[name]
        with self._unblocking(state):
            state.data[name] = store.end_session(before, session, state.now_ms)
        if self._program.is_write(name, before, state.data[name]):
            _mark_event(state)
            self._listener.on_event(state, name, f"session {session} ends")
        self._serve_blocked(state)

    @contextmanager
    def _unblocking(self, state: LockState) -> Iterator[None]:
        """A block in which a store may continue a blocked call, and then refuse it."""
        try:
            yield
        except UnsupportedError as error:
            sites = (each.call.site for each in state.flights if each.stage is BLOCKED)
            site = next(sites, self._program.input_tree.sites.start)
            raise ModelError(f"{site.prefix} the code {error}") from None

    def _excuse_lost_session(self, state: LockState, contender: Contender) -> None:
        """The lock is free at once, so even a careful holder overlaps the next one for a while."""
        contender.session_grace_ms = state.now_ms + self._timing.grace_ms + self._habits.notice_ms
        contender.notified_ms = NEVER
        state.has_lost_session = True

    def _note_reset(self, state: LockState, contender: Contender, call: Call) -> None:
        session = self._program.session_of(call)
        if session not in contender.lock_sessions:
            return
        if contender.holds and session in self._lock_owners(state, contender):
            self._excuse_lost_session(state, contender)
        contender.notified_ms = min(contender.notified_ms, state.now_ms)

    def _update_stall(self, state: LockState) -> None:
        delayed = {each.sender for each in state.flights if each.stage is SLOW}
        is_stalled = any(
            self._lock_owners(state, contender)
            for index, contender in enumerate(state.contenders)
            if contender.status is PAUSED or contender.outage_reply or index in delayed
        )
        if state.is_stalled and not is_stalled:
            state.vacant_ms = 0
        state.is_stalled = is_stalled

    def _refuse_newcomer(self, state: LockState) -> None:
        if state.orphaned_ms >= self._timing.takeover_ms:
            state.vacant_ms = self._timing.takeover_ms + 1
            return
        state.possible_newcomers = (state.newcomer,)
        state.newcomer = -1
        state.orphaned_ms += state.vacant_ms
        state.vacant_ms = 0

    def _note_attempt(self, contender: Contender, call: Call) -> None:
        if contender.released_ms >= 0 and not self._program.stores[call.store].may_acquire(
            call.request
        ):
            return
        operation = self._program.operation(call.store, call.request)
        if contender.released_ms < 0 and operation not in contender.acquisition:
            contender.acquisition += (operation,)
        if operation in contender.acquisition and not contender.skips_work:
            contender.is_waiting = True

    def _update_holding(self, state: LockState, contender: Contender) -> None:
        holds = contender.holds_until_ms > state.now_ms
        if holds == contender.holds:
            return
        contender.holds = holds
        contender.has_written = False
        contender.is_waiting = False
        if holds:
            name = contender.identity.name
            state.never_held = tuple(other for other in state.never_held if other != name)
            state.newcomer = -1
            state.orphaned_ms = 0
            contender.lock_sessions = tuple(self._lock_owners(state, contender))
            contender.lacks_lock = self._habits.is_session_lock and not contender.lock_sessions
            if state.now_ms > contender.notified_ms:
                # A holder that knows of its loss may finish its work, but not begin more.
                contender.session_grace_ms = -1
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
            self._event(state, contender, text)
            return
        # A leader that works in rounds repeats itself, as a waiter that polls does.
        kind = _ENTERS_AGAIN if contender.holds else _LEAVES_AGAIN
        if kind not in state.step_counts:
            state.step_counts[kind] = 1
            state.is_turning_point = True
        state.up_to_date = ()
        self._listener.on_event(state, name, text)

    def _abandon(self, state: LockState, flight: Flight) -> None:
        """Nobody will read the reply, but a request that has been sent can still take effect."""
        state.flights.remove(flight)
        if flight.reply is None and flight.stage is not BLOCKED:
            state.flights.append(flight._replace(is_awaited=False))

    def _launch(self, contender: Contender) -> None:
        contender.status = RUNNING
        contender.history = self._program.input_tree.root(contender.identity)
        contender.timer_ms = 0

    def _start_up(self, contender: Contender, start_ms: int, now_ms: int) -> None:
        """Take the first steps of a contender in the past, as long as nobody could notice them."""
        contender.timer_ms = start_ms
        while contender.timer_ms < now_ms:
            assert contender.history
            history = self._program.input_tree.after(contender.history, Input(contender.timer_ms))
            step = history.observation
            if step.sent or step.holds_until_ms or step.uncaught or step.has_ended:
                return
            contender.history = history
            contender.timer_ms = step.next_timer_ms

    def _suspend(self, state: LockState, index: int) -> None:
        contender = state.contenders[index]
        contender.status = PAUSED
        contender.timer_ms = NEVER
        contender.fault_ms = state.now_ms

    def _stop(self, state: LockState, index: int, status: Status) -> None:
        contender = state.contenders[index]
        state.contenders[index] = Contender(contender.identity, status)
        for flight in tuple(state.flights):
            if flight.sender != index:
                continue
            if flight.stage is READY and (status is CRASHED or contender.outage_reply):
                state.flights.remove(flight)
            else:
                self._abandon(state, flight)

    def _recover(self, state: LockState, index: int, text: str) -> None:
        state.contenders[index].fault_ms = 0
        state.active = index
        state.vacant_ms = 0
        self._event(state, state.contenders[index], text)

    def _spend(self, state: LockState, budget: str) -> None:
        state.budgets[budget] -= 1
        if not state.budgets[budget]:
            del state.budgets[budget]
        state.has_fault = True
        state.fault_ms = state.now_ms
        state.vacant_ms = 0
        _mark_event(state)

    def _event(
        self, state: LockState, contender: Contender, text: str, is_fault: bool = False
    ) -> None:
        _mark_event(state)
        self._listener.on_event(state, contender.identity.name, text, is_fault)


def is_dropped(flight: Flight) -> bool:
    """Whether an outage has dropped the request, and its client still waits."""
    return flight.stage is BLOCKED and flight.reply is Failure.TIMEOUT


def _mark_event(state: LockState) -> None:
    """The situation has changed, so no later step is a repetition of an earlier one."""
    state.step_counts.clear()
    state.up_to_date = ()
    state.is_turning_point = True


def skew_text(skew_ms: int) -> str:
    """The error of a wall clock, as a verb phrase."""
    direction = "ahead" if skew_ms > 0 else "behind"
    return f"has a clock that is {seconds_text(abs(skew_ms))} {direction}"
