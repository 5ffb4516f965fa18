"""Shrinks a finding to a scope from which no variation can be removed.

Suppose that a walk with two crashes, two restarts and a partition violates a property. Replaying its
run in smaller scopes shows cheaply that one crash and one restart suffice (`fitted`). A plain search in
that smaller scope then gives a short run, and a command that repeats the run (`shrink`).

A failure never shrinks to a known limit or a doubt.
"""

from collections.abc import Iterator
from itertools import takewhile
from typing import Any

import attrs

from splitbrain.deep.claim import FaultClaim
from splitbrain.deep.excuses import depends_on_voters, excusing
from splitbrain.deep.findings import DeepFinding
from splitbrain.deep.space import BUDGETS, Space, TrialScope
from splitbrain.deep.trials import Trial, TrialOutcome, TrialResult, evidence_in
from splitbrain.deep.variations import is_lowered
from splitbrain.deep.workers import TrialRunner
from splitbrain.errors import CallError
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.hunt.progress import symptom_of
from splitbrain.search.hunt.strategies.mix import has_restarts, hunt_seed
from splitbrain.search.shortening import transplanted
from splitbrain.semantics.shares import is_unlimited
from splitbrain.spec.claims.majority import asks_for_progress

#: The work of a guess, which is a search in a smaller scope that may not have the violation. A guess
#: takes under a second.
GUESS_WORK = 20_000
#: No guess begins after this much work for one known limit, or for one bug. In a large model, whose
#: guesses rarely succeed, that allows one guess or eight. In the tutorial, it allows all guesses.
LIMIT_WORK = GUESS_WORK
BUG_WORK = 8 * GUESS_WORK
#: The work of a search in a scope that is known to have the violation. The walks need about this much
#: for a long bug.
EVIDENCE_WORK = 200_000
#: The number of hunts in such a scope. A hunt may end early, because it shows nothing new.
EVIDENCE_HUNTS = 3


