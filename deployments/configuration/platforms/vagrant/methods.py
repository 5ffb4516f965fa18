"""The methods of Ruby's own classes: those that are computed, and those that change nothing."""

import json
import re
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import Any

from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.platforms.expressions import (
    FAILURES,
    certain,
    is_unknown,
    operate,
    spliced,
)
from splitbrain.configuration.shell.text import MAX_WORDS, Argument, limit, origin, placeholder

#: Methods whose result is unknown, but that change neither an object nor a file.
PURE = re.compile(
    r"\w+\?|to_\w+|each\w*|\w+_by|for|times|(?:up|down)to|step|map|collect|flat_map|select|reject"
    r"|filter|find|detect|with_index|inject|reduce|sum|min|max|sort|uniq|compact|flatten|reverse"
    r"|zip|take|drop|slice|dig|index|sample|shuffle|dup|clone|g?sub|tr|scan|match|chomp|chop|lines"
    r"|chars|[lr](?:strip|just)|capitalize|succ|next|pred|abs|ceil|floor|round|chr|ord|class"
    r"|read|readlines|glob|(?:base|dir|ext)name|expand_path|absolute_path|realpath|pwd|home|mkdir"
    r"|mkdir_p|load|safe_load|load_file|parse|dump|generate|now|utc|strftime|hex|uuid|\w*(?:en|de)code64"
    r"|gethostname|nprocessors|require_version|puts|print|info|warn|debug|logger|instance"
    r"|installed_plugins|user_plugins_file|install_plugin"
)


class RubySymbol(str):
    """Vagrant takes a symbol for its text, but to Ruby the two differ."""

    __slots__ = ()


class Range(list[int]):
    """The numbers of a range. It has its ends even if it is empty."""

    def __init__(self, first: int, last: int, *, inclusive: bool) -> None:
        super().__init__(numbers(first, last + inclusive))
        self.ends = [first, last]
        self.inclusive = inclusive


def identity(value: Any) -> Any:
    """Return something that is equal for two values if Ruby's `==` holds."""
    if isinstance(value, dict):
        return {identity(key): identity(item) for key, item in value.items()}
    content = [*map(identity, value)] if isinstance(value, list) else certain(value)
    return type(value) if isinstance(value, RubySymbol | Range | bool) else None, content


def printed(value: Any) -> str:
    """Apply `to_s`."""
    if isinstance(value, str):
        return str.__str__(value) if isinstance(value, RubySymbol) else value
    return "" if value is None else _inspected(value)


def _inspected(value: Any) -> str:
    if type(value) is list:
        return f"[{', '.join(map(_inspected, value))}]"
    if isinstance(value, RubySymbol):
        return f":{value}" if value.isidentifier() else placeholder("value")
    if isinstance(value, int | float | str) and not re.search(r"#[{$@]|[\0-\b\v-\x1f]", str(value)):
        return json.dumps(value, ensure_ascii=False)
    return "nil" if value is None else placeholder("value")


def spread(value: Any, size: int) -> list[Any]:
    """Return the values that several names receive from one."""
    if is_unknown(value):
        return [placeholder("element")] * size
    return [*(value if type(value) is list else [value]), *[None] * size][:size]


def numbers(first: int, stop: int) -> list[int]:
    """Return a range of limited size."""
    limit(stop - first, MAX_WORDS)
    return [*range(first, stop)]


def formatted(template: str, *values: Any) -> str:
    """Apply `format`."""
    if re.search(r"%(?!(?:[1-9]\d?)?s|\d{0,2}d)", template):
        raise ValueError(template)
    return str(certain(template) % tuple(v if type(v) is int else printed(v) for v in values))


def _named_format(template: str, values: dict[Any, Any], place: Place) -> str:
    """Apply `%` with a hash."""
    parts = re.split(r"%(%|\{\w+\})", template)
    if any("%" in text for text in parts[::2]):
        raise ValueError(template)
    parts[1::2] = (
        name if name == "%" else printed(_fetch(values, RubySymbol(name[1:-1])))
        for name in parts[1::2]
    )
    return Argument(spliced(parts, place), origin(template, place))


def hashed(pairs: Sequence[Sequence[Any]], place: Place) -> Any:
    """Return a hash. It is unknown if a key is, or if two keys differ only in their type."""
    with suppress(*FAILURES):
        found = {pair[0]: pair[1] for pair in pairs}
        if len(found) == len({identity(key) for key, _ in pairs}):
            return found
    return placeholder(f"line_{place.line}")


def combined(sign: str, left: Any, right: Any, place: Place) -> Any:
    """Apply a binary operator that has no effect."""
    with suppress(*FAILURES):
        if sign in ("=~", "!~"):
            return bool(right.search(certain(left))) == (sign == "=~")
        if sign.startswith(".."):
            return Range(left, right, inclusive=sign == "..")
        if sign in ("==", "!="):
            return (identity(left) == identity(right)) == (sign == "==")
        if sign == "+" and isinstance(left, str) and isinstance(right, str):
            return spliced((left, right), place)
        if sign == "%" and isinstance(left, str) and isinstance(right, dict):
            return _named_format(left, right, place)
        if sign == "%" and isinstance(left, str):
            return formatted(left, *(right if type(right) is list else [right]))
        return operate(sign, left, right)
    return placeholder(f"line_{place.line}")


