"""Sockets that lead to the simulated stores, and nowhere else."""

import errno
import io
import socket
from collections import deque
from collections.abc import Callable, Hashable, Iterable
from typing import Any, Self

from splitbrain.implementation.isolation import current
from splitbrain.locks.rules import SEPARATE_MACHINES
from splitbrain.locks.runtime.calls import Failure, Reply, Session, SessionId, UnsupportedError
from splitbrain.locks.runtime.process import Process
from splitbrain.locks.runtime.routes import host_of
from splitbrain.locks.runtime.sites import Site
from splitbrain.locks.runtime.step_output import OpenCall

_PEEK = int(socket.MSG_PEEK)
USE_A_STORE = "checked code must not reach a real server; use a client of one of its `stores`"


def store_at(process: Process, host: object, port: object = None) -> str:
    """The name of the store to which an address leads."""
    names = process.routes.stores_at(host, port) if process.routes else []
    address = host if port is None else f"{host}:{port}"
    if not names:
        process.refuse(f"connects to {address}: {USE_A_STORE}")
    if len(names) > 1:
        process.refuse(
            f"connects to {address}, which may be {' or '.join(names)}: give each store its own"
            " port, as in Redis(port=6380), or name it after its host"
        )
    return names[0]


def getaddrinfo(process: Process, host: str, port: int, *args: Any, **options: Any) -> list[Any]:
    """`socket.getaddrinfo`."""
    address = (host_of(store_at(process, host, port)), port)
    return [(socket.AF_INET, socket.SOCK_STREAM, socket.IPPROTO_TCP, "", address)]


class Socket:
    """A TCP connection. Its requests become calls, one at a time and in order."""

    family = socket.AF_INET
    type = socket.SOCK_STREAM
    proto = socket.IPPROTO_TCP

    def __init__(self, process: Process, *args: Any, **options: Any) -> None:
        self._process = process
        self._store = ""
        self._session: Session | None = None
        self._timeout: float | None = None
        self._queue: deque[tuple[Hashable, Site]] = deque()
        self._open_call = 0
        self._received = b""
        self._failure: Failure | None = None
        #: Called when there is something to read.
        self.on_readable: Callable[[], object] = lambda: None

    def connect(self, address: Any) -> None:
        process = self._process
        parts = address[:2] if isinstance(address, tuple) else (address,)
        self._store = store_at(process, *parts)
        self._session = process.stores[self._store].session(process, self._store)

    def send(self, data: bytes, flags: int = 0) -> int:
        user = current()
        if (
            user is not self._process
            and isinstance(user, Process)
            and SEPARATE_MACHINES.is_in(user.rules)
        ):
            user.refuse("uses a connection of another process: create the client inside main")
        if self._session is None or self._failure:
            raise BrokenPipeError(32, "Broken pipe")
        try:
            requests = self._session.feed(bytes(data))
        except UnsupportedError as error:
            self._process.refuse(str(error))
        for request in requests:
            self._queue.append((request, self._process.site()))
        self._send_next()
        return len(data)

    sendall = send

    def _send_next(self) -> None:
        while self._queue and not (self._open_call or self._failure):
            request, site = self._queue.popleft()
            if isinstance(request, bytes):
                self._received += request
            elif isinstance(request, Failure):
                self._fail(request)
            else:
                call = OpenCall(self._store, request, site, self.gettimeout, self._on_reply)
                self._open_call = self._process.send(call)
        if self.is_readable():
            self.on_readable()

    def _on_reply(self, reply: Reply) -> None:
        self._open_call = 0
        if isinstance(reply, Failure):
            self._fail(reply)
        else:
            self._received += reply
        self._send_next()

    def _fail(self, failure: Failure) -> None:
        self._failure = failure
        self._process.sessions.close(self.session_id)

    @property
    def session_id(self) -> SessionId | None:
        """None unless it leads to a store with sessions."""
        return getattr(self._session, "id", None)

    def is_readable(self) -> bool:
        """Whether `recv` would not block."""
        return bool(self._received or self._failure)

    def recv(self, size: int, flags: int = 0) -> bytes:
        if not self.is_readable():
            if self._timeout == 0:
                raise BlockingIOError(errno.EWOULDBLOCK, "Resource temporarily unavailable")
            # The search decides whether an open call times out.
            self._process.wait(self.is_readable, None if self._open_call else self._timeout)
        if not self._received:
            raise (self._failure or Failure.TIMEOUT).exception()
        data = self._received[:size]
        if not flags & _PEEK:
            self._received = self._received[size:]
        return data

    def recv_into(self, buffer: Any, size: int = 0, flags: int = 0) -> int:
        data = self.recv(size or len(buffer), flags)
        buffer[: len(data)] = data
        return len(data)

    def makefile(self, *args: Any, **options: Any) -> io.BufferedReader:
        return io.BufferedReader(_Reader(self))

    def close(self) -> None:
        self._process.abandon(self._open_call)
        self._fail(Failure.RESET)

    def settimeout(self, seconds: float | None) -> None:
        self._timeout = seconds

    def gettimeout(self) -> float | None:
        return self._timeout

    def setblocking(self, is_blocking: bool) -> None:
        self._timeout = None if is_blocking else 0

    def getpeername(self) -> tuple[str, int]:
        return host_of(self._store), 0

    def getsockname(self) -> tuple[str, int]:
        return self._process.identity.name, 0

    def fileno(self) -> Self:
        """There is no descriptor. `select` and `Poll` accept the socket in its place."""
        return self

    def setsockopt(self, *option: Any) -> None:
        """Options do not affect a simulated connection."""

    def shutdown(self, how: int) -> None:
        self.close()

    def _refuse(self, *args: Any) -> None:
        self._process.refuse(f"uses a socket for something other than a store: {USE_A_STORE}")

    bind = _refuse
    listen = _refuse
    connect_ex = _refuse
    sendto = _refuse
    sendmsg = _refuse
    getsockopt = _refuse
    accept = _refuse
    detach = _refuse
    dup = _refuse
    recvfrom = _refuse
    recvfrom_into = _refuse
    recvmsg = _refuse
    sendfile = _refuse
    getpeercert = _refuse

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *error: object) -> None:
        self.close()


