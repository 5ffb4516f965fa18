"""The way of a call to its store and back, with outages and timeouts."""

from splitbrain.errors import ModelError
from splitbrain.locks.excuses import Excuses
from splitbrain.locks.program import Program
from splitbrain.locks.running import Running
from splitbrain.locks.runtime.calls import Failure, Input, Reply
from splitbrain.locks.serving import Serving
from splitbrain.locks.state import BLOCKED, PAUSED, READY, Flight, Habits, LockState
from splitbrain.locks.units import NEVER

#: More calls without any passage of time count as an endless loop.
MAX_CALLS_IN_INSTANT = 500
#: Code may retry without sleeping during an outage. So that time passes, failures are no longer
#: immediate after this many calls in one instant, and take this long.
MAX_IMMEDIATE_FAILURES = 30
FAILURE_MS = 1000


class Transit:
    """Moves calls between `Running` and `Serving`."""

    def __init__(
        self, program: Program, habits: Habits, serving: Serving, running: Running, excuses: Excuses
    ) -> None:
        self._program = program
        self._habits = habits
        self._serving = serving
        self._running = running
        self._excuses = excuses

    def take(self, state: LockState, flight: Flight) -> None:
        """Remove a call that proceeds now. Raises ModelError in an endless loop."""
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

    def send(self, state: LockState, flight: Flight) -> Flight:
        """The call after its store, or an outage, has answered or blocked it."""
        if reply := self.outage_reply(state, flight):
            if reply is Failure.TIMEOUT or state.calls_in_instant > MAX_IMMEDIATE_FAILURES:
                return flight._replace(reply=reply, stage=BLOCKED, since_ms=state.now_ms)
            return flight._replace(reply=reply)
        return self._serving.serve(state, flight)

    def outage_reply(self, state: LockState, flight: Flight) -> Reply | None:
        """The reply to a request that an outage keeps from its store."""
        reply = state.contenders[flight.sender].outage_reply
        if reply is None or flight.reply is not None:
            return None
        if reply in self._program.outage_replies(flight.call.store):
            return reply
        return Failure.RESET

    def deliver(self, state: LockState, flight: Flight) -> None:
        """Give a reply to its contender, or keep the call until that is possible."""
        contender = state.contenders[flight.sender]
        if not flight.is_awaited:
            self._serving.close_sessions(state, flight.sender)
        elif flight.stage is BLOCKED or contender.status is PAUSED:
            state.flights.append(flight)
        else:
            if flight.reply is Failure.RESET:
                self._excuses.note_reset(state, contender, flight.call)
            self._running.run(
                state, flight.sender, Input(state.now_ms, flight.call.number, flight.reply)
            )

    def timeout_ms(self, flight: Flight) -> int:
        """The time at which the client or the store gives up on a call."""
        if flight.stage is READY or not flight.is_awaited:
            return NEVER
        duration_ms = flight.call.timeout_ms
        if flight.stage is BLOCKED and not flight.is_dropped:
            duration_ms = min(duration_ms, self._block_timeout(flight)[0])
        return flight.since_ms + duration_ms

    def _block_timeout(self, flight: Flight) -> tuple[int, Reply]:
        if flight.reply is not None:
            return FAILURE_MS, flight.reply
        return self._program.stores[flight.call.store].block_timeout(flight.call.request)

    def time_out(self, state: LockState, flight: Flight) -> None:
        """End a call at its `timeout_ms`."""
        reply: Reply = Failure.TIMEOUT
        if flight.is_dropped:
            # Otherwise it has no lease that the wait could use up, and works without one.
            if state.contenders[flight.sender].has_written:
                self._excuses.excuse_delay(state, flight)
        elif flight.stage is BLOCKED:
            duration_ms, empty_reply = self._block_timeout(flight)
            if duration_ms < flight.call.timeout_ms:
                reply = empty_reply
            if flight.reply is not None:
                # The next failure of this retry loop takes time too.
                state.calls_in_instant = MAX_IMMEDIATE_FAILURES
        else:
            state.vacant_ms = 0
            state.mark_event()
            self._excuses.excuse_delay(state, flight)
        state.abandon(flight)
        state.flights.append(Flight(flight.sender, flight.call, READY, reply))
