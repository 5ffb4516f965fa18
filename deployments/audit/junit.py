"""An audit as JUnit XML."""

from splitbrain.audit.judgement import INTERNAL_ERROR, NO_VERDICT, Audit, Judgement
from splitbrain.catalogue.junit import JunitCase, junit_xml


def to_junit(audit: Audit) -> str:
    """Return a test case for each cluster. An accepted one is skipped, as is one without a
    verdict that is not declared and has met no internal error.
    """
    cases = [_case(judgement) for judgement in audit.judgements]
    declared = dict.fromkeys(note for judgement in audit.judgements for note in judgement.declared)
    for name, lines in (("unsearched paths", audit.omissions()), ("declarations", declared)):
        if text := "; ".join(lines):
            cases.append(
                JunitCase(classname="splitbrain audit", name=name, status="skipped", message=text)
            )
    return junit_xml("splitbrain audit", cases)


def _case(judgement: Judgement) -> JunitCase:
    place = judgement.place
    accepted = judgement.accepted
    is_tolerated = not (judgement.required or judgement.failure == INTERNAL_ERROR)
    skipped = accepted or (judgement.verdict == NO_VERDICT and is_tolerated)
    lines = [f"Caution: {judgement.caution}"] if judgement.caution else []
    for finding in judgement.findings:
        diagnostic = finding.diagnostic
        lines.append(f"{diagnostic.severity}[{diagnostic.rule}] {diagnostic}")
        lines.extend(finding.instructions)
    lines.extend(judgement.remarks)
    lines.extend(Audit([judgement]).limits)
    return JunitCase(
        classname=place.file,
        name=judgement.title or place.file,
        status="skipped" if skipped else "passed" if judgement.verdict == "holds" else "failure",
        message=f"accepted: {accepted}"
        if accepted
        else f"{judgement.verdict}: {judgement.summary}",
        details="\n".join((judgement.headline, *lines)),
        file=place.file,
        line=place.line,
    )