def wrap_socket(
    process: Process, context: object, sock: object, *args: Any, **options: Any
) -> Socket:
    """`SSLContext.wrap_socket`. A simulated connection needs no encryption."""
    if not isinstance(sock, Socket):
        process.refuse(f"encrypts a real socket: {USE_A_STORE}")
    return sock


class _Reader(io.RawIOBase):
    def __init__(self, source: Socket) -> None:
        self._source = source

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        return self._source.recv_into(buffer)


def select(
    process: Process,
    readers: Iterable[Any],
    writers: Iterable[Any],
    exceptional: Iterable[Any],
    timeout: float | None = None,
) -> tuple[list[Any], list[Any], list[Any]]:
    """`select.select`."""
    if not all(isinstance(each, Socket) for each in (*readers, *writers)):
        process.refuse(f"waits for a real file or socket: {USE_A_STORE}")

    def readable() -> list[Any]:
        return [each for each in readers if each.is_readable()]

    if timeout != 0 and not writers and not readable():
        process.wait(readable, timeout)
    return readable(), list(writers), []


class Poll:
    """`select.poll`, with which clients test a pooled connection."""

    _READ = 1
    _WRITE = 4

    def __init__(self, process: Process) -> None:
        self._process = process
        self._masks: dict[Any, int] = {}

    def register(self, source: Any, mask: int = _READ | _WRITE) -> None:
        self._masks[source] = mask

    def unregister(self, source: Any) -> None:
        del self._masks[source]

    def poll(self, timeout_ms: float | None = None) -> list[tuple[Any, int]]:
        readers = [each for each, mask in self._masks.items() if mask & self._READ]
        writers = [each for each, mask in self._masks.items() if mask & self._WRITE]
        timeout = None if timeout_ms is None or timeout_ms < 0 else timeout_ms / 1000
        readers, writers, _ = select(self._process, readers, writers, (), timeout)
        return [(each, self._READ) for each in readers] + [(each, self._WRITE) for each in writers]
