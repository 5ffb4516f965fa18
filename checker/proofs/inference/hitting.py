"""Finds a few literals that hold in one row of bits, but hold together in no row of a matrix.

Such literals are a hitting set: for each row of the matrix, they include one that the row lacks.
"""

from collections.abc import Iterator
from functools import reduce
from operator import and_
from typing import Any

import numpy as np

from splitbrain.proofs.inference.tables import Array

#: The search uses the rows that are most like the target, and adds others when they refute a result.
_NEAR_ROWS = 24
_RESULTS = 8


def bits_of(mask: int) -> Iterator[int]:
    """Yield each set bit of an integer, as an integer."""
    while mask:
        yield (lowest := mask & -mask)
        mask ^= lowest


def as_integer(words: Array) -> int:
    """Return a row of 64-bit words as one integer."""
    return int.from_bytes(words.tobytes(), "little")


def _popcounts(words: Array) -> Any:
    if hasattr(np, "bitwise_count"):
        return np.bitwise_count(words).sum(axis=1, dtype=np.int32)
    return np.unpackbits(words.view(np.uint8), axis=1).sum(axis=1, dtype=np.int32)


class HittingSets:
    """The hitting sets for one target row. `rows` and `target` consist of 64-bit words."""

    def __init__(self, rows: Array, target: Array) -> None:
        self._rows = rows
        self._target = as_integer(target)
        lacking = target & ~rows
        sizes = _popcounts(lacking)
        near = np.argsort(sizes, kind="stable")[:_NEAR_ROWS]
        self._near = [as_integer(lacking[at]) for at in near]

    def find(self, size: int) -> list[int]:
        """Return a few hitting sets with this many literals."""
        found: list[int] = []
        self._extend(0, size, self._target, found)
        return found

    def _extend(self, chosen: int, missing: int, allowed: int, found: list[int]) -> None:
        unhit = [row & allowed for row in self._near if not row & chosen]
        if missing == 1:
            allowed = reduce(and_, unhit, allowed)
            while allowed and len(found) < _RESULTS:
                last = allowed & -allowed
                if (row := self._counterexample(chosen | last)) is None:
                    found.append(chosen | last)
                allowed &= ~last if row is None else row
            return
        if not unhit:
            if (row := self._counterexample(chosen)) is None:
                return  # Fewer literals suffice.
            unhit = [row & allowed]
        for literal in bits_of(min(unhit, key=int.bit_count)):
            if len(found) < _RESULTS:
                allowed &= ~literal
                self._extend(chosen | literal, missing - 1, allowed, found)

    def _counterexample(self, literals: int) -> int | None:
        """Return the literals missing from the nearest row that has all of these, if any."""
        rows = self._rows
        matches = np.ones(len(self._rows), bool)
        for literal in bits_of(literals):
            word, bit = divmod(literal.bit_length() - 1, 64)
            matches &= rows[:, word] & np.uint64(1 << bit) != 0
        lacking = [self._target & ~as_integer(row) for row in rows[np.flatnonzero(matches)[:8]]]
        if not lacking:
            return None
        self._near.append(min(lacking, key=int.bit_count))
        return self._near[-1]
