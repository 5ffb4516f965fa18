"""Notes each PostgreSQL connection that a pool takes back, and may lend to any other request."""

import sys
from collections.abc import Callable
from functools import partial
from typing import Any

from splitbrain.locks.runtime.calls import SessionId
from splitbrain.locks.runtime.libpq import Bridge
from splitbrain.locks.runtime.process import Process
from splitbrain.locks.runtime.sockets import Socket


def _argument(pool: Any, conn: Any, *args: Any, **options: Any) -> Any:
    return conn


def _of_record(pool: Any, record: Any) -> Any:
    return getattr(record, "driver_connection", None)


#: The method that stores a connection once any reset is over, and a function of its arguments that
#: returns the driver's connection. Django uses psycopg_pool.
_RETURNS: dict[tuple[str, str, str], Callable[..., Any]] = {
    ("asyncpg.pool", "PoolConnectionHolder", "_release"): lambda holder: holder._con,
    ("psycopg2.pool", "SimpleConnectionPool", "putconn"): _argument,
    ("psycopg2.pool", "AbstractConnectionPool", "_putconn"): _argument,
    ("psycopg_pool", "ConnectionPool", "_add_to_pool"): _argument,
    ("psycopg_pool", "AsyncConnectionPool", "_add_to_pool"): _argument,
    ("sqlalchemy.pool", "QueuePool", "_do_return_conn"): _of_record,
}


def methods() -> dict[tuple[type, str], Callable[..., Any]]:
    """The substitutes for the pools that are imported by now."""
    substitutes: dict[tuple[type, str], Callable[..., Any]] = {}
    for (module, class_name, name), connection_of in _RETURNS.items():
        cls = getattr(sys.modules.get(module), class_name, None)
        if cls and hasattr(cls, name):
            substitutes[cls, name] = partial(_take_back, getattr(cls, name), connection_of)
    return substitutes


def _take_back(
    real: Any, connection_of: Any, process: Process, /, *args: Any, **options: Any
) -> Any:
    result = real(*args, **options)
    if session := _session_of(process, connection_of(*args, **options)):
        process.note_pooled(session)
    return result


def _session_of(process: Process, connection: Any) -> SessionId | None:
    socket = None
    # asyncpg has a transport, and the drivers on libpq have a descriptor.
    if transport := getattr(connection, "_transport", None):
        socket = None if connection.is_closed() else transport.get_extra_info("socket")
    elif hasattr(connection, "fileno") and not connection.closed:
        bridge = process.sessions.relays.get(connection.fileno())
        socket = bridge.socket if isinstance(bridge, Bridge) else None
    return socket.session_id if isinstance(socket, Socket) else None
