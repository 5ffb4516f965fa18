"""The only place where a check grants a pass."""

import attrs

from splitbrain.checks.agenda import Agenda
from splitbrain.checks.report import Report, Result
from splitbrain.search.monitor import Verdict


def report_of(agenda: Agenda) -> Report:
    """The final report. A property holds only if it is proven, and no waiting job names it."""
    report = agenda.report
    assert report, "the first job has not ended"
    granted = report.proven.difference(*(job.named for job in agenda.waiting))
    reason = str(report.exploration.stopped or "a search for it has not run")
    results = (
        Result(each.property, Verdict.UNDETERMINED, reason, None)
        if each.verdict is Verdict.HOLDS and each.property not in granted
        else each
        for each in report.results
    )
    tally = report.tally.with_costs_of(agenda.tally)
    return attrs.evolve(report, results=tuple(results), tally=tally, seconds=agenda.seconds)
