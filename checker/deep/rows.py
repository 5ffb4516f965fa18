"""One row of a deep check's table, and the rules by which it holds."""

from collections.abc import Set
from typing import NamedTuple

import attrs

from splitbrain.checks.grades import Grade
from splitbrain.checks.verdicts import ENDLESS_REPORTS
from splitbrain.deep.findings import DeepFinding
from splitbrain.deep.space import TrialScope
from splitbrain.deep.trials import Trial, TrialOutcome, TrialResult, Undecided
from splitbrain.traces.faults import BY_BUDGET, FAULTS
from splitbrain.traces.wording.scope import listed

BASE = "base"
COMBINATIONS = "combinations"
DECLARATIONS = "declarations"
NOT_SEARCHED = "not searched"
_FAULT_ACTIONS = {fault.budget: fault.step for fault in FAULTS}


class Shortfall(NamedTuple):
    """How far a scope is below the full scope of its row.

    Shortfalls are ordered, and the search with the least shortfall decides the row.
    """

    missing_nodes: int = 0
    has_lower_bounds: bool = False
    lacks_own_faults: bool = False
    #: Whether the scope of a fault has only two nodes. One outage then stops most protocols, so nothing
    #: can fail.
    is_only_a_pair: bool = False

    @property
    def in_size(self) -> tuple[int, bool]:
        return self.missing_nodes, self.has_lower_bounds


FULL_SCOPE = Shortfall()


class CutOffSearch(NamedTuple):
    """What a breadth-first search has shown, although it has not visited every state."""

    scope: TrialScope
    states: int
    #: No run of up to this many steps violates these properties. It is 0 if no property has a depth.
    steps: int
    properties: tuple[str, ...]
    #: The other properties of the row, such as the progress properties.
    uncovered: tuple[str, ...]


