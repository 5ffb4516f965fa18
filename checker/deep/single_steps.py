"""Searches each single step from the base scope, which gives the rows of the table."""

import attrs

from splitbrain.checks.grades import Grade
from splitbrain.deep.ledger import MIN_WORK, Ledger, Names
from splitbrain.deep.space import Scope, Space
from splitbrain.deep.steps import LOSSY_LINKS, Ladder, Step, ladder_of
from splitbrain.deep.table import Row
from splitbrain.deep.trials import SETUP_WORK, Outcome, Trial

#: The shares of the remaining work for each round of exhaustive searches of single steps.
ROW_SHARES = (0.12, 0.15, 0.2)
#: The share for hunts in the steps that those have not completed.
ROW_HUNT_SHARE = 0.15
#: The optional properties get work in proportion to that of the base scope, up to this much.
MAX_OPTIONAL_WORK = 200_000
#: A search that did not complete is repeated only with this many times its work.
RETRY_FACTOR = 3
#: A step is first tried with lower bounds if the base scope needs more states than this.
STATES_FOR_LOWER_BOUNDS = 10_000
#: The priority of a higher bound, and that of any other change that is no fault; see `Fault.weight`.
RISE_WEIGHT = 4
RESIZE_WEIGHT = 1

OPTIONAL = Step("optional_properties", "optional properties")


@attrs.define(eq=False)
class _Climb:
    """The progress of a row through the scopes of its step."""

    row: Row
    step: Step
    ladder: Ladder
    #: The scopes that remain. The first is the current one.
    scopes: list[Scope]
    #: The most work that has not sufficed for the current scope.
    failed_work: int = 0
    #: The search of the step alone, once that is complete.
    alone: Outcome | None = None

    def advance(self) -> None:
        del self.scopes[0]
        self.failed_work = 0


