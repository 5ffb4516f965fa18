"""Leads libpq, which opens its sockets in C, to a simulated socket and nowhere else.

Whatever its address, it connects to a private Unix socket of this process. While its driver waits, a
`Bridge` moves the bytes. `psycopg_drivers.py` has the parts that differ between drivers.
"""

import asyncio
import os
from _socket import socket as real_socket
from collections.abc import Mapping
from contextlib import suppress
from functools import cache
from os import putenv, unsetenv
from pathlib import Path
from socket import AddressFamily

from splitbrain.host.clients import LIBPQ_BARRIER
from splitbrain.locks.runtime import guards, sockets
from splitbrain.locks.runtime.process import Process
from splitbrain.locks.runtime.routes import host_of

#: The options that the server sees, with their variables. All others concern the way to it.
_SESSION_OPTIONS = {
    "application_name": "PGAPPNAME",
    "client_encoding": "PGCLIENTENCODING",
    "dbname": "PGDATABASE",
    "options": "PGOPTIONS",
    "user": "PGUSER",
}
#: It only names the socket's file.
_BRIDGE_PORT = "1"
_CANCEL_HEADER = (16).to_bytes(4) + (80877102).to_bytes(4)
#: An empty Unix socket accepts this much on every system.
_CHUNK_BYTES = 4096


@cache
def _listener(folder: Path) -> real_socket:
    listener = real_socket(AddressFamily.AF_UNIX)
    listener.bind(str(folder / f".s.PGSQL.{_BRIDGE_PORT}"))
    listener.listen()
    listener.setblocking(False)
    return listener


def require_store(process: Process) -> None:
    """Refuse a connection of a program that has no PostgreSQL store."""
    if not any(store.scheme == "postgresql" for store in process.stores.values()):
        process.refuse(f"{guards.REAL_CONNECTION}, such as Postgres()")


class Bridge:
    """One connection.

    Args:
        given: The options of the code's connection string.
    """

    def __init__(self, process: Process, given: Mapping[str, str]) -> None:
        host = given.get("host") or os.environ.get("PGHOST", "localhost")
        port = given.get("port") or os.environ.get("PGPORT", "5432")
        self._process = process
        self._store = sockets.store_at(process, host, port)
        if process.stores[self._store].scheme != "postgresql":
            process.refuse(
                f"connects a PostgreSQL driver to the store {self._store}: correct the port"
            )
        self._folder = process.stores[self._store].socket_folder()
        self._driver: real_socket | None = None
        self.socket = self._new_socket()
        timeout = given.get("connect_timeout") or os.environ.get("PGCONNECT_TIMEOUT") or 0
        self.socket.settimeout(max(0, float(timeout)) or None)
        #: Whether a thread is inside a call of the driver.
        self.is_busy = False
        #: The options with which the driver must connect.
        self.options = {"host": str(self._folder), "port": _BRIDGE_PORT, "user": "app"}
        for name, variable in _SESSION_OPTIONS.items():
            if value := given.get(name) or os.environ.get(variable):
                self.options[name] = value

    def _new_socket(self) -> sockets.Socket:
        socket = sockets.Socket(self._process)
        socket.connect((host_of(self._store), 0))
        return socket

    def expect(self) -> None:
        """Let libpq start one connection. `accept` must follow before any other code runs."""
        try:
            _listener(self._folder)
        except OSError as error:
            self._process.refuse(f"cannot get a socket for its driver: {error}")
        unsetenv("PGSERVICE")

    def accept(self, descriptor: int) -> None:
        """Take the connection that libpq has started.

        Args:
            descriptor: Its socket, or -1 if it failed.
        """
        putenv("PGSERVICE", LIBPQ_BARRIER["PGSERVICE"])
        try:
            accepted, _ = _listener(self._folder)._accept()  # type: ignore[attr-defined]
        except OSError:
            self._process.refuse("cannot get a socket for its driver: raise `ulimit -n`")
        self._driver = real_socket(fileno=accepted)
        self._driver.setblocking(False)
        relays = self._process.sessions.relays
        if descriptor in relays:
            relays[descriptor].close()
        relays[descriptor] = self

    def forward(self) -> None:
        """See `Relay.forward`."""
        try:
            while self._driver:
                data = self._driver.recv(_CHUNK_BYTES)
                if not data:
                    break
                self.socket.send(data)
        except BlockingIOError:
            return
        except OSError:
            pass  # One side has reset the connection.
        self.close()

    def deliver(self) -> None:
        """Wait for a reply, and give it to the driver."""
        try:
            data = self.socket.recv(_CHUNK_BYTES)
            # Only the first reply has a timeout.
            self.socket.settimeout(None)
            if self._driver:
                self._driver.sendall(data)
        except OSError:
            self.close()

    def cancel(self, backend_pid: int) -> sockets.Socket:
        """Send a cancel request. Its socket becomes readable once the server has seen it."""
        socket = self._new_socket()
        socket.send(_CANCEL_HEADER + backend_pid.to_bytes(4) + bytes(4))
        return socket

    def close(self) -> None:
        """See `Relay.close`."""
        if self._driver:
            self._driver.close()
            self._driver = None
            self.socket.close()


def bridge_of(process: Process, descriptor: int) -> Bridge:
    """The bridge to a driver's socket."""
    bridge = process.sessions.relays.get(descriptor)
    if not isinstance(bridge, Bridge):
        process.refuse(
            "uses a real connection, or one of another process: create the connection, the pool or"
            " the engine inside main, or in a module that main imports"
        )
    return bridge


async def readable(socket: sockets.Socket, seconds: float | None) -> bool:
    """Wait in a task until a socket is readable or a time has passed. Returns whether it is."""
    if not socket.is_readable():
        event = asyncio.Event()
        socket.on_readable = event.set
        with suppress(TimeoutError):
            async with asyncio.timeout(seconds):
                await event.wait()
    return socket.is_readable()
