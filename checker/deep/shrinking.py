"""Turns a violation into a finding: a scope from which no step can be removed, and its command.

A scope is adopted only if a plain search has found the violation there, so the command repeats it.
"""

from collections.abc import Callable, Iterator
from contextlib import suppress
from typing import Any

import attrs

from splitbrain.checks.report import Report, Result
from splitbrain.deep.claim import Claim
from splitbrain.deep.excuses import excusing
from splitbrain.deep.space import BUDGETS, Scope, Space
from splitbrain.deep.steps import is_lowered
from splitbrain.deep.trials import Trial, search, violation_in
from splitbrain.deep.workers import Runner
from splitbrain.errors import CallError, ModelError, UnsoundError, UsageError
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.monitor import Monitor
from splitbrain.search.shortening import Symptom, transplanted
from splitbrain.semantics.outages import MESSAGE_LOST
from splitbrain.semantics.shares import is_unlimited
from splitbrain.spec.majority import declared_name

#: The work of each search in a smaller scope, and its factors if the known run fits into that scope,
#: or else if the violation is a bug that needed a hunt.
SHRINKING_WORK = 25_000
EVIDENCE_FACTOR = 8
DEEP_BUG_FACTOR = 5


@attrs.define(eq=False)
class Finding:
    """A violation, with the search that has found it."""

    trial: Trial
    report: Report
    result: Result
    #: Why it does not fail the check; "" if it does.
    limit: str = ""

    @property
    def name(self) -> str:
        """The name of the violated property."""
        return declared_name(self.result.property)

    @property
    def is_error(self) -> bool:
        """Whether the model has raised an exception."""
        return self.result.property is NO_FAILURE

    def advice(self, space: Space) -> str:
        """How to declare reliable links, if the run loses a message in an outage; otherwise ""."""
        kinds = {action.kind for action, _ in self.result.run or () if action}
        if MESSAGE_LOST not in kinds or self.limit or "links" in space.rules:
            return ""
        condition = "The failing run loses a message. If the transport resends it until it arrives"
        if space.protocol.world() is None:
            return (
                f"{condition}, import Environment from splitbrain, and write in the model:"
                ' environment = Environment(links="reliable")'
            )
        return f'{condition}, write in the model\'s Environment: links="reliable"'

    def command(self, space: Space) -> str:
        """The plain command that finds it."""
        trial = self.trial
        options = []
        # A walk depends on all properties of its search, and an error may lie in any of them.
        needs_all = trial.takes_walks or self.is_error
        for prop in self.report.plan.properties if needs_all else [self.result.property]:
            options += ["--property", prop.name]
        if trial.takes_walks:
            options += ["--search", trial.search]
        if trial.search == "random":
            options += ["--walks", str(self.report.exploration.counts.walks)]
        if trial.seed:
            options += ["--seed", str(trial.seed)]
        if not trial.takes_walks and self.report.reductions:
            options.append("--reduce")
        return space.command(trial.scope, options)


