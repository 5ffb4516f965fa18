"""Interning: numbers the components of states in order of first appearance."""

from collections.abc import Callable
from typing import Any

from splitbrain.errors import UsageError


class TableLimitError(UsageError):
    """The model exceeds a limit of the tables. The reference engine has no such limit."""


class IdentityInterner:
    """Numbers objects by identity. They must already be interned."""

    def __init__(self) -> None:
        self.items: list[Any] = []
        self._numbers: dict[int, int] = {}

    def __call__(self, item: Any) -> int:
        found = self._numbers.get(id(item))
        if found is None:
            found = self._numbers[id(item)] = len(self.items)
            self.items.append(item)
        return found


class ValueInterner:
    """Numbers values by equality, or by equality of `key(value)`."""

    def __init__(self, *first: Any, key: Callable[[Any], Any] | None = None) -> None:
        self._key = key
        self.items: list[Any] = []
        self._numbers: dict[Any, int] = {}
        for item in first:
            self(item)

    def __call__(self, item: Any) -> int:
        found = self._numbers.setdefault(self._key(item) if self._key else item, len(self.items))
        if found == len(self.items):
            self.items.append(item)
        return found
