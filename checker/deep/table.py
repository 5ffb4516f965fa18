"""The result of a deep check, and the rules by which it passes."""

from typing import Literal

import attrs

from splitbrain.checks.grades import Grade
from splitbrain.checks.report import EXIT, STUCK, Report
from splitbrain.checks.verdicts import ENDLESS_REPORTS
from splitbrain.deep.findings import Finding
from splitbrain.deep.rows import COMBINATIONS, Row
from splitbrain.deep.space import Scope, Space
from splitbrain.deep.wording import changes_in, failure_text
from splitbrain.errors import ModelError
from splitbrain.search.monitor import Verdict
from splitbrain.traces.scope import counted, listed

Conclusion = Literal["passed", "violated", "error", "vacuous", "undetermined"]

INTERRUPTED = 130


@attrs.define
class Table:
    """All rows. The first is the base scope."""

    space: Space
    base: Report
    rows: list[Row]
    #: The names of the properties that can be violated, including optional ones.
    properties: list[str]
    notes: list[str] = attrs.field(factory=list)
    is_interrupted: bool = False
    #: The scopes in which some runs never become quiescent.
    livelock_scopes: set[Scope] = attrs.field(factory=set)

    @property
    def findings(self) -> list[Finding]:
        """Each finding once, with the worst first."""
        distinct = dict.fromkeys(finding for row in self.rows for finding in row.findings)
        return sorted(distinct, key=lambda finding: finding.order)

    @property
    def failures(self) -> list[Finding]:
        """The findings within the claim of the model."""
        return [finding for finding in self.findings if not finding.limit]

    @property
    def unsearched(self) -> list[Row]:
        """The claimed rows for which there was no time."""
        rows = [row for row in self.rows if row.is_claimed and row.name != COMBINATIONS]
        return [row for row in rows if row.is_unsearched]

    @property
    def lacks_losses(self) -> bool:
        """Whether the model has kept the outages of a claimed row from losing messages."""
        return any(row.is_claimed and row.lacks_losses for row in self.rows)

    @property
    def verdict(self) -> Conclusion:
        """It is "passed" if the base scope holds, and nothing within the claim is violated."""
        if any(not finding.is_error for finding in self.failures):
            return "violated"
        if self.failures or any(row.error and row.is_error_claimed for row in self.rows):
            return "error"
        if self.base.verdict is Verdict.VACUOUS:
            return "vacuous"
        if self.is_interrupted or self.unsearched or self.base.verdict is not Verdict.HOLDS:
            return "undetermined"
        if self.lacks_losses:
            return "undetermined"
        return "passed"

    @property
    def exit_code(self) -> int:
        """The exit code of `check --deep`."""
        if self.is_interrupted:
            return INTERRUPTED
        match self.verdict:
            case "passed":
                return 0
            case "error":
                return ModelError.exit_code
            case "violated":
                violated = [each.result.property for each in self.failures if not each.is_error]
                is_stuck = all(prop.is_progress for prop in violated)
                return STUCK if is_stuck else EXIT[Verdict.VIOLATED]
        return EXIT[Verdict(self.verdict)]

    def failure_text(self, finding: Finding) -> str:
        """A finding as a clause: "one_leader fails with a crash and a restart"."""
        return failure_text(self.space, finding)

    def detail(self, row: Row) -> str:
        """The scope or the reason that goes with the grade of a row."""
        grade = row.grade
        if grade in (Grade.BUG, Grade.LIMIT, Grade.ERROR):
            finding = row.finding
            if finding is None or (row.error and finding.limit):
                return row.error.partition("\n")[0]
            return self.failure_text(finding)
        if grade is Grade.HOLDS:
            assert row.held is not None
            text = self._scope_text(row.held)
            if row.held in self.livelock_scopes:
                text += "; some runs never settle"
            return f"{text}; not shown for {listed(row.undecided)}" if row.undecided else text
        if grade is not Grade.SAMPLED:
            return row.reason
        counts = [counted(row.states, "states")] if row.states else []
        if row.walks:
            counts.append(counted(row.walks, "walks"))
        where = self._scope_text(row.sampled[-1])
        if row.name == COMBINATIONS:
            where = counted(len(row.sampled), "scopes")
        return f"{where} ({listed(counts)})"

    def _scope_text(self, scope: Scope) -> str:
        return "the base scope" if scope == Scope() else changes_in(self.space, scope)

    def conclusion(self) -> str:
        """The sentences after the verdict."""
        if self.failures:
            text = "; ".join(map(self.failure_text, self.failures))
            return f"{text[0].upper()}{text[1:]}." if text.startswith("the ") else f"{text}."
        if errors := [row for row in self.rows if row.error and row.is_error_claimed]:
            return f"The model is invalid in the row {errors[0].title!r}: {errors[0].error}"
        if self.is_interrupted:
            return "The check was interrupted, and had found no violation within the claim."
        if self.base.verdict is not Verdict.HOLDS:
            reason = self.rows[0].reason.removesuffix(".")
            return f"No violation was found, but the base scope is not shown: {reason}."
        if self.lacks_losses:
            return f"No violation was found, but lossy links were not checked: {ENDLESS_REPORTS}."
        if self.unsearched:
            titles = listed([row.title for row in self.unsearched])
            return f"No violation was found, but these were not searched: {titles}. Raise --time-limit."
        text = "The base scope holds, and no tolerated fault was seen to break it."
        if self.livelock_scopes:
            text += " Some runs never settle, which an @at_rest property cannot detect."
        return f"{text} {self._counts()}"

    def _counts(self) -> str:
        phrases = {
            Grade.HOLDS: "holding up to their scopes",
            Grade.SAMPLED: "only sampled",
            Grade.LIMIT: "with a limit",
            Grade.ERROR: "with an error beyond the claim",
            Grade.REFUSED: "refused",
            Grade.VACUOUS: "vacuous",
            Grade.UNDETERMINED: "unknown",
        }
        grades = [row.grade for row in self.rows]
        parts = [f"{grades.count(g)} {words}" for g, words in phrases.items() if g in grades]
        return f"Rows: {', '.join(parts)}."
