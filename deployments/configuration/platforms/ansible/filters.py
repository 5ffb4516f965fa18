"""The filters, tests and methods that are evaluated. Any other gives an unknown value."""

import ipaddress
import json
import math
import operator
import posixpath
import re
import shlex
import textwrap
from collections.abc import Callable
from functools import partial, reduce
from typing import Any

import yaml

from splitbrain.configuration.platforms.ansible.values import (
    Lookup,
    Undefined,
    as_list,
    certain,
    elements,
    is_opaque,
    member,
    to_text,
)
from splitbrain.configuration.shell.text import MAX_WORDS, UndecidableError, known, limit

Function = Callable[..., Any]


def _strict(**functions: Function) -> dict[str, Function]:
    """Wrap functions that need all of their arguments to be known."""

    def call(function: Function, *arguments: Any, **options: Any) -> Any:
        return function(*certain(arguments), **certain(options))

    return {name: partial(call, function) for name, function in functions.items()}


def _is_defined(value: Any) -> bool:
    if isinstance(value, Undefined):
        return False
    return bool(certain(value)) if is_opaque(value) else True


def _contains(value: Any, values: Any) -> bool:
    """A mapping's keys may be known although its values are not."""
    if isinstance(values, Lookup):
        return _is_defined(member(values, value))
    return certain(value) in certain([*values] if isinstance(values, dict) else values)


def _default(value: Any, fallback: Any = "", boolean: bool = False) -> Any:
    return fallback if isinstance(value, Undefined) or (boolean and not value) else value


def _integer(value: Any, default: int = 0) -> int:
    try:
        return int(float(value))
    except ValueError, TypeError:
        return default


def _round(value: float, precision: int = 0, method: str = "common") -> float:
    limit(abs(precision), 9)
    methods: dict[str, Function] = {"common": round, "floor": math.floor, "ceil": math.ceil}
    return float(methods[method](value * 10**precision) / 10**precision)


def to_bool(value: Any) -> bool:
    """Read a switch as Ansible does. Raises UndecidableError."""
    return str(certain(value)).lower() in ("yes", "on", "1", "true")


def flattened(value: Any, levels: int = 20) -> list[Any]:
    """Replace nested lists by their elements. Raises UndecidableError if one may be a list."""
    result = []
    for item in elements(value):
        nested = levels and isinstance(item, list | tuple)
        result += (
            flattened(item, levels - 1) if nested else [certain(item) if is_opaque(item) else item]
        )
    return result


def _attribute(value: Any, path: Any) -> Any:
    keys = (int(key) if key.isdecimal() else key for key in str(path).split("."))
    return reduce(member, keys, value)


def _map(values: Any, name: str = "", *arguments: Any, **options: Any) -> list[Any]:
    if name:
        function = FILTERS[name.rpartition(".")[2]]
        return [function(value, *arguments, **options) for value in elements(values)]
    found = [_attribute(value, options["attribute"]) for value in elements(values)]
    return [_default(value, options.get("default", value)) for value in found]


def _select(keep: bool, values: Any, path: Any, test: str = "truthy", *arguments: Any) -> list[Any]:
    return [
        value
        for value in elements(values)
        if TESTS[test](value if path is None else _attribute(value, path), *arguments) == keep
    ]


def _join(values: Any, d: str = "", attribute: Any = None) -> str:
    parts = elements(values) if attribute is None else _map(values, attribute=attribute)
    limit(len(parts) * len(d))
    return d.join(map(to_text, parts))


def substitute(value: Any, pattern: str, replacement: str = "", scanned: str | None = None) -> str:
    """Apply `regex_replace`. On partly unknown text, only its ends can be changed.

    scanned: the only part of the text in which the pattern can match.
    """
    text = to_text(value)
    trims = pattern in (",$", ".$") and text.endswith(",")
    trims |= pattern in (r"\s+", r"\s") and not replacement
    if not (trims or re.fullmatch(r"\^?(?:\(\.[*+]\))?\$?", pattern)):
        certain((text if scanned is None else scanned, pattern))
    limit(len(re.findall(pattern, text)) * len(replacement) + len(text) * replacement.count("\\"))
    return re.sub(pattern, replacement, text)


def _replace(value: Any, old: str, new: str) -> str:
    limit(to_text(value).count(old) * len(new))
    return to_text(value).replace(old, new)


