"""Runs the searches of a check, and gives a verdict for each property."""

from collections.abc import Mapping
from time import monotonic

import attrs

from splitbrain.checks.confirmation.confirm import confirm, confirm_subject
from splitbrain.checks.engines import SearchResult
from splitbrain.checks.plan import Plan
from splitbrain.checks.planner import PlannedSearch, kind_of, plan_searches
from splitbrain.checks.refining import with_refinements
from splitbrain.checks.report import (
    EXIT,
    STUCK,
    Report,
    Result,
    Search,
    Seconds,
    allowed_faults,
    merged,
)
from splitbrain.checks.task import Task
from splitbrain.checks.unevaluated import unevaluated
from splitbrain.checks.verdicts import results_of
from splitbrain.errors import NotApplicableError, SplitbrainError, UnsoundError
from splitbrain.search.api import Progress
from splitbrain.search.determinism import ask_again
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import EPOCH_SHIFT, SYMMETRY
from splitbrain.search.shift_symmetry import verify_shifts
from splitbrain.search.symmetry import Symmetry
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Watchdog
from splitbrain.spec.epochs import spread_of
from splitbrain.spec.properties import Property

__all__ = ["EXIT", "STUCK", "Report", "Result", "Seconds", "check"]


def check(plan: Plan, progress: Progress | None = None, begun: float | None = None) -> Report:
    """Search, and report a verdict on each property and any error in the model.

    begun: the `time.monotonic` value from which the time limit counts.

    Raises UsageError or UnsoundError if the planner refuses the options, and UnsoundError if symmetry
    reduction was requested for an asymmetric model.
    """
    schedule = plan_searches(plan)
    begun = monotonic() if begun is None else begun
    # A build does not count against the time limit.
    begun += plan.subject.prepare(since=begun)
    waiting = schedule.searches
    dropped = schedule.dropped
    reports = list[Report]()
    while waiting and not (reports and _ends_check(reports[-1])):
        try:
            reports.append(_check(plan, waiting[0], progress, begun))
        except NotApplicableError as error:
            dropped[error.reduction] = str(error)
        except UnsoundError as error:
            is_required = plan.request.symmetry or plan.request.checkpoints or plan.request.sharding
            if is_required or SYMMETRY not in waiting[0].reductions:
                raise
            dropped[SYMMETRY] = str(error)
        else:
            del waiting[0]
            continue
        rest = tuple(prop for search in waiting for prop in search.properties)
        waiting = _replanned(plan, rest, dropped)
    return merged(plan, reports, dropped, schedule.undecidable)


def _replanned(
    plan: Plan, rest: tuple[Property, ...], unusable: Mapping[str, str]
) -> list[PlannedSearch]:
    """The searches for the remaining properties, without the reductions that proved unusable."""
    searches = plan_searches(plan, unusable=unusable).searches
    parts = (s._replace(properties=tuple(p for p in s.properties if p in rest)) for s in searches)
    return [search for search in parts if search.properties]


def _ends_check(report: Report) -> bool:
    """Whether the remaining searches are skipped."""
    violated = report.plan.request.until == "violated" and report.verdict is Verdict.VIOLATED
    return violated or report.exploration.halted or report.exploration.failure is not None


def _task(plan: Plan, search: PlannedSearch, progress: Progress | None, begun: float) -> Task:
    system = plan.system()
    request = plan.request
    spread = spread_of(plan.protocol) if EPOCH_SHIFT in search.reductions else None
    if spread:
        system.bound_spread(*spread)
    # A property of quiescent states says nothing about runs that never become quiescent.
    resting = any(prop.kind == "at_rest" for prop in plan.properties)
    # Livelock detection recognises faults by their spent budget, and needs states to repeat.
    resting &= plan.environment.budget.is_finite and not spread
    return Task(
        system,
        plan.properties,
        attrs.evolve(request, livelocks=resting and request.until != "explored"),
        Watchdog(request.limits.seconds, request.limits.memory, begun),
        reductions=search.reductions,
        symmetry=Symmetry(system, request.symmetry) if request.symmetry or spread else None,
        progress=progress,
        coverage=(*system.event_names.of_handlers.values(), *allowed_faults(system)),
        unsaved=[] if request.cache and request.loaded_at is not None else None,
    )


def _check(plan: Plan, search: PlannedSearch, progress: Progress | None, begun: float) -> Report:
    """Run and confirm one search of a plan."""
    plan = search.narrow(plan)
    task = _task(plan, search, progress, begun)
    system = task.system
    kind = kind_of(plan)
    with task.watchdog:
        found = _search(plan, task)
        # A search may add properties, such as one for each panic.
        plan = attrs.evolve(plan, properties=found.monitor.properties)
        searched = monotonic()
        limits = system.model_cache.limits_reached()
        confirmed = confirm(plan, task, found)
        notes = (*confirm_subject(system, found, confirmed), *_fault_notes(system))
    notes += (*plan.notes, *found.exploration.notes)
    if not kind.is_exhaustive and not (found.exploration.failure or found.monitor.violated):
        notes += tuple(unevaluated(found.monitor))
    exploration = confirmed.exploration
    if task.watchdog.interrupted and not exploration.interrupted:
        # The search ended before it saw the signal, which must still stop those that follow.
        exploration = attrs.evolve(exploration, stopped=StopReason("interrupted"))
        confirmed.exploration = exploration
    if exploration is found.exploration and not (exploration.failure or exploration.interrupted):
        for save in task.unsaved or ():
            save()
    return Report(
        plan,
        system,
        exploration,
        results_of(plan, system, found.monitor, confirmed),
        found.engine,
        found.workers,
        Seconds(found.compiling, exploration.seconds, monotonic() - searched),
        confirmed.symmetry_checked,
        limits if exploration.complete else (),
        (Search.of(search, exploration, found.passes, confirmed.rests_on_catalogue),),
        notes=tuple(dict.fromkeys((*notes, *confirmed.notes))),
        kind=kind,
    )


def _fault_notes(system: System) -> tuple[str, ...]:
    """Describe the default effect of a fault that the model does not handle."""
    model = system.model_cache
    if not (system.environment.budget.failed_disks and model.stopping):
        return ()
    who = "its node"
    if len(model.stopping) < len(model.ids):
        who = ", ".join(map(str, sorted(model.stopping)))
    why = "" if model.handling("disk-failed") else ": the model has no handler of DiskFailed"
    return (f"a failed disk stops {who}, as a crash does{why}",)


def _search(plan: Plan, task: Task) -> SearchResult:
    try:
        return with_refinements(kind_of(plan).run, plan, task)
    except NotApplicableError:
        raise
    except Exception as error:
        if getattr(error, "exit_code", SplitbrainError.exit_code) == SplitbrainError.exit_code:
            # A nondeterministic or asymmetric model can cause an apparent internal error.
            ask_again(task.system, task.monitor())
            if task.symmetry:
                task.symmetry.verify(task.monitor())
            if EPOCH_SHIFT in task.reductions:
                verify_shifts(task.system, task.monitor())
        raise
