"""The stores' side of a step: requests, expiries and the ends of sessions."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from splitbrain.errors import ModelError
from splitbrain.locks.listener import Listener
from splitbrain.locks.program import Program
from splitbrain.locks.rules import DROPPED_PACKETS
from splitbrain.locks.runtime.calls import Failure, SessionId, UnsupportedError
from splitbrain.locks.runtime.histories import History
from splitbrain.locks.state import BLOCKED, READY, Contender, Flight, Habits, LockState


class Serving:
    """Changes the data of the stores. It runs no code of a contender."""

    def __init__(self, program: Program, habits: Habits, listener: Listener) -> None:
        self._habits = habits
        self._program = program
        self._listener = listener

    def serve(self, state: LockState, flight: Flight) -> Flight:
        """The call after the store has seen it: answered or blocked."""
        if flight.reply is not None:
            return flight
        call = flight.call
        before = state.data[call.store]
        data, reply, defect = self._program.serve(before, call, state.now_ms)
        if reply is None:
            if call.store in self._program.session_stores:
                state.data[call.store] = data
                self.serve_blocked(state)
            return flight._replace(stage=BLOCKED, since_ms=state.now_ms)
        self._listener.on_serve(flight)
        if defect and not state.error and self._counts_defect(state, flight):
            state.error = f"{call.store} raises {defect} ({call.site})"
        if data != before:
            state.data[call.store] = data
            if self._program.is_write(call.store, before, data):
                self._note_write(state, flight, before)
            self.serve_blocked(state)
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
        for lease_ms in self._habits.hidden_leases_ms:
            # Any write may be the one that begins or renews a lease.
            kind = self._program.call_kind(call)
            state.hidden_expiries_ms[kind, lease_ms] = state.now_ms + lease_ms
        if "outages" in state.budgets and DROPPED_PACKETS.is_in(self._program.rules):
            state.contenders[flight.sender].has_written = True
        if "failovers" in state.budgets and self._program.stores[call.store].loses_writes:
            state.replicas[call.store] = before
        if self._habits.lacks_third and state.tested_holder < 0:
            _mark_overwritten(state, flight.sender)
        self._listener.on_write(state, call, before)

    def serve_blocked(self, state: LockState) -> None:
        """Answer the blocked calls that can now proceed, the oldest first."""
        for flight in state.flights:
            if flight.stage is not BLOCKED or flight.reply is not None:
                continue
            data = state.data[flight.call.store]
            if self._program.serve(data, flight.call, state.now_ms).reply is not None:
                state.flights.remove(flight)
                state.flights.append(self.serve(state, flight))
                self.serve_blocked(state)
                return

    def close_sessions(self, state: LockState, index: int) -> None:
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
                    self.end_session(state, name, session)

    def _check_references(self, state: LockState, contender: Contender, history: History) -> None:
        unreachable = self._program.input_tree.unreachable.get(history)
        if unreachable and not unreachable.isdisjoint(self._program.lock_owners(state, contender)):
            raise ModelError(
                f"{self._program.input_tree.sites.start.prefix} {contender.identity.name} holds the"
                " lock on a connection to which nothing refers, so the garbage collector can release"
                " it at any time: keep the connection in a variable"
            )

    def end_session(self, state: LockState, name: str, session: SessionId) -> None:
        """End a session, and answer the calls that have waited for its locks."""
        store = self._program.session_stores[name]
        before = state.data[name]
        with self._unblocking(state):
            state.data[name] = store.end_session(before, session, state.now_ms)
        if self._program.is_write(name, before, state.data[name]):
            state.mark_event()
            self._listener.on_event(state, name, f"session {session} ends")
        self.serve_blocked(state)

    def expire(self, state: LockState) -> None:
        """Apply the expiries and the server timeouts that are due."""
        for name, store in self._program.stores.items():
            if store.next_expiry_ms(state.data[name]) <= state.now_ms:
                with self._unblocking(state):
                    state.data[name] = store.expire(state.data[name], state.now_ms)
                state.mark_event()
                self._listener.on_event(state, name, store.expiry_text)

    @contextmanager
    def _unblocking(self, state: LockState) -> Iterator[None]:
        """A block in which a store may continue a blocked call, and then refuse it."""
        try:
            yield
        except UnsupportedError as error:
            sites = (each.call.site for each in state.flights if each.stage is BLOCKED)
            site = next(sites, self._program.input_tree.sites.start)
            raise ModelError(f"{site.prefix} the code {error}") from None


def _mark_overwritten(state: LockState, writer: int) -> None:
    for index, contender in enumerate(state.contenders):
        if index != writer:
            contender.is_overwritten = contender.history is not None
        elif not contender.holds:
            # This write may be the one that takes the lock, so earlier ones do not matter.
            contender.is_overwritten = False
