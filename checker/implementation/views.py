"""Converts the ordinary data in views and results to the checker's immutable values, and back."""

import marshal
import re
from collections import deque
from collections.abc import Mapping
from enum import Enum
from functools import cache
from typing import Any, NamedTuple, get_type_hints

import attrs

from splitbrain.errors import ModelError
from splitbrain.implementation.caches import BoundedCache
from splitbrain.spec.values import Id, inspect, order_key, value_type

#: The deepest nesting of a value. The engine compares and prints values recursively.
MAX_DEPTH = 100
#: Later versions of `marshal` write references, so that equal data can give different bytes.
MARSHAL_VERSION = 2
#: Without the decorator, an annotation in a subclass of a view does not make a field.
NEW_FIELD_ADVICE = "to add a field, declare it in a subclass that has the decorator @attrs.frozen"

_UNCHANGED_TYPES = frozenset({int, bool, type(None)})
_SEQUENCE_TYPES = (list, deque)
_SET_TYPES = (set, frozenset)


class _FieldType(NamedTuple):
    """The facts about a field's annotation that decide its conversion."""

    #: Whether a sequence becomes a frozenset. JSON has no sets.
    is_set: bool = False
    #: Whether the name of a node becomes its `Id`.
    has_ids: bool = False
    #: "bool" or "int" if the field has that type, perhaps with None.
    scalar: str = ""


class ViewBuilder:
    """Builds views that share their unchanged parts.

    A step changes few fields of a view, and few entries of a log. Each field and each entry is
    converted once, and the engine then recognises it by identity instead of reading it again.
    """

    def __init__(self) -> None:
        self._parts = BoundedCache[Any]()

    def build(self, cls: type, fields: Mapping[str, Any], ids: Mapping[str, Id]) -> Any:
        """An instance of a view class. Raises ModelError or TypeError for unsuitable fields."""
        field_types = _field_types(cls)
        values = dict(fields)
        for name, data in fields.items():
            # The constructor reports a name that is not a field.
            if type(data) in _UNCHANGED_TYPES or name not in field_types:
                continue
            field_type = field_types[name]
            if field_type.scalar == "int" and isinstance(data, float) and data.is_integer():
                # Some JSON libraries write every number as a float.
                values[name] = int(data)
                continue
            if field_type.scalar:
                _check_scalar(name, data, field_type.scalar)
            known_ids = ids if field_type.has_ids else {}
            values[name] = self._part(data, known_ids, field_type.is_set, depth=0)
        try:
            view = cls(**values)
        except TypeError as error:
            if values.keys() - field_types.keys():
                raise TypeError(f"{error}: {NEW_FIELD_ADVICE}") from error
            raise
        _check_computed_fields(view, values)
        return view

    def _part(self, data: Any, ids: Mapping[str, Id], is_set: bool, depth: int) -> Any:
        """The value of a field (depth 0), or of one of its items (depth 1)."""
        if type(data) is str:
            return ids.get(data, data)
        try:
            serialised = marshal.dumps(data, MARSHAL_VERSION)
        except ValueError:
            # The data contains instances of classes.
            return self._new_part(data, ids, is_set, depth)
        key = (serialised, len(ids), is_set, depth)
        value = self._parts.get(key)
        if value is None:
            value = self._parts.store(
                key, self._new_part(data, ids, is_set, depth), len(serialised)
            )
        return value

    def _new_part(self, data: Any, ids: Mapping[str, Id], is_set: bool, depth: int) -> Any:
        if depth == 0 and type(data) is list:
            value = tuple([self._part(item, ids, False, 1) for item in data])
        else:
            value = _convert(data, ids, depth)
        if is_set and isinstance(value, tuple):
            return frozenset(value)
        return value


def _check_scalar(name: str, data: Any, declared: str) -> None:
    """Refuse data that properties would misread: "false" is true, and "10.5" is less than "9.5"."""
    if isinstance(data, float) or (declared == "bool" and data in ("false", "False")):
        raise TypeError(f"`{name}` of the view is {data!r}, but its type is {declared}")


def _check_computed_fields(view: Any, given: Mapping[str, Any]) -> None:
    """Raise ModelError if the view is mutable, or if a default or converter has made it so."""
    if value_type(view.__class__).parts is None:
        inspect(view)
    for field in view.__attrs_attrs__:
        value = getattr(view, field.name)
        if type(value) not in _UNCHANGED_TYPES and value is not given.get(field.alias):
            inspect(value)


@cache
def _field_types(cls: Any) -> dict[str, _FieldType]:
    try:
        hints = get_type_hints(cls)
    except (NameError, AttributeError, SyntaxError, TypeError):
        # An annotation may use names that exist only for type checkers. Its text must then do.
        hints = {}
    field_types = {}
    for field in attrs.fields(cls):
        text = str(hints.get(field.name, field.type)).removeprefix("<class '").removesuffix("'>")
        required = text.removesuffix(" | None")
        is_scalar = required in ("bool", "int") and field.converter is None
        field_types[field.alias] = _FieldType(
            is_set=text.startswith("frozenset"),
            has_ids=re.search(r"\bId\b", text) is not None,
            scalar=required if is_scalar else "",
        )
    return field_types


def make_value(data: Any) -> Any:
    """Ordinary data as a checker value. Raises ModelError if it is unsuitable."""
    return _convert(data, {}, 0)


def _convert(data: Any, ids: Mapping[str, Id], depth: int) -> Any:
    """depth: the number of containers around the data."""
    if depth > MAX_DEPTH:
        raise ModelError(f"a value is nested more than {MAX_DEPTH} levels deep: flatten it")
    cls: Any = type(data)
    if cls in _UNCHANGED_TYPES:
        return data
    if cls is str:
        return ids.get(data, data)
    if cls is tuple or isinstance(data, _SEQUENCE_TYPES):
        return tuple([_convert(item, ids, depth + 1) for item in data])
    if isinstance(data, _SET_TYPES):
        return frozenset([_convert(item, ids, depth + 1) for item in data])
    if isinstance(data, Mapping):
        return frozenset([_convert(pair, ids, depth + 1) for pair in data.items()])
    if isinstance(data, bytes | bytearray):
        return repr(bytes(data))
    if isinstance(data, float):
        return repr(data)
    # Anything else must be a value already, such as a named tuple. Its depth counts too.
    if parts_of := value_type(cls).parts:
        for part in parts_of(data):
            _convert(part, ids, depth + 1)
    inspect(data)
    return data


def view_fields(view: Any) -> dict[str, Any]:
    """The arguments from which a view's class would build it again."""
    return {field.alias: getattr(view, field.name) for field in view.__attrs_attrs__ if field.init}


def json_fields(view: Any) -> dict[str, Any]:
    """The fields of a view as a driver would report them."""
    return {name: value for name, value in json_value(view).items() if name not in ("id", "up")}


def json_value(value: Any) -> Any:
    """A checker value as JSON data."""
    if isinstance(value, Id | Enum):
        return str(value)
    if isinstance(value, tuple):
        return [json_value(item) for item in value]
    if isinstance(value, frozenset):
        return [json_value(item) for item in sorted(value, key=order_key)]
    if isinstance(value, Mapping):
        return [json_value(pair) for pair in value.items()]
    if attrs.has(type(value)):
        names = attrs.fields_dict(type(value))
        return {name: json_value(getattr(value, name)) for name in names}
    return value
