"""Orders the long runs of a breadth-first search by episodes, for their outlines."""

from contextlib import suppress
from itertools import pairwise

import attrs

from splitbrain.checks.plan import Plan
from splitbrain.errors import CallError, ModelError
from splitbrain.search.api import Exploration
from splitbrain.search.determinism import walk_again
from splitbrain.search.failure import NO_FAILURE, Failure
from splitbrain.search.lasso import Lasso
from splitbrain.search.monitor import Monitor
from splitbrain.search.progress.fair_lassos import lasso_objection
from splitbrain.search.runs import Run
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Stopped
from splitbrain.spec.properties import Property
from splitbrain.traces.lengths import LONGEST_WITHOUT_OUTLINE


def reorder_runs(
    plan: Plan, system: System, monitor: Monitor, exploration: Exploration
) -> Failure | None:
    """Replace each long run by one with fewer episodes, if replay confirms it. No verdict changes.

    Returns the failure of the exploration, whose run is reordered too.
    """
    failure = exploration.failure
    with suppress(Stopped):
        for prop in plan.properties:
            recovery = monitor.recoveries.get(prop.name)
            if recovery and recovery.lasso:
                lasso = _reordered_lasso(plan, system, prop, recovery.lasso)
                monitor.recoveries[prop.name] = attrs.evolve(recovery, lasso=lasso)
            elif prop.name not in exploration.systems and exploration.runs.get(prop.name):
                run = exploration.runs[prop.name]
                exploration.runs[prop.name] = _reordered_run(plan, system, prop, run)
        if failure and NO_FAILURE.name not in exploration.systems:
            # The step before the failing call stays too, because a property may fail on that step.
            run = _ordered(system, failure.run, len(failure.run) - 3)
            if run is not failure.run:
                failure = attrs.evolve(failure, run=run)
    return failure


def _ordered(system: System, run: Run, movable: int) -> Run:
    if len(run) - 1 <= LONGEST_WITHOUT_OUTLINE:
        return run
    # Imported late, because few checks have a long run.
    from splitbrain.search.episode_order import ordered_by_episodes

    return ordered_by_episodes(system, run, movable)


def _reordered_run(plan: Plan, system: System, prop: Property, run: Run) -> Run:
    """If a state decides the property, any step may become the last one."""
    length = len(run) - 1
    for movable in (length - 1,) if prop.kind == "step" else (length, length - 1):
        ordered = _ordered(system, run, movable)
        if ordered is run or _is_decided(system, prop, ordered[:-1]):
            continue
        with suppress(ModelError):
            walk_again(plan.system(), prop, ordered)
            return ordered
    return run


def _reordered_lasso(plan: Plan, system: System, prop: Property, lasso: Lasso) -> Lasso:
    """The step into the trap and the cycle keep their places."""
    first = lasso.trapped if lasso.loop is None else min(lasso.trapped, lasso.loop)
    ordered = attrs.evolve(lasso, run=_ordered(system, lasso.run, first - 1))
    if ordered.run is lasso.run:
        return lasso
    try:
        walk_again(plan.system(), prop, ordered.run, is_trapped=True)
        is_wrong = prop.is_liveness and lasso_objection(plan.system(), prop, ordered)
    except ModelError:
        return lasso
    return lasso if is_wrong else ordered


def _is_decided(system: System, prop: Property, run: Run) -> bool:
    """A run that is not a shortest one could pass through another violation in its new order."""
    monitor = Monitor(system, [prop], system.folds)
    try:
        for (_, before), (action, after) in pairwise(run):
            monitor.on_step(before, after, action)
            monitor.on_state(after)
    except CallError:
        return True
    return bool(monitor.decided)
