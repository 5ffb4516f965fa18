"""The only place where a check grants a pass."""

import attrs

from splitbrain.checks.agenda import Agenda
from splitbrain.checks.report import Report, Result
from splitbrain.search.monitor import Verdict


def report_of(agenda: Agenda) -> Report:
    """The final report. A property holds only if a search has shown it, and no waiting job names it."""
    report = agenda.report
    assert report, "the first job has not ended"
    owed = {prop for job in agenda.waiting for prop in job.named}
    reason = str(report.exploration.stopped or "a search for it has not run")
    results = []
    for result in report.results:
        is_granted = _is_shown(report, result) and result.property not in owed
        if result.verdict is Verdict.HOLDS and not is_granted:
            result = Result(result.property, Verdict.UNDETERMINED, reason, None)
        results.append(result)
    tally = report.tally.with_costs_of(agenda.tally)
    return attrs.evolve(report, results=tuple(results), tally=tally, seconds=agenda.seconds)


def _is_shown(report: Report, result: Result) -> bool:
    """A goal of `@reachable` needs a run. Any other property needs a complete, confirmed search."""
    if result.property.kind == "reachable":
        return result.run is not None
    searches = [each for each in report.searches if result.property.name in each.properties]
    return bool(searches) and searches[-1].complete
