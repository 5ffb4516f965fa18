"""The Redis wire protocol, and the state of one connection."""

from collections.abc import Hashable
from hashlib import sha1
from typing import Any, NamedTuple

from splitbrain.locks.rules import STRICT_STORES
from splitbrain.locks.runtime.calls import UnsupportedError
from splitbrain.locks.runtime.process import Process

Command = tuple[bytes, ...]

OK = b"+OK\r\n"
BLOCKING_COMMANDS = (b"BLPOP", b"BRPOP")
_COMMAND_NAMES = b"""
    APPEND DECR DECRBY GET GETDEL GETEX GETSET INCR INCRBY MGET MSET MSETNX PSETEX SET SETEX SETNX
    STRLEN DEL EXISTS EXPIRE EXPIREAT KEYS PERSIST PEXPIRE PEXPIREAT PTTL RENAME RENAMENX SCAN TTL
    TYPE UNLINK HDEL HEXISTS HGET HGETALL HINCRBY HKEYS HLEN HMGET HMSET HSET HSETNX BLPOP BRPOP
    LINDEX LLEN LPOP LPUSH LRANGE LREM LTRIM RPOP RPOPLPUSH RPUSH SADD SCARD SISMEMBER SMEMBERS SREM
    ZADD ZCARD ZCOUNT ZRANGE ZRANGEBYSCORE ZRANK ZREM ZREMRANGEBYSCORE ZSCORE EVAL PING PUBLISH TIME
    EVALSHA UNWATCH WATCH
"""
#: The commands that the store executes.
COMMANDS = frozenset(_COMMAND_NAMES.split())
_VERSION = b"7.0.0"
_NO_SCRIPT = b"NOSCRIPT No matching script. Please use EVAL."
#: A command that fails as EVALSHA does for an unknown script, also within a transaction.
MISSING_SCRIPT = (b"EVAL", b"return {err = '%s'}" % _NO_SCRIPT, b"0")


class _Script(NamedTuple):
    source: bytes
    loaded_ms: int


class Request(NamedTuple):
    """One command, or those between MULTI and EXEC. EVALSHA has the script in place of its digest."""

    commands: tuple[Command, ...]
    is_transaction: bool
    database: int
    #: The version of the protocol, 2 or 3.
    protocol: int
    #: The connection, if it watches keys.
    watcher: str
    watch_count: int
    #: The digest of each script that the process has loaded, and the last time at which it did.
    loads: tuple[tuple[bytes, int], ...]
    #: See `Program.rules`.
    rules: int


class Raw(bytes):
    """A part of a reply that is already encoded."""


def encode(value: Any, protocol: int) -> bytes:
    """The wire format of a reply."""
    if isinstance(value, Raw):
        return bytes(value)
    if value is None:
        return b"_\r\n" if protocol == 3 else b"$-1\r\n"
    if isinstance(value, bytes):
        return b"$%d\r\n%s\r\n" % (len(value), value)
    if isinstance(value, int):
        return b":%d\r\n" % value
    if isinstance(value, float):
        return b",%.17g\r\n" % value
    items = list(value)
    header = b"*%d\r\n" % len(items)
    if isinstance(value, dict):
        items = [item for pair in value.items() for item in pair]
        header = b"%%%d\r\n" % len(value) if protocol == 3 else b"*%d\r\n" % len(items)
    return header + b"".join(encode(item, protocol) for item in items)


def null_array(protocol: int) -> bytes:
    """The reply to an aborted transaction, or to a blocking command that has timed out."""
    return b"_\r\n" if protocol == 3 else b"*-1\r\n"


def digest_of(script: bytes) -> bytes:
    """The name of a script in the cache."""
    return sha1(script, usedforsecurity=False).hexdigest().encode()


def unsupported(name: bytes) -> UnsupportedError:
    """The error for a command that the store does not have."""
    return UnsupportedError(
        f"sends {name.decode(errors='replace')}, which the Redis store does not simulate: it has the"
        " common commands for keys, strings, hashes, lists, sets, transactions and scripts"
    )


