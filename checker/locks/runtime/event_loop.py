"""An asyncio event loop on simulated time and sockets."""

import asyncio
from collections.abc import Callable, Iterator
from contextlib import suppress
from types import FrameType
from typing import Any

from greenlet import GreenletExit

from splitbrain.host.undo import UndoScope, catch_warnings
from splitbrain.implementation.isolation import current
from splitbrain.locks.runtime import guards, sockets
from splitbrain.locks.runtime.exceptions import DEFECTS
from splitbrain.locks.runtime.hashing import with_repeatable_hash
from splitbrain.locks.runtime.process import Process
from splitbrain.locks.runtime.unwinding import MAX_UNWINDS

_READ_BYTES = 1 << 20


class EventLoop(asyncio.BaseEventLoop):
    """The standard scheduler, whose idle wait is that of the process."""

    _ready: Any

    def __init__(self, process: Process) -> None:
        super().__init__()
        self._process = process
        self._selector = self
        self._clock_resolution = 1e-5
        self._tasks: list[Any] = []
        self.set_debug(False)
        process.loops.append(self)

    def select(self, timeout: float | None) -> None:
        """Wait as a selector does."""
        self._process.wait(lambda: self._ready, timeout)

    def time(self) -> float:
        return self._process.monotonic_seconds()

    def call_at(  # type: ignore[override]
        self, when: float, callback: Callable[..., object], *args: Any, **options: Any
    ) -> asyncio.TimerHandle:
        self._process.mark_path()
        end_piece = self._process.begin_piece()
        if end_piece is None:
            return super().call_at(when, callback, *args, **options)

        def fire() -> None:
            end_piece()
            callback(*args)

        return super().call_at(when, fire, **options)

    def create_task(self, coro: Any, **options: Any) -> Any:
        task = with_repeatable_hash(asyncio.Task)(coro, loop=self, **options)
        task.origin = self._process.site()
        self._tasks.append(task)
        return task

    def report_failed_tasks(self, has_exited: bool) -> None:
        """Report exceptions that nothing has retrieved. asyncio does so only when it frees a task."""
        remaining = []
        for task in self._tasks:
            if task._log_traceback and (has_exited or isinstance(task._exception, DEFECTS)):
                self._process.report(task.exception(), task.origin)
            elif task._log_traceback or not task.done():
                remaining.append(task)
        self._tasks = remaining

    def runnable_frames(self) -> list[FrameType]:
        """The outermost frames of the tasks that wait for nothing."""
        tasks = [task for task in self._tasks if not task.done() and task._fut_waiter is None]
        return [frame for task in tasks for frame in task.get_stack()]

    def suspended_frames(self) -> Iterator[FrameType]:
        """The frames of all unfinished tasks."""
        for task in self._tasks:
            awaited = task.get_coro()
            while frame := getattr(awaited, "cr_frame", None):
                yield frame
                awaited = awaited.cr_await

    def discard_tasks(self) -> None:
        """End all coroutines, which the garbage collector would resume outside the sandbox.

        Call this in a thread of its own. A coroutine runs as a task of this loop, because otherwise
        its next wait would raise at once, and a handler could retry it for ever.
        """
        self._closed = False
        asyncio._set_running_loop(self)
        for task in self._tasks:
            with UndoScope(), suppress(Exception, GreenletExit, asyncio.CancelledError):
                # Their cleanup creates coroutines that are never awaited.
                catch_warnings(action="ignore")
                asyncio._enter_task(self, task)
                try:
                    for _ in range(MAX_UNWINDS):
                        task.get_coro().throw(GreenletExit())
                finally:
                    asyncio._leave_task(self, task)

    def default_exception_handler(self, context: dict[str, Any]) -> None:
        if current() is self._process and "handle" in context:
            self._process.report(context["exception"])

    async def getaddrinfo(self, host: Any, port: Any, **options: Any) -> Any:
        return sockets.getaddrinfo(self._process, host, port)

    async def sock_connect(self, sock: Any, address: Any) -> None:
        sock.connect(address)

    def _make_socket_transport(self, sock: Any, protocol: Any, waiter: Any, **options: Any) -> Any:
        transport = _Transport(self, sock, protocol)
        protocol.connection_made(transport)
        waiter.set_result(None)
        return transport

    def _make_ssl_transport(
        self, sock: Any, protocol: Any, sslcontext: Any, waiter: Any, **options: Any
    ) -> Any:
        return self._make_socket_transport(sock, protocol, waiter)

    async def start_tls(self, transport: Any, *args: Any, **options: Any) -> Any:
        return transport

    def _make_subprocess_transport(self, *args: Any, **options: Any) -> None:
        self._process.refuse(guards.CHILD_PROCESS)

    async def create_unix_connection(
        self, protocol_factory: Any, path: Any = None, **options: Any
    ) -> Any:
        folder, is_postgres, port = str(path).partition("/.s.PGSQL.")
        if not is_postgres:
            self._process.refuse(f"opens a Unix socket: {sockets.USE_A_STORE}")
        return await self.create_connection(protocol_factory, folder, int(port))

    def _refuse_descriptor(self, *args: Any, **options: Any) -> Any:
        self._process.refuse(f"waits for a raw socket, pipe or file: {sockets.USE_A_STORE}")

    add_reader = _refuse_descriptor  # type: ignore[assignment]
    add_writer = _refuse_descriptor  # type: ignore[assignment]
    sock_accept = _refuse_descriptor
    sock_recv = _refuse_descriptor
    sock_recv_into = _refuse_descriptor
    sock_sendall = _refuse_descriptor
    connect_read_pipe = _refuse_descriptor
    connect_write_pipe = _refuse_descriptor
    create_datagram_endpoint = _refuse_descriptor
    create_unix_server = _refuse_descriptor

    def _ignore(self, *args: Any, **options: Any) -> Any:
        """There are no descriptors to serve or close, and no signal ever arrives."""

    _process_events = _ignore
    _write_to_self = _ignore
    __del__ = _ignore
    add_signal_handler = _ignore  # type: ignore[assignment]
    remove_signal_handler = _ignore


