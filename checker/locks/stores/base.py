"""The interface of a store."""

from abc import ABC, abstractmethod
from typing import Any, NamedTuple

from splitbrain.locks.runtime.calls import Failure, Reply, Session, SessionId
from splitbrain.locks.runtime.process import Process
from splitbrain.locks.units import NEVER


class Served(NamedTuple):
    """The result of a request."""

    data: Any
    #: None while the request blocks. Only a `SessionStore` may change its data then.
    reply: Reply | None
    #: The failed assertion or other defect in the store's own code, or a release on the wrong session.
    defect: str = ""


class Store(ABC):
    """A linearizable server. Its data and requests are hashable values with a complete repr."""

    #: The data at the start of a run.
    initial: Any
    #: The scheme of its URL.
    scheme = "tcp"
    #: The port that leads to it on every host.
    port: int | None = None
    #: The packages whose connections lead to it on a port that no store has.
    client_packages: frozenset[str] = frozenset()
    #: Whether a failover can lose an acknowledged write.
    loses_writes = False
    #: The ways in which calls fail during an outage.
    outage_replies: tuple[Reply, ...] = (Failure.RESET,)
    #: Whether it is a `SessionStore`.
    has_sessions = False
    #: What happens at `next_expiry_ms`.
    expiry_text = "a key expires"

    def start(self) -> None:
        """Prepare for a check, outside the sandbox. Raises UsageError."""
        return

    @abstractmethod
    def client(self, process: Process, name: str, /) -> Any:
        """A client for a contender. Subclasses add keyword options."""

    def session(self, process: Process, name: str) -> Session:
        """The server's end of a new connection."""
        process.refuse(f"connects to {name}, which has no wire protocol: call node.{name}()")

    @abstractmethod
    def serve(self, data: Any, request: Any, now_ms: int) -> Served:
        """Execute a request atomically. Raises UnsupportedError."""

    def block_timeout(self, request: Any) -> tuple[int, bytes]:
        """The milliseconds for which a request blocks at most, and its reply after them."""
        return NEVER, b""

    def next_expiry_ms(self, data: Any) -> int:
        """The next time at which the data change without a request."""
        return NEVER

    def expire(self, data: Any, now_ms: int) -> Any:
        """The data without the parts that have expired."""
        return data

    def promoted(self, data: Any, now_ms: int) -> Any:
        """The data of a replica that has become the primary, without those that it never got."""
        return data

    def shared_part(self, data: Any) -> Any:
        """The part of the data whose change counts as a write."""
        return data

    def is_preparation(self, request: Any) -> bool:
        """Whether a driver sends a request by itself, so that it meets no fault and is not shown."""
        return False

    def may_acquire(self, request: Any) -> bool:
        """False for a request that surrounds all kinds of work, and so shows no wish for the lock."""
        return True

    def is_rejection(self, reply: bytes) -> bool:
        """Whether a reply says that the request was invalid, so that repeating it cannot help."""
        return False

    def lease_ms(self, before: Any, after: Any, now_ms: int) -> int | None:
        """The duration of the lease that a write grants, if the store can see one."""
        return None

    @abstractmethod
    def operation(self, request: Any) -> str:
        """A request without the values that differ between polls, such as tokens and times."""

    @abstractmethod
    def request_text(self, request: Any) -> str:
        """A request in one short line."""

    @abstractmethod
    def reply_text(self, reply: bytes) -> str:
        """A reply in a few words."""

    @abstractmethod
    def data_text(self, data: Any) -> str:
        """The data in one line."""


class SessionStore(Store):
    """A server whose locks belong to connections, and end with them."""

    has_sessions = True
    expiry_text = "a timeout of the server expires"

    @abstractmethod
    def session_of(self, request: Any) -> SessionId:
        """The sender of a request."""

    @abstractmethod
    def sessions(self, data: Any) -> list[SessionId]:
        """The sessions that have not ended."""

    @abstractmethod
    def lock_owners(self, data: Any) -> list[SessionId]:
        """The sessions for which others may have to wait."""

    def lasting_lock(self, data: Any, session: SessionId) -> str:
        """The name of a session's lock that outlasts its transactions, or "" if it has none."""
        return ""

    @abstractmethod
    def end_session(self, data: Any, session: SessionId, now_ms: int) -> Any:
        """The data after the end of a session. Its later requests are reset."""

    def before_commit(self, data: Any, request: Any, now_ms: int) -> Any:
        """The data once a request has written, which `serve` then commits; None if it is atomic."""
        return None

    @abstractmethod
    def locks_text(self, data: Any) -> str:
        """The owner of each lock, in one line."""


def abbreviated(text: str, width: int) -> str:
    """Text in one line of at most this width."""
    text = " ".join(text.split())
    return text if len(text) <= width else text[: width - 1] + "…"
