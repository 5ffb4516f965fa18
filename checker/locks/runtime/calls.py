"""The values that pass between a contender and the search."""

from collections.abc import Hashable
from enum import Enum
from typing import NamedTuple, Protocol

from splitbrain.locks.runtime.sites import Site
from splitbrain.locks.units import NEVER


class Failure(Enum):
    """The end of a call that gets no reply."""

    RESET = "connection reset"
    TIMEOUT = "timeout"

    def exception(self) -> OSError:
        """The exception that a socket raises."""
        if self is Failure.RESET:
            return ConnectionResetError(104, "Connection reset by peer")
        return TimeoutError("timed out")


Reply = bytes | Failure


class SessionId(NamedTuple):
    """A connection to a `SessionStore`."""

    contender: str
    restarts: int
    #: It counts those of one process, from 1.
    number: int

    def __str__(self) -> str:
        return self.contender + "'" * self.restarts + f".{self.number}"


class Call(NamedTuple):
    """One atomic request to a store."""

    #: It counts the calls of one process, from 1.
    number: int
    store: str
    request: Hashable
    timeout_ms: int
    site: Site


class Input(NamedTuple):
    """The cause of one step of a process: the time, and possibly a reply or a cancellation."""

    now_ms: int
    call_number: int = 0
    reply: Reply | None = None
    cancels: bool = False


class Uncaught(NamedTuple):
    """An exception that has ended a thread or task."""

    text: str
    #: No fault can justify it.
    is_defect: bool
    #: The package that defines its class, if that is a lock library; "" for the exceptions of Python,
    #: of the application, and of a failed connection or request.
    library: str = ""


class Observation(NamedTuple):
    """All that the search learns from one step of a process."""

    sent: tuple[Call, ...] = ()
    #: The numbers of the calls whose replies the process no longer waits for.
    abandoned: tuple[int, ...] = ()
    next_timer_ms: int = NEVER
    holds_until_ms: int = 0
    has_ended: bool = False
    uncaught: tuple[Uncaught, ...] = ()
    #: A hash of the sites at which the step made calls and began to wait.
    path: int = 0
    #: Until when two threads or tasks are in `holding` blocks of which neither encloses the other.
    doubly_holds_until_ms: int = 0
    #: One line for each warning or error that the step has logged.
    logged: tuple[str, ...] = ()
    #: The connections that are open after the step.
    sessions: tuple[SessionId, ...] = ()
    #: The longest sleep inside `holding` that has ended in the step, and during which another thread
    #: or task got a reply. It stands for a piece of work that a heartbeat cannot interrupt.
    piece_ms: int = 0
    #: Whether a cancelled `main` has ended in the step, and the process lives on.
    outlives_main: bool = False
    #: The open connections that have returned to a pool in the step, each with its site.
    pooled: tuple[tuple[SessionId, Site], ...] = ()


class UnsupportedError(Exception):
    """The code has sent a request that its store does not simulate."""


class Session(Protocol):
    """The server's end of one connection, which divides a byte stream into requests."""

    def feed(self, data: bytes) -> list[Hashable]:
        """The requests that these bytes complete. Raises UnsupportedError.

        An item of type `bytes` is a reply that needs no store, as in a handshake. At a `Failure`,
        the server closes the connection. The session of a `SessionStore` also has an `id`.
        """
