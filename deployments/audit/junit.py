"""An audit as JUnit XML."""

from splitbrain.audit.judgement import NO_VERDICT, Audit, Judgement
from splitbrain.checks.junit import Case, junit_xml


def to_junit(audit: Audit) -> str:
    """Return a test case for each cluster. One that is accepted or has no verdict is skipped."""
    cases = [_case(judgement) for judgement in audit.judgements]
    if omissions := "; ".join(audit.omissions()):
        cases.append(
            Case(
                classname="splitbrain audit",
                name="unsearched paths",
                status="skipped",
                message=omissions,
            )
        )
    return junit_xml("splitbrain audit", cases)


def _case(judgement: Judgement) -> Case:
    place, accepted = judgement.place, judgement.accepted
    skipped = accepted or judgement.verdict == NO_VERDICT
    findings = (finding.diagnostic for finding in judgement.findings)
    return Case(
        classname=place.file,
        name=judgement.title or place.file,
        status="skipped" if skipped else "passed" if judgement.verdict == "holds" else "failure",
        message=f"accepted: {accepted}"
        if accepted
        else f"{judgement.verdict}: {judgement.summary}",
        details="\n".join((judgement.headline, *(f"{d.severity}[{d.rule}] {d}" for d in findings))),
        file=place.file,
        line=place.line,
    )
