"""The state that all searches of a deep check share: its work, its rows and its findings."""

from collections.abc import Callable, Iterable
from contextlib import ExitStack
from functools import cache
from typing import NamedTuple

from splitbrain.checks.grades import Grade
from splitbrain.checks.link_caveats import blind_to_loss
from splitbrain.checks.report import Report
from splitbrain.deep.claim import FaultClaim
from splitbrain.deep.excuses import is_undeclared
from splitbrain.deep.findings import DeepFinding
from splitbrain.deep.rows import BASE, COMBINATIONS, NO_MAJORITY, DeepRow
from splitbrain.deep.shrinking import UNDECLARED, Shrinker
from splitbrain.deep.space import Space, TrialScope
from splitbrain.deep.trials import (
    Resources,
    Trial,
    TrialResult,
    TrialSearch,
    Undecided,
    evidence_in,
)
from splitbrain.deep.variations import (
    OPTIONAL,
    OWN_FAULTS,
    Variation,
    needed_variation,
    scope_with,
    variations_of,
)
from splitbrain.deep.work_budget import WorkBudget
from splitbrain.deep.workers import TrialRunner
from splitbrain.host.signals import on_interrupt
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.monitor import Verdict
from splitbrain.spec.protocol import handlers

BASE_ACTIVITY = "the base scope"
GUESSED_VOTERS = "the result depends on which roles vote"
NEVER_LOST = "a set network can always deliver the message later"
#: The most work for the second search of the base scope; see `retries.py`.
BASE_RETRY_WORK = 150_000

Names = tuple[str, ...]


class Effort(NamedTuple):
    """How much a deep check may do."""

    resources: Resources
    workers: int
    #: The `time.monotonic` value at which it ends, if the work does not end it.
    deadline: float | None = None
    #: Whether it tries only the faults that the model claims, and ends at the first violation.
    is_short: bool = False


class DeepListener(NamedTuple):
    """Receives the current activity, each property's first violation before it is shrunk, and each
    row when it is decided."""

    show: Callable[[str], None] = lambda activity: None
    announce: Callable[[DeepFinding], None] = lambda finding: None
    show_row: Callable[[DeepRow], None] = lambda row: None


class Split(NamedTuple):
    """The properties of a scope that can be violated."""

    claimed: Names = ()
    unclaimed: Names = ()
    #: Those that a plain check has too.
    required: Names = ()


