"""The pure functions of Terraform's language. Any other function has an unknown result."""

import json
import re
from collections.abc import Callable
from ipaddress import ip_network
from typing import Any

from splitbrain.configuration.platforms.expressions import certain, to_text
from splitbrain.configuration.shell.text import MAX_WORDS, Argument, limit, placeholder

#: Marks encoded text, which only a machine's user data decodes.
ENCODED = placeholder("base64")


class Set(list[Any]):
    """The sorted elements of a set. Each is its own key."""


def collection(value: Any) -> Any:
    """Return a list or a map. Raises TypeError for anything else, such as an unknown value."""
    if not isinstance(value, list | dict):
        raise TypeError(value)
    return value


def _integer(value: Any) -> int:
    return int(to_text(value))


def _format(template: str, *values: Any) -> str:
    rest = list(values)

    def field(match: re.Match[str]) -> str:
        if match[0] == "%%":
            return "%"
        if match[2] not in ("d" if match[1] else "sdvq"):
            raise ValueError(match[0])
        value = rest.pop(0)
        if match[1]:
            return format(_integer(value), f"{match[1]}d")
        return json.dumps(value, ensure_ascii=False) if match[2] == "q" else to_text(value)

    return re.sub(r"%(\d{0,2})(.)", field, certain(template))


def _format_list(template: str, *values: Any) -> list[str]:
    size = max(len(value) for value in values if isinstance(value, list))
    columns = (value if isinstance(value, list) else [certain(value)] * size for value in values)
    return [_format(template, *row) for row in zip(*columns, strict=True)]


def _flatten(value: Any) -> list[Any]:
    items = []
    for item in collection(value):
        if isinstance(item, list):
            items += _flatten(item)
        else:
            items.append(certain(item))
    return items


def _range(*bounds: int) -> list[int]:
    start, stop, *step = map(_integer, bounds if len(bounds) > 1 else (0, *bounds))
    limit(len(numbers := range(start, stop, *step or [1 if start <= stop else -1])), MAX_WORDS)
    return [*numbers]


def _replace(text: str, old: str, new: str) -> str:
    if re.fullmatch("/.+/", old):
        raise ValueError(old)
    limit(len(text) + certain(text).count(certain(old)) * len(new))
    return text.replace(old, new)


def _concat(*lists: Any) -> list[Any]:
    limit(sum(map(len, lists)), MAX_WORDS)
    return [item for items in lists for item in collection(items)]


def _encoded(text: Argument) -> str:
    return Argument(ENCODED + text, text.places)


def _json(value: Any) -> str:
    text = json.dumps(value, ensure_ascii=False, separators=(",", ":"), sort_keys=True)
    return re.sub("[<>&]", lambda match: f"\\u{ord(match[0]):04x}", text)


def _lookup(items: Any, key: Any, *default: Any) -> Any:
    name = to_text(certain(key))
    return items[name] if name in dict.keys(items) else default[0]


def _merge(*maps: Any) -> dict[str, Any]:
    return {key: value for items in maps if items is not None for key, value in items.items()}


FUNCTIONS: dict[str, Callable[..., Any]] = {
    **dict.fromkeys(("tomap", "sensitive", "nonsensitive"), lambda value: value),
    **dict.fromkeys(("base64encode", "base64gzip"), _encoded),
    **dict.fromkeys(("jsonencode", "yamlencode"), _json),
    "tolist": lambda items: [*collection(items)],
    "tostring": lambda value: None if value is None else to_text(value),
    "tonumber": lambda value: value if isinstance(value, float) else int(value),
    "tobool": lambda value: {"true": True, "false": False}[to_text(value)],
    "toset": lambda items: Set(sorted({*certain(collection(items))})),
    "length": lambda value: len(value if isinstance(value, list | dict) else certain(value)),
    "element": lambda items, index: collection(items)[int(index) % len(items)],
    "lookup": _lookup,
    "join": lambda glue, items: glue.join(map(to_text, collection(items))),
    "split": lambda glue, text: certain(text).split(certain(glue)),
    "concat": _concat,
    "flatten": _flatten,
    "list": lambda *items: [*items],
    "slice": lambda items, start, stop: collection(items)[int(start) : int(stop)],
    "keys": lambda items: sorted(items.keys()),
    "values": lambda items: [items[key] for key in sorted(items.keys())],
    "map": lambda *items: dict(zip(certain([*items[::2]]), items[1::2], strict=True)),
    "merge": _merge,
    "contains": lambda items, item: _json(certain(item)) in map(_json, certain(collection(items))),
    "coalesce": lambda *values: next((v for v in values if v not in (None, "")), None),
    "range": _range,
    "min": lambda *numbers: min(map(_integer, numbers)),
    "max": lambda *numbers: max(map(_integer, numbers)),
    "format": _format,
    "formatlist": _format_list,
    "replace": _replace,
    "lower": str.lower,
    "upper": str.upper,
    "trim": lambda text, characters: certain(text).strip(certain(characters)),
    "trimprefix": lambda text, prefix: certain(text).removeprefix(certain(prefix)),
    "trimsuffix": lambda text, suffix: certain(text).removesuffix(certain(suffix)),
    "compact": lambda items: [item for item in collection(items) if certain(item) not in (None, "")],
    "distinct": lambda items: [*dict.fromkeys(certain(collection(items)))],
    "trimspace": str.strip,
    "chomp": lambda text: text.rstrip("\r\n"),
    "indent": lambda width, text: _replace(text, "\n", "\n".ljust(min(width, 100) + 1)),
    "cidrhost": lambda network, number: str(ip_network(network, strict=False)[int(number)]),
}  # fmt: skip
