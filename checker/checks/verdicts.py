"""Turns a confirmed search into a result for each property."""

from typing import cast

from splitbrain.checks.confirmation.confirm import Confirmed
from splitbrain.checks.plan import Plan
from splitbrain.checks.report import Result
from splitbrain.checks.vacuity import (
    MET_AT_START,
    NO_STEP,
    is_idle,
    is_met_at_start,
    why_exempt,
    why_infallible,
)
from splitbrain.search.api import Exploration
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.lasso import ProgressResult
from splitbrain.search.livelock import Unsought
from splitbrain.search.monitor import Monitor, Verdict
from splitbrain.search.progress.fair_lassos import starved_message
from splitbrain.search.runs import Run
from splitbrain.semantics.calls.links import undeclared_polls
from splitbrain.semantics.outages import reacts_forever
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.spec.refinement import Refinement
from splitbrain.traces.wording.scope import counted

_LOST_REPLIES = (
    "a one-way cut can deliver a request of {poll} and lose its reply, which was not explored:"
    ' if that changes no peer, declare link="round-trip"'
)
ENDLESS_REPORTS = (
    "a link loses messages only after its ends have reacted to Suspect, but that handler changes the"
    " state at every report: if the algorithm ignores a repeated report, return () for it"
)
NEVER_SETTLES = "it stays false in a run that never settles"


def results_of(
    plan: Plan, system: System, monitor: Monitor, confirmed: Confirmed
) -> tuple[Result, ...]:
    """The results for the plan's properties, and then for an error in the model."""
    exploration = confirmed.exploration
    results = [
        _recovery_result(plan, prop, exploration, monitor)
        if prop.is_progress or prop.name in monitor.recoveries
        else _result(prop, confirmed, monitor)
        for prop in plan.properties
    ]
    if system.environment.has_one_way_cuts and (
        polls := undeclared_polls(system.model_cache.table)
    ):
        reason = _LOST_REPLIES.format(poll=polls[0])
        results = [_with_omitted_steps(result, reason) for result in results]
    if system.outages.are_noticed and exploration.complete and reacts_forever(system.model_cache):
        results = [_with_omitted_steps(result, ENDLESS_REPORTS) for result in results]
    if confirmed.doubt:
        results = [_with_omitted_steps(result, confirmed.doubt) for result in results]
    results = [_if_judged(result, exploration, monitor) for result in results]
    results = [_without_evidence(plan, system, monitor, exploration, result) for result in results]
    if exploration.failure is not None:
        message = exploration.failure.message
        run = exploration.failure.run
        results.append(
            Result(
                NO_FAILURE,
                Verdict.VIOLATED,
                message,
                run,
                confirmed.lengths.get(NO_FAILURE.name),
                system=exploration.systems.get(NO_FAILURE.name),
            )
        )
    return tuple(results)


def _if_judged(result: Result, exploration: Exploration, monitor: Monitor) -> Result:
    """Withdraw "holds" from an `@at_rest` property unless the runs that never settle were judged."""
    prop = result.property
    if result.verdict is not Verdict.HOLDS or prop.kind != "at_rest" or prop.name in monitor.judged:
        return result
    reason = "the runs that never settle were not judged"
    if isinstance(skipped := exploration.livelock, Unsought):
        is_stored = skipped.reason.kind == "sharded"
        fix = "omit --spill and --cluster" if is_stored else "allow more, or choose a smaller scope"
        reason += f" ({skipped.reason}): {fix}"
    return Result(prop, Verdict.UNDETERMINED, reason, None)


def _without_evidence(
    plan: Plan, system: System, monitor: Monitor, exploration: Exploration, result: Result
) -> Result:
    """Withdraw "holds" if the model has not run, if nothing could fail, or if a fact is missing."""
    if result.verdict is not Verdict.HOLDS:
        return result
    if is_idle(plan, system, exploration):
        return Result(result.property, Verdict.VACUOUS, NO_STEP, None)
    if not plan.request.may_be_idle and is_met_at_start(system, monitor, result.property):
        return Result(result.property, Verdict.VACUOUS, MET_AT_START, None)
    if reason := why_infallible(system, result.property):
        return Result(result.property, Verdict.VACUOUS, reason, None)
    if reason := why_exempt(plan, system, exploration, result.property):
        return Result(result.property, Verdict.VACUOUS, reason, None)
    if reason := system.subject.open_question(result.property):
        return Result(result.property, Verdict.UNDETERMINED, reason, None)
    return result


