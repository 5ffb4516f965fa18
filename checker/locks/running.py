"""The contenders' side of a step: their processes start, take inputs and stop."""

from splitbrain.locks.holding import Holding
from splitbrain.locks.listener import Listener, announce
from splitbrain.locks.program import Program
from splitbrain.locks.rules import RIVAL_THREADS
from splitbrain.locks.runtime.calls import Input, Observation, SessionId, Uncaught
from splitbrain.locks.runtime.sites import Site
from splitbrain.locks.serving import Serving
from splitbrain.locks.state import (
    CRASHED,
    ENDED,
    PAUSED,
    READY,
    RUNNING,
    Contender,
    Flight,
    Habits,
    LockState,
    Status,
    turn,
)
from splitbrain.locks.units import NEVER


class Running:
    """Runs the code of contenders, and applies what it does."""

    def __init__(
        self,
        program: Program,
        habits: Habits,
        listener: Listener,
        serving: Serving,
        holding: Holding,
    ) -> None:
        self._program = program
        self._habits = habits
        self._listener = listener
        self._serving = serving
        self._holding = holding

    def run(self, state: LockState, index: int, given: Input) -> None:
        """Give a contender an input, and apply what it does."""
        contender = state.contenders[index]
        assert contender.history
        contender.history = self._program.input_tree.after(contender.history, given)
        observation = contender.history.observation
        self._listener.on_step(contender.history)
        contender.timer_ms = observation.next_timer_ms
        if RIVAL_THREADS.is_in(self._program.rules):
            contender.doubly_holds_until_ms = observation.doubly_holds_until_ms
        if self._skips_work(state, contender):
            contender.skips_work = True
            contender.is_waiting = False
        for session, site in observation.pooled:
            self._check_pooled(state, contender, session, site)
        if contender.holds or observation.holds_until_ms:
            self._holding.update(state, contender)
        self._update_flights(state, index, observation)
        for uncaught in observation.uncaught:
            self._note_uncaught(state, contender, uncaught)
        if observation.outlives_main:
            contender.skips_work = True
            contender.is_waiting = False
            announce(self._listener, state, contender, "main ends, but its process goes on")
        if observation.has_ended:
            self._exit(state, index)
        self._serving.close_sessions(state, index)

    def _skips_work(self, state: LockState, contender: Contender) -> bool:
        """Whether the last step is one with which the code is known to skip its work."""
        assert contender.history
        # Much later, a newcomer has no reason to skip the work.
        is_due = state.later_start_ms and contender.released_ms < 0
        if is_due or not self._habits.skipping_turns:
            return False
        return turn(contender.history) in self._habits.skipping_turns

    def _update_flights(self, state: LockState, index: int, observation: Observation) -> None:
        """Apply the calls that a step has sent or abandoned."""
        contender = state.contenders[index]
        for call in observation.sent:
            state.flights.append(Flight(index, call))
            if not contender.holds and state.now_ms > contender.released_ms:
                self._holding.note_attempt(contender, call)
        for number in observation.abandoned:
            for flight in tuple(state.flights):
                if flight.sender == index and flight.call.number == number:
                    state.abandon(flight)

    def _note_uncaught(self, state: LockState, contender: Contender, uncaught: Uncaught) -> None:
        """An exception is an error of the run, unless a fault can justify it."""
        if not state.error and (uncaught.is_defect or not state.has_fault):
            state.error = f"{contender.identity.name} raises {uncaught.text}"
        elif uncaught.library:
            self._program.escaped.setdefault(uncaught.library, uncaught.text)
        announce(self._listener, state, contender, f"raises {uncaught.text}")

    def _exit(self, state: LockState, index: int) -> None:
        """End a process whose code has finished, perhaps without getting the lock."""
        contender = state.contenders[index]
        self.stop(state, index, ENDED)
        announce(self._listener, state, contender, "exits")
        is_used = any(each.holds for each in state.contenders)
        if index == state.newcomer and not (is_used or contender.skips_work):
            self._holding.refuse_newcomer(state)
        elif contender.is_waiting:
            self._holding.note_giving_up(state)

    def _check_pooled(
        self, state: LockState, contender: Contender, session: SessionId, site: Site
    ) -> None:
        """A harness's pool has too few connections and users to show the harm of a lock in it."""
        for name, store in self._program.session_stores.items():
            if lock := store.lasting_lock(state.data[name], session):
                text = f"returns session {session} to its pool with {lock} ({site})"
                announce(self._listener, state, contender, text)
                if not state.error:
                    state.error = (
                        f"{contender.identity.name} {text}. The pool can close that connection, or"
                        " lend it and its lock to another request: keep it until you have unlocked"
                    )

    def launch(self, contender: Contender) -> None:
        """Give a contender a new process."""
        contender.status = RUNNING
        contender.history = self._program.input_tree.root(contender.identity)
        contender.timer_ms = 0

    def start_up(self, contender: Contender, start_ms: int, now_ms: int) -> None:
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

    def suspend(self, state: LockState, index: int) -> None:
        """Stop all threads of a contender until it resumes."""
        contender = state.contenders[index]
        contender.status = PAUSED
        contender.timer_ms = NEVER
        contender.fault_ms = state.now_ms

    def stop(self, state: LockState, index: int, status: Status) -> None:
        """End a process. The requests that it has sent may still take effect."""
        contender = state.contenders[index]
        state.contenders[index] = Contender(contender.identity, status)
        for flight in tuple(state.flights):
            if flight.sender != index:
                continue
            if flight.stage is READY and (status is CRASHED or contender.outage_reply):
                state.flights.remove(flight)
            else:
                state.abandon(flight)
