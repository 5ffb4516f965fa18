"""The work that a deep check has spent, and may still spend."""

from math import inf, sqrt

#: The most work for the other properties after the first violation. It is not tuned.
WORK_AFTER_VIOLATION = 400_000
#: The most work once every property is violated. It suffices for the faults of the tutorial.
WORK_AFTER_LAST_VIOLATION = 100_000
#: A unit of work takes longer in a model with more handlers and properties, roughly by the square root
#: of their number. The work of a stage is set for `USUAL_FUNCTIONS` of them, as in a typical shipped
#: model. A smaller model gets up to `MAX_WORK_FACTOR` times that work.
USUAL_FUNCTIONS = 15
MAX_WORK_FACTOR = 1.5


class WorkBudget:
    """Counts the work of a check, in the units of `search/work.py`."""

    def __init__(self, function_count: int) -> None:
        """Begin with unlimited work.

        Args:
            function_count: The number of handlers and properties in the model.
        """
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

        Args:
            since: An earlier value of `spent` from which the work counts. By default, it counts from
                now.
        """
        start = self.spent if since is None else since
        self._stage_end = start + self._factor * work

    def limit_after_violation(self, *, has_open_properties: bool) -> None:
        """Limit the remaining work, because the check can no longer pass."""
        work = WORK_AFTER_VIOLATION if has_open_properties else WORK_AFTER_LAST_VIOLATION
        self._check_end = min(self._check_end, self.spent + work)

    def limit_after_early_violation(self) -> None:
        """Limit the remaining work after episodes have found a violation.

        Even the base scope is then too large to finish, so each row would take many seconds.
        """
        self.limit_after_violation(has_open_properties=False)
        self.allows_exemptions = False

    def exempt(self, work: int) -> None:
        """Allow this much work in addition to the work that is left after a violation."""
        self._check_end += work
