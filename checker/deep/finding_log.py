"""Turns the runs that trials have found into findings, and keeps those findings."""

from collections.abc import Iterator

from splitbrain.deep.findings import DeepFinding
from splitbrain.deep.progress import Progress
from splitbrain.deep.row_set import RowSet
from splitbrain.deep.rows import DeepRow
from splitbrain.deep.scope_claims import Names, ScopeClaims
from splitbrain.deep.shrinking import Shrinker
from splitbrain.deep.space import Space
from splitbrain.deep.trials import Trial, TrialOutcome, TrialResult
from splitbrain.deep.work_budget import WorkBudget
from splitbrain.deep.workers import TrialRunner
from splitbrain.search.failure import NO_FAILURE


class FindingLog:
    """Holds the failures, known limits and doubts of a check. Iterating gives them, oldest first."""

    def __init__(
        self,
        space: Space,
        claims: ScopeClaims,
        rows: RowSet,
        runner: TrialRunner,
        shrinker: Shrinker,
        work: WorkBudget,
        progress: Progress,
    ) -> None:
        self._space = space
        self._claims = claims
        self._rows = rows
        self._runner = runner
        self._shrinker = shrinker
        self._work = work
        self._progress = progress
        self._findings: list[DeepFinding] = []
        self._has_claimed_error = False

    def __iter__(self) -> Iterator[DeepFinding]:
        return iter(self._findings)

    def has_failure(self) -> bool:
        """Whether the check has found a violation or an error within the claim."""
        return self._has_claimed_error or any(each.is_failure for each in self._findings)

    def is_violated(self, name: str) -> bool:
        """Whether a property has failed within the claim."""
        return any(each.name == name and each.is_failure for each in self._findings)

    @property
    def open_names(self) -> Names:
        """The names of the properties that have not failed within the claim."""
        return tuple(name for name in self._claims.names if not self.is_violated(name))

    def needs_suspects(self, trial: Trial) -> bool:
        """Whether a suspected violation in a trial would change the verdict."""
        may_pass = not any(each.prevents_pass for each in self._findings)
        return may_pass and trial.properties[0] in self._claims.split(trial.scope).claimed

    def add_base(self, finding: DeepFinding, outcome: TrialOutcome) -> None:
        """Record the finding of the plain check. The base scope needs no shrinking."""
        self._findings.append(finding)
        self._rows.base.findings.append(finding)
        if outcome is TrialOutcome.VIOLATED:
            self._progress.listener.announce(finding)
            self._work.limit_after_violation(has_open_properties=bool(self.open_names))

    def add_failure(self, row: DeepRow, trial: Trial, result: TrialResult) -> DeepFinding | None:
        """Record the violation or the error of a trial, if the trial has either.

        Args:
            row: The row that gets an error without a run. A finding goes to the row whose variation
                it needs.
        """
        name = result.property_name if result.outcome is TrialOutcome.VIOLATED else ""
        return self._add_evidence(row, trial, result, name)

    def add_doubt(self, trial: Trial, result: TrialResult) -> bool:
        """Record a run within the claim that may be a violation. Returns whether the trial has one."""
        name = result.property_name
        is_suspected = result.outcome is TrialOutcome.SUSPECTED
        is_doubtful = is_suspected or result.depends_on_voters
        if not is_doubtful or not self._claims.is_claimed(trial, name):
            return False
        # One run for each kind of doubt shows the author what to do.
        doubts = [each for each in self._findings if each.doubt and each.name == name]
        kinds = [(each.is_suspected, each.depends_on_voters) for each in doubts]
        if (is_suspected, result.depends_on_voters) not in kinds:
            self._add_evidence(self._rows.combinations, trial, result, name)
        return True

    def _add_evidence(
        self, row: DeepRow, trial: Trial, result: TrialResult, name: str
    ) -> DeepFinding | None:
        """Repeat a trial to get its run, and record that run or the trial's error.

        Args:
            name: The property whose run is wanted, or "" to record only an error.
        """
        error = result.reason if result.outcome is TrialOutcome.ERROR else ""
        trial = trial._replace(for_any_voters=result.for_any_voters)
        finding = self._shrinker.finding_of(trial) if name else None
        if finding:
            finding = self._keep(finding) if finding.is_suspected else self._shrink_and_add(finding)
        elif name and not self._runner.is_interrupted:
            error = f"a search violated {name}, but that did not repeat"
        if error:
            is_claimed = self._claims.is_claimed(trial, name or NO_FAILURE.name)
            row.error = error
            row.is_error_claimed |= is_claimed
            self._has_claimed_error |= is_claimed
        is_suspected = finding and finding.is_suspected and finding.prevents_pass
        if self.has_failure() or is_suspected:
            self._work.limit_after_violation(has_open_properties=bool(self.open_names))
        while self._shrinker.errors:
            self.add_failure(self._rows.combinations, *self._shrinker.errors.pop())
        return finding

    def _shrink_and_add(self, finding: DeepFinding) -> DeepFinding:
        """Record a finding in its minimal scope. Returns an earlier finding if that covers it."""
        progress = self._progress
        activity = progress.activity
        progress.activity = f"shrinking a violation of {finding.name}"
        work_before = self._shrinker.work
        try:
            finding = self._shrinker.fitted(finding)
            if finding.is_failure and not self.is_violated(finding.name):
                progress.listener.announce(finding)
            finding = self._known(finding) or self._shrinker.shrink(finding)
        finally:
            # The finding must not be lost if a second signal ends the shrinking.
            finding = self._known(finding) or self._keep(finding)
        if finding.limit:
            # Only a known limit is charged. Otherwise shrinking one bug could take all the work that
            # the other properties get.
            self._work.spent += self._shrinker.work - work_before
        progress.activity = activity
        return finding

    def _known(self, finding: DeepFinding) -> DeepFinding | None:
        """An earlier finding of the same property and kind that needs no larger scope."""
        for other in self._findings:
            is_alike = other.name == finding.name and bool(other.limit) == bool(finding.limit)
            if (
                is_alike
                and other.doubt == finding.doubt
                and other.recurs_in(self._space, finding.scope)
            ):
                return other
        return None

    def _keep(self, finding: DeepFinding) -> DeepFinding:
        self._findings.append(finding)
        self._rows.place(finding)
        return finding

    def apply_wider_claim(self) -> None:
        """Decide again which findings are known limits, after the claim has grown."""
        for finding in self._findings:
            finding.limit = self._shrinker.limit_in(finding.scope, finding)