class Ledger:
    """Runs trials, and keeps what they have shown."""

    def __init__(
        self, stack: ExitStack, space: Space, effort: Effort, listener: DeepListener
    ) -> None:
        """Workers and the handler of signals end with the stack."""
        self._space = space
        self._listener = listener
        self.is_short = effort.is_short
        self.activity = BASE_ACTIVITY
        self.claim = FaultClaim(space)
        self.split = cache(self._split)
        self.is_ever_claimed = cache(self._is_ever_claimed)
        self.row_scope = cache(self._row_scope)
        base = space.plan(TrialScope())
        properties = self.claim.properties(base)
        #: Those of all properties that can be violated.
        self.names = tuple(prop.name for prop in properties)
        #: Those without a declaration that have not yet failed for lack of a majority. Nothing excuses
        #: them until the report can show such a run. The short look would not show it.
        self._strict = [prop.name for prop in properties if is_undeclared(base, prop)]
        if effort.is_short:
            self._strict.clear()
        #: One such run for each of the others.
        self._excused: list[DeepFinding] = []
        self.runner = TrialRunner(
            stack, space, effort.resources, effort.workers, effort.deadline, self.tick
        )
        self._shrinker = Shrinker(space, self.claim, self.runner)
        stack.enter_context(on_interrupt(lambda frame: self._interrupt()))
        self.base_row = DeepRow(BASE, "base scope")
        self.rows: dict[Variation, DeepRow] = {}
        #: All of them in their order, with those of the faults that no scope can have.
        self._listed_rows: list[DeepRow] = []
        self._shown_grades: dict[DeepRow, Grade] = {}
        self.combinations = DeepRow(COMBINATIONS, "combinations")
        self.findings: list[DeepFinding] = []
        self._complete: dict[tuple[TrialScope, Names], TrialResult] = {}
        #: The handlers that have run in any search.
        self.fired: set[str] = set()
        #: Those whose `limit` has cut a run short.
        self.limited: set[str] = set()
        #: Whether some search could not tell if the goals stay reachable after such a run.
        self.has_untested_retries = False
        #: The searches that have found a livelock.
        self.livelocks: list[Trial] = []
        self.work = WorkBudget(len(handlers(space.model.protocol)) + len(self.names))
        self._has_claimed_error = False

    # -- progress --------------------------------------------------------------------------

    def tick(self) -> None:
        """Report the current activity."""
        self._listener.show(self.activity)

    def _show_decided_rows(self) -> None:
        for row in (self.base_row, *self._listed_rows):
            is_decided = row.is_exhausted or row.findings
            if is_decided and self._shown_grades.get(row) is not row.grade:
                self.show_row(row)

    def show_row(self, row: DeepRow) -> None:
        """Report the result of a row so far."""
        self._shown_grades[row] = row.grade
        self._listener.show_row(row)

    def _interrupt(self) -> None:
        """The first signal ends the check at a safe point, and the second at once."""
        if self.runner.is_interrupted:
            raise KeyboardInterrupt
        self.runner.is_interrupted = True

    def is_over(self) -> bool:
        """Whether no further trial may begin."""
        return self.runner.must_stop() or (self.is_short and self.has_failure())

    # -- properties and rows ---------------------------------------------------------------

    def has_failure(self) -> bool:
        """Whether the check has found a violation or an error within the claim."""
        return self._has_claimed_error or any(each.is_failure for each in self.findings)

    def is_violated(self, name: str) -> bool:
        """Whether a property has failed within the claim."""
        return any(each.name == name and each.is_failure for each in self.findings)

    def is_strict(self, name: str) -> bool:
        """Whether a property without a declaration has not yet needed a majority."""
        return name in self._strict

    @property
    def open_names(self) -> Names:
        """The properties that have not failed within the claim."""
        return tuple(name for name in self.names if not self.is_violated(name))

    def _split(self, scope: TrialScope) -> Split:
        """It is empty if the model refuses the scope."""
        if self._space.refusal(scope):
            return Split()
        plan = self._space.plan(scope)
        names = [prop.name for prop in self.claim.properties(plan)]
        claimed = tuple(name for name in names if not self.claim.limit(plan, name))
        unclaimed = tuple(name for name in names if name not in claimed)
        required = tuple(prop.name for prop in plan.properties if prop.kind != "reachable")
        return Split(claimed, unclaimed, required)

    def _row_scope(self, variation: Variation) -> TrialScope:
        """The scope with this variation alone, unless the model needs its own faults too."""
        if variation is OPTIONAL or variation.is_implied:
            return TrialScope()
        alone = scope_with(self._space, [variation])
        if any(self.split(alone)):
            return alone
        return scope_with(self._space, [variation, OWN_FAULTS])

    def row_split(self, variation: Variation) -> Split:
        """The properties of a variation's row."""
        return self.split(self.row_scope(variation))

    def _is_ever_claimed(self, variation: Variation) -> bool:
        """A limit such as "restarts, nodes<4" covers the row of a fault, but not every size."""
        if self.row_split(variation).claimed:
            return True
        bounds = [each for each in self.rows if each.parameters and each is not variation]
        scopes = (scope_with(self._space, [bound, variation]) for bound in bounds)
        return any(self.split(scope).claimed for scope in scopes)

    def add_rows(self) -> None:
        """Add a row for each variation, after the base scope has been searched."""
        variations = variations_of(self._space)
        if len(self.names) > len(self.split(TrialScope()).required):
            variations.insert(0, OPTIONAL)
        for variation in variations:
            budget = variation.fault.budget if variation.fault and variation.rules else ""
            row = DeepRow(variation.name, variation.title, budget)
            self._listed_rows.append(row)
            if variation.obstacle:
                row.refuse(variation.obstacle)
                continue
            self.rows[variation] = row
            if not any(self.row_split(variation)):
                row.refuse(self._space.refusal(self.row_scope(variation)))
            elif variation.is_implied:
                self._add_base_result(row)

    def insert_row(self, row: DeepRow, after: DeepRow | None = None) -> None:
        """Add a row that belongs to no variation, by default at the end."""
        rows = self._listed_rows
        rows.insert(rows.index(after) + 1 if after else len(rows), row)

    def _add_base_result(self, row: DeepRow) -> None:
        """Record what the plain check has shown about a fault that every scope has."""
        plan = self._space.plan(TrialScope())
        blind = blind_to_loss(plan, self.claim.properties(plan)) if row.name == "drops" else []
        row.undecidable = tuple(Undecided(name, "undetermined", NEVER_LOST) for name in blind)
        if self.base_row.held is None:
            return
        required = self.split(TrialScope()).required
        trial = Trial(TrialScope(), required, work=0)
        row.add(trial, TrialResult(is_complete=True), {*required}, checked={*required, *blind})

    def final_rows(self) -> list[DeepRow]:
        """The rows of the table. If the base scope fails, only those with a finding follow it."""
        for variation, row in self.rows.items():
            split = self.row_split(variation)
            row.is_claimed = bool(split.claimed) or not split.unclaimed
        rows = [self.base_row, *self._listed_rows, self.combinations]
        if self.base_row.has_violation:
            return [row for row in rows if row.findings or row.error]
        if excused := [each for each in self._excused if not self.is_violated(each.name)]:
            rows.insert(-1, DeepRow(NO_MAJORITY, "no majority", is_claimed=False, findings=excused))
        return rows

    # -- searches --------------------------------------------------------------------------

    def add_base(self, base: Report) -> None:
        """Record the plain check."""
        names = tuple(prop.name for prop in base.plan.properties if prop.kind != "reachable")
        trial = Trial(TrialScope(), names, BASE_RETRY_WORK, seeks_suspect=True)
        search = TrialSearch(self._space, self.runner.resources(), self.tick)
        result, report = search.examine(trial, base)
        self.runner.is_interrupted |= result.is_interrupted
        undecided = tuple(each for each in result.undecided if each.name in names)
        self._record(trial, result._replace(undecided=undecided))
        row = self.base_row
        if report and (result.violated or result.suspected):
            evidence = evidence_in(report)
            assert evidence
            finding = DeepFinding(trial, report, evidence, TrialScope())
            self.findings.append(finding)
            row.findings.append(finding)
        if result.violated:
            self._listener.announce(finding)
            self.work.limit_after_violation(has_open_properties=bool(self.open_names))
        elif base.verdict is not Verdict.HOLDS:
            worst = next(each for each in base.results if each.verdict is base.verdict)
            row.problem = Grade(str(base.verdict))
            row.reason = f"{worst.property.name}: {worst.reason}"
        elif not result.suspected:
            row.hold_in_base()

    def is_complete(self, trial: Trial) -> bool:
        """Whether a search has visited every state for the scope and the properties of a trial."""
        return (trial.scope, trial.properties) in self._complete

    def run(self, trial: Trial, upcoming: Iterable[Trial] = ()) -> TrialResult | None:
        """Run a trial, and charge its work; see `TrialRunner.run`."""
        self._show_decided_rows()
        if name := self._only_known_suspect(trial):
            return self._run_for_any_voters(trial, name)
        result = self._run(trial, upcoming)
        if result is None or not self._add_doubt(trial, result):
            return result
        if not result.depends_on_voters:
            return result
        return self._run_for_any_voters(trial, result.violated or result.suspected)

    def _only_known_suspect(self, trial: Trial) -> str:
        """The property of a known suspicion that depends on the voters, if a trial would only repeat
        that; otherwise "". To find it again would take many walks."""
        doubts = [each for each in self.findings if each.doubt and not each.prevents_pass]
        names = [each.name for each in doubts if each.recurs_in(self._space, trial.scope)]
        name = next((name for name in names if name in trial.properties), "")
        if not name or trial.takes_walks or not self._is_claimed(trial, name):
            return ""
        result = self._run(trial._replace(skips_suspects=True, seeks_suspect=False))
        return name if result and result.is_complete and not result.violated else ""

    def _run_for_any_voters(self, trial: Trial, name: str) -> TrialResult | None:
        """A search has ended at a run of this property, but another may fail whoever the voters are."""
        undecided = Undecided(name, "undetermined", GUESSED_VOTERS)
        trial = trial._replace(for_any_voters=True)
        result = self._run(trial)
        if result is None:
            return None
        self._add_doubt(trial, result)
        # It was as lenient with the other properties, so the row is undecided as a whole.
        others = (
            undecided._replace(name=name) for name in trial.properties if name != undecided.name
        )
        return result._replace(undecided=(undecided, *others), for_any_voters=True)

    def _run(self, trial: Trial, upcoming: Iterable[Trial] = ()) -> TrialResult | None:
        if self.is_over():
            return None
        self.tick()
        if self.is_complete(trial):
            return self._complete[trial.scope, trial.properties]
        strict_trial = self._with_strict(trial)
        waiting = (self._with_strict(each) for each in upcoming if not self.is_complete(each))
        result = self.runner.run(strict_trial, waiting)
        if result is None:
            return None
        self.work.spent += result.work
        if result.is_excused:
            self._add_excused(strict_trial, result)
            return self._run(trial)
        result = result._replace(strict=strict_trial.strict)
        self._record(trial, result)
        return result

    def _with_strict(self, trial: Trial) -> Trial:
        if trial.for_any_voters:
            return trial
        names = [name for name in self._strict if name in trial.properties]
        return trial._replace(strict=tuple(name for name in names if self._is_claimed(trial, name)))

    def _add_excused(self, trial: Trial, result: TrialResult) -> None:
        """Keep a run that fails for lack of a majority. Later searches excuse its property."""
        name = result.violated or result.suspected
        # An exception may come from any of them.
        shown = trial.strict if name == NO_FAILURE.name else [name]
        self._strict = [each for each in self._strict if each not in shown]
        finding = self._shrinker.finding_of(trial)
        if finding is None:
            return
        if finding.is_error:
            finding.is_excused = True
            finding.limit = UNDECLARED
        elif not finding.is_suspected:
            finding = self._shrinker.shrink(self._shrinker.fitted(finding))
        if finding.is_excused:
            self._excused.append(finding)
        else:
            # A smaller scope has a run in which a majority works.
            self._add_finding(finding)

    def _record(self, trial: Trial, result: TrialResult) -> None:
        self.fired.update(result.fired)
        self.limited.update(result.limits)
        self.has_untested_retries |= result.has_untested_retries
        if result.has_synced and not self.claim.has_synced:
            self._claim_unflushed_writes()
        if result.violated or result.error or result.refusal:
            return
        if result.has_livelock:
            self.livelocks.append(trial)
        is_lenient = trial.for_any_voters or trial.skips_suspects
        if result.is_complete and not (is_lenient or result.depends_on_voters):
            self._complete[trial.scope, trial.properties] = result
            self._shrinker.add_complete(trial)

    def _claim_unflushed_writes(self) -> None:
        self.claim.has_synced = True
        self.split.cache_clear()
        self.is_ever_claimed.cache_clear()
        for finding in self.findings:
            finding.limit = self._shrinker.limit_in(finding.scope, finding)

    # -- findings --------------------------------------------------------------------------

    def _is_claimed(self, trial: Trial, name: str) -> bool:
        return trial.applies_claim or not self.claim.limit(self._space.plan(trial.scope), name)

    def needs_suspects(self, trial: Trial) -> bool:
        """Whether a suspected violation in a trial would change the verdict."""
        may_pass = not any(each.prevents_pass for each in self.findings)
        return may_pass and trial.properties[0] in self.split(trial.scope).claimed

    def _add_doubt(self, trial: Trial, result: TrialResult) -> bool:
        """Record a run within the claim that may be a violation. Returns whether there is one."""
        name = result.violated or result.suspected
        if not (result.suspected or result.depends_on_voters) or not self._is_claimed(trial, name):
            return False
        # One run for each kind of doubt shows the author what to do.
        doubts = [each for each in self.findings if each.doubt and each.name == name]
        kinds = [(each.is_suspected, each.depends_on_voters) for each in doubts]
        if (bool(result.suspected), result.depends_on_voters) not in kinds:
            self._add_evidence(self.combinations, trial, result, name)
        return True

    def add_failure(self, row: DeepRow, trial: Trial, result: TrialResult) -> DeepFinding | None:
        """Record the violation or the error of a trial, if it has one.

        row: that for an error without a run. A finding goes to the row whose variation it needs.
        """
        if result.for_any_voters:
            trial = trial._replace(for_any_voters=True)
        return self._add_evidence(row, trial, result, result.violated)

    def _add_evidence(
        self, row: DeepRow, trial: Trial, result: TrialResult, name: str
    ) -> DeepFinding | None:
        """name: the property for which the trial has a run, or ""."""
        error = result.error
        trial = trial._replace(strict=result.strict)
        finding = self._shrinker.finding_of(trial) if name else None
        if finding:
            finding = self._keep(finding) if finding.is_suspected else self._add_finding(finding)
        elif name and not self.runner.is_interrupted:
            error = f"a search violated {name}, but that did not repeat"
        if error:
            is_claimed = self._is_claimed(trial, name or NO_FAILURE.name)
            row.error = error
            row.is_error_claimed |= is_claimed
            self._has_claimed_error |= is_claimed
        is_suspected = finding and finding.is_suspected and finding.prevents_pass
        if self.has_failure() or is_suspected:
            self.work.limit_after_violation(has_open_properties=bool(self.open_names))
        while self._shrinker.errors:
            self.add_failure(self.combinations, *self._shrinker.errors.pop())
        return finding

    def add_early_failures(self) -> None:
        """Record what workers have found in trials for which the time did not suffice."""
        if self.has_failure():
            return
        for trial, result in self.runner.early_failures().items():
            if result.is_excused and {*trial.strict} <= {*self._strict}:
                self._add_excused(trial, result)
            elif not (result.is_excused or self.has_failure()):
                result = result._replace(strict=trial.strict)
                self._record(trial, result)
                if not self._add_doubt(trial, result):
                    self.add_failure(self.combinations, trial, result)

    def _add_finding(self, finding: DeepFinding) -> DeepFinding:
        activity = self.activity
        self.activity = f"shrinking a violation of {finding.name}"
        work_before = self._shrinker.work
        try:
            finding = self._shrinker.fitted(finding)
            if finding.is_failure and not self.is_violated(finding.name):
                self._listener.announce(finding)
            finding = self._known(finding) or self._shrinker.shrink(finding)
        finally:
            # It must not be lost if a second signal ends the shrinking.
            finding = self._known(finding) or self._keep(finding)
        if finding.limit:
            # Otherwise shrinking one bug could take all the work that the other properties get.
            self.work.spent += self._shrinker.work - work_before
        self.activity = activity
        return finding

    def _known(self, finding: DeepFinding) -> DeepFinding | None:
        """An earlier finding that needs no more than this one, and is as bad."""
        for other in self.findings:
            is_alike = other.name == finding.name and bool(other.limit) == bool(finding.limit)
            if (
                is_alike
                and other.doubt == finding.doubt
                and other.recurs_in(self._space, finding.scope)
            ):
                return other
        return None

    def _keep(self, finding: DeepFinding) -> DeepFinding:
        self.findings.append(finding)
        variation = needed_variation(self._space, finding.scope, [*self.rows])
        row = self.rows[variation] if variation else self.combinations
        if finding.recurs_in(self._space, TrialScope()):
            if finding.name not in self.split(TrialScope()).required:
                row = self.rows.get(OPTIONAL, row)
            elif self.base_row.held is None:
                # The plain check has ended at another violation, or at a limit.
                row = self.base_row
        row.findings.append(finding)
        for other in self.rows:
            has_scope = other.has_changes and any(self.row_split(other))
            if has_scope and finding.recurs_in(self._space, self.row_scope(other)):
                self.show_in_row(other, finding)
        return finding

    def show_in_row(self, variation: Variation, finding: DeepFinding) -> None:
        """Repeat a finding in the row of a variation whose scope has it too."""
        row = self.rows[variation]
        if self.base_row.has_violation or finding in row.findings:
            return
        if not finding.limit or finding.name in self.row_split(variation).unclaimed:
            row.findings.append(finding)