class SingleSteps:
    """Takes each row through its scopes, in rounds."""

    def __init__(self, space: Space, ledger: Ledger, steps: list[Step], base: Outcome) -> None:
        self._space = space
        self._ledger = ledger
        self._optional_work = min(RETRY_FACTOR * base.work, MAX_OPTIONAL_WORK)
        is_large = base.states > STATES_FOR_LOWER_BOUNDS
        self._climbs = [self._climb(step, is_large=is_large) for step in steps]

    def search(self) -> None:
        """Spend a part of the remaining work."""
        ledger = self._ledger
        for share in ROW_SHARES:
            ledger.activity = "single faults and bounds"
            self._search_rows(int(share * ledger.remaining_work))
        ledger.activity = "hunts with single faults and bounds"
        self._hunt_rows(int(ROW_HUNT_SHARE * ledger.remaining_work))

    def rows(self) -> list[Row]:
        """The rows so far."""
        for climb in self._climbs:
            climb.row.is_claimed = self._is_claimed(climb)
        return [climb.row for climb in self._climbs]

    def usable_steps(self) -> dict[Step, Outcome | None]:
        """The steps that may be combined, each with its complete search if there was one."""
        climbs = [climb for climb in self._climbs if climb.step.rules or climb.step.parameters]
        return {
            climb.step: climb.alone
            for climb in climbs
            if self._is_claimed(climb) and climb.row.grade is not Grade.REFUSED
            # Every combination has that rule anyway.
            if climb.step is not LOSSY_LINKS
        }

    def _climb(self, step: Step, *, is_large: bool) -> _Climb:
        ladder = ladder_of(self._space, step)
        row = Row(step.name, step.title, step.fault.budget if step.fault and step.rules else "")
        # To lower one bound would mostly undo the step of raising another.
        can_lower = is_large and step.parameters.keys() <= {"nodes"}
        rungs = dict.fromkeys(ladder if can_lower else ladder[1:])
        scopes = [scope for scope in rungs if not self._space.refusal(scope)]
        if not scopes:
            row.refuse(self._space.refusal(ladder.alone))
        return _Climb(row, step, ladder, scopes)

    def _is_claimed(self, climb: _Climb) -> bool:
        scope = climb.ladder.alone
        return bool(self._space.refusal(scope) or self._ledger.split(scope)[0])

    def _wanted(self, climb: _Climb) -> list[Names]:
        """The properties of each search of a row's current scope. The first decides its grade."""
        row = climb.row
        if not climb.scopes or row.error or any(not finding.limit for finding in row.findings):
            return []
        has_grade = bool(row.findings or row.sampled or row.held is not None)
        if has_grade and self._ledger.has_failure():
            # The user should see the violation soon.
            return []
        claimed, others = self._properties_of(climb, climb.scopes[0])
        groups = [claimed]
        # Beyond the claim, a row needs only one result. The work is better spent within it.
        has_result = bool(row.findings) or row.held in (climb.ladder.alone, climb.ladder.added)
        if not (self._ledger.is_short or has_result or row.walks):
            groups.append(others)
        return [names for names in groups if names]

    def _properties_of(self, climb: _Climb, scope: Scope) -> tuple[Names, Names]:
        """Like `Ledger.split`. The rows that keep the base scope divide its properties."""
        claimed, others = self._ledger.split(scope)
        required = self._ledger.required(scope)
        if climb.step is OPTIONAL:
            return tuple(name for name in claimed if name not in required), ()
        if not (climb.step.rules or climb.step.parameters):
            return required, ()
        return claimed, others

    def _search_rows(self, total: int) -> None:
        wanted = {climb: groups for climb in self._climbs if (groups := self._wanted(climb))}
        while wanted:
            work = max(total // sum(map(len, wanted.values())), MIN_WORK)
            hopeless = [climb for climb in wanted if RETRY_FACTOR * climb.failed_work > work]
            if not hopeless:
                break
            # Fewer rows get more work each.
            del wanted[min(reversed(hopeless), key=self._priority)]
        trials = {}
        for climb, groups in wanted.items():
            least = (
                self._optional_work if climb.step is OPTIONAL and not self._ledger.is_short else 0
            )
            trials[climb] = [Trial(climb.scopes[0], names, max(work, least)) for names in groups]
        self._run_rows(trials)

    def _priority(self, climb: _Climb) -> tuple[bool, int]:
        """Most bugs that a short search misses need another round, or one of the common faults."""
        step = climb.step
        weight = step.fault.weight if step.fault else RESIZE_WEIGHT
        if step.is_repeatable and not step.fault:
            weight = RISE_WEIGHT
        return self._is_claimed(climb), weight

    def _hunt_rows(self, total: int) -> None:
        wanted = {}
        for climb in self._climbs:
            groups = [
                self._ledger.huntable(climb.scopes[0], names) for names in self._wanted(climb)
            ]
            if any(groups):
                wanted[climb] = [names for names in groups if names]
        work = total // max(sum(map(len, wanted.values())), 1)
        if work < SETUP_WORK:
            return
        seed = next(self._ledger.seeds)
        trials = {
            climb: [Trial(climb.scopes[0], names, work, "hunt", seed) for names in groups]
            for climb, groups in wanted.items()
        }
        self._run_rows(trials)

    def _run_rows(self, trials: dict[_Climb, list[Trial]]) -> None:
        outcomes = self._ledger.run([trial for group in trials.values() for trial in group])
        for climb, (first, *others) in trials.items():
            if first in outcomes:
                self._add_to_climb(climb, first, outcomes[first])
            for trial in others:
                if trial in outcomes:
                    self._ledger.add_failure(climb.row, trial, outcomes[trial])

    def _add_to_climb(self, climb: _Climb, trial: Trial, outcome: Outcome) -> None:
        row = climb.row
        # Once the step holds alone, a violation is due to its combination with the model's faults.
        is_combination = row.held == climb.ladder.alone
        if self._ledger.add_failure(
            self._ledger.combinations if is_combination else row, trial, outcome
        ):
            climb.scopes.clear()
            return
        claimed, others = self._properties_of(climb, trial.scope)
        checked = {*claimed, *others}
        required = {*self._ledger.required(trial.scope)} & {*(claimed or others)}
        row.add(trial, outcome, required, checked)
        if outcome.is_complete or outcome.refusal:
            if trial.scope == climb.ladder.alone and outcome.is_complete:
                climb.alone = outcome
            climb.advance()
        elif not trial.takes_walks:
            climb.failed_work = trial.work
