"""What all proof attempts share: the ordinary check that runs first, progress and the time limit."""

from collections.abc import Callable, Mapping
from time import monotonic
from typing import Any

import splitbrain
from splitbrain.checks.plan import Plan
from splitbrain.checks.vacuity import why_infallible
from splitbrain.proofs import scope
from splitbrain.proofs.result import ProofReport, Verdict
from splitbrain.proofs.trusted.paths import Notes
from splitbrain.proofs.trusted.refusal import RefusedError
from splitbrain.proofs.trusted.source import location_of
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Protocol
from splitbrain.traces.wording.scope import amount

#: The state limit of the first ordinary check.
FIRST_STATES = 2_000


class _OutOfTimeError(Exception):
    pass


class FinishedError(Exception):
    """Ends an attempt early with a report."""

    def __init__(self, report: ProofReport) -> None:
        self.report = report


class BaseAttempt:
    """An attempt to prove one property. The arguments are those of `prove`."""

    def __init__(
        self,
        model: Protocol,
        prop: Property,
        world: Mapping[str, Any],
        time_limit: float | None,
        progress: Callable[[str], None] | None,
    ) -> None:
        self._model = model
        self._property = prop
        self._world = world
        self._deadline = None if time_limit is None else monotonic() + time_limit
        self._progress = progress
        self._status = ""
        self._validated_steps = 0
        self._notes = Notes()
        self._is_vacuous_in_check = False

    def _finished(self, prove: Callable[[], ProofReport]) -> ProofReport:
        """Return the report of a function, or of whatever ends it early."""
        try:
            return prove()
        except _OutOfTimeError:
            return self._not_proved(f"the time limit was reached while {self._status}")
        except FinishedError as finished:
            return finished.report

    def _check(self, model: Protocol, states: int) -> Plan:
        """Run a short ordinary check, and finish with its trace if it finds a violation."""
        self._report(f"running an ordinary check with {amount(model.nodes, 'nodes')}")
        name = self._property.name
        left = None if self._deadline is None else max(self._deadline - monotonic(), 0.001)
        checked = splitbrain.check(
            model,
            properties=(name,),
            max_states=states,
            engine="reference",
            time_limit=left,
            reduce=False,
            **scope.ordinary_world(model, self._world),
        )
        for broken, trace in checked.traces.items():
            if checked.verdicts[broken] == "violated":
                reason = f"an ordinary check with {amount(model.nodes, 'nodes')} found this run"
                raise FinishedError(ProofReport(Verdict.VIOLATED, broken, reason, trace=trace))
        if checked.report.exploration.interrupted:
            # Ctrl-C has stopped only the check.
            raise KeyboardInterrupt
        self._is_vacuous_in_check |= checked.verdicts[name] == "vacuous"
        if reason := why_infallible(checked.report.system, self._property):
            raise FinishedError(self._not_proved(reason))
        result = checked.report.results[0]
        if result.is_doubtful and self._property.kind == "invariant":
            raise FinishedError(self._not_proved(result.reason))
        return checked.report.plan

    def _mismatch(self, model: Protocol, what: str, *, is_open: bool) -> RefusedError:
        """Build the error for something real that the solver has not found in the translation."""
        problem = (
            f"{what} differs from its translation, so no proof would be valid: please report this"
            " model as a bug in splitbrain"
        )
        if is_open:
            problem = f"the solver could not compare {what} with its translation: try another seed"
        return RefusedError(
            location_of(type(model)), f"with {amount(model.nodes, 'nodes')}, {problem}"
        )

    def _not_proved(self, reason: str) -> ProofReport:
        causes = {
            "a property does not hold if it or a view raises, which is possible": self._notes.raising,
            "a value has no translation": self._notes.untranslated,
        }
        notes = tuple(f"{cause} at {scope.lines(at)}" for cause, at in causes.items() if at)
        name = self._property.name
        steps = self._validated_steps
        return ProofReport(Verdict.NOT_PROVED, name, reason, validated_steps=steps, notes=notes)

    def _report(self, status: str) -> None:
        self._status = status
        self._interrupt()

    def _interrupt(self) -> None:
        """Show progress, and stop at the time limit."""
        if self._progress:
            self._progress(self._status)
        if self._deadline is not None and monotonic() >= self._deadline:
            raise _OutOfTimeError
