"""Runs the work that a node of real code has deferred, such as flushing or applying entries."""

from splitbrain.search.hunt.walk import Walk
from splitbrain.semantics.event_names import family_of
from splitbrain.spec.protocol import Handler

#: A timer that is still enabled after this many firings is a clock, and not a queue of work.
MAX_FIRINGS = 5
#: The probability that a strategy fires such a timer promptly. It may instead be the timeout of a
#: call, which would then never succeed.
PROMPT_PROBABILITY = 0.85


class BackgroundWork:
    """Such work is a periodic timer without a limit that is enabled only while work is pending."""

    def __init__(self, walk: Walk, probability: float = PROMPT_PROBABILITY) -> None:
        self._walk = walk
        recovery = walk.system.subject.recovery
        periodic = recovery.periodic if recovery else ()
        self.timers = [
            timer
            for timer in walk.system.model_cache.of("timeout")
            if family_of(timer.name) in periodic and not timer.limit and walk.chance(probability)
        ]
        self._withheld: set[tuple[str, int]] = set()

    def slow_down(self, node: int) -> None:
        """Withhold one kind of work at a node, as if its disk or one of its threads were slow."""
        if self.timers:
            self._withheld.add((self._walk.random.choice(self.timers).name, node))

    def end_slowness(self) -> None:
        """Undo every `slow_down`."""
        self._withheld.clear()

    def finish(self, node: int) -> None:
        """Do all pending work of a node that is not withheld."""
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
        if (timer.name, node) in self._withheld:
            return False
        if not system.model_cache.guard(timer, walk.state.locals[node]):
            return False
        return walk.take_one(system.moves_of(walk.state, timer.kind, timer.name, system.ids[node]))
