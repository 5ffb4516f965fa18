"""Runs a trial, and repeats it if its strict properties may have changed its result.

A strict property serves only to find a run without a majority; see `MajorityGuess`. Every other result
of a trial must be the same as if no property were strict. This module runs in the workers too, so it
keeps no state.
"""

from collections.abc import Callable

from splitbrain.checks.report import Report
from splitbrain.deep.excuses import excusing
from splitbrain.deep.space import Space
from splitbrain.deep.trials import (
    Resources,
    ResultAndReport,
    Trial,
    TrialOutcome,
    TrialResult,
    TrialSearch,
)
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.recovery import NO_RESTART_LEFT
from splitbrain.spec.majority import declared_name


def run_trial(
    space: Space, trial: Trial, resources: Resources, tick: Callable[[], None]
) -> ResultAndReport:
    """Run a trial, and turn the errors that are due to its scope into results.

    Args:
        tick: A function that the searches call now and then.
    """
    search = TrialSearch(space, resources, tick)
    result, report = search.run(trial)
    if result.is_excused or not _may_differ_if_excused(space, trial, result, report):
        return result, report
    usual, usual_report = search.run(trial._replace(majority=trial.majority.without_strict()))
    work = result.work + usual.work
    has_lacked_memory = result.has_lacked_memory or usual.has_lacked_memory
    result = result._replace(work=work, has_lacked_memory=has_lacked_memory)
    if result.outcome is TrialOutcome.VIOLATED and not (usual.has_run or usual.has_failed):
        if not usual.is_complete:
            # Walks depend on the properties, so the second search may just have missed the run.
            return result, report
        if result.has_exception:
            # A property raises an exception only if no majority works.
            return result._replace(is_excused=True), report
    return usual._replace(work=work, has_lacked_memory=has_lacked_memory), usual_report


def _may_differ_if_excused(
    space: Space, trial: Trial, result: TrialResult, report: Report | None
) -> bool:
    """Whether a trial might have another result if none of its properties were strict."""
    strict = trial.majority.strict
    if not strict:
        return False
    usual = excusing(space, trial.scope, strict).properties
    names = {declared_name(prop) for prop in usual if prop.origin}
    if not names:
        return False
    if result.outcome is TrialOutcome.ERROR:
        return True
    if result.outcome is TrialOutcome.VIOLATED and result.property_name in (
        NO_FAILURE.name,
        *names,
    ):
        return True
    # A goal may be out of reach only because too many nodes lack a restart.
    results = report.results if report else ()
    return any(each.bounds == NO_RESTART_LEFT and each.property.name in names for each in results)
