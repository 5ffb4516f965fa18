"""Evaluates properties on the runs of a `Simulation`."""

from splitbrain.checks.plan import Plan
from splitbrain.runs.claims import supported_claim
from splitbrain.runs.positions import Position
from splitbrain.runs.recording import trace_of
from splitbrain.search.monitor import Monitor
from splitbrain.search.progress.fair_lassos import owed_since
from splitbrain.search.runs import Run
from splitbrain.semantics.system import System
from splitbrain.traces.trace import Claim, Trace, Trap


class RunMonitor:
    """The properties of a plan. The copies of a simulation share one instance."""

    def __init__(self, plan: Plan, system: System) -> None:
        self._plan = plan
        self._system = system
        self._monitor = Monitor(system, plan.properties, system.folds)

    def decided(self, position: Position) -> dict[str, str]:
        """The properties that the last state or step violates or reaches, with the reasons."""
        if position.decided is None:
            # A monitor reports each property once, so each state gets its own.
            monitor = Monitor(self._system, self._plan.properties, self._system.folds)
            monitor.values = self._monitor.values
            if position.last:
                monitor.on_step(position.last.origin.state, position.state, position.last.action)
            else:
                monitor.on_start(position.state)
            monitor.on_state(position.state)
            names = (p.name for p in self._plan.properties if p.name in monitor.decided)
            position.decided = {name: monitor.decided[name] for name in names}
        return position.decided

    def stuck_trace(self, run: Run, stored_reason: str) -> Trace | None:
        """The counterexample if the end of a run violates a recovery or liveness property.

        Args:
            stored_reason: As for `supported_claim`.
        """
        states = [state for _, state in run]
        for prop in self._plan.properties:
            if prop.kind != "recovery":
                continue
            claim = supported_claim(self._system, prop, None, states, stored_reason=stored_reason)
            if isinstance(claim, Claim):
                return trace_of(self._plan, self._system, prop, claim.reason, run)
        for prop in self._plan.properties:
            if not prop.is_liveness:
                continue
            first = owed_since(self._monitor, prop, states)
            if first is None or not self._system.is_within(states[-1]):
                continue
            claim = supported_claim(self._system, prop, Trap(first, fair=True), states)
            if isinstance(claim, Claim):
                return trace_of(self._plan, self._system, prop, claim.reason, run, claim.trap)
        return None
