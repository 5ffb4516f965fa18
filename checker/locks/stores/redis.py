"""A Redis server."""

import re
from collections.abc import Iterator
from importlib import import_module
from typing import Any, NamedTuple

from splitbrain.locks.runtime.hashing import with_repeatable_hash
from splitbrain.locks.runtime.process import Process
from splitbrain.locks.runtime.routes import host_of
from splitbrain.locks.stores.base import Served, Store, abbreviated
from splitbrain.locks.stores.redis_backend import Key, backends
from splitbrain.locks.stores.redis_protocol import (
    BLOCKING_COMMANDS,
    MISSING_SCRIPT,
    OK,
    Command,
    RedisSession,
    Request,
    digest_of,
    null_array,
)
from splitbrain.locks.units import NEVER, seconds_text, to_ms

#: NOSCRIPT, and RENAME of a missing key, are ordinary replies to a valid request.
_REJECTION = re.compile(rb"-(ERR(?! no such key)|WRONGTYPE|EXECABORT)")


class _Watch(NamedTuple):
    watcher: str
    database: int
    name: bytes
    has_changed: bool = False


class _Data(NamedTuple):
    keys: tuple[Key, ...] = ()
    watches: tuple[_Watch, ...] = ()
    failover_ms: int | None = None
    #: The digests in the script cache after a failover. Until then, the sessions keep the cache, so
    #: that loading a script adds no state to the search.
    scripts: tuple[bytes, ...] = ()


class Redis(Store):
    """A simulated Redis server with Lua. For Redlock, declare several.

    `node.NAME(**options)` returns `redis.Redis(**options)`. With `aio=True`, it returns the client
    of `redis.asyncio`.

    Args:
        port: Clients that connect to this port, on any host, reach the store.
    """

    initial = _Data()
    scheme = "redis"
    client_packages = frozenset(["redis", "aioredis", "valkey"])
    loses_writes = True

    def __init__(self, *, port: int = 6379) -> None:
        self.port = port
        backends()

    def client(self, process: Process, name: str, /, aio: bool = False, **options: Any) -> Any:
        """`redis.Redis(**options)`, or with `aio` that of `redis.asyncio`."""
        module = import_module("redis.asyncio" if aio else "redis")
        # Before redis-py 3, only this name had today's order of arguments.
        return with_repeatable_hash(module.StrictRedis)(**options | {"host": host_of(name)})

    def session(self, process: Process, name: str) -> RedisSession:
        shared = process.session_data.setdefault(name, {"connections": 0, "scripts": {}})
        shared["connections"] += 1
        identity = process.identity
        connection = f"{identity.name} {identity.restarts} {shared['connections']}"
        return RedisSession(process, connection, shared["scripts"])

    def serve(self, data: _Data, request: Request, now_ms: int) -> Served:
        if data.failover_ms is not None:
            loaded = [digest for digest, time_ms in request.loads if time_ms >= data.failover_ms]
            data = data._replace(scripts=tuple(sorted({*data.scripts, *loaded})))
        request = request._replace(commands=_without_evalsha(request, data))
        name, *arguments = (b"EXEC",) if request.is_transaction else request.commands[0]
        if name == b"WATCH":
            added = [_Watch(request.watcher, request.database, key) for key in arguments]
            return Served(data._replace(watches=tuple(sorted({*data.watches, *added}))), OK)
        if name in (b"EXEC", b"UNWATCH"):
            own = [watch for watch in data.watches if watch.watcher == request.watcher]
            data = data._replace(watches=tuple(each for each in data.watches if each not in own))
            # A failover ends the watching connection, which redis-py also reports as a WatchError.
            is_lost = data.failover_ms is not None and len(own) < request.watch_count
            if name == b"EXEC" and (is_lost or any(watch.has_changed for watch in own)):
                return Served(data, null_array(request.protocol))
        if name in BLOCKING_COMMANDS and arguments[1:]:
            existing = {key.name for key in data.keys if key.database == request.database}
            if not re.fullmatch(rb"[0-9]*\.?[0-9]+(e-?[0-9]+)?", arguments[-1]):
                return Served(data, b"-ERR timeout is not a float or out of range\r\n")
            if existing.isdisjoint(arguments[:-1]):
                return Served(data, None)
        result = backends()[request.protocol].execute(data.keys, request, now_ms)
        written = {(request.database, key) for key in result.written}
        watches = _notified(data.watches, written)
        return Served(data._replace(keys=result.keys, watches=watches), result.reply)

    def promoted(self, data: _Data, now_ms: int) -> _Data:
        return _Data(data.keys, failover_ms=now_ms)

    def is_rejection(self, reply: bytes) -> bool:
        return any(_REJECTION.match(part) for part in _parts(reply))

    def block_timeout(self, request: Request) -> tuple[int, bytes]:
        seconds = float(request.commands[0][-1])
        return to_ms(seconds or None), null_array(request.protocol)

    def next_expiry_ms(self, data: _Data) -> int:
        return min([key.expiry_ms for key in data.keys], default=NEVER)

    def expire(self, data: _Data, now_ms: int) -> _Data:
        expired = {(key.database, key.name) for key in data.keys if key.expiry_ms <= now_ms}
        keys = tuple(key for key in data.keys if key.expiry_ms > now_ms)
        return data._replace(keys=keys, watches=_notified(data.watches, expired))

    def lease_ms(self, before: _Data, after: _Data, now_ms: int) -> int | None:
        new = [key for key in after.keys if key.expiry_ms < NEVER and key not in before.keys]
        return max((key.expiry_ms - now_ms for key in new), default=None)

    def operation(self, request: Request) -> str:
        return repr([command[:2] for command in _without_evalsha(request, self.initial)])

    def request_text(self, request: Request) -> str:
        text = "; ".join(map(_command_text, _without_evalsha(request, self.initial)))
        return f"MULTI; {text}; EXEC" if request.is_transaction else text

    def reply_text(self, reply: bytes) -> str:
        words = []
        for part in _parts(reply):
            if part == b"_":
                words.append("nil")
            elif part.startswith(b"$"):
                words.append(_word(part[1:]))
            else:
                words.append(part[1:].decode(errors="replace"))
        width = 120 if self.is_rejection(reply) else 60
        return abbreviated(" ".join(words), width) or "empty"

    def data_text(self, data: _Data) -> str:
        texts = []
        for key in data.keys:
            value = f"={_word(key.value)}" if key.is_string else ""
            expiry = f"until {seconds_text(key.expiry_ms)}"
            if key.expiry_ms == NEVER:
                expiry = "without expiry"
            texts.append(f"{_word(key.name)}{value} {expiry}")
        return ", ".join(texts)