def items(subject: Any, name: str, arguments: Sequence[Any]) -> list[Any]:
    """Return what an iterating method yields."""
    if name in ("upto", "downto", "times"):
        first, last = (0, subject - 1) if name == "times" else (subject, *arguments)
        return numbers(last, first + 1)[::-1] if name == "downto" else numbers(first, last + 1)
    if name in ("each_key", "each_value"):
        return [*(subject.keys() if name == "each_key" else subject.values())]
    found = [*map(list, subject.items())] if isinstance(subject, dict) else list.copy(subject)
    numbered = enumerate(found, *arguments)
    return [[item, index] for index, item in numbered] if name.endswith("with_index") else found


def _includes(subject: Any, item: Any) -> bool:
    if isinstance(subject, str):
        return certain(item) in subject
    return identity(item) in [*map(identity, subject)]


def _fetch(subject: Any, key: Any, *default: Any) -> Any:
    if isinstance(subject, dict):
        return subject[key] if _includes(subject, key) else default[0]
    if not isinstance(subject, str | list):
        raise TypeError(subject)
    if isinstance(key, Range):
        first, last = key.ends
        if not -len(subject) <= first <= len(subject):
            return None
        if last < 0:
            last += len(subject)
        if key.inclusive:
            last += 1
        return subject[first : max(last, 0)]
    return subject[key] if -len(subject) <= key < len(subject) else default[0]


def _ends(subject: Any) -> list[Any]:
    return items(getattr(subject, "ends", subject), "each", ())


def _part(subject: Any, name: str, count: int) -> list[Any]:
    if count < 0:
        raise ValueError(count)
    found = items(subject, "each", ())
    return {"take": found[:count], "drop": found[count:], "last": found[::-1][:count][::-1]}[name]


def _fits(value: Any, case: Any) -> bool:
    if isinstance(case, re.Pattern):
        return bool(case.search(value))
    return _includes(case if isinstance(case, Range) else [case], value)


def _join(subject: Any, glue: str = "") -> str:
    texts = [_join(x, glue) if type(x) is list else printed(x) for x in list.copy(subject)]
    limit(sum(len(text) + len(glue) for text in texts))
    return glue.join(texts)


def _split(text: str, glue: str = " ") -> list[str]:
    words = text.split(None if certain(glue) == " " else glue)
    while words and not words[-1]:
        words.pop()
    return words


def _sub(text: str, old: str, new: str) -> str:
    if "\\" in new:
        raise ValueError(new)
    return text.replace(certain(old), new, 1)


METHODS: dict[str, Callable[..., Any]] = {
    **dict.fromkeys(("length", "size", "count"), len),
    **dict.fromkeys(("include?", "key?", "has_key?"), _includes),
    "freeze": lambda value: value,
    "to_a": lambda value: value if type(value) is list else items(value, "each", ()),
    "to_h": lambda pairs: dict(map(list.copy, items(pairs, "each", ()))),
    "to_s": printed,
    "to_sym": RubySymbol,
    "inspect": _inspected,
    "to_json": lambda value: json.dumps(value, ensure_ascii=False, separators=(",", ":")),
    "eql?": lambda a, b: identity(a) == identity(b),
    "when": lambda cases, value: any(_fits(certain(value), case) for case in cases),
    "[]": lambda subject, key: _fetch(subject, key, None),
    "fetch": _fetch,
    "to_i": lambda value: int(value or 0),
    "nil?": lambda value: value is None,
    "empty?": lambda value: not len(value),
    "first": lambda subject, *count: _part(subject, "take", *count) if count else _ends(subject)[0],
    "last": lambda subject, *count: _part(subject, "last", *count) if count else _ends(subject)[-1],
    "take": lambda subject, count: _part(subject, "take", count),
    "drop": lambda subject, count: _part(subject, "drop", count),
    "keys": lambda subject: [*certain([*subject.keys()])],
    "values": lambda subject: [*subject.values()],
    "merge": lambda subject, more: subject | more,
    "join": _join,
    "split": _split,
    "sub": _sub,
    "strip": str.strip,
    "downcase": lambda text: (RubySymbol if isinstance(text, RubySymbol) else str)(text.lower()),
    "upcase": lambda text: (RubySymbol if isinstance(text, RubySymbol) else str)(text.upper()),
    "match?": lambda a, b: bool(a.search(certain(b)) if isinstance(a, re.Pattern) else b.search(a)),
    "end_with?": lambda text, end: text.endswith(certain(end)),
    "start_with?": lambda text, start: text.startswith(certain(start)),
}  # fmt: skip