def _replace_separator(value: Any, old: str, new: str) -> str:
    """One character is also replaced around the unknown parts of a text, which stay unknown."""
    certain((old, new, value if is_opaque(value) or len(old) != 1 else ""))
    return _replace(value, old, new)


def _strip(function: Function, text: str, characters: str | None = None) -> str:
    """An unknown part at an end stays unknown."""
    return str(function(text, certain(characters)))


def _format(text: str, *values: Any) -> str:
    width = max(map(int, re.findall(r"%\D?(\d{1,9})", text)), default=0)
    if "*" in text:
        width += 100  # An argument gives the width, which may exceed the limit.
    limit(width, 99)
    plain = set(re.findall("%(.)", known(text))) <= {"s", "%"}
    return text % (tuple(map(to_text, values)) if plain else certain(values))


def _fields(text: str, *values: Any, **named: Any) -> str:
    """Apply `str.format`, if each field is only a position or a name."""
    if re.search("[{}]", re.sub(r"\{\w*\}", "", known(text))):
        raise UndecidableError
    limit(text.count("{") * max(map(len, map(to_text, (*values, *named.values(), "")))))
    return text.format(*map(to_text, values), **{k: to_text(v) for k, v in named.items()})


def _comment(text: str, style: str = "plain", decoration: str = "# ") -> str:
    """Only the lines of the text are produced, and not the blank comments around them."""
    if style != "plain":
        raise UndecidableError
    return textwrap.indent(text, known(decoration))


def _version(value: Any, other: Any, operator: str = "eq") -> bool:
    first, second = ([*map(int, str(v).removeprefix("v").split("."))] for v in (value, other))
    return bool(TESTS[operator](first, second))


def _json(value: Any, indent: int | None = None) -> str:
    certain(value if is_opaque(value) else indent)
    return json.dumps(value, ensure_ascii=False, indent=indent and min(indent, 8), default=to_text)


def _yaml(value: Any, indent: int = 4) -> str:
    return yaml.safe_dump(json.loads(_json(value)), indent=indent)


def _sorted(values: Any, attribute: Any = None) -> list[Any]:
    def key(value: Any) -> Any:
        value = certain(value if attribute is None else _attribute(value, attribute))
        return value.lower() if isinstance(value, str) else value

    return sorted(elements(values), key=key)


def _unique(values: Any) -> list[Any]:
    return list(dict.fromkeys(values))


def _product(first: Any, second: Any) -> list[Any]:
    limit(len(first) * len(second), MAX_WORDS)
    return [[a, b] for a in elements(first) for b in elements(second)]


def numbers(*bounds: int) -> list[int]:
    """Return `range` as a list. Raises LimitError."""
    limit(len(range(*bounds)), MAX_WORDS)
    return list(range(*bounds))


def _arithmetic(function: Function, first: Any, second: Any) -> Any:
    limit(int(abs(first) + abs(second)), 2**64)
    return function(first, second)


def _add(first: Any, second: Any) -> Any:
    return certain(first) if is_opaque(first) and is_opaque(second) else first + second


def _modulo(first: Any, second: Any) -> Any:
    values = second if isinstance(second, tuple) else (second,)
    return _format(first, *values) if isinstance(first, str) else first % second


def _ipv4(text: str) -> str | bool:
    """Return an IPv4 address, or False for a host name. Raises ValueError for anything else."""
    return False if re.fullmatch(r"[A-Za-z][\w.-]*", text) else str(ipaddress.IPv4Address(text))


