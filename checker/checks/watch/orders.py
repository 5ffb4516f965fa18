"""The orders in which the sets of one call iterate."""

from functools import cache
from random import Random
from typing import Any

from splitbrain.errors import ModelError
from splitbrain.spec.values import order_key

#: The most orders of one call. They are all orders of a set of four members, or of two sets of three.
MAX_ORDERS = 36
#: The numbers among which distinct orders are sought.
_CANDIDATES = range(400)


class Order:
    """Arranges the sets that one call reads. Equal sets get one order, and others independent ones."""

    def __init__(self, number: int) -> None:
        self._number = number
        #: The index of each distinct set so far.
        self._indexes: dict[frozenset[Any], int] = {}
        #: The functions and lines that have read an order.
        self.readers: set[tuple[str, int]] = set()
        #: How often the call has read an order, or a cached result that depends on one.
        self.reads = 0

    def arranged(self, members: list[Any]) -> list[Any]:
        """Two or more members, in this order."""
        self.reads += 1
        index = self._indexes.setdefault(frozenset(members), len(self._indexes))
        members.sort(key=_rank)
        return [members[at] for at in _permutation(self._number, index, len(members))]

    def other_numbers(self) -> list[int]:
        """The numbers of the other orders of the sets that were read, beginning with the reverse."""
        numbers = self._number ^ 1, *_distinct_numbers(tuple(map(len, self._indexes)))
        return [number for number in dict.fromkeys(numbers) if number != self._number]


def _rank(member: Any) -> Any:
    try:
        return order_key(member)
    except ModelError:
        return -1, repr(member)


@cache
def _permutation(number: int, index: int, size: int) -> tuple[int, ...]:
    """An odd number reverses the one before it. The first ones rotate, so each member comes first."""
    rotation, is_reversed = divmod(number, 2)
    places = [*range(rotation, size), *range(min(rotation, size))]
    if rotation >= size:
        Random(index * len(_CANDIDATES) + rotation).shuffle(places)
    return tuple(reversed(places) if is_reversed else places)


@cache
def _distinct_numbers(sizes: tuple[int, ...]) -> tuple[int, ...]:
    first_numbers: dict[Any, int] = {}
    for number in _CANDIDATES:
        permutations = tuple(_permutation(number, *each) for each in enumerate(sizes))
        first_numbers.setdefault(permutations, number)
        if len(first_numbers) == MAX_ORDERS:
            break
    return tuple(first_numbers.values())
