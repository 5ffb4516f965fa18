"""The substitutes through which psycopg2 and psycopg 3 connect to a `Bridge`, and wait for it."""

import sys
from collections.abc import Callable, Generator
from functools import partial
from importlib import import_module
from typing import Any

from splitbrain.host.undo import on_exit
from splitbrain.implementation.isolation import current
from splitbrain.locks.runtime.libpq import Bridge, bridge_of, readable, require_store
from splitbrain.locks.runtime.process import Process

_READ = 1
_WRITE = 2
#: The methods of psycopg2 that take the mutex of their connection.
_EXCLUSIVE_METHODS = {
    "connection": ("close", "commit", "reset", "rollback", "set_isolation_level", "set_session"),
    "cursor": ("callproc", "execute", "executemany"),
}
#: The methods of `psycopg.pq.PGconn` that wait or connect in C.
_BLOCKING_METHODS = (
    "cancel_conn", "connect", "describe_portal", "describe_prepared", "exec_", "exec_params",
    "exec_prepared", "get_cancel", "ping", "prepare", "reset", "reset_start",
)  # fmt: skip

#: The bridge to which psycopg2 is connecting. Its socket is known only at its first wait.
_expecting: list[Bridge] = []


def functions() -> dict[Any, Callable[..., Any]]:
    """The substitute of each function, for the drivers that are imported by now."""
    substitutes: dict[Any, Callable[..., Any]] = {}
    if connect := getattr(sys.modules.get("psycopg2"), "_connect", None):
        substitutes[connect] = partial(_connect_psycopg2, connect)
    if extensions := sys.modules.get("psycopg2.extensions"):
        # The code's own callback, as for gevent, would wait for the real socket.
        set_callback = extensions.set_wait_callback
        substitutes[set_callback] = lambda process, callback: set_callback(_wait_psycopg2)
    waits: dict[str, Callable[..., Any]] = {
        "wait": _wait,
        "wait_conn": _wait,
        "wait_connect": partial(_wait_connect, _wait),
        "wait_async": _wait_async,
        "wait_conn_async": _wait_async,
        "wait_connect_async": partial(_wait_connect, _wait_async),
    }
    for name, substitute in waits.items():
        if function := getattr(sys.modules.get("psycopg.waiting"), name, None):
            substitutes[function] = substitute
    return substitutes


def methods() -> dict[tuple[type, str], Callable[..., Any]]:
    """The substitute of each method, for the drivers that are imported by now."""
    substitutes: dict[tuple[type, str], Callable[..., Any]] = {}
    if extensions := sys.modules.get("psycopg2.extensions"):
        substitutes[extensions.connection, "cancel"] = _cancel
        substitutes[extensions.connection, "lobject"] = partial(_refuse_blocking, "lobject")
        for name in ("copy_expert", "copy_from", "copy_to"):
            substitutes[extensions.cursor, name] = partial(_refuse_blocking, name)
        for class_name, names in _EXCLUSIVE_METHODS.items():
            cls = getattr(extensions, class_name)
            for name in names:
                substitutes[cls, name] = partial(_exclusively, getattr(cls, name))
    if psycopg := sys.modules.get("psycopg"):
        pgconn = psycopg.pq.PGconn
        substitutes[pgconn, "connect_start"] = partial(_connect_psycopg, pgconn.connect_start)
        substitutes[psycopg.BaseConnection, "cancel"] = _cancel
        substitutes[psycopg.Connection, "cancel_safe"] = _cancel
        substitutes[psycopg.AsyncConnection, "cancel_safe"] = _cancel_async
        for name in _BLOCKING_METHODS:
            substitutes[pgconn, name] = partial(_refuse_blocking, f"PGconn.{name}")
    # Older versions lack some of them.
    return {key: substitute for key, substitute in substitutes.items() if hasattr(*key)}


def wait_in_python() -> None:
    """Until the scope ends, psycopg2 does not wait in C, even if it is imported later."""
    previous = None
    if extensions := sys.modules.get("psycopg2.extensions"):
        previous = extensions.get_wait_callback()
    on_exit(_set_wait_callback, previous)
    _set_wait_callback(_wait_psycopg2)


def _set_wait_callback(callback: Any) -> None:
    if extensions := sys.modules.get("psycopg2.extensions"):
        extensions.set_wait_callback(callback)


