"""Runs the work that a node of real code has deferred, such as flushing or applying entries."""

from splitbrain.search.hunt.walk import Walk
from splitbrain.semantics.event_names import family_of
from splitbrain.spec.protocol import Handler

#: A timer that is still enabled after this many firings is a clock, and not a queue of work.
MAX_FIRINGS = 5


class BackgroundWork:
    """Such work is a periodic timer without a limit that is enabled only while work is pending."""

    def __init__(self, walk: Walk) -> None:
        self._walk = walk
        recovery = walk.system.subject.recovery
        periodic = recovery.periodic if recovery else ()
        self.timers = [
            timer
            for timer in walk.system.model_cache.of("timeout")
            if family_of(timer.name) in periodic and not timer.limit
        ]
        for _ in self.timers:
            # The phases of stored traces have made this draw, on which their later ones depend.
            walk.random.random()

    def finish(self, node: int) -> None:
        """Do all pending work of a node."""
        clocks = self.timers
        for _ in range(MAX_FIRINGS):
            fired = [timer for timer in self.timers if self._fire(timer, node)]
            if not fired:
                return
            clocks = [timer for timer in clocks if timer in fired]
        self.timers = [timer for timer in self.timers if timer not in clocks]

    def _fire(self, timer: Handler, node: int) -> bool:
        walk = self._walk
        system = walk.system
        if not system.model_cache.guard(timer, walk.state.locals[node]):
            return False
        return walk.take_one(system.moves_of(walk.state, timer.kind, timer.name, system.ids[node]))
