"""The reference engine: the specification of every faster engine.

It works on immutable states and `successors(state)`, for any transition system. This module has what
`exhaustive` and `walks` share: counts, limits and the handling of errors in the model.
"""

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable
from time import monotonic
from typing import Any, cast

from splitbrain.errors import CallError
from splitbrain.search.api import (
    Counts,
    Exploration,
    Observer,
    Progress,
    TransitionSystem,
)
from splitbrain.search.failure import find_failure
from splitbrain.search.livelock import Livelock, Unsought
from splitbrain.search.monitor import Monitor
from splitbrain.search.request import SearchRequest
from splitbrain.search.runs import Run
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Watchdog, run_until_stopped


class ReferenceSearch(ABC):
    """One search of one transition system."""

    def __init__(
        self,
        system: TransitionSystem,
        monitor: Observer,
        request: SearchRequest = SearchRequest(),  # noqa: B008 (it is frozen)
        *,
        key: Callable[[Any], Any] | None = None,
        label: Callable[[Any], str] = str,
        views: Callable[[Any], Iterable[Any]] | None = None,
        progress: Progress | None = None,
        watchdog: Watchdog | None = None,
    ) -> None:
        """
        Args:
            key: States with equal keys are equivalent; by default the state itself.
            label: An action's name in the coverage.
            views: A state's views.
            watchdog: Watches time, memory and signals; by default a new one.
        """
        self.system = system
        self.monitor = monitor
        self.request = request
        self.key = key or (lambda state: state)
        self.progress = progress
        self.label = label
        self.views = views or (lambda state: ())
        self.counts = Counts()
        self.runs: dict[str, Run] = {}
        self.watchdog = watchdog or Watchdog(request.limits.seconds, request.limits.memory)
        self._looks = 0
        self._begun = monotonic()
        self._livelock: Livelock | Unsought | None = None
        #: Returns the run to the state that is being expanded, or () before the first.
        self._trail: Callable[[], Run] = tuple

    def explore(self) -> Exploration:
        """Search until completion, a limit or an interrupt. Partial results are kept."""
        failure = None
        try:
            stopped = run_until_stopped(self._search)
        except CallError:
            # Only functions of a cluster's model raise this, but a search may see a part of its system.
            if isinstance(self.system, System):
                failure = find_failure(self.system, cast(Monitor, self.monitor), self._trail())
            if failure is None:
                raise
            stopped = StopReason("failed")
        finally:
            self.counts.release_states()
        seconds = monotonic() - self._begun
        return Exploration(
            self.counts, stopped, seconds, self.runs, failure=failure, livelock=self._livelock
        )

    @abstractmethod
    def _search(self) -> StopReason | None:
        """Visit states. Returns why the search is incomplete, if it is."""

    def _on_step(self, before: Any, after: Any, action: Any) -> list[str]:
        """The properties that a transition violates. Only those of clusters take its action."""
        if isinstance(self.monitor, Monitor):
            return self.monitor.on_step(before, after, action)
        return self.monitor.on_step(before, after)

    def _count(self, action: Any) -> None:
        self.counts.transitions += 1
        name = self.label(action)
        self.counts.coverage[name] = self.counts.coverage.get(name, 0) + 1

    def _look(self) -> StopReason | None:
        """Return why the search must stop now, if it must, and report progress periodically."""
        self._looks += 1
        if self._looks % 256 == 0 and self.progress is not None:
            self.progress(self.counts)
        return self.watchdog.stop_reason()
