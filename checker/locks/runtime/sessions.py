"""The connections of one process whose end matters to their store."""

from typing import Protocol

from splitbrain.locks.runtime.calls import SessionId


class Relay(Protocol):
    """Stands between a driver's real socket and a simulated one."""

    def forward(self) -> None:
        """Pass on what the driver has written, or that it has closed its socket."""

    def close(self) -> None:
        """Close both sockets."""


class Sessions:
    """The open sessions of a process."""

    def __init__(self, contender: str, restarts: int) -> None:
        self._last = SessionId(contender, restarts, 0)
        self._open: list[SessionId] = []
        #: By the descriptor that the driver has.
        self.relays: dict[int, Relay] = {}

    def new_id(self) -> SessionId:
        """Open a session."""
        self._last = self._last._replace(number=self._last.number + 1)
        self._open.append(self._last)
        return self._last

    def close(self, session: SessionId | None) -> None:
        """Close a session, if it is open."""
        self._open = [each for each in self._open if each != session]

    def open_ids(self) -> tuple[SessionId, ...]:
        """The sessions whose connections the code has neither closed nor dropped."""
        for relay in self.relays.values():
            relay.forward()
        return tuple(self._open)

    def close_relays(self) -> None:
        """Free the real sockets of a discarded process."""
        for relay in self.relays.values():
            relay.close()
