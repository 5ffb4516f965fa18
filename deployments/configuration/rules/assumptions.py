"""Decides which findings deny an assumption of the models, so that their cells cannot hold."""

from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.scenarios import Question

#: Values for `Diagnostic.denies`.
UNAVAILABLE: tuple[Question, ...] = ("availability",)
LOSES_DATA: tuple[Question, ...] = ("data-loss",)
#: Every model assumes that the servers start, reach each other and accept each other.
APART = ("network/", "identity/", "security/", "startup/", "probe/readiness-deadlock")


def denied_questions(finding: Diagnostic) -> tuple[Question, ...]:
    """Return the columns of the failure table that cannot hold beside a finding."""
    if finding.denies is not None:
        return finding.denies
    if finding.severity == "error" or finding.rule.startswith(APART):
        return UNAVAILABLE
    return ()


def denial_reason(finding: Diagnostic) -> str:
    """Return the reason that a finding gives to the cells that it leaves undetermined."""
    if denied_questions(finding) != UNAVAILABLE:
        return f"the model does not cover {finding.rule} ({finding.location})"
    if finding.rule.startswith("network/"):
        return f"the nodes may not reach each other ({finding.location})"
    return f"the nodes may not start or work together ({finding.location})"
