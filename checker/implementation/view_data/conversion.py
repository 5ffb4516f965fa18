"""Converts the ordinary data in views and results to the checker's immutable values."""

import re
from collections import deque
from collections.abc import Mapping, MutableSequence, Set
from contextlib import suppress
from enum import Enum
from typing import Any, is_typeddict

from splitbrain.errors import ModelError
from splitbrain.implementation.view_data.shapes import (
    AS_GIVEN,
    UNDECLARED,
    AnnotationShape,
    field_types,
)
from splitbrain.implementation.view_data.view_values import (
    BytesText,
    Entries,
    Items,
    Members,
    NamedId,
    Number,
    NumberText,
    PairEntries,
    Pairs,
)
from splitbrain.spec.values import Id, inspect, is_record, same_items, value_type

#: The deepest nesting of a value. The engine compares and prints values recursively.
MAX_DEPTH = 100
UNCHANGED_TYPES = frozenset({int, bool, type(None)})
_SEQUENCE_TYPES = (list, deque)


class Converter:
    """Converts the data of one cluster. Its methods raise ModelError for unsuitable data."""

    def __init__(
        self, ids: Mapping[str, Id], *, is_in_record: bool = False, converts_records: bool = True
    ) -> None:
        self._converts_records = converts_records
        self.ids = {name: NamedId(*id) for name, id in ids.items()}
        self._for_records = self if is_in_record else Converter(ids, is_in_record=True)

    def convert(self, data: Any, shape: AnnotationShape, has_ids: bool, depth: int) -> Any:
        """Convert data to an immutable value of this shape.

        Args:
            has_ids: See `FieldType`.
            depth: The number of containers around the data.
        """
        if depth > MAX_DEPTH:
            raise ModelError(f"a value is nested more than {MAX_DEPTH} levels deep: flatten it")
        cls: Any = type(data)
        if shape.kind is Enum and data is not None and not isinstance(data, shape.cls):
            return member_of(shape.cls, data)
        if cls in UNCHANGED_TYPES:
            return data
        if cls is str:
            return self.ids.get(data, data) if has_ids else data
        if cls is tuple or isinstance(data, _SEQUENCE_TYPES):
            if shape.kind is Mapping and all(map(_is_pair, data)):
                return self._mapping(data, shape, has_ids, depth)
            return self.sequence(self._items(data, shape, has_ids, depth), shape)
        if isinstance(data, set | frozenset):
            return self._set(self._items(data, shape, has_ids, depth))
        if isinstance(data, Mapping):
            return self._mapping(data.items(), shape, has_ids, depth)
        if isinstance(data, bytes | bytearray):
            text = repr(bytes(data))
            return BytesText(text) if shape.kind in (bytes, Any) else text
        if isinstance(data, float):
            return Number(data) if shape.kind in (float, Any) else NumberText(repr(data))
        if isinstance(data, Id):
            return self.ids.get(str(data), data)
        return self._other(data, depth)

    def sequence(self, items: list[Any], shape: AnnotationShape) -> Any:
        """The collection of converted items. JSON has only arrays, so the shape chooses it."""
        if shape.kind is Set:
            return self._set(items)
        if hasattr(shape.cls, "_fields"):
            _require_members(shape.cls, dict(zip(shape.cls._fields, items, strict=False)))
        return Items(items) if shape.kind in (MutableSequence, Any) else tuple(items)

    def _items(self, data: Any, shape: AnnotationShape, has_ids: bool, depth: int) -> list[Any]:
        return [
            self.convert(item, shape.item(index), has_ids, depth + 1)
            for index, item in enumerate(data)
        ]

    def _set(self, items: list[Any]) -> frozenset[Any]:
        has_nodes = any(isinstance(item, str | Id) and str(item) in self.ids for item in items)
        return Members(items) if has_nodes else frozenset(items)

    def _mapping(self, data: Any, shape: AnnotationShape, has_ids: bool, depth: int) -> Any:
        if is_typeddict(shape.cls):
            _require_members(shape.cls, dict(data))
        # In a record, a mapping has never been turned into pairs, also not in stored traces.
        is_in_record = self is self._for_records
        if shape.kind not in (Mapping, Any) and not is_in_record:
            return Pairs(self._items(data, shape, has_ids, depth))
        if shape.item(1).kind is object:
            shape = AnnotationShape(Mapping, items=(shape.item(0), AS_GIVEN))
        pairs: list[Any] = []
        for key, value in data:
            # JSON has only text as keys.
            if shape.item(0).kind is int and re.fullmatch(r"-?[0-9]+", str(key)):
                key = int(key)
            pairs.append(self._items((key, value), shape, has_ids, depth + 1))
        return Entries(pairs) if is_in_record else PairEntries(pairs)

    def _other(self, data: Any, depth: int) -> Any:
        """A record follows its own annotations. Anything else must be a value already."""
        cls: Any = type(data)
        _, parts_of, build = value_type(cls)
        if parts_of and self._converts_records and (is_record(cls) or hasattr(cls, "_fields")):
            old = list(parts_of(data))
            new = [
                self._for_records.convert(part, field.shape, field.has_ids, depth + 1)
                for part, field in zip(old, field_types(cls).values(), strict=True)
            ]
            if not same_items(old, new):
                data = build(new)
        elif parts_of:
            # Its depth counts too.
            self._items(parts_of(data), UNDECLARED, has_ids=False, depth=depth)
        inspect(data)
        return data


def _is_pair(item: object) -> bool:
    return isinstance(item, list | tuple) and len(item) == 2


def _require_members(cls: type, parts: Mapping[str, Any]) -> None:
    """Plain data is not converted to a named tuple or a `TypedDict`, so neither are its parts."""
    for name, field in field_types(cls).items():
        part = parts.get(name)
        if field.shape.kind is not Enum or isinstance(part, field.shape.cls | None):
            continue
        if part not in [*field.shape.cls]:
            raise ModelError(
                f"{cls.__name__}.{name} is {part!r}, which equals no member of"
                f" {field.shape.cls.__name__}: report a member, or change the annotation"
            )


def member_of(enum: type[Enum], data: Any) -> Any:
    """The member with this value, or else with this name in any case."""
    if isinstance(data, Enum):
        # A property may name either enum, so the two members must be interchangeable.
        for member in enum.__members__.values():
            if member == data:
                return member
        raise ModelError(
            f"{data!r} is no member of {enum.__name__}: report its name, or annotate the field"
            f" with {type(data).__name__}"
        )
    with suppress(ValueError):
        return enum(data)
    for name, member in enum.__members__.items():
        if name.casefold() == str(data).casefold():
            return member
    raise ModelError(f"{data!r} is no member of {enum.__name__}: add one, or change the annotation")