@attrs.define(eq=False)
class DeepRow:
    """The results for one kind of fault, or one value of a bound."""

    name: str
    title: str
    #: The budget that a search must spend to show anything about this row, if any.
    budget: str = ""
    #: Whether the model claims that some property holds here.
    is_claimed: bool = True
    findings: list[DeepFinding] = attrs.field(factory=list)
    #: The message of an error in the model that no run shows, and whether that error is within the
    #: claim.
    error: str = ""
    is_error_claimed: bool = False
    #: The largest scope in which the row holds, and the properties that this scope leaves undetermined.
    held: TrialScope | None = None
    undecided: tuple[str, ...] = ()
    #: The properties that the row's faults excuse for good.
    exempt: tuple[str, ...] = ()
    #: The properties that no search can decide for this row, whatever its result.
    undecidable: tuple[Undecided, ...] = ()
    #: Whether the model has kept an outage from losing messages in some search.
    lacks_losses: bool = False
    #: The deepest search at full size, or None once such a search is complete.
    full_size: CutOffSearch | None = None
    #: The scopes that were searched only in part, and the total states and walks of those searches.
    sampled: list[TrialScope] = attrs.field(factory=list)
    states: int = 0
    walks: int = 0
    #: The grade and the reason that the row shows if it has no finding, does not hold and has no
    #: sample.
    problem: Grade = Grade.UNDETERMINED
    reason: str = NOT_SEARCHED
    #: How much smaller the deciding scope was than the full one.
    _shortfall: Shortfall | None = None

    def add(
        self,
        trial: Trial,
        result: TrialResult,
        required: set[str],
        checked: set[str],
        shortfall: Shortfall = FULL_SCOPE,
        exempt: Set[str] = frozenset(),
    ) -> None:
        """Record a breadth-first search without a violation.

        Args:
            required: The properties that must hold for the row to hold.
            checked: All properties of the row. The row lists any that this search leaves undetermined.
            shortfall: How far the scope of the trial is below the row's full scope.
            exempt: The properties that could not have failed; see `never_required`.
        """
        has_full_size = not any(shortfall.in_size)
        self.lacks_losses |= any(each.reason == ENDLESS_REPORTS for each in result.undecided)
        if result.outcome is TrialOutcome.REFUSED:
            if has_full_size:
                self.refuse(result.reason)
            return
        if not result.is_complete:
            self.add_sample(trial, result)
            return
        if not required <= {*trial.properties}:
            return
        decided = {*trial.properties} - {each.name for each in result.undecided}
        withdrawn = [each for each in self.undecidable if each.name in decided]
        result = result._replace(undecided=(*result.undecided, *withdrawn))
        if self.budget in result.unspent:
            reason = f"no {BY_BUDGET[self.budget].words} happen under the model's assumptions"
            self._add_problem(Grade.VACUOUS, reason, shortfall)
        elif self._lacks_fault(result):
            reason = f"no {_FAULT_ACTIONS[self.budget]} ever happens"
            self._add_problem(Grade.VACUOUS, reason, shortfall)
        elif blocking := _blocking(trial, result, required):
            reason = f"{blocking.name}: {blocking.reason}"
            self._add_problem(Grade(blocking.verdict), reason, shortfall)
        elif decided <= exempt:
            reason = f"these faults excuse {listed(sorted(decided))} for good"
            # Adding the model's own faults would not make these properties required again.
            self._add_problem(Grade.VACUOUS, reason, shortfall._replace(lacks_own_faults=False))
        elif shortfall.is_only_a_pair:
            self.add_sample(trial, result)
        elif self._shortfall is None or shortfall <= self._shortfall:
            self._shortfall = shortfall
            self.held = trial.scope
            self.exempt = tuple(sorted(exempt))
            undecided = {each.name for each in result.undecided}
            self.undecided = tuple(sorted(undecided | (checked - {*trial.properties})))

    def add_full_size(self, trial: Trial, result: TrialResult, checked: set[str]) -> None:
        """Record the depth of a breadth-first search of the row's own scope."""
        if result.is_complete:
            self.full_size = None
            return
        # After a run that may be a violation, no depth is known to be free of violations.
        has_doubt = result.outcome is TrialOutcome.SUSPECTED or result.for_any_voters
        if has_doubt or not result.states:
            return
        covered = checked.intersection(result.covered)
        steps = result.covered_steps if covered else 0
        names = tuple(sorted(covered))
        others = tuple(sorted(checked - covered))
        search = CutOffSearch(trial.scope, result.states, steps, names, others)
        known = self.full_size
        if known is None or (steps, result.states) > (known.steps, known.states):
            self.full_size = search

    def _add_problem(self, grade: Grade, reason: str, shortfall: Shortfall) -> None:
        if grade is Grade.VACUOUS and shortfall != FULL_SCOPE:
            # The scope may just be too small, or too calm, for an election.
            return
        if self._shortfall is None or shortfall.in_size < self._shortfall.in_size:
            # A result that holds with two nodes must not hide an undetermined result with three.
            self._shortfall = shortfall._replace(lacks_own_faults=True)
            self.held = None
            self.sampled.clear()
            self.problem = grade
            self.reason = reason

    def _lacks_fault(self, result: TrialResult) -> bool:
        return _FAULT_ACTIONS.get(self.budget) in result.missing

    def add_sample(self, trial: Trial, result: TrialResult) -> None:
        """Record a search that shows nothing about the whole row."""
        if self.is_exhausted or not (result.walks or result.states):
            return
        if trial.applies_claim and self._lacks_fault(result):
            # These walks had many kinds of faults, but never the fault of this row.
            return
        if trial.scope not in self.sampled:
            self.sampled.append(trial.scope)
        self.states += result.states
        self.walks += result.walks

    @property
    def is_exhausted(self) -> bool:
        """Whether a complete search with the base scope's nodes and bounds has decided the row."""
        return self._shortfall is not None and not any(self._shortfall.in_size)

    def hold_in_base(self) -> None:
        """Record that the plain check has shown that the row holds."""
        self.held = TrialScope()
        self._shortfall = FULL_SCOPE

    @property
    def is_unsearched(self) -> bool:
        """Whether the row has no result of any kind."""
        has_doubt = any(each.doubt for each in self.findings)
        return self.grade is Grade.UNDETERMINED and self.reason == NOT_SEARCHED and not has_doubt

    def refuse(self, reason: str) -> None:
        """Record that the model does not accept a scope."""
        if self.reason == NOT_SEARCHED or self.problem is Grade.REFUSED:
            self.problem = Grade.REFUSED
            self.reason = reason

    @property
    def has_violation(self) -> bool:
        """Whether the row has a confirmed finding, which may be a known limit."""
        return any(not each.doubt for each in self.findings)

    @property
    def finding(self) -> DeepFinding | None:
        """The worst finding of the row, if it has any."""
        return min(self.findings, key=lambda finding: finding.order, default=None)

    @property
    def grade(self) -> Grade:
        """The worst result of the row."""
        finding = self.finding
        if finding and finding.is_failure:
            return Grade.ERROR if finding.is_error else Grade.BUG
        if self.error:
            return Grade.ERROR
        if finding and finding.doubt:
            return Grade.UNDETERMINED
        if finding and self.name != COMBINATIONS:
            return Grade.ERROR if finding.is_error else Grade.LIMIT
        if self.held is not None:
            return Grade.HOLDS
        return Grade.SAMPLED if self.sampled else self.problem


def _blocking(trial: Trial, result: TrialResult, required: set[str]) -> Undecided | None:
    """The undetermined or vacuous property that keeps a complete search from making a row hold."""
    shows_nothing = len(result.undecided) == len(trial.properties)
    return next((each for each in result.undecided if shows_nothing or each.name in required), None)
