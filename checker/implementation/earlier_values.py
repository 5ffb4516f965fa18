"""Copies the arguments of a property, with some mappings and bytes in their earlier form."""

from collections.abc import Callable, Collection, Iterator
from typing import Any

import attrs

from splitbrain.implementation.caches import BoundedCache
from splitbrain.implementation.view_values import BytesText, NamedId, PairEntries, Pairs
from splitbrain.spec.values import Id, value_type

#: Stands for the values that are in no field of a view.
HISTORY = "a history"


class KeyIsNoPairError(TypeError):
    """A function has taken a key for a pair."""


class _WholeText(str):
    """A key that refuses `name, count = key` and `key[1]`, which text such as "n1" allows."""

    __slots__ = ()

    def __iter__(self) -> Iterator[str]:
        if len(self) == 2:
            raise KeyIsNoPairError
        return super().__iter__()

    def __getitem__(self, index: Any) -> str:
        if index == 1:
            raise KeyIsNoPairError
        return super().__getitem__(index)


class _WholeId(NamedId):
    """An id is a tuple, whose second item is its number."""

    __slots__ = ()

    def __getitem__(self, index: Any) -> Any:
        if index == 1:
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


def _replaced(value: Any, replace: Callable[[Any], Any]) -> Any:
    """Apply a function to each part of a value, and then to the value. It may return its argument."""
    _, parts_of, build = value_type(type(value))
    if parts_of and isinstance(value, tuple | frozenset | PairEntries):
        old_parts = list(parts_of(value))
        new_parts = [_replaced(part, replace) for part in old_parts]
        if any(new is not old for old, new in zip(old_parts, new_parts, strict=True)):
            value = build(new_parts)
    return replace(value)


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
            if self._convert(value, _untyped) is not value:
                has_mapping = self._convert(value, _with_whole_keys) is not value
                fields[field] = has_mapping or fields.get(field, False)
            return value

        _with_fields(arguments, note, {})
        return fields

    def copy(
        self, arguments: tuple[Any, ...], untyped: Collection[str], *, has_whole_keys: bool = False
    ) -> tuple[Any, ...]:
        """The arguments with some fields in their earlier form.

        Args:
            has_whole_keys: Whether the keys of the other mappings raise if they are taken for pairs.
        """

        def convert(field: str, value: Any) -> Any:
            if field in untyped:
                return self._convert(value, _untyped)
            return self._convert(value, _with_whole_keys) if has_whole_keys else value

        copied: tuple[Any, ...] = _with_fields(arguments, convert, {})
        return copied

    def _convert(self, value: Any, replace: Callable[[Any], Any]) -> Any:
        key = (id(value), replace)
        entry = self._converted.get(key)
        if entry is None:
            entry = self._converted.store(key, (value, _replaced(value, replace)))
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