def _connect_psycopg2(real: Any, process: Process, /, dsn: str = "", **options: Any) -> Any:
    require_store(process)
    if options.get("async") or options.get("async_"):
        process.refuse(
            "uses the async mode of psycopg2, which is not simulated: use psycopg or asyncpg"
        )
    extensions = sys.modules["psycopg2.extensions"]
    bridge = Bridge(process, extensions.parse_dsn(dsn))
    extensions.set_wait_callback(_wait_psycopg2)
    bridge.expect()
    _expecting.append(bridge)
    try:
        return real(extensions.make_dsn(**bridge.options), **options)
    finally:
        if _expecting:
            _expecting.pop().accept(-1)


def _wait_psycopg2(connection: Any) -> None:
    process = current()
    if not isinstance(process, Process):
        # This is another thread of the user's, which has nothing to do with the check.
        import_module("psycopg2.extras").wait_select(connection)
        return
    if _expecting:
        _expecting.pop().accept(connection.fileno())
    bridge = bridge_of(process, connection.fileno())
    bridge.is_busy = True
    try:
        while wanted := connection.poll():
            bridge.forward()
            if wanted == _READ:
                bridge.deliver()
    finally:
        bridge.is_busy = False


def _exclusively(real: Any, process: Process, owner: Any, /, *args: Any, **options: Any) -> Any:
    """Wait for other threads on simulated time. The driver's own mutex would stop the checker."""
    connection = getattr(owner, "connection", owner)
    if not connection.closed:
        bridge = bridge_of(process, connection.fileno())
        if bridge.is_busy:
            process.wait(lambda: not bridge.is_busy)
    return real(owner, *args, **options)


def _connect_psycopg(real: Any, process: Process, cls: type, conninfo: bytes) -> Any:
    require_store(process)
    psycopg = sys.modules["psycopg"]
    bridge = Bridge(process, psycopg.conninfo.conninfo_to_dict(conninfo.decode()))
    bridge.expect()
    pgconn = real(psycopg.conninfo.make_conninfo(**bridge.options).encode())
    bridge.accept(-1 if pgconn.status == psycopg.pq.ConnStatus.BAD else pgconn.socket)
    return pgconn


def _reads(process: Process, steps: Any, descriptor: int | None) -> Generator[Bridge, None, Any]:
    """Run one of psycopg's generators, and yield the bridge whenever it needs a reply."""
    if descriptor is not None:
        bridge = bridge_of(process, descriptor)
    try:
        wanted = next(steps)
        while True:
            if descriptor is None:
                bridge = bridge_of(process, wanted[0])
                wanted = wanted[1]
            bridge.forward()
            if not wanted & _WRITE:
                yield bridge
                bridge.deliver()
            wanted = steps.send(wanted & _WRITE or _READ)
    except StopIteration as end:
        return end.value


def _wait(process: Process, steps: Any, descriptor: int | None = None, **options: Any) -> Any:
    reads = _reads(process, steps, descriptor)
    try:
        while True:
            socket = next(reads).socket
            if not (
                socket.is_readable() or process.wait(socket.is_readable, options.get("timeout"))
            ):
                raise _timeout()
    except StopIteration as end:
        return end.value


async def _wait_async(
    process: Process, steps: Any, descriptor: int | None = None, **options: Any
) -> Any:
    reads = _reads(process, steps, descriptor)
    try:
        while True:
            if not await readable(next(reads).socket, options.get("timeout")):
                raise _timeout()
    except StopIteration as end:
        return end.value


def _timeout() -> Any:
    errors = sys.modules["psycopg.errors"]
    return getattr(errors, "_WaitTimeout", errors.ConnectionTimeout)()


def _wait_connect(wait: Any, process: Process, pgconn: Any, **options: Any) -> Any:
    steps = sys.modules["psycopg.generators"].connect_poll(pgconn, options.get("encoding", "utf-8"))
    return wait(process, steps, **options)


def _cancel(process: Process, connection: Any, *, timeout: float | None = None) -> None:
    if not connection.closed:
        with bridge_of(process, connection.fileno()).cancel(connection.info.backend_pid) as socket:
            if not process.wait(socket.is_readable, timeout or None):
                raise sys.modules["psycopg.errors"].CancellationTimeout


async def _cancel_async(process: Process, connection: Any, *, timeout: float = 30.0) -> None:
    if not connection.closed:
        with bridge_of(process, connection.fileno()).cancel(connection.info.backend_pid) as socket:
            if not await readable(socket, timeout or None):
                raise sys.modules["psycopg.errors"].CancellationTimeout


def _refuse_blocking(name: str, process: Process, /, *args: Any, **options: Any) -> None:
    process.refuse(f"calls {name}, which is not simulated: use connect() and execute()")
