"""The successors of one state, as a partly lazy sequence."""

from collections.abc import Callable, Iterator, Sequence
from typing import Any


class LazySuccessors[T](Sequence[T]):
    """`first`, then `make` applied to each of `many`, then `last`.

    Indexing builds only the requested successor, which suits random walks.
    """

    def __init__(
        self, first: list[T], many: Sequence[Any], make: Callable[[Any], T], last: list[T]
    ) -> None:
        self._first = first
        self._many = many
        self._make = make
        self._last = last

    def __len__(self) -> int:
        return len(self._first) + len(self._many) + len(self._last)

    def __iter__(self) -> Iterator[T]:
        yield from self._first
        yield from map(self._make, self._many)
        yield from self._last

    def __getitem__(self, at: Any) -> Any:
        if at < len(self._first):
            return self._first[at]
        at -= len(self._first)
        if at < len(self._many):
            return self._make(self._many[at])
        return self._last[at - len(self._many)]
