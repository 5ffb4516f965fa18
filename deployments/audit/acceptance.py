"""The result that remains of a verdict once its errors are accepted."""

from collections.abc import Collection

from attrs import evolve

from splitbrain.audit.judgement import NO_VERDICT, Judgement
from splitbrain.configuration.rules.assumptions import denial_of, denial_reason
from splitbrain.failures.damage import DAMAGE_REASONS
from splitbrain.failures.table import FailureTable
from splitbrain.search.monitor import Verdict


def with_accepted_errors(judgement: Judgement, rules: Collection[str], reason: str) -> Judgement:
    """Accept a verdict whose errors are all among `rules`, unless other causes leave cells open."""
    is_guessed = judgement.guesses and judgement.verdict != NO_VERDICT
    if is_guessed or any(_stays_undetermined(table, rules) for table in judgement.tables):
        return evolve(judgement, accepted_errors=reason)
    return evolve(judgement, accepted=reason, accepted_errors="")


def _stays_undetermined(table: FailureTable, rules: Collection[str]) -> bool:
    spec = table.check.spec
    findings = (*spec.diagnostics, *spec.health.notices)
    others = [denial_of(finding) for finding in findings if finding.rule not in rules]
    if not table.cells:
        if any(denial.covers("startup", "availability") for denial in others):
            return True
        has_error = any(finding.severity == "error" for finding in findings)
        return table.verdict is Verdict.UNDETERMINED and not has_error
    accepted = {*DAMAGE_REASONS, *(denial_reason(f) for f in findings if f.rule in rules)}
    cells = [cell for case in table.cases for cell in case.cells]
    for cell in cells:
        if cell.verdict != "undetermined":
            continue
        # A cell states only the first of its reasons.
        is_denied = any(denial.covers(cell.scenario, cell.question) for denial in others)
        if is_denied or cell.reason not in accepted:
            return True
    # All cells may hold for the searched values of a setting that can have further ones.
    is_explained = any(cell.status in ("error", "undetermined") for cell in cells)
    return table.verdict is Verdict.UNDETERMINED and not is_explained
