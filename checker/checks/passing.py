"""The only place where a check grants a pass."""

import attrs

from splitbrain.checks.agenda import Agenda
from splitbrain.checks.report import Report
from splitbrain.search.monitor import Verdict


def report_of(agenda: Agenda) -> Report:
    """The final report. A property holds only if it is proven, and no waiting job names it."""
    report = agenda.report
    assert report, "the first job has not ended"
    granted = report.proven.difference(*(job.named for job in agenda.waiting))
    holding = {each.property for each in report.results if each.verdict is Verdict.HOLDS}
    reason = str(report.exploration.stopped or "a search for it has not run")
    report = report.withdrawn(holding - granted, reason)
    return attrs.evolve(
        report, tally=report.tally.with_costs_of(agenda.tally), seconds=agenda.seconds
    )
