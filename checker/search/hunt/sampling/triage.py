"""Decides which suspicions are examined.

A known bug, or a property that samples mislead, can make most walks suspicious. Examining them all
would leave no time for other walks.
"""

from collections import defaultdict

from splitbrain.search.hunt.sampling.suspicions import Suspicion

#: The most suspicions with one symptom that count as new.
MAX_NEW_SUSPICIONS = 6
#: The work on other suspicions, as a share of the work on sampled walks.
FAMILIAR_SHARE = 0.15


class Triage:
    """Work is counted in steps of the driver, so that no clock affects a result."""

    def __init__(self) -> None:
        #: For each name and symptom, the ingredients of the shortened trails; see `Signature`.
        self._examined: dict[tuple[str, str], list[frozenset[str]]] = defaultdict(list)
        self._credit_steps = 0.0

    def is_new(self, suspicion: Suspicion, ingredients: frozenset[str]) -> bool:
        """Whether no examined suspicion can explain this one."""
        examined = self._examined[suspicion.name, suspicion.symptom]
        if len(examined) >= MAX_NEW_SUSPICIONS:
            return False
        return not any(needed <= ingredients for needed in examined)

    @property
    def has_credit(self) -> bool:
        """Whether a suspicion that is not new may be examined too."""
        return self._credit_steps > 0

    def count_walk(self, steps: int) -> None:
        """Record the work of a sampled walk."""
        self._credit_steps += FAMILIAR_SHARE * steps

    def record_new(self, suspicion: Suspicion, ingredients: frozenset[str]) -> None:
        """Record the ingredients that a new suspicion has turned out to need."""
        self._examined[suspicion.name, suspicion.symptom].append(ingredients)

    def record_familiar(self, steps: int) -> None:
        """Record the work on a suspicion that was not new."""
        self._credit_steps -= steps
