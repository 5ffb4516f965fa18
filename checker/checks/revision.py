"""Decides what follows a search. It runs no search, and changes nothing."""

from collections.abc import Set

import attrs

from splitbrain.checks.agenda import Agenda, Job, Purpose, names_of
from splitbrain.checks.execution.tally import Tally
from splitbrain.checks.outcomes import Finished, GaveWay, Outcome, Refuted
from splitbrain.checks.provisional import crashed_nodes, last_copies, set_attempt
from splitbrain.checks.reducing.field_inference import corrected
from splitbrain.checks.reducing.shortcuts import WrongShortcutError
from splitbrain.checks.report import Report, merged
from splitbrain.errors import NotApplicableError, SplitbrainError, UnsoundError
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import SYMMETRY
from splitbrain.semantics.calls.merged_views import IncompleteFieldsError, WrongGuessError
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.spec.properties import Property
from splitbrain.traces.wording.scope import listed

_DEAD_SENDERS = "a counterexample keeps hearing from a dead node"
_LAST_COPIES = "a goal may need a second copy of a message"
_CRASHED_NODES = "a property may depend on a crashed node"
_OWN_NETWORK = "the set network has not decided the check"


def revised(agenda: Agenda, outcome: Outcome) -> Agenda:
    """The agenda after a search for its first job. Raises an error that no retry can avoid."""
    job, *later = agenda.waiting
    work = job.work + outcome.tally.work - agenda.tally.work
    job = attrs.evolve(job, work=work).retried("", turns=outcome.turns)
    seconds = agenda.seconds
    if isinstance(outcome, Finished | GaveWay):
        seconds += outcome.report.seconds
    match outcome:
        case Finished():
            waiting = [_with_results(job, outcome), *later]
        case GaveWay() if job.method.reduce_when_large:
            waiting = [_reduced(job, outcome), *later]
        case GaveWay():
            waiting = [attempt_for(job), job, *later]
        case Refuted() if retry := _without_cause(job, outcome):
            waiting = [retry, *later]
        case Refuted(error=SplitbrainError()) if job.purpose.is_detour:
            # An attempt calls the model with duplicates. A real error recurs in the job itself.
            waiting = [later[0].retried(_OWN_NETWORK, turns=None), *later[1:]]
        case Refuted():
            raise outcome.error
    agenda = attrs.evolve(agenda, waiting=tuple(waiting), tally=outcome.tally, seconds=seconds)
    while agenda.waiting and _is_over(agenda.waiting[0]):
        agenda = _without_first_job(agenda)
    return agenda


def attempt_for(job: Job) -> Job:
    """The detour on a set network for the next search of a job."""
    plan = set_attempt.attempt_plan(job.detour_plan())
    reason = "a set network has all these runs, and may have fewer states"
    return job.detour(Purpose.ATTEMPT, plan, reason)


def _with_results(job: Job, outcome: Finished) -> Job:
    done = {prop for prop in job.next_search().properties if prop.name not in outcome.left_open}
    return _with_report(job, outcome.report, done).retried(
        "other properties need a search of their own",
        failed_shortcuts=job.method.failed_shortcuts | outcome.left_open,
    )


def _with_report(job: Job, report: Report, done: Set[Property]) -> Job:
    rest = tuple(prop for prop in job.open if prop not in done)
    return attrs.evolve(job, open=rest, reports=(*job.reports, report))


def _reduced(job: Job, outcome: GaveWay) -> Job:
    """The job after its plain search has proved too large."""
    report = outcome.report
    wanted = job.method.reduce_when_large
    automatic = wanted - job.next_search().reductions
    if report.verdict is Verdict.VIOLATED:
        # A reduced search might find only longer counterexamples, or none within the limits.
        violations = report.only_violations()
        job = _with_report(job, violations, {each.property for each in violations.results})
    return job.retried(
        "the search is large, so it begins again with reductions",
        reduce=wanted,
        reduce_when_large=frozenset(),
        groups=names_of(outcome.groups),
        automatic=automatic,
        reduced_after=report.exploration.counts.distinct,
    )


