"""The work that a deep check has spent, and may still spend."""

from math import inf, sqrt

#: The most work after the first violation, for the other properties. It is twice that of the short
#: look, and is not tuned.
WORK_AFTER_VIOLATION = 400_000
#: The same once every property is violated. It suffices for the faults of the tutorial.
WORK_AFTER_LAST_VIOLATION = 100_000
#: A unit of work takes longer the more handlers and properties a model has, and their square root is
#: a rough guess. The work of a stage is for this many, as in a typical shipped model. A smaller one
#: gets up to this factor.
USUAL_FUNCTIONS = 15
MAX_WORK_FACTOR = 1.5


class WorkBudget:
    """It is counted in the units of `search/work.py`."""

    def __init__(self, function_count: int) -> None:
        """function_count: the handlers and properties of the model."""
        self.spent = 0
        self._factor = min(sqrt(USUAL_FUNCTIONS / max(function_count, 1)), MAX_WORK_FACTOR)
        #: The values of `spent` at which the current stage and the whole check end.
        self._stage_end = inf
        self._check_end = inf
        #: Whether `exempt` may be called.
        self.allows_exemptions = True

    @property
    def remaining(self) -> float:
        return min(self._stage_end, self._check_end) - self.spent

    def begin_stage(self, work: float = inf, since: int | None = None) -> None:
        """Limit the work of the searches that follow.

        since: an earlier value of `spent`, from which the work counts.
        """
        start = self.spent if since is None else since
        self._stage_end = start + self._factor * work

    def limit_after_violation(self, *, has_open_properties: bool) -> None:
        """Limit the rest, because the check can no longer pass."""
        work = WORK_AFTER_VIOLATION if has_open_properties else WORK_AFTER_LAST_VIOLATION
        self._check_end = min(self._check_end, self.spent + work)

    def limit_after_early_violation(self) -> None:
        """Limit the rest if even the base scope is too large. Each row would then take many seconds."""
        self.limit_after_violation(has_open_properties=False)
        self.allows_exemptions = False

    def exempt(self, work: int) -> None:
        """Allow this work beyond the limit after a violation."""
        self._check_end += work
