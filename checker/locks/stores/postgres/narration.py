"""Requests, replies and locks in words."""

import re
from collections import Counter
from functools import lru_cache

from splitbrain.locks.stores.base import abbreviated
from splitbrain.locks.stores.postgres import wire
from splitbrain.locks.stores.postgres.frontend import Cancel, Connect, Request
from splitbrain.locks.stores.postgres.states import Lock, State

_BOOLEANS = {b"\0": "f", b"\1": "t"}
_PLACEHOLDER = re.compile(r"\$(\d+)")


def statement_text(request: Request) -> str:
    """A request without its session and arguments."""
    if isinstance(request, Connect):
        return "connect"
    if isinstance(request, Cancel):
        return "cancel the running statement"
    return request.sql or "sync"


def request_text(request: Request) -> str:
    """A request with its session and arguments."""
    text = statement_text(request)
    binds = [each for each in getattr(request, "messages", ()) if each.kind == wire.BIND]
    if len(binds) == 1:
        values = dict(enumerate(map(_value_text, wire.arguments(binds[0])), start=1))
        text = _PLACEHOLDER.sub(lambda match: values.get(int(match[1]), match[0]), text)
    return f"[{request.session}] {abbreviated(_printable(text), 80)}"


def reply_text(reply: bytes) -> str:
    """The error, the rows or the last command of a reply, and any warning."""
    rows = []
    result = "ok"
    warning = ""
    for message in wire.unpack(reply)[0]:
        if message.kind == wire.ERROR:
            return abbreviated(_printable(f"error: {wire.fields(message)['M']}"), 70)
        if message.kind == wire.ROW:
            rows.append(", ".join(map(_value_text, wire.values(message.body))) or "ok")
        elif message.kind == wire.COMPLETE:
            result = wire.decode(message.body[:-1]).replace("SELECT 0", "no rows")
        elif message.kind == wire.NOTICE and wire.fields(message)["S"] == "WARNING":
            warning = f" ({wire.fields(message)['M']})"
    return abbreviated(_printable(("; ".join(rows) or result) + warning), 70)


def _printable(text: str) -> str:
    return text.encode(errors="replace").decode()


def _value_text(value: bytes | None) -> str:
    """A message does not name the type of a binary value, so this goes by its length."""
    if value is None:
        return "NULL"
    if wire.decode(value).isprintable():
        return wire.decode(value)
    if len(value) in (2, 4, 8):
        return str(int.from_bytes(value, signed=True))
    return _BOOLEANS.get(value, value.hex())


@lru_cache(10_000)
def locks_text(state: State) -> str:
    """The owner of each lock."""
    parts = []
    for backend in state.backends:
        counts = Counter(map(_lock_text, backend.strong_locks))
        names = [
            name if count == 1 else f"{name} ({count} times)" for name, count in counts.items()
        ]
        if names:
            parts.append(f"session {backend.session} owns {' and '.join(names)}")
    return "; ".join(parts)


def _lock_text(lock: Lock) -> str:
    if lock.kind == "advisory":
        return f"{'shared ' if lock.mode == 'ShareLock' else ''}advisory lock {lock.target}"
    return f"a lock on {lock.target}" if lock.target else "row locks"


def state_text(state: State) -> str:
    """The locks and, unless they may be outdated, the rows."""
    parts = [locks_text(state) or "no session owns a lock"]
    if state.origin is None:
        parts += [f"{name} {' '.join(rows)}" for name, rows in state.content.tables]
    return abbreviated("; ".join(parts), 200)
