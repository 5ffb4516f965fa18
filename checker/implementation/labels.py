"""The default text of a message in traces: `request_vote(term 1, candidate n2)`."""

import copyreg
from collections import deque
from collections.abc import Mapping
from enum import Enum
from typing import Any

#: Longer strings and bytes are cut, and deeper data is left out.
LONGEST, DEEPEST = 40, 6


def label_of(data: Any, depth: int = DEEPEST) -> str:
    """Ordinary data or an object as one line, which contains no address and no order of a set."""
    if isinstance(data, Enum):
        return data.name or str(data.value)
    if data is None or isinstance(data, bool):
        return str(data).lower()
    if isinstance(data, str | bytes | bytearray):
        part = data[:LONGEST]
        is_word = isinstance(part, str) and part.replace("_", "a").replace("-", "a").isalnum()
        return (str(part) if is_word else repr(part)) + "…" * (len(data) > LONGEST)
    if isinstance(data, int | float):
        return str(data)
    if not depth:
        return "…"
    if isinstance(data, Mapping):
        fields = dict(data)
        tags = [key for key in ("type", "kind") if isinstance(fields.get(key), str | Enum)]
        return _record(label_of(fields.pop(tags[0])) if tags else "", fields, depth)
    if isinstance(data, tuple) and hasattr(data, "_asdict"):
        return _record(type(data).__name__, data._asdict(), depth)
    if isinstance(data, list | tuple | deque | set | frozenset):
        items = [label_of(item, depth - 1) for item in data]
        if isinstance(data, set | frozenset):
            return f"{{{', '.join(sorted(items))}}}"
        return f"({', '.join(items)})" if isinstance(data, tuple) else f"[{', '.join(items)}]"
    slots = copyreg._slotnames(type(data))  # type: ignore[attr-defined]
    fields = {**getattr(data, "__dict__", {}), **{n: getattr(data, n, None) for n in slots}}
    if not fields and " at 0x" not in repr(data):
        return repr(data)
    return _record(type(data).__name__, fields, depth)


def _record(name: str, fields: Mapping[Any, Any], depth: int) -> str:
    pairs = (f"{label_of(key, depth - 1)} {label_of(v, depth - 1)}" for key, v in fields.items())
    return f"{name}({', '.join(pairs)})" if fields or not name else name
