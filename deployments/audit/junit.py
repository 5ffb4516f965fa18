"""An audit as JUnit XML."""

from splitbrain.audit.judgement import INTERNAL_ERROR, NO_VERDICT, Audit, Judgement
from splitbrain.catalogue.junit import JunitCase, junit_xml

_SUITE = "splitbrain audit"


def to_junit(audit: Audit, exit_code: int = 0) -> str:
    """Return a test case for each cluster. An accepted one is skipped, as is one without a
    verdict that is not declared and has met no internal error. An audit that fails has a failure.
    """
    cases = [_case(judgement) for judgement in audit.judgements]
    if exit_code and all(case.status != "failure" for case in cases):
        problem = "not every input has a verdict" if audit.clusters else "no cluster was found"
        cases.append(JunitCase(classname=_SUITE, name="audit", status="failure", message=problem))
    declared = dict.fromkeys(note for judgement in audit.judgements for note in judgement.declared)
    for name, lines in (("unsearched paths", audit.omissions()), ("declarations", declared)):
        if text := "; ".join(lines):
            cases.append(JunitCase(classname=_SUITE, name=name, status="skipped", message=text))
    return junit_xml(_SUITE, cases)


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
