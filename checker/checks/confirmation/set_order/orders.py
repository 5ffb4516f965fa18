"""Sets that iterate in a chosen order."""

import sys
from collections.abc import Iterator
from typing import Any
from zlib import crc32

from splitbrain.errors import ModelError
from splitbrain.spec.values import SET_ORDER, Reordered, order_key

#: A salt that shuffles the members (0 keeps them ascending), and the places by which they then rotate.
#: Each pair gives an order and its reverse, so any two members occur in both orders. The rotations put
#: each of up to six members first in some order, whatever its value.
ARRANGEMENTS = ((0, 0), (7, 0), (11, 0), (0, 2), (0, 4))
ORDER_COUNT = 2 * len(ARRANGEMENTS)


class Order:
    """One of the orders.

    Attributes:
        uses: How often it has been applied to two or more members.
    """

    def __init__(self, number: int) -> None:
        self._salt, self._rotation = ARRANGEMENTS[number // 2]
        self._reverse = bool(number % 2)
        self.uses = 0

    def __call__(self, members: list[Any]) -> list[Any]:
        # The caller of `__iter__`. Interning and comparing values does not depend on the order.
        if len(members) < 2 or sys._getframe(2).f_globals.get("__name__") == Reordered.__module__:
            return members
        self.uses += 1
        ordered = sorted(members, key=self._key)
        start = self._rotation % len(ordered)
        ordered = ordered[start:] + ordered[:start]
        return ordered[::-1] if self._reverse else ordered

    def _key(self, member: Any) -> Any:
        try:
            key = order_key(member)
        except ModelError:
            key = (-1, repr(member))
        return (crc32(ascii(key).encode()) * self._salt % 65_521, key) if self._salt else key


class _ReorderedSet(set[Any]):
    __slots__ = ()

    def __iter__(self) -> Iterator[Any]:
        return iter(SET_ORDER.get()([*set.__iter__(self)]))

    def __repr__(self) -> str:
        return f"{{{', '.join(map(repr, self))}}}" if self else "set()"

    def pop(self) -> Any:
        for member in self:
            self.remove(member)
            return member
        return super().pop()


def reordered(value: Any) -> Any:
    """A set, or the class of sets, as one that follows `SET_ORDER`. Other values stay as they are."""
    cls = type(value)
    if cls is frozenset:
        return Reordered(value)
    if cls is set:
        return _ReorderedSet(value)
    return Reordered if value is frozenset else _ReorderedSet if value is set else value
