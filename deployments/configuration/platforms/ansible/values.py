"""Ansible's values as plain Python data. An unknown value is a placeholder of the shell layer."""

import re
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from functools import lru_cache
from typing import Any, Self

import yaml
from attrs import define, frozen

from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.shell.text import (
    UNKNOWN,
    Argument,
    UndecidableError,
    is_known,
    limit,
    placeholder,
)

#: The most tasks and expressions that are evaluated in one playbook.
MAX_STEPS = 1_000_000
#: Operands of the wrong type and unsupported operations surface as these.
FAILURES = (
    *(UndecidableError, TypeError, ValueError, LookupError, AttributeError),
    *(ArithmeticError, re.error),
)
_typed_scalar = lru_cache(maxsize=1024)(yaml.safe_load)
_TYPED = re.compile(r"(?i)true|false|yes|no|on|off|[-+]?[\d.]{1,18}")


@frozen
class Undefined:
    """The value of a variable or key that the files do not define."""

    name: str


@frozen
class Lookup:
    """A mapping whose values are computed on demand, and whose keys cannot be listed."""

    function: Callable[[str], Any]

    def __getitem__(self, key: Any) -> Any:
        return self.function(str(key))


class RegisteredResult(str):
    """The registered result of a task: an unknown value, of which these fields are known."""

    fields: dict[str, Any]

    def __new__(cls, name: str, fields: dict[str, Any]) -> Self:
        result = super().__new__(cls, placeholder(re.sub(r"\W", "_", name)))
        result.fields = fields
        return result


@define
class Budget:
    """Counts evaluation steps."""

    steps: int = 0

    def spend(self, steps: int = 1) -> None:
        """Raise LimitError if the budget is exhausted."""
        self.steps += steps
        limit(self.steps, MAX_STEPS)


def native(tree: Tree) -> Any:
    """Convert YAML to typed values. Each string keeps the locations of its lines."""
    if tree.tag:
        return placeholder("encrypted_or_unsafe_value")
    if isinstance(tree.data, dict):
        return {key: native(value) for key, value in tree.data.items()}
    if isinstance(tree.data, tuple):
        return [*map(native, tree.data)]
    if tree.plain and _TYPED.fullmatch(tree.text):
        with suppress(ValueError):
            return _typed_scalar(tree.text)
    return Argument(tree.text, tree.source("").places) if tree else None


def is_opaque(value: Any) -> bool:
    """Whether nothing is known about a value, not even its type."""
    return isinstance(value, Undefined) or (
        isinstance(value, str) and bool(UNKNOWN.fullmatch(value))
    )


def _parts(value: Any) -> Iterator[Any]:
    yield value
    if isinstance(value, dict | list | tuple):
        elements = value.items() if isinstance(value, dict) else value
        for element in elements:
            yield from _parts(element)


def bounded(value: Any) -> Any:
    """Return a value. Raises LimitError if it is too large."""
    limit(_size([value]))
    return value


def _size(parts: Iterable[Any]) -> int:
    size = 0
    for part in parts:
        if isinstance(part, str):
            size += len(part) + 1
        elif isinstance(part, dict):
            limit(size := size + 10 + 10 * len(part) + _size(part) + _size(part.values()))
        else:
            limit(size := size + 10 + (_size(part) if isinstance(part, list | tuple) else 0))
    return size


def certain(value: Any) -> Any:
    """Return a value. Raises UndecidableError if any part of it is unknown."""
    for part in _parts(value):
        plain = isinstance(part, dict | list | tuple | int | float | None)
        if not (is_known(part) if isinstance(part, str) else plain):
            raise UndecidableError
    return value


def elements(value: Any) -> list[Any]:
    """Return what a loop visits. Raises UndecidableError if the number of elements is unknown."""
    return list(value if isinstance(value, dict | list | tuple) else certain(value))


def as_list(value: Any) -> list[Any]:
    """Read a keyword that takes one value or a list."""
    return value if isinstance(value, list) else [] if value is None else [value]


def truth(value: Any) -> bool | None:
    """Return whether a value is true, or None if that is unknown."""
    return None if is_opaque(value) else bool(value)


def to_text(value: Any) -> str:
    """Return a value as a template prints it."""
    if isinstance(value, Undefined):
        return placeholder(value.name)
    if isinstance(value, list):
        return f"[{', '.join(map(_quoted, value))}]"
    return value if isinstance(value, str) else "" if value is None else str(certain(value))


def _quoted(value: Any) -> str:
    return f"'{value}'" if isinstance(value, str) and not is_known(value) else repr(certain(value))


def member(value: Any, key: Any) -> Any:
    """Return `value[key]` or `value.key`. Attributes of Python objects are never looked up."""
    if isinstance(value, RegisteredResult):
        return value.fields.get(key, str(value))
    if is_opaque(value):
        return value
    certain((key, value) if isinstance(value, str) else key)
    try:
        return value[str(key) if isinstance(value, dict) and key not in value else key]
    except LookupError, TypeError:
        return Undefined(str(key))
