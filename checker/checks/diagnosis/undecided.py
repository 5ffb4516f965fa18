"""Says how to get a verdict on a goal that the model's own bounds leave open."""

from collections.abc import Iterator, Sequence

from splitbrain.checks.diagnosis.remedies import GUARD_ASSUMPTION
from splitbrain.checks.report import Report, Result
from splitbrain.loading.conditions import joined_lambda
from splitbrain.search.monitor import Verdict
from splitbrain.search.sources import is_shipped
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.spec.properties import bounds_of
from splitbrain.traces.wording.scope import listed


def ways_to_decide(report: Report) -> Iterator[str]:
    """The changes to the model, after a complete search. Code is on indented lines of its own."""
    plan = report.plan
    is_editable = not is_shipped(plan.subject.written_class(type(plan.protocol)))
    if not (report.exploration.complete and is_editable and plan.subject.nodes_are_processes):
        return
    cut_short = [result.property.name for result in report.results if _is_cut_short(result)]
    changes = [*_limits_to_guards(report, report.limits), *_constraints_to(report, "when")]
    if cut_short and changes:
        yield f"to decide {listed(cut_short)}, make each bound a rule of the algorithm."
        yield from changes
        yield GUARD_ASSUMPTION
        return
    for result in report.results:
        if result.property.kind == "recoverable" and result.verdict is Verdict.UNDETERMINED:
            yield from _for_recoverability(report, result)


def _is_cut_short(result: Result) -> bool:
    if result.property.kind == "at_rest":
        return result.verdict is Verdict.VACUOUS and "quiescent" in result.reason
    is_open = result.property.is_liveness and result.verdict is Verdict.UNDETERMINED
    return is_open and result.reason.startswith(str(StopReason("held")))


def _for_recoverability(report: Report, result: Result) -> Iterator[str]:
    opening = f"to decide {result.property.declared.name},"
    if changes := [*_constraints_to(report, "limit")]:
        yield f"{opening} let the check look beyond the bounds."
        yield from changes
    elif changes := [*_limits_to_guards(report, result.bounds)]:
        yield f"{opening} raise the bound. If the algorithm itself stops there, make it a rule."
        yield from changes
        yield GUARD_ASSUMPTION


def _limits_to_guards(report: Report, names: Sequence[str]) -> Iterator[str]:
    for timer in report.system.model_cache.table:
        if timer.name not in names or not timer.limit:
            continue
        if not report.plan.subject.has_plain_states:
            yield f"Replace the limit= or times= of {timer.name} by a condition in its when=."
        elif source := joined_lambda(timer.when, timer.limit):
            replaced = "when= and limit=" if timer.when else "limit="
            yield f"Replace the {replaced} of the timer {timer.name} by:"
            yield f"    when={source}"
        else:
            yield f"Move the condition in the limit= of the timer {timer.name} into its when=."


def _constraints_to(report: Report, keyword: str) -> Iterator[str]:
    names = [bound.name for bound in bounds_of(report.plan.protocol)]
    if names and report.exploration.counts.bounded:
        yield f"Remove the @bound {listed(names)}, and stop the timers with {keyword}= instead."