def _without_evalsha(request: Request, data: _Data) -> tuple[Command, ...]:
    """The commands of a request, after the server has looked up their scripts."""
    commands = []
    for command in request.commands:
        if command[0] != b"EVALSHA" or not command[1:]:
            commands.append(command)
        elif data.failover_ms is None or digest_of(command[1]) in data.scripts:
            commands.append((b"EVAL", *command[1:]))
        else:
            commands.append(MISSING_SCRIPT)
    return tuple(commands)


def _parts(reply: bytes) -> Iterator[bytes]:
    """The scalars of a reply, each after the character that gives its type."""
    while reply:
        line, _, reply = reply.partition(b"\r\n")
        if line in (b"$-1", b"*-1"):
            yield b"_"
        elif line.startswith(b"$"):
            length = int(line[1:])
            yield b"$" + reply[:length]
            reply = reply[length + 2 :]
        elif not line.startswith((b"*", b"%")):
            yield line


def _notified(watches: tuple[_Watch, ...], keys: set[tuple[int, bytes]]) -> tuple[_Watch, ...]:
    return tuple(
        watch._replace(has_changed=True) if (watch.database, watch.name) in keys else watch
        for watch in watches
    )


def _command_text(command: Command) -> str:
    words = [_word(word) for word in command]
    if command[0] == b"EVAL" and command[1:]:
        called = re.findall(rb"""call\(\s*["'](\w+)""", command[1])
        words[1:3] = [f"({b' '.join(dict.fromkeys(called)).decode().lower()})"]
    return " ".join(words)


def _word(value: bytes) -> str:
    """An argument or value. A token is shortened like a commit id."""
    text = value.decode(errors="replace")
    if not text.isprintable() or "\ufffd" in text:
        return abbreviated(value.hex(), 7)
    is_token = re.fullmatch(r"[0-9a-f-]{20,}|[A-Za-z0-9+/=]{20,}", text)
    return abbreviated(text, 7 if is_token else 32)
