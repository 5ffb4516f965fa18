"""Runs and confirms one search of a check, and reports on its properties."""

from contextlib import suppress
from functools import partial
from time import monotonic

import attrs

from splitbrain.checks.client_views import require_clients
from splitbrain.checks.confirmation.confirm import confirm, confirm_subject
from splitbrain.checks.execution.engines import SearchResult
from splitbrain.checks.execution.tally import Meter
from splitbrain.checks.execution.task import Task
from splitbrain.checks.field_watch import record_unchanged_fields
from splitbrain.checks.hunt_runner.unevaluated import unevaluated
from splitbrain.checks.plan import Plan
from splitbrain.checks.planner import PlannedSearch, kind_of
from splitbrain.checks.provisional.crashed_nodes import reset_readers
from splitbrain.checks.provisional.last_copies import can_examine_copies, have_second_copies
from splitbrain.checks.reducing.field_inference import Corrections, guesses, review_guess
from splitbrain.checks.refining import with_refinements
from splitbrain.checks.report import (
    Report,
    SearchSummary,
    Seconds,
    allowed_faults,
)
from splitbrain.checks.verdicts import results_of
from splitbrain.errors import NotApplicableError, SplitbrainError
from splitbrain.host.undo import restoring
from splitbrain.search.api import Counts, Exploration
from splitbrain.search.determinism import ask_again
from splitbrain.search.reductions.shift_symmetry import verify_shifts
from splitbrain.search.reductions.symmetry import Symmetry
from splitbrain.search.request import EPOCH_SHIFT
from splitbrain.semantics.calls.merged_views import IncompleteFieldsError
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Stopped, Watchdog
from splitbrain.spec.epochs import spread_of


def new_task(plan: Plan, system: System, search: PlannedSearch, meter: Meter, begun: float) -> Task:
    """The task of a search.

    Args:
        plan: Narrowed to that search.
    """
    request = plan.request
    spread = spread_of(plan.protocol) if EPOCH_SHIFT in search.reductions else None
    if spread:
        system.bound_spread(*spread)
    # A property of quiescent states can also stay false in a run that never becomes quiescent.
    resting = any(prop.kind == "at_rest" for prop in plan.properties)
    if plan.continues_a_run:
        # That run may have left a partition or a pause, which episodes do not know.
        request = attrs.evolve(request, episodes="never")
    symmetry = None
    if request.symmetry or spread:
        symmetry = Symmetry(system, request.symmetry, plan.found_groups)
    return Task(
        system,
        plan.properties,
        attrs.evolve(request, livelocks=resting),
        Watchdog(request.limits.seconds, request.limits.memory, begun),
        meter,
        reductions=search.reductions,
        symmetry=symmetry,
        coverage=(*system.event_names.of_handlers.values(), *allowed_faults(system)),
    )


@restoring
def run_search(plan: Plan, search: PlannedSearch, task: Task, corrections: Corrections) -> Report:
    """Run and confirm one search.

    Args:
        plan: Narrowed to that search.
    """
    system = task.system
    kind = kind_of(plan)
    examines_copies = can_examine_copies(plan, task)
    system.model_cache.keeps_calls |= examines_copies
    with task.watchdog:
        found = _search(plan, task, corrections)
        # A search may add properties, such as one for each panic.
        plan = attrs.evolve(plan, properties=found.monitor.properties)
        searched = monotonic()
        limits = system.model_cache.limits_reached()
        # Confirmation adds views that no run has.
        record_unchanged_fields(task)
        if kind.is_exhaustive:
            task.meter.show(attrs.evolve(found.exploration.counts, phase="checking the model"))
        confirmed = confirm(plan, task, found)
        has_second_copies = True
        readers = {}
        # Without these facts, the further searches run.
        with suppress(Stopped, KeyboardInterrupt, MemoryError):
            if confirmed.exploration.complete:
                readers = reset_readers(task)
                has_second_copies = not examines_copies or have_second_copies(task)
        notes = (*confirm_subject(system, found, confirmed), *_fault_notes(system))
    notes += (*plan.notes, *found.exploration.notes, *system.merged_views.notes())
    if not kind.is_exhaustive and not (found.exploration.failure or found.monitor.violated):
        notes += tuple(unevaluated(found.monitor))
    exploration = confirmed.exploration
    if task.watchdog.interrupted and not exploration.interrupted:
        # The search ended before it saw the signal, which must still stop those that follow.
        exploration = attrs.evolve(exploration, stopped=StopReason("interrupted"))
        confirmed.exploration = exploration
    if exploration.complete:
        systems = {prop.name: system for prop in plan.properties}
        task.meter.record(complete_systems={**task.meter.earlier.complete_systems, **systems})
    results = (
        attrs.evolve(
            each, has_second_copies=has_second_copies, reset_readers=readers.get(each.property)
        )
        for each in results_of(plan, system, found.monitor, confirmed)
    )
    return Report(
        plan,
        system,
        exploration,
        tuple(results),
        found.engine,
        found.workers,
        Seconds(found.compiling, exploration.seconds, monotonic() - searched),
        confirmed.symmetry_checked,
        limits if exploration.complete else (),
        (SearchSummary.of(search, exploration, found.passes, confirmed.rests_on_catalogue),),
        notes=tuple(dict.fromkeys(notes)),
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
    why = (
        "" if model.dispatch.handling("disk-failed") else ": the model has no handler of DiskFailed"
    )
    return (f"a failed disk stops {who}, as a crash does{why}",)


def _search(plan: Plan, task: Task, corrections: Corrections) -> SearchResult:
    try:
        require_clients(task.system)
        guessed = guesses(task, corrections)
    except Stopped as stopped:
        # A guess needs the initial views, and a limit can end a call that does not return.
        counts = Counts(coverage=dict.fromkeys(task.coverage, 0))
        return SearchResult(
            Exploration(counts, stopped.reason, 0.0, {}), task.monitor(), "reference"
        )
    go_on = task.continuation and task.continuation.take()
    task.system.assume_fields(guessed, partial(review_guess, task), is_continued=bool(go_on))
    try:
        return go_on() if go_on else with_refinements(kind_of(plan).run, plan, task)
    except NotApplicableError, IncompleteFieldsError:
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