class Shrinker:
    """Repeats and shrinks the violations of one check, in this process."""

    def __init__(
        self, space: Space, claim: Claim, runner: Runner, tick: Callable[[], None]
    ) -> None:
        self._space = space
        self._claim = claim
        self._runner = runner
        self._tick = tick
        self._results: dict[Trial, Finding | None] = {}
        #: The scopes in which a complete search has not violated a property, each with its name.
        self.complete: set[tuple[Scope, str]] = set()

    def limit_of(self, finding: Finding) -> str:
        """Why a violation does not fail the check; "" if it does."""
        if finding.trial.scope == Scope():
            return ""
        return self._claim.limit(finding.report.plan, finding.name)

    def repeat(self, trial: Trial) -> Finding | None:
        """The violation of a trial. Its work is bounded, so the time limit does not apply."""
        return self._search(trial, ignores_time=True)

    def shrink(self, finding: Finding) -> Finding:
        """Find a violation again in a minimal scope. A bug never shrinks to a limit."""
        while not self._runner.must_stop():
            smaller = self._smaller(finding)
            if smaller is None:
                break
            finding = smaller
        return self._simplest_search(finding)

    def _smaller(self, finding: Finding) -> Finding | None:
        scope = finding.trial.scope
        fitted = self._fitted(finding)
        if fitted != scope and (found := self._find(finding, fitted, has_evidence=True)):
            return found
        for candidate in self._candidates(scope):
            fits = self._fits(finding, candidate)
            if found := self._find(finding, candidate, has_evidence=fits):
                return found
        return None

    def _fitted(self, finding: Finding) -> Scope:
        """A minimal scope that still has the steps of the run. This saves most searches."""
        scope = finding.trial.scope
        while True:
            fitting = (each for each in self._candidates(scope) if self._fits(finding, each))
            smaller = next(fitting, None)
            if smaller is None:
                return scope
            scope = smaller

    def _fits(self, finding: Finding, scope: Scope) -> bool:
        """Whether the steps of a finding also violate its property in another scope."""
        prop = finding.result.property
        if prop.is_progress or finding.is_error or not finding.result.run:
            return False
        try:
            plan = excusing(self._space, scope, [finding.name])
            system = plan.system()
            symptom = Symptom(Monitor(system, plan.properties, system.folds))
            return transplanted(system, finding.result.run, symptom) is not None
        except (CallError, ModelError, UsageError, LookupError, ValueError):
            # The run names a node or a message that this scope lacks.
            return False

    def _candidates(self, scope: Scope) -> Iterator[Scope]:
        """The scopes with one step less that the model accepts."""
        space = self._space
        parameters = dict(scope.parameters)
        rules = dict(scope.rules)
        scopes = [space.scope(parameters, each) for each in self._smaller_rules(scope)]
        for name, value in parameters.items():
            if is_lowered(space, name, value):
                continue
            present = getattr(space.protocol, name)
            others = {key: each for key, each in parameters.items() if key != name}
            scopes.append(space.scope(others, rules))
            if type(value) is int and type(present) is int and value > present + 1:
                scopes.append(space.scope(others | {name: value - 1}, rules))
        for candidate in dict.fromkeys(scopes):
            if candidate != scope and not space.refusal(candidate):
                yield candidate

    def _smaller_rules(self, scope: Scope) -> Iterator[dict[str, Any]]:
        rules = dict(scope.rules)
        budget = self._space.plan(scope).environment.budget
        for name in BUDGETS:
            times = getattr(budget, name)
            least = self._space.environment.budget.requests if name == "requests" else 0
            is_count = isinstance(times, int) and not is_unlimited(times)
            if not times or (is_count and times <= least):
                continue
            yield rules | {name: least}
            if is_count and times - 1 > least:
                yield rules | {name: times - 1}
        for name in rules:
            if name not in BUDGETS:
                yield {key: value for key, value in rules.items() if key != name}

    def _find(self, finding: Finding, scope: Scope, *, has_evidence: bool) -> Finding | None:
        """Search a scope for the violation of a finding."""
        names = finding.trial.properties if finding.is_error else (finding.name,)
        work = SHRINKING_WORK
        if has_evidence:
            work *= EVIDENCE_FACTOR
        elif finding.trial.takes_walks and not self.limit_of(finding):
            # A bug that only a walk has reached is as deep in the smaller scope.
            work *= DEEP_BUG_FACTOR
        trials = [Trial(scope, names, SHRINKING_WORK), Trial(scope, names, work)]
        is_progress = finding.result.property.is_progress
        if not is_progress:
            trials.append(Trial(scope, names, work, "hunt"))
        if has_evidence or is_progress:
            # The search that has found it is the likeliest to find it again.
            trials.append(finding.trial._replace(scope=scope, properties=names))
        for trial in trials:
            if (scope, finding.name) in self.complete:
                break
            found = self._search(trial)
            if found and self._is_as_bad(found, finding):
                return found
        return None

    def _is_as_bad(self, found: Finding, finding: Finding) -> bool:
        if found.name != finding.name:
            return False
        return bool(self.limit_of(finding)) or not self.limit_of(found)

    def _simplest_search(self, finding: Finding) -> Finding:
        """Prefer a search that gives a shortest run, or else a hunt for this property alone."""
        trial = finding.trial
        is_simple = trial.search == "hunt" and trial.seed == 0 and len(trial.properties) == 1
        if not trial.takes_walks or is_simple or finding.is_error:
            return finding
        return self._find(finding, trial.scope, has_evidence=True) or finding

    def _search(self, trial: Trial, *, ignores_time: bool = False) -> Finding | None:
        if trial in self._results:
            return self._results[trial]
        resources = self._runner.resources()
        if ignores_time:
            resources = resources._replace(seconds=None)
        elif self._runner.must_stop():
            return None
        found = None
        # The row of that scope reports such errors, if there is one.
        with suppress(UsageError, UnsoundError, ModelError):
            report = search(self._space, trial, resources, self._tick)
            self._runner.is_interrupted |= report.exploration.interrupted
            if result := violation_in(report):
                found = Finding(trial, report, result)
            elif report.exploration.complete:
                self.complete |= {
                    (trial.scope, name) for name in (*trial.properties, NO_FAILURE.name)
                }
        self._results[trial] = found
        return found
