"""Elapsed time and progress reports of a search."""

from collections.abc import Callable
from time import monotonic

from splitbrain.search.api import Counts, Progress
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.watchdog import Watchdog

#: Seconds between two reports.
REPORT_INTERVAL_SECONDS = 0.1


class SearchClock:
    """Polls the watchdog, and reports progress periodically."""

    def __init__(
        self, watchdog: Watchdog, report: Progress | None, counts: Callable[[], Counts]
    ) -> None:
        self._watchdog = watchdog
        self._report = report
        self._counts = counts
        self._begun = monotonic()
        self._reported = 0.0

    @property
    def seconds(self) -> float:
        return monotonic() - self._begun

    def restart(self) -> None:
        """Count from now on."""
        self._begun = monotonic()

    def add_elapsed(self, seconds: float) -> None:
        """Add the time that the search took before it was resumed."""
        self._begun -= seconds

    def stop_reason(self) -> StopReason | None:
        """Report progress, and return the reason to stop, if any."""
        self.report()
        return self._watchdog.stop_reason()

    def report(self) -> None:
        """Report progress, at most once in REPORT_INTERVAL_SECONDS."""
        if monotonic() - self._reported >= REPORT_INTERVAL_SECONDS:
            self._reported = monotonic()
            if self._report is not None:
                self._report(self._counts())
