"""Tests whether the end of one run of a model violates a property of progress.

Each answer is a proof: a trap whose states were all visited, or a lasso that is fair.
"""

from splitbrain.search.lasso import Lasso, ProgressResult, close
from splitbrain.search.monitor import Monitor
from splitbrain.search.progress.fair_lassos import lasso_objection, owed_since
from splitbrain.search.progress.recovery import Goal
from splitbrain.search.runs import Run
from splitbrain.search.shortening import Symptom
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property

#: The most states of a trap. A cluster that has settled has few, and a test costs as much as a walk.
MAX_TRAP_STATES = 60


class ProgressTest:
    """Tests one recoverable or liveness property."""

    def __init__(self, system: System, prop: Property) -> None:
        self._system = system
        self._prop = prop
        self._monitor = Monitor(system, (), system.folds)
        self._goal = Goal(system, self._monitor, prop)
        #: The states that are not known to be in a trap, although they were tested.
        self._escaping: set[ClusterState] = set()
        self._has_met_goal = system.continues_a_run
        #: The number of states whose steps it has computed.
        self.expanded = 0

    def is_violated_by(self, run: Run) -> bool:
        """Like `violation`, but a goal that no run has met yet may make the property vacuous."""
        if not (self._has_met_goal or self._prop.is_liveness):
            self._has_met_goal = any(self._goal.is_met(state) for _, state in run)
            if not self._has_met_goal:
                return False
        return self.violation(run) is not None

    def violation(self, run: Run) -> ProgressResult | None:
        """The counterexample that begins with this run, if there is an evident one."""
        if self._prop.is_liveness:
            lasso = self._fair_lasso(run)
            return ProgressResult(True, True, lasso=lasso) if lasso else None
        size = self._trap_size(run[-1][1])
        if not size:
            return None
        return ProgressResult(
            True, True, size, close(self._system, run, restarts=self._goal.restarts)
        )

    def _trap_size(self, start: ClusterState) -> int:
        """The number of states after this one if none has the goal or a bound; otherwise 0."""
        goal = self._goal
        if not goal.is_asked(start.world):
            return 0
        seen = {start}
        waiting = [start]
        while waiting:
            state = waiting.pop()
            if len(seen) > MAX_TRAP_STATES or self._may_escape(state):
                self._escaping.add(start)
                return 0
            for _, after in self._system.fault_free_steps(state, restarts=goal.restarts):
                if after not in seen:
                    seen.add(after)
                    waiting.append(after)
        return len(seen)

    def _may_escape(self, state: ClusterState) -> bool:
        goal = self._goal
        if state in self._escaping or goal.is_met_or_excused(state) or goal.is_spent(state.world):
            return True
        return self._is_at_bound(state)

    def _is_at_bound(self, state: ClusterState) -> bool:
        self.expanded += 1
        return not self._system.is_within(state) or bool(self._system.limited_handlers(state))

    def _fair_lasso(self, run: Run) -> Lasso | None:
        """The run stutters at its end, or repeats the steps since it was first in its last state."""
        states = [state for _, state in run]
        last = len(states) - 1
        owed = owed_since(self._monitor, self._prop, states)
        if owed is None or self._is_at_bound(states[last]):
            return None
        for loop in dict.fromkeys((last, states.index(states[last], owed))):
            first = owed if self._prop.kind in ("eventually", "leads_to") else loop
            lasso = Lasso(run, first, None if loop == last else loop, fair=True)
            if any(map(self._is_at_bound, states[loop:last])):
                return None
            if not lasso_objection(self._system, self._prop, lasso):
                return lasso
        return None


def symptom_of(system: System, prop: Property, *, is_trapped: bool = False) -> Symptom:
    """How a shorter run, or one in another scope, must fail to have the same violation.

    is_trapped: whether the run ends in a trap, as that of an `@at_rest` property may.
    """
    if prop.is_progress or is_trapped:
        return Symptom(
            Monitor(system, (), system.folds), check=ProgressTest(system, prop).violation
        )
    return Symptom(Monitor(system, [prop], system.folds))
