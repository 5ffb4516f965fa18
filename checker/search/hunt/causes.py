"""Notices when the walks with one symptom cannot all have the same cause.

Different bugs can leave a cluster stuck in the same way, and a frequent one would hide the others. A
bug that needs an ingredient, such as a snapshot, has it in all its walks.
"""

from collections.abc import Collection
from typing import NamedTuple

#: The most further walks with one symptom that are examined. Each needs long recovery phases.
MAX_SUSPECTS = 5


class Sighting(NamedTuple):
    """A walk whose recovery phase had a symptom. That phase may have been a brief one."""

    walk: int
    symptom: str
    #: See `Signature.ingredients`.
    ingredients: Collection[str]
    #: Whether a driver has shortened the walk, which makes it cheap to examine.
    is_shortened: bool = False


class Causes:
    """The ingredients that each finding with one symptom may need."""

    def __init__(self) -> None:
        self._needed: list[set[str]] = []
        self._suspects = 0

    def add(self, ingredients: Collection[str]) -> None:
        """Record the ingredients of a confirmed finding."""
        self._needed.append(set(ingredients))

    def suggests_another(self, ingredients: Collection[str], *, is_shortened: bool = False) -> bool:
        """Record a further walk. Returns whether to examine it, because no finding explains it."""
        # A finding that needs no ingredient can occur in any walk.
        matches = [each for each in self._needed if not each or each.intersection(ingredients)]
        if is_shortened:
            # Two bugs may share an ingredient, such as a crash.
            matches = [each for each in matches if each.issubset(ingredients)]
        if len(matches) == 1:
            matches[0].intersection_update(ingredients)
        if matches:
            return False
        self._suspects += 1
        return self._suspects <= MAX_SUSPECTS
