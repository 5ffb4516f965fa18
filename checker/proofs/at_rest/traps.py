"""Looks for a way out of a state in which an @at_rest property is false.

The solver judges only quiescent states. A cut-off leader that counts missed pings forever is in none,
so a permanent split brain would be proved impossible.
"""

from collections.abc import Callable
from random import Random
from typing import NamedTuple

from splitbrain.errors import CallError
from splitbrain.search.monitor import Monitor
from splitbrain.search.runs import Run
from splitbrain.semantics.excuses import needs_majority_when_deep, with_majority
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property

#: The most states that are searched for one in which the property is true.
_MOST_STATES = 3_000


class Trap(NamedTuple):
    """States in which the property is false, and from which no way out was found."""

    #: It ends with the step from which the property has stayed false.
    run: Run
    #: The number of states that were searched.
    states: int
    #: Whether they are all that the cluster can reach without a fault, a healing or a request.
    is_closed: bool


class TrapFinder:
    """Searches the states that follow a run without a fault. Like a proof, it ignores all bounds."""

    def __init__(
        self, system: System, prop: Property, random: Random, interrupt: Callable[[], None]
    ) -> None:
        self._system = system
        # A built-in property applies its `holds=` only on request.
        is_unexcused = needs_majority_when_deep(prop)
        self._property = with_majority(prop, system.protocol) if is_unexcused else prop
        self._random = random
        self._interrupt = interrupt
        self._monitor = Monitor(system, [self._property])

    def find(self, run: Run) -> Trap | None:
        """Return the trap in which a run ends, or None if the property can still become true."""
        _, end = run[-1]
        known = {end}
        waiting = [end]
        searched = 0
        has_failed = False
        # Depth first, because the way out may be a long count among many unrelated steps.
        while waiting and searched < _MOST_STATES:
            self._interrupt()
            state = waiting.pop()
            if not self._is_false(state):
                return None
            searched += 1
            try:
                successors = self._successors(state)
            except CallError:
                has_failed = True
                continue
            for successor in successors:
                if successor not in known:
                    known.add(successor)
                    waiting.append(successor)
        return Trap(self._until_false(run), searched, is_closed=not (waiting or has_failed))

    def _is_false(self, state: ClusterState) -> bool:
        """Whether the property is required and false. A paused node will resume, so it is not yet."""
        if state.world.is_transient:
            return False
        if self._property.healed and not self._system.undisturbed(state):
            return False
        try:
            return self._monitor.value(self._property, state) is not True
        except CallError:
            return True

    def _successors(self, state: ClusterState) -> list[ClusterState]:
        """Return them with deliveries last. These are searched first, so messages do not pile up."""
        moves = self._system.fault_free_steps(state, limited=False)
        self._random.shuffle(moves)
        moves.sort(key=lambda move: move[0].kind == "deliver")
        return [successor for _, successor in moves]

    def _until_false(self, run: Run) -> Run:
        """Drop the last steps, which change neither the faults nor the value of the property."""
        _, end = run[-1]
        length = len(run)
        while length > 1:
            _, before = run[length - 2]
            if before.world != end.world or not self._is_false(before):
                break
            length -= 1
        return run[:length]
