"""A real connection to the private server."""

import socket
from collections.abc import Iterable
from pathlib import Path

from splitbrain.locks.stores.postgres import wire
from splitbrain.locks.stores.postgres.wire import Message, Settings

#: It only names the file of the socket.
PORT = 2
#: The elapsed time after which a statement counts as endless.
STATEMENT_SECONDS = 60.0


class ServerError(Exception):
    """The server has rejected a connection, or one of our own statements."""


class Connection:
    """One process of the server. Its methods raise OSError and ServerError."""

    def __init__(self, folder: Path, settings: Settings) -> None:
        self._socket = socket.socket(socket.AF_UNIX)
        self._unread = b""
        #: The replies to the last request so far.
        self.replies: list[Message] = []
        try:
            self._socket.connect(str(folder / f".s.PGSQL.{PORT}"))
            self.send([wire.startup(settings)])
            self.finish()
        except BaseException:
            self.close()
            raise
        self.greeting = self.replies
        key = next(each.body for each in self.greeting if each.kind == wire.KEY)
        self.pid = int.from_bytes(key[:4])

    @property
    def is_ready(self) -> bool:
        """Whether the last request is complete."""
        return bool(self.replies) and self.replies[-1].kind == wire.READY

    def send(self, messages: Iterable[Message]) -> None:
        """Begin a request."""
        self.replies = []
        self._socket.settimeout(STATEMENT_SECONDS)
        self._socket.sendall(wire.pack(messages))

    def receive(self, seconds: float) -> bool:
        """Read the next replies. Returns whether any have arrived in this time."""
        self._socket.settimeout(seconds)
        try:
            data = self._socket.recv(1 << 16)
        except TimeoutError, BlockingIOError:
            return False
        if not data:
            self._raise_error()
            raise ConnectionError("the server has closed the connection")
        messages, self._unread = wire.unpack(self._unread + data)
        self.replies += messages
        return True

    def finish(self) -> None:
        """Read all replies."""
        while not self.is_ready:
            if not self.receive(STATEMENT_SECONDS):
                raise TimeoutError("the server does not answer")

    def query(self, sql: str) -> list[str]:
        """Execute statements, and return the first column of their rows."""
        self.send([Message(wire.QUERY, wire.encode(sql))])
        self.finish()
        self._raise_error()
        rows = [wire.values(each.body) for each in self.replies if each.kind == wire.ROW]
        return [wire.decode(row[0] or b"") for row in rows]

    def _raise_error(self) -> None:
        for reply in self.replies:
            if reply.kind == wire.ERROR:
                raise ServerError(wire.fields(reply)["M"])

    def close(self) -> None:
        """End the connection."""
        self._socket.close()


def literal(text: str) -> str:
    """A string constant of SQL."""
    return "E'" + text.replace("\\", "\\\\").replace("'", "''") + "'"
