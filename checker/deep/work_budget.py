"""The work that a deep check has spent, and may still spend."""

from math import sqrt

#: The most work after the first violation, for the other properties. It is twice that of the short
#: look, and is not tuned.
WORK_AFTER_VIOLATION = 400_000
#: The same once every property is violated. It suffices for the faults of the tutorial.
WORK_AFTER_LAST_VIOLATION = 100_000
#: A unit of work takes longer the more handlers and properties a model has, and their square root is
#: a rough guess. The amounts are for this many, as in a typical shipped model. A smaller one gets up
#: to this factor.
USUAL_FUNCTIONS = 15
MAX_WORK_FACTOR = 1.5


class WorkBudget:
    """It is counted in the units of `search/work.py`."""

    def __init__(self, function_count: int) -> None:
        """function_count: the handlers and properties of the model."""
        self.spent = 0
        self._factor = min(sqrt(USUAL_FUNCTIONS / max(function_count, 1)), MAX_WORK_FACTOR)
        self._granted = 0
        self._is_fixed = False

    @property
    def remaining(self) -> int:
        return self._granted - self.spent

    def grant(self, work: int) -> None:
        """Allow more work, unless a violation has fixed the rest."""
        if not self._is_fixed:
            self._granted += int(self._factor * work)

    def fix_after_violation(self, *, has_open_properties: bool) -> None:
        """Fix the rest, because the check can no longer pass."""
        if not self._is_fixed:
            self._is_fixed = True
            self._granted = self.spent + WORK_AFTER_VIOLATION
        if not has_open_properties:
            self._granted = min(self._granted, self.spent + WORK_AFTER_LAST_VIOLATION)
