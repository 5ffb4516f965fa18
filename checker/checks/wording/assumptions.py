"""What the verdict of a check rests on: its scope, what it assumes, and what it has not checked."""

from collections.abc import Collection, Iterator, Sequence

import attrs

from splitbrain.checks.plan import Plan
from splitbrain.checks.planner import is_allowed
from splitbrain.checks.report import Report, Result
from splitbrain.checks.wording.link_caveats import (
    answered_polls,
    atomic_steps,
    covered_losses,
    loss_caveats,
    narrower_rules,
    spared_messages,
    untried_losses,
)
from splitbrain.checks.wording.scope_words import (
    own_crashes,
    searched_plan,
    size_and_bounds,
    usual_scope,
)
from splitbrain.errors import CallError
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.monitor import Verdict
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property, assumptions_of, bounds_of
from splitbrain.traces.faults import BY_BUDGET
from splitbrain.traces.wording.assumptions import Assumption, in_order
from splitbrain.traces.wording.scope import absent_faults, listed, scope_assumptions

NO_DETECTOR = Assumption(
    "assumes", "no node notices a fault, although the model handles Suspect", "--detector perfect"
)


def assumptions(
    report: Report, start: str | None = None, named: Collection[str] = ()
) -> list[Assumption]:
    """All conditions of the verdict.

    Args:
        start: The file of the run from whose end the search has started.
        named: See `plan_searches`.
    """
    plan, keeps_spread = searched_plan(report)
    found = scope_of(plan, keeps_spread=keeps_spread)
    if start:
        found.append(Assumption("not checked", f"runs that do not continue {start}"))
    if report.verdict is not Verdict.VIOLATED:
        found += _untried_faults(plan)
    return in_order([*found, *caveats(report), *_unreached(report, named)])


def scope_of(plan: Plan, *, keeps_spread: bool = True) -> list[Assumption]:
    """The nodes, the bounds, the budgets and the rules of the fault model."""
    if text := plan.subject.scope_text():
        return [Assumption("scope", text)]
    size = size_and_bounds(plan, keeps_spread=keeps_spread)
    return [
        *scope_assumptions(usual_scope(plan), size),
        *(Assumption("scope", text) for text in narrower_rules(plan).values() if text),
        *covered_losses(plan),
        *atomic_steps(plan),
        *_assumed_faults(plan),
    ]


def _assumed_faults(plan: Plan) -> Iterator[Assumption]:
    for each in assumptions_of(plan.protocol):
        text = f"no fault breaks {each.name}"
        yield Assumption(
            "assumes", f"{text}: {each.sentence.rstrip('.')}" if each.sentence else text
        )


def _untried_faults(plan: Plan) -> Iterator[Assumption]:
    if plan.subject.scope_text():
        return
    for name in absent_faults(plan.scope()):
        text = name
        if name == "crashes" and (handlers := own_crashes(plan)):
            text = f"crashes, apart from what {listed(handlers, 'or')} models"
        yield Assumption("not checked", text, f"--{name} 1")


def caveats(report: Report) -> Iterator[Assumption]:
    """The conditions that the scope does not show."""
    plan = report.plan
    system = report.system
    if plan.lacks_detector:
        yield NO_DETECTOR
    if any(r.property.is_liveness and r.verdict is report.verdict for r in report.results):
        yield _fairness(system)
    yield from declared_conditions(plan.properties)
    if report.verdict is not Verdict.VIOLATED:
        yield from answered_polls(plan)
        yield from untried_losses(plan)
        yield from spared_messages(plan)
        yield from loss_caveats(plan, plan.properties)
        yield from _untried_events(report)
    if words := [BY_BUDGET[name].words for name in report.exploration.counts.unspent]:
        yield Assumption("not checked", f"{listed(words)}: none happens under these assumptions")
    for result in report.decisive:
        if text := outside_bound(report, result):
            yield Assumption("scope", text)
    if report.limits:
        yield beyond_limits(report.limits)


def outside_bound(report: Report, result: Result) -> str:
    """Says that a counterexample ends in a state that a `@bound` excludes; "" if it does not."""
    system = result.system or report.system
    if not (result.run and bounds_of(system.protocol)) or result.property is NO_FAILURE:
        return ""
    _, last = result.run[-1]
    try:
        names = system.exceeded_bounds(last)
    except CallError:
        # The search has ended at this state, without asking the bound.
        return ""
    if not names:
        return ""
    return (
        f"the run of {result.property.name} ends outside the bound {listed(names)}, because the first"
        " state beyond a bound is still checked; to rule out a fault, use @assumes"
    )


def _untried_events(report: Report) -> Iterator[Assumption]:
    system = report.system
    if system.model_cache.of("request") and not system.environment.budget.requests:
        yield Assumption("not checked", "client requests", "--requests 1")
    if report.verdict is Verdict.HOLDS and report.exploration.complete and not report.handlers[0]:
        yield Assumption("not checked", "the handlers of the model, because none ever took a step")
    if why := report.exploration.hunt.untested_failover:
        yield Assumption("not checked", f"failover, because {why}")


def _unreached(report: Report, named: Collection[str]) -> Iterator[Assumption]:
    if report.exploration.complete or report.verdict is not Verdict.UNDETERMINED:
        return
    if not report.kind.is_exhaustive:
        yield Assumption("not checked", "the runs that no walk took")
    elif option := _hunt_option(report, named):
        yield Assumption("not checked", "the rest of this scope, which a hunt samples", option)
    else:
        yield Assumption("not checked", "the rest of this scope")


def _hunt_option(report: Report, named: Collection[str]) -> str:
    request = report.plan.request
    limits = attrs.evolve(request.limits, states=None)
    hunt = report.plan.searched(search="hunt", limits=limits, reduce_when_large=frozenset())
    undecided = [r.property for r in report.results if r.verdict is Verdict.UNDETERMINED]
    # A hunt looks for no fair cycle and no trap.
    if all(prop.is_progress for prop in undecided) or not is_allowed(hunt, named):
        return ""
    return (
        "--search hunt" if request.limits.states is None else "--search hunt without --max-states"
    )


def _fairness(system: System) -> Assumption:
    declared = {handler.fairness for handler in system.model_cache.table}
    if system.protocol.fairness() or declared - {"weak"}:
        text = "the model's own fairness conditions, and weak fairness for other steps"
    else:
        text = "weak fairness: a step that stays enabled eventually occurs"
    return Assumption("assumes", text)


def beyond_limits(handlers: Sequence[str]) -> Assumption:
    """These handlers have been stopped by their `limit`."""
    return Assumption("not checked", f"longer runs: the model limits {listed(handlers)}")


def declared_conditions(properties: Sequence[Property]) -> Iterator[Assumption]:
    """Says of the properties that declare a need for nodes when they are required."""
    names: dict[str, list[str]] = {}
    for prop in properties:
        if prop.excuse and prop.name == prop.declared.name:
            names.setdefault(str(prop.excuse.quorum), []).append(prop.name)
    for condition, each in names.items():
        yield Assumption("assumes", f"{listed(each)} must hold only {condition}")