def _with_omitted_steps(result: Result, reason: str) -> Result:
    """Withdraw "holds", because the search may have omitted some steps."""
    if result.verdict is not Verdict.HOLDS or result.property.kind == "reachable":
        return result
    return Result(result.property, Verdict.UNDETERMINED, reason, None)


def _result(prop: Property, confirmed: Confirmed, monitor: Monitor) -> Result:
    exploration = confirmed.exploration
    run = exploration.runs.get(prop.name)
    verdict = monitor.verdict(prop, exploration.complete)
    if verdict is Verdict.VIOLATED and run is None:
        # The search stopped before it reconstructed the run.
        verdict = Verdict.UNDETERMINED
    reason = ""
    system = exploration.systems.get(prop.name)
    match verdict:
        case Verdict.VIOLATED:
            own_monitor = Monitor(system, (), system.folds) if system else monitor
            reason = violation_reason(own_monitor, prop, run)
        case Verdict.VACUOUS:
            reason = silence(prop)
        case Verdict.UNDETERMINED:
            reason = str(exploration.stopped)
    return Result(prop, verdict, reason, run, confirmed.lengths.get(prop.name), system=system)


def _recovery_result(
    plan: Plan, prop: Property, exploration: Exploration, monitor: Monitor
) -> Result:
    found = monitor.recoveries.get(prop.name, ProgressResult())
    verdict = monitor.verdict(prop, exploration.complete)
    match verdict:
        case Verdict.VIOLATED:
            assert found.lasso is not None
            reason = f"unreachable from {counted(found.states, 'states')}"
            if prop.kind == "at_rest":
                word = monitor.value(prop, found.lasso.run[-1][1])
                reason = f"{word}; {NEVER_SETTLES}" if isinstance(word, str) else NEVER_SETTLES
            if prop.is_liveness:
                endless = "stutters" if found.lasso.loop is None else "repeats a cycle"
                reason = f"a fair execution {endless} forever"
                if starved := starved_message(plan.system(), found.lasso):
                    reason += (
                        f", but never delivers {starved.message} to {starved.dst}: that message shares"
                        " its fairness condition with other steps"
                    )
            return Result(prop, verdict, reason, found.lasso.run, lasso=found.lasso)
        case Verdict.VACUOUS if prop.about:
            return Result(prop, verdict, f"its cause is unreachable: {prop.about.sentence}", None)
        case Verdict.VACUOUS:
            reason = "every reachable state has a partition or a paused node"
            return Result(
                prop, verdict, reason if found.met else "no reachable state satisfies it", None
            )
        case Verdict.UNDETERMINED:
            reasons = found.stopped, exploration.stopped
            reason = str(next(filter(None, reasons[:: -1 if prop.is_liveness else 1]), ""))
            if found.suspect and prop.kind == "at_rest":
                reason = (
                    f"suspected at the bound of {', '.join(found.bounds)}: it does not become true for"
                    " good in any run that was tried beyond it; a verdict needs a model that comes to"
                    " rest or repeats a state there"
                )
            elif found.suspect:
                reason = (
                    f"suspected at the bound of {', '.join(found.bounds)}: no execution recovers"
                    " within it, and none was found beyond it"
                )
            is_doubtful = prop.kind == "at_rest" and found.stopped not in (None, StopReason("held"))
            return Result(
                prop, verdict, reason, found.suspect, bounds=found.bounds, is_doubtful=is_doubtful
            )
    return Result(prop, verdict, "", None)


def violation_reason(monitor: Monitor, prop: Property, run: Run | None) -> str:
    """The property's explanation of the violation at the end of this run."""
    assert run is not None
    if prop.kind == "recovery":
        # Imported late, because only a hunt needs it.
        from splitbrain.search.hunt.recovery.stalls import first_stall

        stall = first_stall(cast(System, monitor.system), run[-1][1])
        assert stall
        return stall.text
    before = run[-2][1] if len(run) > 1 else None
    word = monitor.value(prop, run[-1][1], before, run[-1][0])
    return word if isinstance(word, str) else ""


def silence(prop: Property) -> str:
    """Why a property is vacuous after a complete search."""
    if isinstance(prop, Refinement):
        return "no step changes the mapped state"
    if prop.kind == "at_rest" and prop.about is None:
        where = " without a partition" if prop.healed else ""
        return f"no execution becomes quiescent{where}"
    if prop.about is None:
        return "no reachable state satisfies it"
    where = " in a quiescent state" if prop.kind == "at_rest" else ""
    return f"its precondition is unreachable{where}: {prop.about.sentence}"