class Shrinker:
    """Repeats and shrinks the violations of one check, in this process."""

    def __init__(self, space: Space, claim: FaultClaim, runner: TrialRunner) -> None:
        self._space = space
        self._claim = claim
        self._runner = runner
        self._results: dict[Trial, DeepFinding | None] = {}
        self._complete: set[tuple[TrialScope, str]] = set()
        #: The work that the shrinker's searches have spent so far.
        self.work = 0
        #: The errors of the model that those searches have met. The caller reports and removes these
        #: errors.
        self.errors: list[tuple[Trial, TrialResult]] = []

    def add_complete(self, trial: Trial) -> None:
        """Record a search that has visited every state without a violation."""
        self._complete |= {(trial.scope, name) for name in trial.properties}

    def limit_in(self, scope: TrialScope, finding: DeepFinding) -> str:
        """The reason why this finding would be a known limit in a scope, or "" if it would not."""
        if scope == TrialScope():
            return ""
        if not finding.result.run:
            return self._claim.limit(self._space.plan(scope), finding.name)
        _, last = finding.result.run[-1]
        return self._claim.limit_of_run(scope, finding.name, last.world.budget)

    def finding_of(self, trial: Trial) -> DeepFinding | None:
        """The finding of a trial with a violation or a suspect, or None if its run does not repeat."""
        report = self._runner.report_of(trial)
        result = evidence_in(report) if report else None
        if report is None or result is None:
            return None
        finding = DeepFinding(trial, report, result, trial.scope)
        if result.run and (trial.applies_claim or finding.is_suspected):
            _, last = result.run[-1]
            finding.scope = self._space.spent_scope(trial.scope, last.world.budget, result.property)
        finding.depends_on_voters = depends_on_voters(self._space, trial.scope, report, result)
        finding.limit = self.limit_in(finding.scope, finding)
        finding.needs_lower_bounds = self._needs_lower_bounds(finding)
        return finding

    def _needs_lower_bounds(self, finding: DeepFinding) -> bool:
        """Whether the run of a finding fails only with bounds below those of the base scope.

        Most lower bounds, such as fewer terms, only end runs earlier. A smaller buffer, however, may
        overflow.
        """
        space = self._space
        parameters = dict(finding.scope.parameters)
        usual = {
            key: value for key, value in parameters.items() if not is_lowered(space, key, value)
        }
        if usual == parameters or finding.is_suspected:
            return False
        return not self._fits(finding, space.scope(usual, dict(finding.scope.rules)))

    def fitted(self, finding: DeepFinding) -> DeepFinding:
        """The finding with a minimal scope that still has the steps of its run."""
        while True:
            fitting = (each for each in self._smaller_scopes(finding) if self._fits(finding, each))
            scope = next(fitting, None)
            if scope is None:
                return finding
            finding = attrs.evolve(finding, scope=scope, limit=self.limit_in(scope, finding))

    def shrink(self, finding: DeepFinding) -> DeepFinding:
        """Search for a `fitted` violation again, in its own scope and then in smaller scopes."""
        last_work = self.work + (LIMIT_WORK if finding.limit else BUG_WORK)
        while not self._runner.must_stop():
            if finding.scope != finding.trial.scope or finding.trial.takes_walks:
                found = self._find(finding, self._sure_trials(finding))
                if found and not found.limit and (fitted := self.fitted(found)) is not found:
                    # The new run fits an even smaller scope.
                    finding = fitted
                    continue
                finding = found or finding
            guesses = takewhile(lambda trial: self.work < last_work, self._guesses(finding))
            smaller = self._find(finding, guesses)
            if smaller is None:
                break
            finding = self.fitted(smaller)
        return finding

    def _smaller_scopes(self, finding: DeepFinding) -> Iterator[TrialScope]:
        """Yield the candidate scopes, except where a bug would become a known limit."""
        for scope in self._candidates(finding):
            if finding.limit or not self.limit_in(scope, finding):
                yield scope

    def _fits(self, finding: DeepFinding, scope: TrialScope) -> bool:
        """Whether the steps of a finding also violate its property in another scope."""
        if finding.is_error or not finding.result.run or (scope, finding.name) in self._complete:
            return False
        if not self._has_property(scope, finding):
            return False
        plan = excusing(self._space, scope, [finding.name], for_any_voters=finding.is_failure)
        system = plan.system()
        start, *moves = finding.result.run
        # A smaller cluster lacks some nodes, whose steps the violation may not need.
        run = (start, *(move for move in moves if move[0].process in (None, *system.ids)))
        symptom = symptom_of(system, plan.properties[0], is_trapped=bool(finding.result.lasso))
        try:
            return transplanted(system, run, symptom) is not None
        except CallError as error:
            trial = Trial(scope, (finding.name,), work=0)
            self.errors.append((trial, TrialResult(TrialOutcome.ERROR, reason=str(error))))
            return False

    def _has_property(self, scope: TrialScope, finding: DeepFinding) -> bool:
        """Whether the model accepts a scope, and offers the properties of a finding there."""
        if self._space.refusal(scope):
            return False
        properties = self._claim.properties(self._space.plan(scope))
        return {*_names(finding)} <= {prop.name for prop in properties}

    def _candidates(self, finding: DeepFinding) -> Iterator[TrialScope]:
        """Yield the scopes that have one variation less than a finding, and that the model accepts."""
        space = self._space
        scope = finding.scope
        parameters = dict(scope.parameters)
        rules = dict(scope.rules)
        scopes = [space.scope(parameters, each) for each in self._smaller_rules(finding)]
        for name, value in parameters.items():
            if is_lowered(space, name, value):
                continue
            present = getattr(space.protocol, name)
            others = {key: each for key, each in parameters.items() if key != name}
            scopes.append(space.scope(others, rules))
            if type(value) is int and type(present) is int and value > present + 1:
                scopes.append(space.scope(others | {name: value - 1}, rules))
        for candidate in dict.fromkeys(scopes):
            if candidate != scope and self._has_property(candidate, finding):
                yield candidate

    def _smaller_rules(self, finding: DeepFinding) -> Iterator[dict[str, Any]]:
        scope = finding.scope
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
        kept = {*BUDGETS}
        is_noticed = "detector" in self._space.implied_rules and (
            budget.has_outages or budget.allows("pauses")
        )
        if is_noticed and asks_for_progress(finding.result.property):
            # Without its detector, even a correct model would wait forever.
            kept.add("detector")
        # Lossy links and abrupt crashes can both lose a message to a crashed node. Lossy links alone
        # assume less, so the abrupt crashes are removed first.
        for name in sorted(rules, key=lambda name: name != "crash_mode"):
            if name not in kept:
                yield {key: value for key, value in rules.items() if key != name}
        if rules.get("detector") == "eventually-perfect" and not budget.suspicions:
            yield rules | {"detector": "perfect"}

    def _sure_trials(self, finding: DeepFinding) -> Iterator[Trial]:
        """Yield the trials of the scope that a finding is known to need.

        A bug gets more work than a known limit, because it deserves a shortest run.
        """
        trial = Trial(finding.scope, _names(finding), EVIDENCE_WORK)
        if not finding.trial.takes_walks:
            work = max(finding.trial.work, EVIDENCE_WORK)
            yield trial._replace(work=work, may_reduce=finding.trial.may_reduce)
        else:
            yield trial._replace(work=GUESS_WORK if finding.limit else EVIDENCE_WORK // 2)
        if finding.scope == finding.trial.scope and not finding.trial.applies_claim:
            return
        if finding.limit:
            yield _as_hunt(trial._replace(work=2 * GUESS_WORK), finding, 0)
            return
        for index in range(EVIDENCE_HUNTS):
            yield _as_hunt(trial, finding, index)
        yield trial._replace(may_reduce=True)

    def _guesses(self, finding: DeepFinding) -> Iterator[Trial]:
        """Yield the trials of the smaller scopes, in which another run may have the violation."""
        for scope in self._smaller_scopes(finding):
            trial = Trial(scope, _names(finding), GUESS_WORK)
            yield trial
            if not finding.limit:
                yield _as_hunt(trial, finding, 0)

    def _find(self, finding: DeepFinding, trials: Iterator[Trial]) -> DeepFinding | None:
        """The first violation of the same property in these trials."""
        for trial in trials:
            if self._runner.must_stop():
                break
            if (trial.scope, finding.name) in self._complete:
                continue
            # A failure must not shrink to a doubt.
            trial = trial._replace(for_any_voters=finding.is_failure)
            if trial not in self._results:
                self._results[trial] = self._search(trial, finding)
            found = self._results[trial]
            if found and found.name == finding.name and (finding.limit or not found.limit):
                return found
        return None

    def _search(self, trial: Trial, finding: DeepFinding) -> DeepFinding | None:
        result = self._runner.run_here(trial, self._runner.resources())
        self.work += result.work
        if result.outcome is TrialOutcome.ERROR or (result.has_exception and not finding.is_error):
            self.errors.append((trial, result._replace(for_any_voters=trial.for_any_voters)))
        if result.outcome is TrialOutcome.VIOLATED:
            return self.finding_of(trial)
        if result.is_complete:
            self.add_complete(trial._replace(properties=(*trial.properties, NO_FAILURE.name)))
        return None


def _as_hunt(trial: Trial, finding: DeepFinding, index: int) -> Trial:
    """Turn a trial into a hunt with the kind of walks that has found the violation before.

    That kind is the likeliest to find the violation again.
    """
    earlier = finding.trial
    if earlier.takes_episodes:
        return trial._replace(search="hunt", seed=index, takes_episodes=True)
    restarts_first = has_restarts(earlier.seed, 0) or not earlier.takes_walks
    return trial._replace(search="hunt", seed=hunt_seed(index, restarts_first=restarts_first))


def _names(finding: DeepFinding) -> tuple[str, ...]:
    """The properties to search again. Any property of the trial may have raised an exception."""
    return finding.trial.properties if finding.is_error else (finding.name,)
