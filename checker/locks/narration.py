"""Turns a run of a lock into a `Timeline`."""

from collections.abc import Sequence
from itertools import pairwise

from attrs import evolve

from splitbrain.locks.listener import Listener
from splitbrain.locks.model import LockModel
from splitbrain.locks.program import Program
from splitbrain.locks.runtime.calls import SessionId
from splitbrain.locks.scope import scope_text, timing_text
from splitbrain.locks.state import PAUSED, RUNNING, Flight, LockState
from splitbrain.locks.units import seconds_text
from splitbrain.traces.timeline import Entry, Timeline


class _Narrator(Listener):
    def __init__(self, program: Program, step: int = 0) -> None:
        self._program = program
        self.step = step
        self.entries: list[Entry] = []
        #: The index of the entry for each kind of call since the last event.
        self._polls: dict[object, int] = {}
        #: The session of each of those entries.
        self._sessions: dict[object, SessionId | None] = {}
        #: The store of each executed call that has no entry yet, by sender and number.
        self._served: dict[tuple[int, int], str] = {}
        #: The last line about the owners of each store's locks.
        self._locks: dict[str, str] = {}

    def on_serve(self, flight: Flight) -> None:
        self._served[flight.sender, flight.call.number] = flight.call.store

    def on_call(self, state: LockState, flight: Flight, remark: str = "", fault: str = "") -> None:
        call = flight.call
        lane = state.contenders[flight.sender].identity.name
        text = self._program.call_text(call, flight.reply)
        kind = (lane, self._program.call_kind(call), text.partition(" → ")[2])
        store = self._served.pop((flight.sender, call.number), "")
        if self._is_routine_preparation(flight):
            return
        if fault:
            self._polls.clear()
        elif kind in self._polls and not self._is_parallel(state, flight, kind):
            index = self._polls[kind]
            first = self.entries[index]
            until = seconds_text(state.now_ms)
            self.entries[index] = evolve(first, count=first.count + 1, until=until)
            return
        else:
            self._polls[kind] = len(self.entries)
            self._sessions[kind] = self._program.session_of(call)
        self._add(state, lane, f"{text} {remark}".strip(), fault, str(call.site), store)
        self._add_owners(state)

    def _is_parallel(self, state: LockState, flight: Flight, kind: object) -> bool:
        """Whether an equal call is no poll, but comes from another connection of a pool."""
        is_same_time = self.entries[self._polls[kind]].time == seconds_text(state.now_ms)
        return is_same_time and self._sessions[kind] != self._program.session_of(flight.call)

    def _is_routine_preparation(self, flight: Flight) -> bool:
        if not (isinstance(flight.reply, bytes) and self._program.is_preparation(flight.call)):
            return False
        return not self._program.stores[flight.call.store].is_rejection(flight.reply)

    def _add_owners(self, state: LockState) -> None:
        for name, store in self._program.session_stores.items():
            text = store.locks_text(state.data[name])
            if text != self._locks.get(name, ""):
                self._locks[name] = text
                self._add(state, name, text or "no session owns a lock", "")

    def on_event(self, state: LockState, lane: str, text: str, is_fault: bool = False) -> None:
        self._polls.clear()
        if is_fault:
            self._add(state, lane, "", text)
        else:
            self._add(state, lane, text, "")
        self._add_owners(state)

    def _add(
        self, state: LockState, lane: str, text: str, fault: str, source: str = "", store: str = ""
    ) -> None:
        contenders = {each.identity.name: each for each in state.contenders}
        entry = Entry(
            step=self.step,
            time=seconds_text(state.now_ms),
            lane=lane,
            text=text,
            fault=fault,
            source=source,
            store=store,
            running=tuple(name for name, each in contenders.items() if each.status is RUNNING),
            paused=tuple(name for name, each in contenders.items() if each.status is PAUSED),
            holders=tuple(name for name, each in contenders.items() if each.holds),
        )
        self.entries.append(entry)


def timeline(model: LockModel, keys: Sequence[str]) -> Timeline:
    """The story of the run through the states with these keys."""
    narrator = _Narrator(model.program)
    for before, after in pairwise(keys):
        narrator.step += 1
        if after == model.state_graph.second_start:
            narrator = _Narrator(model.program, narrator.step)
        # A step on which the model fails has no successor.
        elif before != after:
            model.state_graph.retell(before, after, narrator)
    end = model.state_graph.states[keys[-1]]
    for name, data in end.data.items():
        narrator.on_event(end, name, f"at the end: {model.program.data_text(name, data)}")
    return Timeline(
        lanes=tuple(each.identity.name for each in end.contenders),
        entries=tuple(narrator.entries),
        caption=(timing_text(model), scope_text(model)),
    )
