"""Explains a goal that the model's own bounds leave open.

It advises no edit of the algorithm. For example, a bound that becomes a guard ends an endless duel of
two leaders, and the model then holds.
"""

from collections.abc import Generator, Iterator

from splitbrain.checks.cheap_walks import finish
from splitbrain.checks.report import Report, Result
from splitbrain.runs.recording import trace_of
from splitbrain.search.graphs import StatePath
from splitbrain.search.monitor import Verdict
from splitbrain.search.runs import Run
from splitbrain.search.sources import is_shipped
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.spec.properties import bounds_of
from splitbrain.traces.text.console import plain_text
from splitbrain.traces.text.trace_text import StepListing
from splitbrain.traces.wording.scope import counted, listed


def open_goal_lines(report: Report) -> Iterator[str]:
    """After a complete search: a run that a bound cuts short, or how to look beyond that bound."""
    plan = report.plan
    is_editable = not is_shipped(plan.subject.written_class(type(plan.protocol)))
    if not (report.exploration.complete and is_editable and plan.subject.nodes_are_processes):
        return
    cut_short = [result.property.name for result in report.results if _is_cut_short(result)]
    if cut_short and (report.limits or report.exploration.counts.bounded):
        yield from _cut_run_lines(report)
        yield (
            f"{listed(cut_short)} cannot be decided, because the model's bound hides how a run goes"
            ' on. Look for steps that could repeat forever, and read "Bounds" in'
            " docs/authors/liveness.md."
        )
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
    constraints = [bound.name for bound in bounds_of(report.plan.protocol)]
    if constraints and report.exploration.counts.bounded:
        yield f"{opening} let the check look beyond the bounds."
        yield f"Remove the @bound {listed(constraints)}, and stop the timers with limit= instead."
    elif timers := [name for name in result.bounds if name in report.limits]:
        yield f"{opening} raise the limit= of {listed(timers)}."


def _cut_run_lines(report: Report) -> Iterator[str]:
    system = report.plan.system()
    run = finish(_run_to_bound(system))
    if not run:
        return
    _, last = run[-1]
    bounds = listed(system.exceeded_bounds(last) or system.limited_handlers(last))
    yield ""
    yield f"a run to the bound of {bounds}: {counted(len(run) - 1, 'steps')}"
    yield from plain_text(StepListing(trace_of(report.plan, system, None, "", run))).splitlines()


def _run_to_bound(system: System) -> Generator[None, None, Run | None]:
    """Search depth first, with deliveries before timers, so that each round of the run is complete."""
    waiting = [StatePath(state) for state in system.initial_states()]
    seen = set()
    while waiting:
        yield
        path = waiting.pop()
        state = path.state
        if state in seen:
            continue
        seen.add(state)
        if not system.is_within(state):
            return path.run()
        steps = [move for move in system.fault_free_steps(state) if move[1] not in seen]
        if not steps and system.limited_handlers(state):
            return path.run()
        moves = [*steps, *system.successors(state)]
        waiting += [StatePath(after, action, path) for action, after in reversed(moves)]
    return None
