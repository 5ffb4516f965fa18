"""Divides the bytes of a driver into requests, each of which can run on any connection."""

import re
import sys
from collections.abc import Hashable, Iterator
from traceback import walk_stack
from types import FrameType
from typing import NamedTuple

from splitbrain.locks.runtime.calls import Failure, SessionId, UnsupportedError
from splitbrain.locks.stores.postgres import wire
from splitbrain.locks.stores.postgres.statements import check_value, setting_name, translate_request
from splitbrain.locks.stores.postgres.wire import Message, Settings

_OPTION = re.compile(r"\s*(?:-c\s*|--)([\w.-]+)=((?:\\.|\S)*)\s*")
#: The functions in which drivers ask for the server's version and types.
_OPENING = re.compile(
    r"sqlalchemy\.engine\.create:first_connect|sqlalchemy\.dialects\.postgresql\.\w+:on_connect"
    r"|asyncpg\.connection:_introspect_types?"
)


class Connect(NamedTuple):
    """The start of a session."""

    session: SessionId
    database: str
    options: Settings


class Cancel(NamedTuple):
    """A connection that only cancels the statement of another."""

    session: SessionId
    pid: int


class Query(NamedTuple):
    """The messages up to a Sync."""

    session: SessionId
    messages: tuple[Message, ...]
    #: The user's own text.
    sql: str
    is_preparation: bool


Request = Connect | Cancel | Query


class Frontend:
    """One connection. It keeps the prepared statements, whose names may differ between runs."""

    def __init__(self, session: SessionId) -> None:
        self.id = session
        self._has_started = False
        self._unread = b""
        #: The text and the parameter types of each prepared statement.
        self._prepared: dict[bytes, tuple[str, bytes]] = {}
        self._batch: list[Message] = []
        #: The statements that the batch parses.
        self._parsed: list[tuple[str, bytes]] = []

    def feed(self, data: bytes) -> list[Hashable]:
        """See `Session.feed`."""
        self._unread += data
        items: list[Hashable] = []
        while not self._has_started:
            length = max(8, int.from_bytes(self._unread[:4]))
            if len(self._unread) < length:
                return items
            items += self._start(int.from_bytes(self._unread[4:8]), self._unread[8:length])
            self._unread = self._unread[length:]
        messages, self._unread = wire.unpack(self._unread)
        for message in messages:
            if message.kind == wire.TERMINATE:
                items.append(Failure.RESET)
            elif message.kind not in (wire.QUERY, wire.SYNC, wire.FLUSH):
                self._add(message)
            elif self._batch or message.kind != wire.FLUSH:
                items.append(self._complete(message))
        return items

    def _start(self, code: int, body: bytes) -> list[Hashable]:
        if code in wire.ENCRYPTION:
            # The sandbox's TLS leaves the bytes as they are.
            return [b"S"]
        if code == wire.CANCEL:
            return [Cancel(self.id, int.from_bytes(body[:4])), Failure.RESET]
        if code != wire.VERSION:
            raise UnsupportedError("does not speak version 3.0 of PostgreSQL's protocol")
        self._has_started = True
        words = wire.decode(body).split("\0")[:-2]
        given = dict(zip(words[::2], words[1::2], strict=True))
        user = given.pop("user", "")
        database = given.pop("database", user)
        given = _options(given.pop("options", "")) | given
        options = {setting_name(name): value for name, value in given.items()}
        return [Connect(self.id, database, tuple(sorted(options.items())))]

    def _add(self, message: Message) -> None:
        kind, body, _ = message
        if kind == wire.PARSE:
            name, sql, types = body.split(b"\0", 2)
            self._prepared[name] = (wire.decode(sql), types)
            self._parse(name, is_added=False)
        elif kind == wire.BIND and body.startswith(b"\0"):
            _, name, rest = body.split(b"\0", 2)
            for value in wire.arguments(message):
                check_value(wire.decode(value or b""))
            self._parse(name, is_added=True)
            self._batch.append(Message(kind, b"\0\0" + rest))
        elif kind == wire.DESCRIBE and body.startswith(b"S"):
            self._parse(body[1:-1], is_added=True)
            self._batch.append(Message(kind, b"S\0"))
        elif kind == wire.CLOSE and body.startswith(b"S"):
            self._prepared.pop(body[1:-1], None)
            self._batch.append(Message(kind, b"Sunused\0"))
        elif kind in (wire.CLOSE, wire.DESCRIBE, wire.EXECUTE):
            self._batch.append(message)
        else:
            raise UnsupportedError(
                "uses a server-side cursor, COPY or a large object, which is not simulated: send a"
                " plain query"
            )

    def _parse(self, name: bytes, *, is_added: bool) -> None:
        if name not in self._prepared:
            raise UnsupportedError("uses a prepared statement that its session does not have")
        statement = self._prepared[name]
        if is_added and self._parsed[-1:] == [statement]:
            return
        self._parsed.append(statement)
        sql, types = statement
        body = b"\0" + wire.encode(translate_request(sql)) + types
        self._batch.append(Message(wire.PARSE, body, is_added))

    def _complete(self, last: Message) -> Query:
        messages = self._batch
        texts = [sql for sql, _ in self._parsed]
        self._batch = []
        self._parsed = []
        executes = any(each.kind == wire.EXECUTE for each in messages)
        if executes and last.kind != wire.SYNC:
            raise UnsupportedError(
                "uses a pipeline or executemany, which is not simulated: execute each statement"
            )
        if last.kind == wire.QUERY:
            executes = True
            texts.append(wire.decode(last.body[:-1]))
            messages.append(Message(wire.QUERY, wire.encode(translate_request(texts[-1]))))
        else:
            # An open portal would keep its snapshot.
            messages.append(Message(wire.CLOSE, b"P\0", is_added=True))
            messages.append(Message(wire.SYNC, is_added=last.kind == wire.FLUSH))
        return Query(self.id, tuple(messages), "; ".join(texts), not executes or _is_opening())


def _options(text: str) -> dict[str, str]:
    if _OPTION.sub("", text).strip():
        raise UnsupportedError(f"connects with the options {text!r}: write each as -c name=value")
    found = _OPTION.findall(text)
    return {name.replace("-", "_"): re.sub(r"\\(.)", r"\1", value) for name, value in found}


def _is_opening() -> bool:
    names = (f"{frame.f_globals.get('__name__')}:{frame.f_code.co_name}" for frame in _callers())
    return any(map(_OPENING.fullmatch, names))


def _callers() -> Iterator[FrameType]:
    for frame, _ in walk_stack(sys._getframe()):
        yield frame
        # Async SQLAlchemy runs its blocking code in a greenlet, which waits for this frame.
        if frame.f_code.co_name == "greenlet_spawn":
            waiting = getattr(frame.f_locals.get("context"), "gr_frame", None)
            if waiting:
                yield from (each for each, _ in walk_stack(waiting))
