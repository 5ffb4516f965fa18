"""Writes the code that tells other views from some given ones, as far as a property can see."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from enum import Enum
from inspect import unwrap
from operator import attrgetter
from typing import Any

from splitbrain.checks.read_names import names_read
from splitbrain.spec.properties import Property


def differs_from(prop: Property, given: Sequence[Any], all_views: Sequence[Any]) -> str:
    """A condition on `each`, such as `each.decision is not None`; "" if a value has no literal."""
    fields = _fields_read(prop, given, all_views)
    scope = getattr(unwrap(prop.function), "__globals__", {})
    rows = [[_literal(getattr(view, name, ...), scope) for name in fields] for view in given]
    if not fields or not all(map(all, rows)):
        return ""
    left = _tuple([_access(name, all_views) for name in fields])
    values = [*dict.fromkeys(map(_tuple, rows))]
    if len(values) > 1:
        return f"{left} not in [{', '.join(values)}]"
    if values[0] in ("None", "False", "True"):
        return f"{left} is not {values[0]}"
    return f"{left} != {values[0]}"


def are_alike(prop: Property, views: Sequence[Any]) -> bool:
    """Whether the views agree in each field that the property reads, apart from their ids."""
    fields = _fields_read(prop, views, views)
    rows = [[getattr(view, name, ...) for name in fields] for view in views]
    return all(row == rows[0] for row in rows)


def _fields_read(prop: Property, given: Sequence[Any], all_views: Sequence[Any]) -> list[str]:
    names = names_read(prop, {*map(type, all_views)}) - {"id"}
    return [name for name in sorted(names) if any(_has_field(view, name) for view in given)]


def _has_field(view: Any, name: str) -> bool:
    return hasattr(view, name) and not callable(getattr(view, name))


def _access(name: str, all_views: Sequence[Any]) -> str:
    if all(hasattr(view, name) for view in all_views):
        return f"each.{name}"
    # The views of another role lack this field.
    return f'getattr(each, "{name}", ...)'


def _literal(value: Any, scope: Mapping[str, Any]) -> str:
    if value is ...:
        return "..."
    if isinstance(value, Enum):
        return _member(value, scope)
    if value is None or type(value) in (bool, int, str):
        return repr(value)
    if type(value) in (tuple, frozenset) and not value:
        return repr(value)
    return ""


def _member(value: Enum, scope: Mapping[str, Any]) -> str:
    """Its dotted name, if the property's file has that name. A union of flags has none."""
    name = f"{type(value).__qualname__}.{value.name}"
    outermost, _, rest = name.partition(".")
    with suppress(KeyError, AttributeError):
        if attrgetter(rest)(scope[outermost]) is value:
            return name
    return ""


def _tuple(items: Sequence[str]) -> str:
    return items[0] if len(items) == 1 else f"({', '.join(items)})"
