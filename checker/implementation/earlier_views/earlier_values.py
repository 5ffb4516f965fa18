"""Copies the arguments of a property, with some mappings and bytes in their earlier form."""

import opcode
import sys
from collections.abc import Callable, Collection, Iterator
from enum import Enum
from types import FrameType
from typing import Any

import attrs

from splitbrain.implementation.caches import BoundedCache
from splitbrain.implementation.view_values import (
    BytesText,
    Entries,
    NamedId,
    PairEntries,
    Pairs,
    is_numeral,
)
from splitbrain.spec.values import Id, value_type

#: Stands for the values that are in no field of a view.
HISTORY = "a history"


class KeyIsNoPairError(TypeError):
    """A function has taken a key for a pair."""


def _is_unpacking(frame: FrameType) -> bool:
    return frame.f_code.co_code[frame.f_lasti] == opcode.opmap["UNPACK_SEQUENCE"]


def _is_taken_for_pair(key: object, index: Any, frame: FrameType) -> bool:
    """`item[1]` in a loop reads a value. In `def rank(name)`, `name[1]` reads the digit of "n1"."""
    parameters = frame.f_code.co_varnames[: frame.f_code.co_argcount]
    return index == 1 and all(frame.f_locals.get(name) is not key for name in parameters)


class _WholeText(str):
    """A key that refuses `name, count = key` and `key[1]`, which text such as "n1" allows."""

    __slots__ = ()

    def __iter__(self) -> Iterator[str]:
        if _is_unpacking(sys._getframe(1)):
            raise KeyIsNoPairError
        return super().__iter__()

    def __getitem__(self, index: Any) -> str:
        if _is_taken_for_pair(self, index, sys._getframe(1)):
            raise KeyIsNoPairError
        return super().__getitem__(index)


class _WholeId(NamedId):
    """An id is a tuple, whose second item is its number."""

    __slots__ = ()

    def __getitem__(self, index: Any) -> Any:
        if _is_taken_for_pair(self, index, sys._getframe(1)):
            raise KeyIsNoPairError
        return super().__getitem__(index)


class _WholeKeyEntries(PairEntries):  # type: ignore[misc]
    """A mapping that yields such keys if it is iterated directly."""

    _is_frozen_dict = True

    def __iter__(self) -> Iterator[Any]:
        for key in self.keys():
            if isinstance(key, Id):
                yield _WholeId(*key)
            elif type(key) is str:
                yield _WholeText(key)
            else:
                yield key


class KeyMatches:
    """Counts how often a function's own value has equalled a probing key."""

    count = 0


class _ProbingKey:
    """The key 1 as "1", or the reverse. A function that finds it expects that other type.

    Even a lookup in `dict(mapping)` is seen, because it compares the keys that have its hash.
    """

    __slots__ = ()

    def __eq__(self, other: object) -> bool:
        is_equal = super().__eq__(other) is True
        if is_equal and type(other) in (int, str):
            KeyMatches.count += 1
        return is_equal

    def __ne__(self, other: object) -> bool:
        return not self == other


class _ProbingText(_ProbingKey, str):
    __slots__ = ()
    __hash__ = str.__hash__


class _ProbingNumber(_ProbingKey, int):
    __slots__ = ()
    __hash__ = int.__hash__


def _with_other_keys(value: Any, text: type[str] = str, number: type[int] = int) -> Any:
    if not (isinstance(value, Entries) and value.is_numbered):
        return value

    def other(key: Any) -> Any:
        if not is_numeral(key):
            return key
        return text(key) if isinstance(key, int) else number(key)

    return type(value)((other(key), item) for key, item in value.items())


def _with_probing_keys(value: Any) -> Any:
    return _with_other_keys(value, _ProbingText, _ProbingNumber)


def _replaced(value: Any, replace: Callable[[Any], Any], *, enters_records: bool) -> Any:
    """Apply a function to each part of a value, and then to the value. It may return its argument."""
    _, parts_of, build = value_type(value.__class__)
    if parts_of and (enters_records or isinstance(value, tuple | frozenset | PairEntries)):
        old_parts = list(parts_of(value))
        new_parts = [_replaced(part, replace, enters_records=enters_records) for part in old_parts]
        if any(new is not old for old, new in zip(old_parts, new_parts, strict=True)):
            value = build(new_parts)
    return replace(value)


def _may_be_retyped(value: Any) -> bool:
    """Whether an annotation may have changed the data: text to an integer key or an enum, or a list
    to a set. Only a new conversion of the data then gives the earlier form."""
    if isinstance(value, PairEntries):
        has_number = any(type(key) is int for key, _ in value.items())
        return has_number or any(map(_may_be_retyped, value.items()))
    if isinstance(value, tuple):
        return any(map(_may_be_retyped, value))
    return isinstance(value, Enum | frozenset)