class _Transport(asyncio.Transport):
    def __init__(self, loop: EventLoop, socket: sockets.Socket, protocol: Any) -> None:
        super().__init__({"socket": socket, "peername": socket.getpeername()})
        self._loop = loop
        self._socket = socket
        self._protocol = protocol
        self._is_closing = False
        socket.on_readable = lambda: self._schedule(self._read)

    def _schedule(self, callback: Any, *args: Any) -> None:
        if not self._loop.is_closed():
            self._loop.call_soon(callback, *args)

    def _read(self) -> None:
        try:
            while not self._is_closing and self._socket.is_readable():
                self._protocol.data_received(self._socket.recv(_READ_BYTES))
        except OSError as error:
            self.close(error)

    def write(self, data: Any) -> None:
        try:
            self._socket.send(data)
        except OSError as error:
            self.close(error)

    def set_protocol(self, protocol: Any) -> None:
        self._protocol = protocol

    def is_closing(self) -> bool:
        return self._is_closing

    def close(self, error: OSError | None = None) -> None:
        if not self._is_closing:
            self._is_closing = True
            self._socket.close()
            self._schedule(self._protocol.connection_lost, error)

    abort = close

    def get_write_buffer_size(self) -> int:
        return 0

    def pause_reading(self, *limits: Any, **options: Any) -> None:
        """Replies are small, so there is no flow control."""

    resume_reading = pause_reading
    set_write_buffer_limits = pause_reading


def get_event_loop(process: Process) -> Any:
    """`asyncio.get_event_loop`."""
    if running := asyncio._get_running_loop():
        return running
    if process.strand.default_loop is None:
        process.strand.default_loop = EventLoop(process)
    return process.strand.default_loop


def set_event_loop(process: Process, loop: Any) -> None:
    """`asyncio.set_event_loop`."""
    process.strand.default_loop = loop


def run_main(process: Process, coroutine: Any) -> None:
    """Run the coroutine of `main` like `asyncio.run`, but cancel leftover tasks in a fixed order.

    A cancellation ends only `main`. The loop and the connections that it leaves open remain.
    """
    loop = get_event_loop(process)
    process.main_task = loop.create_task(coroutine)
    try:
        loop.run_until_complete(process.main_task)
    except (Exception, asyncio.CancelledError) as error:
        if process.outlive_main():
            if isinstance(error, Exception):
                process.report(error)
            # The traceback keeps the variables of all cancelled calls, so no finaliser hides a leak.
            loop.run_forever()
        _cancel_remaining(loop)
        raise
    if process.outlive_main():
        loop.run_forever()
    _cancel_remaining(loop)


def _cancel_remaining(loop: EventLoop) -> None:
    tasks = [task for task in loop._tasks if task.cancel()]
    if tasks:
        loop.run_until_complete(asyncio.wait(tasks))
