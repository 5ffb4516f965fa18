"""Checks properties on a set network, and keeps the results that are true of the model's own network.

A set network has every run of a bag or FIFO network, and often far fewer states. Whatever is true of
all its runs is therefore true on the model's own network. A single run, such as a counterexample or the
witness of a goal, may need a duplicate, and counts only once it has been repeated there.
"""

from collections.abc import Iterator, Sequence

import attrs

from splitbrain.checks.plan import Plan, change_environment
from splitbrain.checks.report import Report, Result, SearchSummary
from splitbrain.checks.verdicts import silence, violation_reason
from splitbrain.search.determinism import walk_again
from splitbrain.search.failure import NO_FAILURE, Failure, find_failure
from splitbrain.search.monitor import Monitor, Verdict
from splitbrain.search.request import SET_NETWORK
from splitbrain.search.shortening import Symptom, shorten, transplanted
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property

_NOT_REPEATED = "a set network decides it, but by a run that may need a duplicate"


def attempt_plan(own: Plan) -> Plan:
    """The plan to check in place of this one. It also seeks each precondition, to get a run to it."""
    goals = (attrs.evolve(p.about, name=_goal_name(p)) for p in own.properties if p.about)
    changes = {"network": "set", "drops": 0, "duplicates": 0}
    environment = change_environment(own.environment, changes)
    return attrs.evolve(own, environment=environment, properties=(*own.properties, *goals))


def on_own_network(own: Plan, report: Report) -> Report:
    """The report on a search of the attempt, with only the runs that the model's own network has."""
    system = own.system()
    results = [each for each in report.results if each.property is not NO_FAILURE]
    # A precondition matters only if its property holds.
    needless = {_goal_name(each.property) for each in results if each.verdict is not Verdict.HOLDS}
    results = [
        _undetermined(each.property)
        if each.property.name in needless
        else _if_real(own, system, report, each)
        for each in results
    ]
    failure = _real_failure(own, system, report)
    if failure:
        error = Result(NO_FAILURE, Verdict.VIOLATED, failure.message, failure.run)
        results.append(attrs.evolve(error, found=len(failure.run) - 1, system=system))
    exploration = attrs.evolve(report.exploration, failure=failure, runs={})
    return attrs.evolve(report, exploration=exploration, results=tuple(results))


def untested_preconditions(own: Plan, report: Report) -> tuple[Property, ...]:
    """The preconditions of the properties that hold in an attempt, unless a real run reaches them."""
    found = {result.property.name: result for result in report.results}
    holding = (p for p in own.properties if p.about and found[p.name].verdict is Verdict.HOLDS)
    goals = (found[_goal_name(prop)] for prop in holding)
    return tuple(goal.property for goal in goals if not goal.run)


def with_preconditions(report: Report, goals: Report) -> Report:
    """A property that holds in an attempt gets the verdict of the search for its precondition."""
    missed = {each.property.name: each for each in goals.results if not each.run}
    results = []
    for result in report.results:
        prop = result.property
        if goal := missed.get(_goal_name(prop)):
            result = Result(prop, Verdict.UNDETERMINED, goal.reason, None)
            if goal.verdict is Verdict.VACUOUS:
                result = Result(prop, Verdict.VACUOUS, silence(prop), None)
        results.append(result)
    exploration = report.exploration
    if goals.exploration.halted:
        exploration = attrs.evolve(exploration, stopped=goals.exploration.stopped)
    return attrs.evolve(report, exploration=exploration, results=tuple(results))


def kept_results(own: Plan, report: Report) -> Report | None:
    """The part of an attempt's report that needs no ordinary search; None if there is none."""
    results = [each for each in report.results if each.property in (*own.properties, NO_FAILURE)]
    stopped = report.exploration.stopped
    is_violated = any(result.verdict is Verdict.VIOLATED for result in results)
    if not (report.exploration.failure or _is_final(own, stopped)):
        if is_violated and own.request.until == "violated":
            stopped = StopReason("violated")
        else:
            results = [each for each in results if each.verdict is not Verdict.UNDETERMINED]
            stopped = stopped and StopReason("decided")
    if not results:
        return None
    return attrs.evolve(
        report,
        plan=own.searched(symmetry=report.plan.request.symmetry),
        exploration=attrs.evolve(report.exploration, stopped=stopped),
        results=tuple(results),
        searches=tuple(_summaries(report, results)),
    )


def _goal_name(prop: Property) -> str:
    return f"the precondition of {prop.name}"


def _is_final(own: Plan, stopped: StopReason | None) -> bool:
    """Whether the ordinary search would get no further. It may need less memory."""
    kinds = ["time", "interrupted"]
    if own.request.is_stored:
        # That search would replace the checkpoint, from which the attempt can go on.
        kinds += ["memory", "states", "disk", "cluster"]
    return stopped is not None and stopped.kind in kinds


def _undetermined(prop: Property) -> Result:
    return Result(prop, Verdict.UNDETERMINED, _NOT_REPEATED, None)


def _if_real(own: Plan, own_system: System, report: Report, result: Result) -> Result:
    """The result with its run on the model's own network, or undetermined if it has none there."""
    prop = result.property
    system = result.system or report.system
    # The hunt beside the search takes its walks on that network.
    if result.run is None or system.network.kind != "set":
        return result
    run = shorten(system, prop, result.run) if prop.kind == "reachable" else result.run
    monitor = Monitor(own_system, [prop], own_system.folds)
    real_run = transplanted(own_system, run, Symptom(monitor))
    if real_run is None:
        return _undetermined(prop)
    walk_again(own.system(), prop, real_run)
    reason = violation_reason(monitor, prop, real_run) if result.reason else ""
    found = result.found or len(real_run) - 1
    return attrs.evolve(result, reason=reason, run=real_run, found=found, system=own_system)


def _real_failure(own: Plan, system: System, report: Report) -> Failure | None:
    """The error in the model, if its run can be repeated on the model's own network."""
    failure = report.exploration.failure
    if failure is None:
        return None
    monitor = Monitor(system, own.properties, system.folds)
    run = transplanted(system, failure.run, Symptom(monitor, failure))
    return find_failure(system, monitor, run[:-1]) if run else None


def _summaries(report: Report, results: Sequence[Result]) -> Iterator[SearchSummary]:
    kept = {result.property.name for result in results}
    for search in report.searches:
        if names := tuple(name for name in search.properties if name in kept):
            yield attrs.evolve(
                search, properties=names, reductions=(*search.reductions, SET_NETWORK)
            )
