"""Lets trial runs and narrations watch the steps of a run."""

from typing import Any

from splitbrain.locks.runtime.calls import Call
from splitbrain.locks.runtime.histories import History
from splitbrain.locks.state import Contender, Flight, LockState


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


def announce(
    listener: Listener, state: LockState, contender: Contender, text: str, is_fault: bool = False
) -> None:
    """Mark an event of a contender, and tell the listener."""
    state.mark_event()
    listener.on_event(state, contender.identity.name, text, is_fault)
