"""Tells the caller of a large search that its reductions are off.

It prints on stderr, because a warning would fail a released test suite that turns warnings into errors.
"""

import sys
from collections.abc import Collection
from contextlib import suppress

from splitbrain.checks.plan import Plan
from splitbrain.checks.planner import further_reductions
from splitbrain.checks.report import Report
from splitbrain.search.api import Counts

#: A search with this many states takes a second or more.
LARGE_STATES = 1 << 19


class ReductionHint:
    """Prints the hint at most once, and only if a reduction applies."""

    def __init__(self, plan: Plan, option: str, named: Collection[str] = ()) -> None:
        """
        Args:
            option: How the caller turns reductions on.
            named: See `plan_searches`.
        """
        self._plan = plan
        self._option = option
        self._named = named
        self._is_wanted = "--no-reduce" not in named

    def tick(self, counts: Counts) -> None:
        """Follow the progress of the search."""
        if counts.distinct >= LARGE_STATES:
            self.show()

    def conclude(self, report: Report) -> None:
        """A search may have become large, or reached its limit, since its last report of progress."""
        self.tick(report.exploration.counts)
        stopped = report.exploration.stopped
        if stopped and stopped.kind in ("memory", "time"):
            self.show()

    def show(self) -> None:
        """Print the hint, whatever the size of the search."""
        if not self._is_wanted:
            return
        self._is_wanted = False
        try:
            names = further_reductions(self._plan, self._named)
        except Exception:
            # A plain check does not need a valid `symmetric()`.
            return
        if names and sys.stderr:
            advice = f"to search fewer states, add {self._option} ({', '.join(names)})"
            with suppress(OSError, ValueError):
                print(f"reductions are off: {advice}", file=sys.stderr, flush=True)
