"""Decides which suspicions are examined.

A known bug, or a property that samples mislead, can make most walks suspicious. Examining them all
would leave no time for other walks.
"""

from collections import Counter, defaultdict

from splitbrain.search.hunt.sampling.suspicions import Suspicion

#: The most suspicions with one symptom that count as new.
MAX_NEW_SUSPICIONS = 6
#: The work on other suspicions, as a share of the work on sampled walks.
FAMILIAR_SHARE = 0.15


class Triage:
    """Work is counted in steps of the driver, so that no clock affects a result."""

    def __init__(self) -> None:
        #: For each kind, the ingredients of the trails that were confirmed; see `Signature`.
        self._confirmed: dict[Suspicion, list[frozenset[str]]] = defaultdict(list)
        self._examined_counts = Counter[Suspicion]()
        self._credit_steps = 0.0

    def is_new(self, suspicion: Suspicion, ingredients: frozenset[str]) -> bool:
        """Whether no confirmed suspicion can explain this one, and few of its kind were examined."""
        kind = _kind_of(suspicion)
        if self._examined_counts[kind] >= MAX_NEW_SUSPICIONS:
            return False
        return not any(needed <= ingredients for needed in self._confirmed[kind])

    @property
    def has_credit(self) -> bool:
        """Whether a suspicion that is not new may be examined too."""
        return self._credit_steps > 0

    def count_walk(self, steps: int) -> None:
        """Record the work of a sampled walk."""
        self._credit_steps += FAMILIAR_SHARE * steps

    def record_new(self, suspicion: Suspicion, ingredients: frozenset[str] | None) -> None:
        """Record the ingredients that a new suspicion needs; None if it was dismissed."""
        kind = _kind_of(suspicion)
        self._examined_counts[kind] += 1
        if ingredients is not None:
            self._confirmed[kind].append(ingredients)

    def record_familiar(self, steps: int) -> None:
        """Record the work on a suspicion that was not new."""
        self._credit_steps -= steps


def _kind_of(suspicion: Suspicion) -> Suspicion:
    """False suspicions from beyond the bounds must not hide true ones within them."""
    return suspicion._replace(length=0)
