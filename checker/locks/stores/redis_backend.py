"""Executes Redis commands on immutable data. This is the only user of fakeredis's private names."""

import pickle
import re
from functools import cache
from typing import Any, NamedTuple

from splitbrain.locks.extra import require
from splitbrain.locks.rules import STRICT_STORES
from splitbrain.locks.runtime.calls import UnsupportedError
from splitbrain.locks.stores.redis_lua import PROLOGUE, define_globals
from splitbrain.locks.stores.redis_protocol import (
    COMMANDS,
    Command,
    Raw,
    Request,
    encode,
    unsupported,
)
from splitbrain.locks.units import NEVER, UNIX_START_SECONDS

#: Options of SET that only later servers have.
_LATER_OPTIONS = (b"IFEQ", b"IFNE", b"IFDEQ", b"IFDNE")
#: The parts of a script's error message that would hide its cause.
_LUA_CONTEXT = re.compile(rb"Error running script \(call to \w+\): \S+ | stack traceback:[^\r]*")


class Key(NamedTuple):
    """A key."""

    database: int
    name: bytes
    #: A string itself, or the pickle of a collection.
    value: bytes
    is_string: bool
    expiry_ms: int


class Executed(NamedTuple):
    """The result of a request."""

    keys: tuple[Key, ...]
    reply: bytes
    #: The names of the keys whose watchers must abort.
    written: frozenset[bytes]


class RedisBackend:
    """One fakeredis connection, whose database is replaced before each request."""

    def __init__(self, protocol: int) -> None:
        fakeredis = require("fakeredis")
        require("lupa")
        self._helpers = require("fakeredis._helpers")
        server = fakeredis.FakeServer(version=(7,))
        self._client = fakeredis.FakeRedis(server=server, protocol=protocol)
        # This starts Lua outside the sandbox, and leaves an item whose class is needed below.
        self._client.eval("return redis.call('set', 'key', 1)", 0)
        self._socket = self._client.connection_pool.get_connection()._sock
        self._database = self._socket._db
        self._item_class = type(self._database[b"key"])
        self._written: set[bytes] = set()
        self._replies: list[Any] = []
        self._names: list[bytes] = []
        self._missing: list[bytes] = []
        define_globals(server._lua_runtime, self._missing.append)
        self._find_command = self._socket._name_to_func
        self._socket._name_to_func = self._record_command
        self._socket._decode_result = self._plain
        self._socket.put_response = self._replies.append
        self._database.notify_watch = self._written.add

    def execute(self, keys: tuple[Key, ...], request: Request, now_ms: int) -> Executed:
        """Execute a request that does not block. `time.time` must give the simulated time."""
        self._load([key for key in keys if key.database == request.database])
        commands = request.commands
        if STRICT_STORES.is_in(request.rules):
            commands = tuple(map(_prepared, commands))
        if request.is_transaction:
            commands = ((b"MULTI",), *commands, (b"EXEC",))
        for command in commands:
            self._socket._process_command(list(command))
        if self._missing:
            raise UnsupportedError(
                f"runs a script that uses {self._missing[0].decode(errors='replace')}, which the Redis"
                " store does not simulate: compute the value in Python, and pass it as an argument"
            )
        for name in self._names:
            if name not in COMMANDS and name not in (b"MULTI", b"EXEC"):
                raise unsupported(name + b" from a script")
        after = [key for key in keys if key.database != request.database]
        after += [key for key in self._keys(request.database) if key.expiry_ms > now_ms]
        reply = encode(self._replies[-1], request.protocol)
        if STRICT_STORES.is_in(request.rules) and reply.startswith(b"-"):
            reply = _LUA_CONTEXT.sub(b"", reply)
        written = frozenset(self._written)
        if commands[0][0] == b"GETEX":
            # Unlike Redis, fakeredis counts this as a write to a key that does not exist.
            written &= {key.name for key in keys}
        return Executed(tuple(sorted(after)), reply, written)

    def _load(self, keys: list[Key]) -> None:
        self._written.clear()
        self._replies.clear()
        self._names.clear()
        self._missing.clear()
        self._database._dict.clear()
        self._database._expiry_heap.clear()
        for key in keys:
            item = self._item_class(key.value if key.is_string else pickle.loads(key.value))
            if key.expiry_ms < NEVER:
                item.expireat = UNIX_START_SECONDS + key.expiry_ms / 1000
            self._database._dict[key.name] = item

    def _keys(self, database: int) -> list[Key]:
        keys = []
        for name, item in self._database._dict.items():
            is_string = isinstance(item.value, bytes)
            value = item.value if is_string else pickle.dumps(item.value)
            expiry_ms = NEVER
            if item.expireat is not None:
                expiry_ms = round((item.expireat - UNIX_START_SECONDS) * 1000)
            keys.append(Key(database, name, value, is_string, expiry_ms))
        return keys

    def _record_command(self, name: str) -> Any:
        self._names.append(name.upper().encode())
        return self._find_command(name)

    def _plain(self, result: Any) -> Any:
        if isinstance(result, self._helpers.SimpleError):
            return Raw(b"-%s\r\n" % " ".join(result.value.split()).encode())
        if isinstance(result, self._helpers.SimpleString):
            return Raw(b"+%s\r\n" % result.value)
        if isinstance(result, list):
            return [self._plain(item) for item in result]
        return result.encode() if isinstance(result, str) else result


def _prepared(command: Command) -> Command:
    """A command for fakeredis. Raises UnsupportedError where that would report a syntax error."""
    if command[0] == b"SET":
        for option in command[3:]:
            if option.upper() in _LATER_OPTIONS:
                raise unsupported(b"SET with " + option)
    if command[0] != b"EVAL" or not command[1:]:
        return command
    if command[1].startswith(b"#!"):
        raise unsupported(b"a script with a #! line")
    return (b"EVAL", PROLOGUE + command[1], *command[2:])


@cache
def backends() -> dict[int, RedisBackend]:
    """The backend for each version of the protocol. Call it first outside the sandbox."""
    return {protocol: RedisBackend(protocol) for protocol in (2, 3)}
