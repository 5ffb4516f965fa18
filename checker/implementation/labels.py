"""The default text of a message in traces: `request_vote(term 1, candidate n2)`.

Stored traces identify messages by this text, so it must not change.
"""

import json
from base64 import b64decode
from collections import deque
from collections.abc import Mapping
from enum import Enum
from typing import Any

from splitbrain.implementation.fingerprint import slot_names
from splitbrain.implementation.node import Message

#: Longer strings and bytes are cut.
MAX_TEXT_LENGTH = 40
#: Data that is nested more deeply is left out.
SHOWN_LEVELS = 6


class DefaultLabel(str):
    """A label that an adapter has not reworded, so that a trace can show JSON text by its fields."""

    with_json_fields: str


def default_label(message: Any) -> str:
    """The label of a message for which the adapter or driver gives none."""
    label = DefaultLabel(label_of(message))
    label.with_json_fields = label_of(message, reads_json=True)
    return label


def labelled_message(label: object, digest: str) -> Message:
    """The engine's message for a label of an adapter or driver."""
    text = label.with_json_fields if isinstance(label, DefaultLabel) else ""
    return Message(" ".join(str(label).split()), digest, " ".join(text.split()))


def label_of(data: Any, levels: int = SHOWN_LEVELS, *, reads_json: bool = False) -> str:
    """Ordinary data or an object as one line, which contains no address and no order of a set."""
    if isinstance(data, Enum):
        return data.name or str(data.value)
    if data is None or isinstance(data, bool):
        return str(data).lower()
    if isinstance(data, str | bytes | bytearray):
        if reads_json and (content := _json_content(data)):
            return label_of(content, levels, reads_json=True)
        return _text_label(data)
    if isinstance(data, int | float):
        return str(data)
    if levels == 0:
        return "…"
    if isinstance(data, Mapping):
        return _mapping_label(data, levels, reads_json)
    if isinstance(data, tuple) and hasattr(data, "_asdict"):
        return _record_label(type(data).__name__, data._asdict(), levels, reads_json)
    if isinstance(data, list | tuple | deque | set | frozenset):
        items = [label_of(item, levels - 1, reads_json=reads_json) for item in data]
        if isinstance(data, set | frozenset):
            return "{" + ", ".join(sorted(items)) + "}"
        if isinstance(data, tuple):
            return "(" + ", ".join(items) + ")"
        return "[" + ", ".join(items) + "]"
    return _object_label(data, levels, reads_json)


def _json_content(text: str | bytes | bytearray) -> Any:
    """The object or array in JSON text, or None."""
    try:
        # Go's JSON encoder writes bytes in Base64, where `{"` and a letter give this prefix.
        if isinstance(text, str) and text.startswith("eyJ"):
            text = b64decode(text, validate=True)
        if text.lstrip()[:1] not in ("{", "[", b"{", b"["):
            return None
        return json.loads(text)
    except ValueError, RecursionError:
        return None


def _text_label(text: str | bytes | bytearray) -> str:
    shown = text[:MAX_TEXT_LENGTH]
    is_word = isinstance(shown, str) and shown.replace("_", "a").replace("-", "a").isalnum()
    label = str(shown) if is_word else repr(shown)
    if len(text) > MAX_TEXT_LENGTH:
        label += "…"
    return label


def _mapping_label(mapping: Mapping[Any, Any], levels: int, reads_json: bool) -> str:
    fields = dict(mapping)
    for tag in ("type", "kind"):
        if isinstance(fields.get(tag), str | Enum):
            name = label_of(fields.pop(tag))
            return _record_label(name, fields, levels, reads_json)
    return _record_label("", fields, levels, reads_json)


def _object_label(instance: Any, levels: int, reads_json: bool) -> str:
    fields = dict(getattr(instance, "__dict__", {}))
    for name in slot_names(instance.__class__):
        fields[name] = getattr(instance, name, None)
    if not fields and " at 0x" not in repr(instance):
        return repr(instance)
    return _record_label(type(instance).__name__, fields, levels, reads_json)


def _record_label(name: str, fields: Mapping[Any, Any], levels: int, reads_json: bool) -> str:
    if name and not fields:
        return name
    pairs = [
        f"{label_of(key, levels - 1)} {label_of(value, levels - 1, reads_json=reads_json)}"
        for key, value in fields.items()
    ]
    return f"{name}({', '.join(pairs)})"
