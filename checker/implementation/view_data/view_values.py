"""Immutable values that a property can compare with the data from which they were converted.

Without these, a comparison such as `view.log == []` or `view.leader == other.id` would be silently
false. Traces store and print each of them as the plain value of its base class, or as `stored_form`.
"""

import operator
from ast import literal_eval
from collections.abc import Mapping
from typing import Any

from splitbrain.spec.frozen_dict import FrozenDict
from splitbrain.spec.values import Id


class _Equality:
    """The built-in classes have their own `__ne__`, which ignores the `__eq__` of a subclass."""

    __slots__ = ()

    def __ne__(self, other: object) -> bool:
        return not self == other


class NamedId(_Equality, Id):
    """An id that equals its name, which is all that the code under test knows."""

    __slots__ = ()
    __hash__ = tuple.__hash__

    def __eq__(self, other: object) -> bool:
        if isinstance(other, str):
            return str(self) == other
        return tuple.__eq__(self, other)


class Items(_Equality, tuple[Any, ...]):
    """A declared list."""

    __slots__ = ()
    __hash__ = tuple.__hash__

    def __eq__(self, other: object) -> bool:
        return tuple.__eq__(self, tuple(other) if isinstance(other, list) else other)

    def __getitem__(self, index: Any) -> Any:
        item = tuple.__getitem__(self, index)
        return Items(item) if isinstance(index, slice) else item


class Members(frozenset[Any]):
    """A set of nodes, which finds each by its id and by its name."""

    __slots__ = ()

    def __contains__(self, item: object) -> bool:
        # An id and its name have different hashes.
        return item in tuple(self)

    def __repr__(self) -> str:
        return repr(frozenset(self))


class Pairs(_Equality, Members):
    """A mapping in a field that is not declared as one. It contains its pairs and its keys."""

    __slots__ = ()
    __hash__ = frozenset.__hash__

    def __eq__(self, other: object) -> bool:
        if isinstance(other, Mapping):
            return dict(self) == other
        return frozenset.__eq__(self, other)

    def __contains__(self, item: object) -> bool:
        return any(item == pair or item == pair[0] for pair in self)


class Entries(FrozenDict[Any, Any]):  # type: ignore[misc]
    """A declared mapping, which finds a node by its id and by its name."""

    _is_frozen_dict = True

    def __getitem__(self, wanted: Any) -> Any:
        if super().__contains__(wanted):
            return super().__getitem__(wanted)
        for key, value in self._pairs:
            if key == wanted:
                return value
        self._refuse_other_type(wanted)
        raise KeyError(wanted)

    def get(self, key: Any, default: Any = None) -> Any:
        try:
            return self[key]
        except KeyError:
            return default

    def __contains__(self, item: object) -> bool:
        if item in tuple(self.keys()):
            return True
        if item in self._pairs:
            raise TypeError(f"{item!r} is a pair of a mapping, and `in` tests keys: write .items()")
        self._refuse_other_type(item)
        return False

    def _refuse_other_type(self, missing: object) -> None:
        for key, _ in self._pairs:
            if {type(key), type(missing)} == {int, str} and str(key) == str(missing):
                raise TypeError(
                    f"this mapping has the key {key!r}, and not {missing!r}: use its type"
                )

    def __repr__(self) -> str:
        return repr(dict(self._pairs))


class PairEntries(Entries):  # type: ignore[misc]
    """Such a mapping outside a record, which traces store as a set of pairs."""

    _is_frozen_dict = True

    @property
    def stored_form(self) -> frozenset[Any]:
        return frozenset(self._pairs)


class Number(_Equality, float):
    """A declared float. Other floats are no values, because a NaN does not equal itself."""

    __slots__ = ()

    def __eq__(self, other: object) -> bool:
        if isinstance(other, Number | str) and repr(self) == str(other):
            return True
        return float.__eq__(self, other)

    def __hash__(self) -> int:
        return 0 if repr(self) == "nan" else float.__hash__(self)

    @property
    def stored_form(self) -> str:
        return repr(self)


class NumberText(_Equality, str):
    """A float in a field that is not declared as one. It is text, but has the order of its value."""

    __slots__ = ()
    __hash__ = str.__hash__

    def _operands(self, other: Any) -> tuple[Any, Any]:
        if isinstance(other, NumberText | int | float):
            return float(self), float(other)
        return str(self), other

    def __eq__(self, other: object) -> bool:
        return other == (float(self) if isinstance(other, int | float) else str(self))

    def __bool__(self) -> bool:
        return bool(float(self))

    def __lt__(self, other: Any) -> bool:
        return bool(operator.lt(*self._operands(other)))

    def __le__(self, other: Any) -> bool:
        return bool(operator.le(*self._operands(other)))

    def __gt__(self, other: Any) -> bool:
        return bool(operator.gt(*self._operands(other)))

    def __ge__(self, other: Any) -> bool:
        return bool(operator.ge(*self._operands(other)))


class BytesText(_Equality, str):
    """Declared bytes, as the text of their literal."""

    __slots__ = ()
    __hash__ = str.__hash__

    def __bytes__(self) -> bytes:
        data: bytes = literal_eval(str(self))
        return data

    def __eq__(self, other: object) -> bool:
        if isinstance(other, bytes):
            return str(self) == repr(other)
        return str.__eq__(self, other)

    def __len__(self) -> int:
        return len(bytes(self))

    def __bool__(self) -> bool:
        return bool(bytes(self))

    def __iter__(self) -> Any:
        return iter(bytes(self))

    def __getitem__(self, index: Any) -> Any:
        if isinstance(index, slice):
            raise TypeError("the bytes of a view cannot be sliced: slice bytes(field) instead")
        return bytes(self)[index]