def _untyped(value: Any) -> Any:
    if isinstance(value, PairEntries):
        return Pairs(value.items())
    return str(value) if isinstance(value, BytesText) else value


def _with_whole_keys(value: Any) -> Any:
    return _WholeKeyEntries(value.items()) if isinstance(value, PairEntries) else value


class ArgumentCopier:
    """Makes the copies. Most values recur in many views, so each is converted once."""

    def __init__(self) -> None:
        #: By the `id()` of a value and a conversion: the value, to keep its id in use, and the result.
        self._converted = BoundedCache[tuple[Any, Any]]()

    def changed_fields(self, arguments: tuple[Any, ...]) -> dict[str, bool]:
        """The fields that had another form, each with whether it has a mapping, or else only bytes."""
        fields: dict[str, bool] = {}

        def note(field: str, value: Any) -> Any:
            if self._convert(field, value, _untyped) is not value:
                has_mapping = self._convert(field, value, _with_whole_keys) is not value
                fields[field] = has_mapping or fields.get(field, False)
            return value

        _with_fields(arguments, note, {})
        return fields

    def is_exact(self, arguments: tuple[Any, ...], untyped: Collection[str]) -> bool:
        """Whether `copy` gives these fields the very form that a release gave them."""
        inexact = []

        def note(field: str, value: Any) -> Any:
            if field in untyped and field != HISTORY and _may_be_retyped(value):
                inexact.append(field)
            return value

        _with_fields(arguments, note, {})
        return not inexact

    def copy(
        self, arguments: tuple[Any, ...], untyped: Collection[str], *, has_whole_keys: bool = False
    ) -> tuple[Any, ...]:
        """The arguments with some fields in their earlier form.

        Args:
            has_whole_keys: Whether the keys of the other mappings raise if they are taken for pairs.
        """

        def convert(field: str, value: Any) -> Any:
            if field in untyped:
                return self._convert(field, value, _untyped)
            return self._convert(field, value, _with_whole_keys) if has_whole_keys else value

        copied: tuple[Any, ...] = _with_fields(arguments, convert, {})
        return copied

    def numbered_fields(self, arguments: tuple[Any, ...]) -> list[str]:
        """The fields that have a mapping with a key such as 1 or "1"."""
        fields: dict[str, None] = {}

        def note(field: str, value: Any) -> Any:
            if self._convert(field, value, _with_probing_keys) is not value:
                fields[field] = None
            return value

        _with_fields(arguments, note, {})
        return list(fields)

    def with_other_keys(
        self, arguments: tuple[Any, ...], fields: Collection[str], probed: str = ""
    ) -> tuple[Any, ...]:
        """The arguments with "1" for the key 1 in some fields, and the reverse.

        Args:
            probed: A further such field, whose keys count in `KeyMatches`.
        """

        def convert(field: str, value: Any) -> Any:
            if field == probed:
                return self._convert(field, value, _with_probing_keys)
            return self._convert(field, value, _with_other_keys) if field in fields else value

        copied: tuple[Any, ...] = _with_fields(arguments, convert, {})
        return copied

    def _convert(self, field: str, value: Any, replace: Callable[[Any], Any]) -> Any:
        # A history may put a field into any container. The records in a view had no other form,
        # apart from their keys.
        enters_records = field == HISTORY or replace in (_with_other_keys, _with_probing_keys)
        key = (id(value), replace, enters_records)
        entry = self._converted.get(key)
        if entry is None:
            result = _replaced(value, replace, enters_records=enters_records)
            entry = self._converted.store(key, (value, result))
        return entry[1]


def _with_fields(argument: Any, convert: Callable[[str, Any], Any], copies: dict[int, Any]) -> Any:
    """Convert each field of the views in an argument.

    Args:
        copies: By the `id()` of a view, because a step property may test `old is new`.
    """
    if type(argument) is tuple:
        return tuple([_with_fields(item, convert, copies) for item in argument])
    if not attrs.has(type(argument)):
        return convert(HISTORY, argument)
    if id(argument) not in copies:
        copies[id(argument)] = _copied_view(argument, convert)
    return copies[id(argument)]


def _copied_view(view: Any, convert: Callable[[str, Any], Any]) -> Any:
    """This bypasses `__getattribute__`, through which the engine tests the `fields=` of a property."""
    cls = type(view)
    old_values = {}
    for name in attrs.fields_dict(cls):
        try:
            old_values[name] = object.__getattribute__(view, name)
        except AttributeError:
            # In that test, a view lacks the undeclared fields.
            continue
    values = {name: convert(f"{cls.__name__}.{name}", old) for name, old in old_values.items()}
    if all(values[name] is old for name, old in old_values.items()):
        return view
    if attrs.inspect(cls).hashability is attrs.ClassProps.Hashability.HASHABLE_CACHED:
        values["_attrs_cached_hash"] = None
    copy = object.__new__(cls)
    for name, value in values.items():
        object.__setattr__(copy, name, value)
    return copy
