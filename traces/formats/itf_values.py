"""The differences between plain data and the states of an ITF file, which other tools must read.

itf-py makes a named tuple of each record and each variant, so every field name and tag must be a
Python identifier that is no keyword and has no leading underscore. It takes any record with only the
fields `tag` and `value` for a variant.

    plain data                            ITF file
    {"budget.crashes": 1, "from": "n1"}   {"budget_crashes": 1, "from_": "n1"}, and a table of names
    NOTHING                               {"tag": "Nothing", "value": {}}
    a value below the deepest level       {"tag": "Nested", "value": "its JSON text"}
"""

import json
import re
from collections.abc import Iterator, Mapping
from keyword import iskeyword
from typing import Any

from splitbrain.traces.plain import NOTHING

_NOTHING = {"tag": "Nothing", "value": {}}
_VARIANT = {"tag", "value"}
#: The levels from a map to its keys and values, and one for such a value.
_MAP_LEVELS = 4


def nested(data: Any) -> dict[str, str]:
    """The stand-in for a value at a level that a file cannot have."""
    return {"tag": "Nested", "value": json.dumps(data, sort_keys=True)}


def is_nested(data: Any) -> bool:
    """Whether plain data from a file is a result of `nested`."""
    return isinstance(data, Mapping) and data.keys() == _VARIANT and data["tag"] == "Nested"


def encoded(states: list[Any], levels: int) -> tuple[list[Any], dict[str, str]]:
    """The states in at most this many levels, and the original name of each renamed field."""
    taken = {*_field_names(states), *_VARIANT}
    new_names: dict[str, str] = {}

    def renamed(name: str) -> str:
        if name not in new_names:
            new = re.sub(r"\W", "_", name, flags=re.ASCII).lstrip("_")
            if not new.isidentifier():
                new = f"field_{new}"
            while new in taken or iskeyword(new):
                new += "_"
            taken.add(new)
            new_names[name] = new
        return new_names[name]

    def encode(data: Any, room: int) -> Any:
        if not isinstance(data, Mapping | list | tuple) or is_nested(data):
            return data
        if room < _MAP_LEVELS:
            return nested(data)
        if not isinstance(data, Mapping):
            return [encode(item, room - 1) for item in data]
        if data == NOTHING:
            return _NOTHING
        if "#map" in data:
            return {"#map": [[encode(part, room - 3) for part in pair] for pair in data["#map"]]}
        for kind in ("#tup", "#set"):
            if kind in data:
                return {kind: [encode(item, room - 2) for item in data[kind]]}
        return {
            name if _is_readable(name, data) else renamed(name): encode(value, room - 1)
            for name, value in data.items()
        }

    return encode(states, levels), {new: name for name, new in new_names.items()}


def decoded(data: Any, names: Mapping[str, str]) -> Any:
    """Undo `encoded`, given its table of names. A nested value stays a text."""
    if isinstance(data, list):
        return [decoded(item, names) for item in data]
    if not isinstance(data, dict):
        return data
    if data == _NOTHING:
        return dict(NOTHING)
    return {names.get(name, name): decoded(value, names) for name, value in data.items()}


def _is_readable(name: str, record: Mapping[str, Any]) -> bool:
    if name == "tag" and record.keys() == _VARIANT:
        return False
    return name.startswith("#") or (name.isidentifier() and name[0] != "_" and not iskeyword(name))


def _field_names(data: Any) -> Iterator[str]:
    waiting = [data]
    while waiting:
        item = waiting.pop()
        if isinstance(item, Mapping):
            yield from item
            waiting += item.values()
        elif isinstance(item, list | tuple):
            waiting += item
