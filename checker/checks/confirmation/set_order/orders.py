"""Sets that iterate in a chosen order."""

import sys
from collections.abc import Iterator
from typing import Any
from zlib import crc32

from splitbrain.errors import ModelError
from splitbrain.spec.values import SET_ORDER, Reordered, order_key

#: Each salt gives an order and its reverse, so any two members occur in both orders.
SALTS = (0, 7, 11)
ORDER_COUNT = 2 * len(SALTS)


class Order:
    """One of the orders.

    The ranks of the members decide which are first and last, so each of up to six members comes first
    in some order. The salt shuffles the others. Order 0 is ascending.

    Attributes:
        uses: How often it has been applied to two or more members.
    """

    def __init__(self, number: int) -> None:
        self._salt = SALTS[number // 2]
        self._first_rank = 2 * (number // 2)
        self._reverse = bool(number % 2)
        self.uses = 0

    def __call__(self, members: list[Any]) -> list[Any]:
        # The caller of `__iter__`. Interning and comparing values does not depend on the order.
        if len(members) < 2 or sys._getframe(2).f_globals.get("__name__") == Reordered.__module__:
            return members
        self.uses += 1
        ranked = sorted(members, key=_key)
        start = self._first_rank % len(ranked)
        first, *middle, last = ranked[start:] + ranked[:start]
        if self._salt:
            middle.sort(key=self._salted_key)
        ordered = [first, *middle, last]
        return ordered[::-1] if self._reverse else ordered

    def _salted_key(self, member: Any) -> int:
        return crc32(ascii(_key(member)).encode()) * self._salt % 65_521


def _key(member: Any) -> Any:
    try:
        return order_key(member)
    except ModelError:
        return (-1, repr(member))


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
