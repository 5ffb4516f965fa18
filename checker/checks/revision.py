"""Decides what follows a job. It runs no search, and changes nothing."""

import attrs

from splitbrain.checks.agenda import Agenda, Job, Purpose
from splitbrain.checks.provisional import crashed_nodes, last_copies
from splitbrain.checks.report import Report


def revised(agenda: Agenda, report: Report) -> Agenda:
    """The agenda after its first job has ended with this report."""
    job, *later = agenda.waiting
    earlier = agenda.report
    if earlier and job.purpose is Purpose.DEAD_SENDERS:
        report.tally.add(earlier.tally)
    elif earlier:
        earlier.tally.add(report.tally)
        earlier = attrs.evolve(earlier, seconds=earlier.seconds + report.seconds)
    repetition = last_copies.without_dead_senders(job.plan, report)
    fading = last_copies.without_second_copies(job.plan, report)
    match job.purpose:
        case Purpose.ASKED if repetition:
            return Agenda(agenda.plan, (Job(Purpose.DEAD_SENDERS, repetition),), report)
        case Purpose.ASKED | Purpose.DEAD_SENDERS:
            tests = [Job(Purpose.LAST_COPIES, fading)] if fading else []
            return _with_crash_tests(agenda, report, tests)
        case Purpose.LAST_COPIES:
            assert earlier
            both = last_copies.with_last_copies(agenda.plan, earlier, report)
            return _with_crash_tests(agenda, both, [])
        case Purpose.CRASHED_NODES if repetition and not report.exploration.interrupted:
            return Agenda(agenda.plan, (Job(job.purpose, repetition), *later), earlier)
        case Purpose.CRASHED_NODES:
            assert earlier
            tests = [Job(job.purpose, fading)] if fading else []
            return Agenda(agenda.plan, (*tests, *later), crashed_nodes.confirmed(earlier, report))


def _with_crash_tests(agenda: Agenda, report: Report, before: list[Job]) -> Agenda:
    report, plans = crashed_nodes.crash_tests(agenda.plan, report)
    tests = (Job(Purpose.CRASHED_NODES, plan) for plan in plans)
    return Agenda(agenda.plan, (*before, *tests), report)