OPERATORS: dict[str, Function] = {
    "+": _add,
    "%": _modulo,
    "-": partial(_arithmetic, operator.sub),
    "*": partial(_arithmetic, operator.mul),
    "/": partial(_arithmetic, operator.truediv),
    "//": partial(_arithmetic, operator.floordiv),
}
_COMPARISONS: dict[str, Function] = {
    "eq equalto ==": operator.eq,
    "ne !=": operator.ne,
    "lt <": operator.lt,
    "le lteq <=": operator.le,
    "gt >": operator.gt,
    "ge gteq >=": operator.ge,
}
TESTS: dict[str, Function] = {
    "defined": _is_defined,
    "in": _contains,
    "notin": lambda value, values: not _contains(value, values),
    "undefined": lambda value: not _is_defined(value),
    **_strict(
        **{name: test for names, test in _COMPARISONS.items() for name in names.split()},
        truthy=bool,
        none=lambda value: value is None,
        string=lambda value: isinstance(value, str),
        mapping=lambda value: isinstance(value, dict),
        number=lambda value: isinstance(value, int | float),
        iterable=lambda value: isinstance(value, str | list | dict),
        match=lambda value, pattern: bool(re.match(pattern, value)),
        search=lambda value, pattern: bool(re.search(pattern, value)),
        version=_version,
        version_compare=_version,
    ),
}
FILTERS: dict[str, Function] = {
    **dict.fromkeys(("default", "d"), _default),
    **dict.fromkeys(("length", "count"), lambda values: len(elements(values))),
    **dict.fromkeys(("mandatory", "safe"), lambda value: value),
    **dict.fromkeys(("to_json", "tojson"), _json),
    "to_nice_json": partial(_json, indent=4),
    "from_yaml": lambda data: dict.copy(data),  # A lookup has parsed it already.
    "list": elements,
    "first": lambda values: member(elements(values), 0),
    "last": lambda values: member(elements(values), -1),
    "reverse": lambda values: (
        known(values)[::-1] if isinstance(values, str) else elements(values)[::-1]
    ),
    "items2dict": lambda items: {certain(item["key"]): item["value"] for item in elements(items)},
    "flatten": flattened,
    "join": _join,
    "map": _map,
    "product": _product,
    "zip": lambda *lists: [*map(list, zip(*map(elements, lists), strict=False))],
    "extract": lambda key, values, keys=None: reduce(member, [key, *as_list(keys)], values),
    "select": lambda values, *test: _select(True, values, None, *test),
    "reject": lambda values, *test: _select(False, values, None, *test),
    "selectattr": partial(_select, True),
    "rejectattr": partial(_select, False),
    "dict2items": lambda values: [{"key": key, "value": v} for key, v in values.items()],
    "combine": lambda *mappings: reduce(operator.or_, mappings, {}),
    "ternary": lambda test, yes, no: yes if certain(test) else no,
    "string": to_text,
    "comment": _comment,
    "format": _format,
    "ipwrap": lambda address: f"[{address}]" if address.count(":") > 1 else address,
    "indent": lambda text, width=4: _replace(text, "\n", "\n" + " " * min(width, 99)),
    "lower": lambda value: to_text(value).lower(),
    "upper": lambda value: to_text(value).upper(),
    "trim": lambda value, characters=None: _strip(str.strip, to_text(value), characters),
    "sort": _sorted,
    "regex_replace": lambda value, pattern, replacement="": substitute(value, pattern, replacement),
    "replace": _replace_separator,
    "bool": to_bool,
    **_strict(
        int=_integer,
        float=float,
        abs=abs,
        round=_round,
        regex_search=lambda text, pattern: (match := re.search(pattern, text)) and match[0],
        min=min,
        max=max,
        sum=sum,
        regex_findall=lambda text, pattern: re.findall(pattern, text),
        dictsort=lambda values: sorted(values.items()),
        unique=_unique,
        union=lambda first, second: _unique(first + second),
        difference=lambda first, second: [v for v in _unique(first) if v not in second],
        intersect=lambda first, second: [v for v in _unique(first) if v in second],
        split=str.split,
        quote=shlex.quote,
        basename=posixpath.basename,
        dirname=posixpath.dirname,
        splitext=lambda path: [*posixpath.splitext(path)],
        ipaddr=_ipv4,
        ipv4=_ipv4,
        from_json=json.loads,
        to_nice_yaml=_yaml,
    ),
}
METHODS: dict[str, Function] = {
    "get": lambda values, key, default=None: _default(member(values, key), default),
    **dict.fromkeys(("items", "iteritems"), lambda values: [*values.items()]),
    "format": _fields,
    "keys": lambda values: [*values.keys()],
    "values": lambda values: [*values.values()],
    "join": lambda separator, values: _join(values, separator),
    **{name: FILTERS[name] for name in ("lower", "upper", "split", "replace")},
    **{name: partial(_strip, getattr(str, name)) for name in ("strip", "lstrip", "rstrip")},
    **_strict(
        index=lambda values, value: values.index(value),
        **{name: getattr(str, name) for name in ("startswith", "endswith", "find")},
    ),
}