def _without_cause(job: Job, outcome: Refuted) -> Job | None:
    """The job without whatever may have caused an error; None if there is nothing to give up."""
    method = job.method
    error = outcome.error
    # A search that has shown no progress yet keeps the number and the reason of its pass.
    reads_more = "a property reads further fields" if outcome.is_shown else ""
    match error:
        case WrongGuessError():
            return job.retried(
                reads_more, field_corrections=corrected(method.field_corrections, error)
            )
        case IncompleteFieldsError():
            incomplete = {**job.incomplete_fields, **error.incomplete}
            return attrs.evolve(job, incomplete_fields=incomplete, reason=reads_more)
        case WrongShortcutError():
            reason = "a stronger form of a property does not hold"
            return job.retried(reason, failed_shortcuts=method.failed_shortcuts | error.names)
    reductions = job.next_search().reductions
    named = error.reduction if isinstance(error, NotApplicableError) else None
    if method.groups and SYMMETRY in reductions and named in (None, SYMMETRY):
        # An asymmetric model can cause any error. One with another cause recurs without the symmetry.
        reason = "the model does not treat its processes alike"
        return job.retried(reason, symmetry=False, groups=(), has_wrong_groups=True)
    if named:
        blamed = [named]
    elif isinstance(error, UnsoundError) and SYMMETRY in reductions and not method.symmetry:
        blamed = [SYMMETRY]
    else:
        # Reductions call the model with arguments that no run has. A real error recurs without them.
        blamed = sorted(reductions & method.automatic)
    if not blamed:
        return None
    dropped = {**method.dropped, **dict.fromkeys(blamed, str(error))}
    return job.retried(f"it does without {listed(blamed)}", dropped=dropped)


def _is_over(job: Job) -> bool:
    """Whether all its properties have a result, or its last search cancels the others."""
    if not job.reports:
        return False
    last = job.reports[-1]
    kind = last.exploration.stopped and last.exploration.stopped.kind
    is_violated = last.verdict is Verdict.VIOLATED or kind == "violated"
    if is_violated and job.plan.request.until == "violated":
        return True
    is_stopped = last.exploration.halted or kind in ("failed", "large", "paused")
    return not job.open or is_stopped or last.exploration.failure is not None


def _without_first_job(agenda: Agenda) -> Agenda:
    """End the first job, and add the jobs that test its provisional results."""
    job, *later = agenda.waiting
    report = merged(job.current_plan, job.reports, job.method.dropped, job.schedule.undecidable)
    report = attrs.evolve(report, tally=agenda.tally, reduced_after=job.method.reduced_after)
    repetition = last_copies.without_dead_senders(job.plan, report)
    fading = last_copies.without_second_copies(job.plan, report)
    earlier = agenda.report or report
    match job.purpose:
        case Purpose.ATTEMPT | Purpose.PRECONDITIONS:
            return attrs.evolve(agenda, waiting=(*_after_detour(job, report, later[0]), *later[1:]))
        case Purpose.ASKED if repetition:
            waiting = (Job.of(Purpose.DEAD_SENDERS, repetition, _DEAD_SENDERS),)
            tally = Tally().with_costs_of(agenda.tally)
            return attrs.evolve(agenda, waiting=waiting, report=report, tally=tally)
        case Purpose.ASKED | Purpose.DEAD_SENDERS:
            tests = [Job.of(Purpose.LAST_COPIES, fading, _LAST_COPIES)] if fading else []
            return _with_crash_tests(agenda, report, tests)
        case Purpose.LAST_COPIES:
            # Its verdicts change which properties owe the test of crashed nodes.
            both = last_copies.with_last_copies(agenda.plan, earlier, report)
            return _with_crash_tests(agenda, both, [])
        case Purpose.CRASHED_NODES if repetition and not report.exploration.interrupted:
            again = Job.of(Purpose.CRASHED_NODES, repetition, _DEAD_SENDERS)
            return attrs.evolve(agenda, waiting=(again, *later))
        case Purpose.CRASHED_NODES:
            tests = [Job.of(Purpose.CRASHED_NODES, fading, _LAST_COPIES)] if fading else []
            report = crashed_nodes.confirmed(earlier, report)
            return attrs.evolve(agenda, waiting=(*tests, *later), report=report)


def _with_crash_tests(agenda: Agenda, report: Report, first: list[Job]) -> Agenda:
    report, plans = crashed_nodes.crash_tests(agenda.plan, report)
    tests = (Job.of(Purpose.CRASHED_NODES, plan, _CRASHED_NODES) for plan in plans)
    return attrs.evolve(agenda, waiting=(*first, *tests), report=report)


def _after_detour(detour: Job, report: Report, job: Job) -> tuple[Job, ...]:
    """The job that a detour has served, with the results that are true of its own network."""
    own = job.detour_plan()
    if detour.attempt:
        report = set_attempt.with_preconditions(detour.attempt, report)
    else:
        has_given_way = report.exploration.stopped == StopReason("large")
        job = job.retried(_OWN_NETWORK, turns=detour.method.turns if has_given_way else None)
        if goals := set_attempt.untested_preconditions(own, report):
            plan = attrs.evolve(own, properties=goals)
            reason = "a precondition may need a duplicate"
            test = job.detour(Purpose.PRECONDITIONS, plan, reason)
            return attrs.evolve(test, attempt=report), job
    if kept := set_attempt.kept_results(own, report):
        job = _with_report(job, kept, {each.property for each in kept.results})
    return (job,)
