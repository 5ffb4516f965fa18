"""The effect of each step on a `World`. `choices.py` decides which steps the search takes."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from enum import Enum
from typing import Any

from splitbrain.errors import ModelError
from splitbrain.locks.program import Program
from splitbrain.locks.runtime.calls import Call, Failure, Input, Reply, SessionId, UnsupportedError
from splitbrain.locks.runtime.histories import History
from splitbrain.locks.units import NEVER, seconds_text
from splitbrain.locks.world import (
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
    Status,
    Timing,
    World,
    turn,
)

#: More calls without any passage of time count as an endless loop.
MAX_CALLS_IN_INSTANT = 500
#: Code may retry without sleeping during an outage. So that time passes, failures are no longer
#: immediate after this many calls in one instant, and take this long.
MAX_IMMEDIATE_FAILURES = 30
FAILURE_MS = 1000
#: The keys in `World.step_counts` of a leader's further `holding` blocks.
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

    def on_call(self, world: World, flight: Flight, remark: str = "", fault: str = "") -> None:
        """A call has been answered or blocked, or a fault has struck it."""

    def on_serve(self, flight: Flight) -> None:
        """A store has executed a call."""

    def on_write(self, world: World, call: Call, before: Any) -> None:
        """A call has changed the data of its store."""

    def on_step(self, history: History) -> None:
        """A contender has taken the last input of this history."""

    def on_hold(self, world: World, holder: Contender) -> None:
        """A contender has entered `holding`."""

    def on_release(self, world: World) -> None:
        """A contender has left `holding`."""

    def on_event(self, world: World, lane: str, text: str, is_fault: bool = False) -> None:
        """Something else has happened to a contender or a store."""


class Steps:
    """The steps of one program. Each public method changes a world in place."""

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
        world: World,
        late: tuple[int, ...],
        skews_ms: tuple[int, ...],
        is_aligned: bool = False,
    ) -> None:
        """Set the wall clocks, and start all contenders but the late ones.

        is_aligned: whether their first calls coincide, instead of their starts.
        """
        world.has_begun = True
        if self._habits.gives_up:
            world.possible_newcomers = self._habits.able
        world.budgets.pop("clock_skews", None)
        startup_ms = self._habits.startup_ms if is_aligned else {}
        first_call_ms = max(startup_ms.values(), default=0)
        for index, contender in enumerate(world.contenders):
            if skew_ms := skews_ms[index]:
                world.has_fault = True
                contender.identity = contender.identity._replace(skew_ms=skew_ms)
                self._event(world, contender, skew_text(skew_ms), is_fault=True)
            if index not in late:
                self._launch(contender)
                contender.timer_ms = first_call_ms - startup_ms.get(index, first_call_ms)

    def start(self, world: World, index: int) -> None:
        """Start a late contender, or restart a crashed one."""
        contender = world.contenders[index]
        text = "starts"
        if contender.status is CRASHED:
            self._spend(world, "restarts")
            identity = contender.identity
            contender.identity = identity._replace(restarts=identity.restarts + 1)
            text = "restarts"
        early_ms = 0
        if contender.status is LATE:
            early_ms = min(world.now_ms, self._habits.startup_ms.get(index, 0))
        self._launch(contender)
        if early_ms:
            self._start_up(contender, world.now_ms - early_ms, world.now_ms)
            text = f"has started {seconds_text(early_ms)} ago"
        world.active = index
        self._event(world, contender, text)

    def start_again(self, world: World, index: int) -> None:
        """After all faults, start a contender that has exited. It must get the unused lock."""
        contender = world.contenders[index]
        contender.identity = contender.identity._replace(restarts=contender.identity.restarts + 1)
        world.possible_newcomers = ()
        world.newcomer = index
        world.orphaned_ms += world.vacant_ms
        world.vacant_ms = 0
        world.budgets.clear()
        world.replicas.clear()
        world.races = 0
        self._launch(contender)
        self._event(world, contender, "starts again")

    def wake(self, world: World, index: int) -> None:
        """Fire the timers of a contender."""
        self._run(world, index, Input(world.now_ms))

    def pause(self, world: World, index: int) -> None:
        """Stop all threads of a contender just before a timer fires."""
        self._spend(world, "pauses")
        self._suspend(world, index)
        self._event(world, world.contenders[index], "is paused", is_fault=True)

    def resume(self, world: World, index: int) -> None:
        """End a pause. A reply that has arrived is read before any timeout is noticed."""
        contender = world.contenders[index]
        assert contender.history
        duration = seconds_text(world.now_ms - contender.fault_ms)
        contender.status = RUNNING
        contender.timer_ms = contender.history.observation.next_timer_ms
        contender.pause_grace_ms = world.now_ms + self._timing.grace_ms
        self._recover(world, index, f"resumes after {duration}")
        for flight in world.flights:
            if flight.sender == index and flight.stage is READY and flight.reply is not None:
                self.call(world, flight)
                break

    def cancel(self, world: World, index: int) -> None:
        """Cancel an async `main` just before a timer fires."""
        self._spend(world, "cancellations")
        self._event(world, world.contenders[index], "main is cancelled", is_fault=True)
        self._run(world, index, Input(world.now_ms, cancels=True))

    def call(self, world: World, flight: Flight) -> None:
        """Execute a call and deliver its reply."""
        self._take(world, flight)
        remark = "(reads the reply)" if isinstance(flight.reply, bytes) else ""
        flight = self._send(world, flight)
        if flight.reply is None:
            remark = "blocks"
        if is_dropped(flight):
            self._listener.on_call(world, flight._replace(reply=None), "gets no reply")
        else:
            self._listener.on_call(world, flight, remark)
        self._deliver(world, flight)

    def overlap(self, world: World, flight: Flight, rival: int) -> None:
        """Execute a call, but let another contender continue before the call commits."""
        call = flight.call
        world.data[call.store] = self._program.before_commit(
            world.data[call.store], call, world.now_ms
        )
        world.flights[world.flights.index(flight)] = flight._replace(is_committing=True)
        world.active = rival
        self._listener.on_call(world, flight, "runs, but has not committed yet")
        self._serve_blocked(world)

    def outage_reply(self, world: World, flight: Flight) -> Reply | None:
        """The reply to a request that an outage keeps from its store."""
        reply = world.contenders[flight.sender].outage_reply
        if reply is None or flight.reply is not None:
            return None
        if reply in self._program.outage_replies(flight.call.store):
            return reply
        return Failure.RESET

    def strike(self, world: World, flight: Flight, fault: CallFault) -> None:
        """Let a fault strike a call."""
        self._take(world, flight)
        self._spend(world, fault.budget)
        if fault.is_served:
            flight = self._send(world, flight)
        match fault:
            case CallFault.CRASH:
                self._stop(world, flight.sender, CRASHED)
            case CallFault.PAUSE_BEFORE | CallFault.PAUSE_AFTER:
                world.flights.append(flight)
                self._suspend(world, flight.sender)
            case CallFault.SLOW_REQUEST | CallFault.SLOW_REPLY:
                world.flights.append(flight._replace(stage=SLOW, since_ms=world.now_ms))
        self._listener.on_call(world, flight, fault=fault.text)
        match fault:
            case CallFault.LOST_REQUEST | CallFault.LOST_REPLY:
                self._deliver(world, flight._replace(stage=READY, reply=Failure.RESET))
            case CallFault.CANCEL:
                world.flights.append(flight)
                self._run(world, flight.sender, Input(world.now_ms, cancels=True))
        self._close_sessions(world, flight.sender)

    def arrive(self, world: World, flight: Flight) -> None:
        """End the delay of a slow request or reply."""
        self._take(world, flight)
        if flight.is_awaited:
            self._excuse_delay(world, flight.sender)
        world.vacant_ms = 0
        _mark_event(world)
        part = "request" if flight.reply is None else "reply"
        remark = f"the {part} arrives {seconds_text(world.now_ms - flight.since_ms)} late"
        flight = self._serve(world, flight._replace(stage=READY, since_ms=0))
        self._listener.on_call(world, flight, fault=remark)
        self._deliver(world, flight)

    def disconnect(self, world: World, flight: Flight, reply: Reply) -> None:
        """Begin an outage, in which this call and all later ones of its contender fail."""
        self._take(world, flight)
        self._spend(world, "outages")
        contender = world.contenders[flight.sender]
        contender.outage_reply = reply
        contender.fault_ms = world.now_ms
        if reply is Failure.TIMEOUT:
            self._listener.on_call(world, flight, fault="an outage begins, which drops packets")
            flight = flight._replace(reply=reply, stage=BLOCKED, since_ms=world.now_ms)
        else:
            flight = flight._replace(reply=reply)
            self._listener.on_call(world, flight, fault="an outage begins")
        self._deliver(world, flight)

    def reconnect(self, world: World, index: int) -> None:
        """End an outage. TCP sends the dropped requests again, unless they have timed out."""
        contender = world.contenders[index]
        contender.outage_reply = None
        # A pool doubles its delay after each failure, so a long outage causes one long sleep.
        is_back_off = contender.timer_ms - world.now_ms <= 2 * (world.now_ms - contender.fault_ms)
        if is_back_off and self._program.session_stores:
            contender.backs_off_until_ms = contender.timer_ms
        for position, flight in enumerate(world.flights):
            if flight.sender == index and is_dropped(flight):
                world.flights[position] = Flight(index, flight.call)
                self._excuse_delay(world, index)
        self._recover(world, index, "the outage ends")
        self._close_sessions(world, index)

    def end_session(self, world: World, index: int, session: SessionId) -> None:
        """End a session that owns a lock, without telling its contender."""
        self._spend(world, "lost_sessions")
        contender = world.contenders[index]
        if session in contender.lock_sessions or not contender.holds:
            self._excuse_lost_session(world, contender)
        store = self._lock_owners(world, contender)[session]
        self._event(world, contender, f"loses session {session}, and is not told", is_fault=True)
        self._end_session(world, store, session)

    def remove(self, world: World, index: int) -> None:
        """End a contender and its sessions, for a trial."""
        self._stop(world, index, ENDED)
        self._close_sessions(world, index)

    def fail_over(self, world: World, store: str) -> None:
        """Promote a replica that lacks the last write."""
        self._spend(world, "failovers")
        replica = world.replicas.pop(store)
        if "failovers" not in world.budgets:
            world.replicas.clear()
        if self._program.rules > 1:
            replica = self._program.stores[store].promoted(replica, world.now_ms)
        world.data[store] = self._program.stores[store].expire(replica, world.now_ms)
        self._listener.on_event(world, store, "fails over and loses its last write", is_fault=True)
        self._serve_blocked(world)

    def advance(
        self,
        world: World,
        time_ms: int,
        is_deadline: bool,
        late_timers_ms: Sequence[tuple[int, int]] = (),
    ) -> None:
        """Let time pass. Nothing may be due before `time_ms`.

        late_timers_ms: the contenders that oversleep, each with the time at which it wakes.
        """
        for index, timer_ms in late_timers_ms:
            world.contenders[index].timer_ms = timer_ms
        if self._program.session_stores:
            self._update_stall(world)
        if world.is_vacant():
            world.vacant_ms += time_ms - world.now_ms
        else:
            world.vacant_ms = 0
        world.now_ms = time_ms
        world.active = -1
        world.calls_in_instant = 0
        world.is_turning_point = is_deadline
        for name, store in self._program.stores.items():
            if store.next_expiry_ms(world.data[name]) <= time_ms:
                with self._unblocking(world):
                    world.data[name] = store.expire(world.data[name], time_ms)
                _mark_event(world)
                self._listener.on_event(world, name, store.expiry_text)
        for contender in world.contenders:
            if contender.holds:
                self._update_holding(world, contender)
        for flight in tuple(world.flights):
            is_queued = flight.stage is BLOCKED and flight.reply is None
            if is_queued and not world.contenders[flight.sender].holds:
                world.contenders[flight.sender].is_waiting = True
            if self.timeout_ms(flight) <= time_ms:
                self._time_out(world, flight)
        if self._program.session_stores:
            self._serve_blocked(world)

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

    def _time_out(self, world: World, flight: Flight) -> None:
        reply: Reply = Failure.TIMEOUT
        if is_dropped(flight):
            # Otherwise it has no lease that the wait could use up, and works without one.
            if world.contenders[flight.sender].has_written:
                self._excuse_delay(world, flight.sender)
        elif flight.stage is BLOCKED:
            duration_ms, empty_reply = self._block_timeout(flight)
            if duration_ms < flight.call.timeout_ms:
                reply = empty_reply
            if flight.reply is not None:
                # The next failure of this retry loop takes time too.
                world.calls_in_instant = MAX_IMMEDIATE_FAILURES
        else:
            world.vacant_ms = 0
            _mark_event(world)
            self._excuse_delay(world, flight.sender)
        self._abandon(world, flight)
        world.flights.append(Flight(flight.sender, flight.call, READY, reply))

    def _excuse_delay(self, world: World, index: int) -> None:
        """Outside `holding`, a slow call uses up a lease as a pause does."""
        contender = world.contenders[index]
        if not contender.holds:
            contender.delay_grace_ms = world.now_ms + self._timing.grace_ms

    def _take(self, world: World, flight: Flight) -> None:
        world.flights.remove(flight)
        world.active = flight.sender
        world.is_turning_point = False
        world.calls_in_instant += 1
        if self._habits.polling_paths and flight.reply is None:
            world.up_to_date = tuple(sorted({*world.up_to_date, flight.sender}))
        if world.calls_in_instant > MAX_CALLS_IN_INSTANT:
            raise ModelError(
                f"{flight.call.site.prefix} {world.contenders[flight.sender].identity.name} repeats"
                f" {self._program.call_text(flight.call)} in an endless loop in which no time"
                " passes: sleep between attempts"
            )

    def _send(self, world: World, flight: Flight) -> Flight:
        if reply := self.outage_reply(world, flight):
            if reply is Failure.TIMEOUT or world.calls_in_instant > MAX_IMMEDIATE_FAILURES:
                return flight._replace(reply=reply, stage=BLOCKED, since_ms=world.now_ms)
            return flight._replace(reply=reply)
        return self._serve(world, flight)

    def _serve(self, world: World, flight: Flight) -> Flight:
        """The call after the store has seen it: answered or blocked."""
        if flight.reply is not None:
            return flight
        call = flight.call
        before = world.data[call.store]
        data, reply, defect = self._program.serve(before, call, world.now_ms)
        if reply is None:
            if call.store in self._program.session_stores:
                world.data[call.store] = data
                self._serve_blocked(world)
            return flight._replace(stage=BLOCKED, since_ms=world.now_ms)
        self._listener.on_serve(flight)
        if defect and not world.error and self._counts_defect(world, flight):
            world.error = f"{call.store} raises {defect} ({call.site})"
        if data != before:
            world.data[call.store] = data
            if self._program.is_write(call.store, before, data):
                self._note_write(world, flight, before)
            self._serve_blocked(world)
        return Flight(flight.sender, call, READY, reply, 0, flight.is_awaited)

    def _counts_defect(self, world: World, flight: Flight) -> bool:
        if flight.call.store not in self._program.session_stores:
            return True
        # Correct code may release on another session as a precaution, or after it has reconnected.
        contender = world.contenders[flight.sender]
        return contender.released_ms >= 0 and not (contender.holds or world.has_fault)

    def _note_write(self, world: World, flight: Flight, before: Any) -> None:
        call = flight.call
        world.up_to_date = ()
        if "outages" in world.budgets and self._program.rules > 1:
            world.contenders[flight.sender].has_written = True
        if "failovers" in world.budgets and self._program.stores[call.store].loses_writes:
            world.replicas[call.store] = before
        self._listener.on_write(world, call, before)

    def _serve_blocked(self, world: World) -> None:
        """Answer the blocked calls that can now proceed, the oldest first."""
        for flight in world.flights:
            if flight.stage is not BLOCKED or flight.reply is not None:
                continue
            data = world.data[flight.call.store]
            if self._program.serve(data, flight.call, world.now_ms).reply is not None:
                world.flights.remove(flight)
                world.flights.append(self._serve(world, flight))
                self._serve_blocked(world)
                return

    def _deliver(self, world: World, flight: Flight) -> None:
        contender = world.contenders[flight.sender]
        if not flight.is_awaited:
            self._close_sessions(world, flight.sender)
        elif flight.stage is BLOCKED or contender.status is PAUSED:
            world.flights.append(flight)
        else:
            if flight.reply is Failure.RESET:
                self._note_reset(world, contender, flight.call)
            self._run(world, flight.sender, Input(world.now_ms, flight.call.number, flight.reply))

    def _run(self, world: World, index: int, given: Input) -> None:
        """Give a contender an input, and apply what it does."""
        contender = world.contenders[index]
        assert contender.history
        contender.history = self._program.histories.after(contender.history, given)
        observation = contender.history.observation
        self._listener.on_step(contender.history)
        contender.timer_ms = observation.next_timer_ms
        if self._program.rules > 1:
            contender.doubly_holds_until_ms = observation.doubly_holds_until_ms
        if self._habits.skipping_turns and turn(contender.history) in self._habits.skipping_turns:
            contender.skips_work = True
            contender.is_waiting = False
        if contender.holds or observation.holds_until_ms:
            self._update_holding(world, contender)
        for call in observation.sent:
            world.flights.append(Flight(index, call))
            if not contender.holds and world.now_ms > contender.released_ms:
                self._note_attempt(contender, call)
        for number in observation.abandoned:
            for flight in tuple(world.flights):
                if flight.sender == index and flight.call.number == number:
                    self._abandon(world, flight)
        for uncaught in observation.uncaught:
            if not world.error and (uncaught.is_defect or not world.has_fault):
                world.error = f"{contender.identity.name} raises {uncaught.text}"
            elif uncaught.library:
                self._program.escaped.setdefault(uncaught.library, uncaught.text)
            self._event(world, contender, f"raises {uncaught.text}")
        if observation.has_ended:
            self._stop(world, index, ENDED)
            self._event(world, contender, "exits")
            is_used = any(each.holds for each in world.contenders)
            if index == world.newcomer and not (is_used or contender.skips_work):
                self._refuse_newcomer(world)
        self._close_sessions(world, index)

    def _lock_owners(self, world: World, contender: Contender) -> dict[SessionId, str]:
        return self._program.lock_owners(world.data, contender.identity.name)

    def _close_sessions(self, world: World, index: int) -> None:
        """End the sessions whose connections a contender has closed, once their stores can know."""
        contender = world.contenders[index]
        if not self._program.session_stores or contender.outage_reply is Failure.TIMEOUT:
            return
        # The end of a connection does not overtake its last request.
        kept = {
            self._program.session_of(each.call)
            for each in world.flights
            if each.reply is None and each.stage is not BLOCKED
        }
        if contender.history:
            kept.update(contender.history.observation.sessions)
            self._check_references(world, contender, contender.history)
        for name, store in self._program.session_stores.items():
            for session in store.sessions(world.data[name]):
                if session.contender == contender.identity.name and session not in kept:
                    self._end_session(world, name, session)

    def _check_references(self, world: World, contender: Contender, history: History) -> None:
        unreachable = self._program.histories.unreachable.get(history)
        if unreachable and not unreachable.isdisjoint(self._lock_owners(world, contender)):
            raise ModelError(
                f"{self._program.histories.sites.start.prefix} {contender.identity.name} holds the"
                " lock on a connection to which nothing refers, so the garbage collector can release"
                " it at any time: keep the connection in a variable"
            )

    def _end_session(self, world: World, name: str, session: SessionId) -> None:
        store = self._program.session_stores[name]
        before = world.data[name]
        with self._unblocking(world):
            world.data[name] = store.end_session(before, session, world.now_ms)
        if self._program.is_write(name, before, world.data[name]):
            _mark_event(world)
            self._listener.on_event(world, name, f"session {session} ends")
        self._serve_blocked(world)

    @contextmanager
    def _unblocking(self, world: World) -> Iterator[None]:
        """A block in which a store may continue a blocked call, and then refuse it."""
        try:
            yield
        except UnsupportedError as error:
            sites = (each.call.site for each in world.flights if each.stage is BLOCKED)
            site = next(sites, self._program.histories.sites.start)
            raise ModelError(f"{site.prefix} the code {error}") from None

    def _excuse_lost_session(self, world: World, contender: Contender) -> None:
        """The lock is free at once, so even a careful holder overlaps the next one for a while."""
        contender.session_grace_ms = world.now_ms + self._timing.grace_ms + self._habits.notice_ms
        contender.notified_ms = NEVER
        world.has_lost_session = True

    def _note_reset(self, world: World, contender: Contender, call: Call) -> None:
        session = self._program.session_of(call)
        if session not in contender.lock_sessions:
            return
        if contender.holds and session in self._lock_owners(world, contender):
            self._excuse_lost_session(world, contender)
        contender.notified_ms = min(contender.notified_ms, world.now_ms)

    def _update_stall(self, world: World) -> None:
        delayed = {each.sender for each in world.flights if each.stage is SLOW}
        is_stalled = any(
            self._lock_owners(world, contender)
            for index, contender in enumerate(world.contenders)
            if contender.status is PAUSED or contender.outage_reply or index in delayed
        )
        if world.is_stalled and not is_stalled:
            world.vacant_ms = 0
        world.is_stalled = is_stalled

    def _refuse_newcomer(self, world: World) -> None:
        if world.orphaned_ms >= self._timing.takeover_ms:
            world.vacant_ms = self._timing.takeover_ms + 1
            return
        world.possible_newcomers = (world.newcomer,)
        world.newcomer = -1
        world.orphaned_ms += world.vacant_ms
        world.vacant_ms = 0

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

    def _update_holding(self, world: World, contender: Contender) -> None:
        holds = contender.holds_until_ms > world.now_ms
        if holds == contender.holds:
            return
        contender.holds = holds
        contender.has_written = False
        contender.is_waiting = False
        if holds:
            name = contender.identity.name
            world.never_held = tuple(other for other in world.never_held if other != name)
            world.newcomer = -1
            world.orphaned_ms = 0
            contender.lock_sessions = tuple(self._lock_owners(world, contender))
            contender.lacks_lock = self._habits.is_session_lock and not contender.lock_sessions
            if world.now_ms > contender.notified_ms:
                # A holder that knows of its loss may finish its work, but not begin more.
                contender.session_grace_ms = -1
            self._listener.on_hold(world, contender)
            if self._habits.holds_repeatedly:
                world.is_holding_routine = world.last_holder == name and contender.released_ms >= 0
                world.last_holder = name
        else:
            contender.released_ms = world.now_ms
            self._listener.on_release(world)
            world.is_work_done = self._habits.runs_once and not self._habits.skipping_turns
        self._holding_event(world, contender)

    def _holding_event(self, world: World, contender: Contender) -> None:
        text = "holds the lock" if contender.holds else "stops holding"
        name = contender.identity.name
        if not (world.is_holding_routine and world.last_holder == name):
            self._event(world, contender, text)
            return
        # A leader that works in rounds repeats itself, as a waiter that polls does.
        kind = _ENTERS_AGAIN if contender.holds else _LEAVES_AGAIN
        if kind not in world.step_counts:
            world.step_counts[kind] = 1
            world.is_turning_point = True
        world.up_to_date = ()
        self._listener.on_event(world, name, text)

    def _abandon(self, world: World, flight: Flight) -> None:
        """Nobody will read the reply, but a request that has been sent can still take effect."""
        world.flights.remove(flight)
        if flight.reply is None and flight.stage is not BLOCKED:
            world.flights.append(flight._replace(is_awaited=False))

    def _launch(self, contender: Contender) -> None:
        contender.status = RUNNING
        contender.history = self._program.histories.root(contender.identity)
        contender.timer_ms = 0

    def _start_up(self, contender: Contender, start_ms: int, now_ms: int) -> None:
        """Take the first steps of a contender in the past, as long as nobody could notice them."""
        contender.timer_ms = start_ms
        while contender.timer_ms < now_ms:
            assert contender.history
            history = self._program.histories.after(contender.history, Input(contender.timer_ms))
            step = history.observation
            if step.sent or step.holds_until_ms or step.uncaught or step.has_ended:
                return
            contender.history = history
            contender.timer_ms = step.next_timer_ms

    def _suspend(self, world: World, index: int) -> None:
        contender = world.contenders[index]
        contender.status = PAUSED
        contender.timer_ms = NEVER
        contender.fault_ms = world.now_ms

    def _stop(self, world: World, index: int, status: Status) -> None:
        contender = world.contenders[index]
        world.contenders[index] = Contender(contender.identity, status)
        for flight in tuple(world.flights):
            if flight.sender != index:
                continue
            if flight.stage is READY and (status is CRASHED or contender.outage_reply):
                world.flights.remove(flight)
            else:
                self._abandon(world, flight)

    def _recover(self, world: World, index: int, text: str) -> None:
        world.contenders[index].fault_ms = 0
        world.active = index
        world.vacant_ms = 0
        self._event(world, world.contenders[index], text)

    def _spend(self, world: World, budget: str) -> None:
        world.budgets[budget] -= 1
        if not world.budgets[budget]:
            del world.budgets[budget]
        world.has_fault = True
        world.fault_ms = world.now_ms
        world.vacant_ms = 0
        _mark_event(world)

    def _event(self, world: World, contender: Contender, text: str, is_fault: bool = False) -> None:
        _mark_event(world)
        self._listener.on_event(world, contender.identity.name, text, is_fault)


def is_dropped(flight: Flight) -> bool:
    """Whether an outage has dropped the request, and its client still waits."""
    return flight.stage is BLOCKED and flight.reply is Failure.TIMEOUT


def _mark_event(world: World) -> None:
    """The situation has changed, so no later step is a repetition of an earlier one."""
    world.step_counts.clear()
    world.up_to_date = ()
    world.is_turning_point = True


def skew_text(skew_ms: int) -> str:
    """The error of a wall clock, as a verb phrase."""
    direction = "ahead" if skew_ms > 0 else "behind"
    return f"has a clock that is {seconds_text(abs(skew_ms))} {direction}"
