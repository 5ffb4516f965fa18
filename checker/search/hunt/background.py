"""Runs the work that a node of real code has deferred, such as flushing or applying entries."""

from splitbrain.search.hunt.events import Event
from splitbrain.search.hunt.scheduler import Scheduler

#: A timer that is still enabled after this many firings is a clock, and not a queue of work.
MAX_FIRINGS = 5


class BackgroundWork:
    """Such work is a periodic timer without a limit that is enabled only while work is pending."""

    def __init__(self, scheduler: Scheduler) -> None:
        self._scheduler = scheduler
        self.events = [event for event in scheduler.table.periodic if not event.has_limit]
        #: The timers that must not fire, each with its node, as if a disk or a thread were slow.
        self.withheld: set[tuple[Event, int]] = set()

    def finish(self, node: int) -> None:
        """Do all pending work of a node that is not withheld."""
        always_fired = set(self.events)
        for _ in range(MAX_FIRINGS):
            fired = [event for event in self.events if self._fire(event, node)]
            if not fired:
                return
            always_fired.intersection_update(fired)
        self.events = [event for event in self.events if event not in always_fired]

    def _fire(self, event: Event, node: int) -> bool:
        if (event, node) in self.withheld:
            return False
        return self._scheduler.is_enabled(event, node) and self._scheduler.attempt(event, node)