class RedisSession:
    """One connection. It answers handshakes and loads scripts itself, so these are not calls."""

    def __init__(self, process: Process, name: str, scripts: dict[bytes, _Script]) -> None:
        """
        Args:
            name: Unique among all connections.
            scripts: Those that the process has loaded.
        """
        self._process = process
        self._name = name
        self._scripts = scripts
        self._buffer = b""
        self._database = 0
        self._protocol = 2
        self._watched: set[tuple[int, bytes]] = set()
        self._queued: list[Command] | None = None

    def feed(self, data: bytes) -> list[Hashable]:
        self._buffer += data
        requests = []
        while command := self._take_command():
            requests.append(self._handle(command[0].upper(), *command[1:]))
        return requests

    def _take_command(self) -> list[bytes] | None:
        header, separator, rest = self._buffer.partition(b"\r\n")
        if not separator:
            return None
        if not header.startswith(b"*"):
            raise unsupported(b"an inline command")
        words = []
        for _ in range(int(header[1:])):
            header, separator, rest = rest.partition(b"\r\n")
            if not separator or len(rest) < (length := int(header[1:])) + 2:
                return None
            words.append(rest[:length])
            rest = rest[length + 2 :]
        self._buffer = rest
        return words

    def _handle(self, name: bytes, *arguments: bytes) -> Hashable:
        if name == b"EVALSHA" and arguments:
            if script := self._scripts.get(arguments[0].lower()):
                arguments = (script.source, *arguments[1:])
            elif self._queued is not None and STRICT_STORES.is_in(self._process.rules):
                return self._handle_in_transaction(self._queued, MISSING_SCRIPT)
            else:
                return b"-%s\r\n" % _NO_SCRIPT
        elif name == b"EVAL" and arguments:
            self._load(arguments[0])
        if self._queued is not None:
            return self._handle_in_transaction(self._queued, (name, *arguments))
        if name in COMMANDS:
            return self._request([(name, *arguments)])
        return self._answer(name, arguments)

    def _handle_in_transaction(self, queued: list[Command], command: Command) -> Hashable:
        name = command[0]
        if name == b"EXEC":
            self._queued = None
            return self._request(queued, is_transaction=True)
        if name == b"DISCARD":
            self._queued = None
            return self._request([(b"UNWATCH",)])
        if name not in COMMANDS or name == b"WATCH":
            raise unsupported(name + b" in a transaction")
        queued.append(command)
        return b"+QUEUED\r\n"

    def _request(self, commands: list[Command], is_transaction: bool = False) -> Request:
        name = b"EXEC" if is_transaction else commands[0][0]
        if name == b"WATCH":
            self._watched.update((self._database, key) for key in commands[0][1:])
        request = Request(
            tuple(commands),
            is_transaction,
            self._database,
            self._protocol,
            watcher=self._name if self._watched else "",
            watch_count=len(self._watched),
            loads=tuple((digest, script.loaded_ms) for digest, script in self._scripts.items()),
            rules=self._process.rules,
        )
        if name in (b"EXEC", b"UNWATCH"):
            self._watched.clear()
        return request

    def _answer(self, name: bytes, arguments: Command) -> bytes:
        """The reply to a command that concerns only this connection."""
        reply: Any = Raw(OK)
        match name, arguments[0].upper() if arguments else b"":
            case b"MULTI", _:
                self._queued = []
            case b"SELECT", number:
                self._database = int(number)
            case b"HELLO", version:
                self._protocol = int(version or self._protocol)
                reply = {b"server": b"redis", b"version": _VERSION, b"proto": self._protocol}
            case b"INFO", _:
                reply = b"redis_version:%s\r\nrole:master\r\n" % _VERSION
            case b"SCRIPT", b"LOAD":
                reply = self._load(arguments[1])
            case b"SCRIPT", b"EXISTS":
                reply = [digest in self._scripts for digest in arguments[1:]]
                # The session cannot know of a failover. Code that asks would load what is missing.
                for digest in self._scripts.keys() & arguments[1:]:
                    self._load(self._scripts[digest].source)
            case (b"AUTH", _) | (b"CLIENT", b"SETNAME" | b"SETINFO" | b"MAINT_NOTIFICATIONS"):
                pass
            case _:
                raise unsupported(name)
        return encode(reply, self._protocol)

    def _load(self, script: bytes) -> bytes:
        digest = digest_of(script)
        self._scripts[digest] = _Script(script, self._process.now_ms)
        return digest
