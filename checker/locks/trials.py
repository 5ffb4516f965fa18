"""Single runs without races, from which a check learns the durations and habits of a program."""

from collections.abc import Iterable, Iterator
from typing import Any

from splitbrain.locks.choices import Bounds, Choices
from splitbrain.locks.listener import Listener
from splitbrain.locks.program import Program
from splitbrain.locks.runtime.calls import Call
from splitbrain.locks.runtime.histories import History
from splitbrain.locks.runtime.process import Identity
from splitbrain.locks.state import BLOCKED, ENDED, Contender, Flight, LockState, Timing, turn
from splitbrain.locks.steps import LockSteps

#: The length of a trial run that does not end by itself.
MAX_TRIAL_STEPS = 10_000


def initial_state(program: Program, nodes: int) -> LockState:
    """The state before any contender starts, with no faults or races to spend."""
    names = tuple(f"n{number}" for number in range(1, nodes + 1))
    contenders = [Contender(Identity(name)) for name in names]
    data = {name: store.initial for name, store in program.stores.items()}
    return LockState(contenders, data, budgets={}, races=0, never_held=names)


class LockTrial(Listener):
    """A run without faults or races."""

    def __init__(self, program: Program, nodes: int, begin_ms: int = 0) -> None:
        self._program = program
        self._choices = Choices(program, Timing(), Bounds())
        self._known: set[object] = set()
        self.steps = LockSteps(program, Timing(), self)
        self.state = initial_state(program, nodes)
        self.state.has_begun = True
        self.state.now_ms = begin_ms
        for contender in self.state.contenders:
            contender.status = ENDED
        #: The leases that the stores have seen.
        self.leases_ms: list[int] = []
        #: The last time at which a contender did something for the first time.
        self.last_news_ms = 0
        self.first_hold_ms: dict[str, int] = {}
        self.call_count = 0
        #: The logged errors and the rejected requests.
        self.complaints: list[str] = []
        #: The `turn` of each step of a contender.
        self.turns: set[int] = set()
        #: Whether a contender has held the lock twice in a row, and its longest break in between.
        self.holds_again = False
        self.longest_break_ms = 0
        self._last_holder = ""
        self.first_call_ms = 0
        self.call_times_ms: set[int] = set()
        #: The time of the last call of each kind; see `Program.call_kind`.
        self.last_calls_ms: dict[int, int] = {}
        #: The longest time after which a holder has first made a call, repeated it, or ended its work.
        self.longest_round_ms = 0
        #: For the last holder, the time of its last call of each kind.
        self._holder_calls_ms: dict[int, int] = {}
        #: The longest time after which a contender that never had the lock has repeated a call.
        self.longest_poll_ms = 0
        #: The number and the time of each such contender's last call of each kind.
        self._polls: dict[tuple[int, int], tuple[int, int]] = {}
        self._called_ms: dict[str, int] = {}
        #: The start of the last `holding` block; for a new holder, the time of the call before it.
        self._work_start_ms = 0
        self._acquired_ms = 0
        #: The times of the calls that holders have made on the sessions with their locks.
        self.check_times_ms: list[int] = []
        #: See `Observation.piece_ms`.
        self.longest_piece_ms = 0

    def on_step(self, history: History) -> None:
        self.turns.add(turn(history))
        self.longest_piece_ms = max(self.longest_piece_ms, history.observation.piece_ms)
        self.complaints += [f"the code logged {line}" for line in history.observation.logged]

    def on_hold(self, state: LockState, holder: Contender) -> None:
        if holder.identity.name == self._last_holder and holder.released_ms >= 0:
            self.holds_again = True
            self.longest_break_ms = max(self.longest_break_ms, state.now_ms - holder.released_ms)
        self._work_start_ms = state.now_ms
        if holder.identity.name != self._last_holder:
            self._holder_calls_ms.clear()
            self._acquired_ms = self._called_ms.get(holder.identity.name, state.now_ms)
            self._work_start_ms = self._acquired_ms
        self._last_holder = holder.identity.name

    def on_release(self, state: LockState) -> None:
        self._note_round(self._work_start_ms)

    def _note_round(self, start_ms: int) -> None:
        self.longest_round_ms = max(self.longest_round_ms, self.state.now_ms - start_ms)

    def on_write(self, state: LockState, call: Call, before: Any) -> None:
        store = self._program.stores[call.store]
        if lease_ms := store.lease_ms(before, state.data[call.store], state.now_ms):
            self.leases_ms.append(lease_ms)

    def on_call(self, state: LockState, flight: Flight, remark: str = "", fault: str = "") -> None:
        call = flight.call
        reply = flight.reply
        if isinstance(reply, bytes) and self._program.stores[call.store].is_rejection(reply):
            text = self._program.call_text(call, reply)
            self.complaints.append(f"the store rejected {text} ({call.site})")
        if not self.call_count:
            self.first_call_ms = state.now_ms
        self.call_count += 1
        self.call_times_ms.add(state.now_ms)
        kind = self._program.call_kind(call)
        self.last_calls_ms[kind] = state.now_ms
        sender = state.contenders[flight.sender]
        self._called_ms[sender.identity.name] = state.now_ms
        # Drivers and pools renew statements and connections on timers that do not concern the lock.
        if self._program.is_preparation(call):
            return
        is_on_lock = self._program.session_of(call) in sender.lock_sessions
        if is_on_lock and sender.holds:
            self.check_times_ms.append(state.now_ms)
        if not (is_on_lock or self._program.stores[call.store].may_acquire(call.request)):
            self._note((flight.sender, self._program.operation(call.store, call.request)))
            return
        if sender.identity.name in state.never_held:
            number, time_ms = self._polls.get((flight.sender, kind), (call.number, 0))
            if number != call.number:
                self.longest_poll_ms = max(self.longest_poll_ms, state.now_ms - time_ms)
            self._polls[flight.sender, kind] = (call.number, state.now_ms)
        if sender.identity.name == self._last_holder:
            self._note_round(self._holder_calls_ms.get(kind, self._acquired_ms))
            self._holder_calls_ms[kind] = state.now_ms
        self._note((flight.sender, flight.call.site))

    def on_event(self, state: LockState, lane: str, text: str, is_fault: bool = False) -> None:
        if lane not in state.data:
            self._note((lane, text))
            if lane not in state.never_held:
                self.first_hold_ms.setdefault(lane, state.now_ms)

    def _note(self, happening: object) -> None:
        if happening not in self._known:
            self._known.add(happening)
            self.last_news_ms = self.state.now_ms

    def run(self, max_steps: int = MAX_TRIAL_STEPS) -> Iterator[LockState]:
        """Yield the state after each step."""
        for _ in range(max_steps):
            choices = self._choices.at(self.state)
            if not choices:
                return
            self._choices.take(self.state, choices[0], self.steps)
            yield self.state

    def acquires(self, index: int, max_steps: int = MAX_TRIAL_STEPS) -> bool:
        """Start a contender, and run until it holds the lock. Returns whether it does."""
        self.steps.start(self.state, index)
        return any(state.contenders[index].holds for state in self.run(max_steps))

    def remove(self, index: int) -> None:
        """Crash the only running contender."""
        self.state.flights.clear()
        self.steps.remove(self.state, index)

    def abandon(self, index: int) -> None:
        """Stop the only running contender, but leave its sessions with their locks."""
        self.state.contenders[index] = Contender(self.state.contenders[index].identity, ENDED)
        self.state.flights.clear()

    def skip(self, duration_ms: int) -> None:
        """Let time pass while no contender runs."""
        self.steps.advance(self.state, self.state.now_ms + duration_ms, is_deadline=False)

    def has_stopped_trying(self, index: int, attempts: Iterable[int], deadline_ms: int) -> bool:
        """Whether the only contender has made its last call of these kinds before this time."""
        state = self.state
        is_past = state.now_ms >= deadline_ms or state.contenders[index].timer_ms >= deadline_ms
        is_blocked = any(flight.stage is BLOCKED for flight in state.flights)
        last_ms = max((self.last_calls_ms.get(kind, 0) for kind in attempts), default=0)
        return is_past and not is_blocked and last_ms < deadline_ms
