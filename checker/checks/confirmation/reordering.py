"""Orders the long runs of a breadth-first search by episodes, for their outlines."""

from contextlib import suppress
from itertools import pairwise

import attrs

from splitbrain.checks.plan import Plan
from splitbrain.errors import ModelError
from splitbrain.search.api import Exploration
from splitbrain.search.determinism import walk_again
from splitbrain.search.failure import Failure
from splitbrain.search.monitor import Monitor
from splitbrain.search.runs import Run
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Stopped
from splitbrain.spec.properties import Property
from splitbrain.traces.episodes import LONGEST_WITHOUT_OUTLINE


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
            if recovery and (lasso := recovery.lasso):
                # The trap and the cycle keep their steps.
                deciding = lasso.trapped if lasso.loop is None else min(lasso.trapped, lasso.loop)
                run = _reordered(plan, system, prop, lasso.run, deciding)
                lasso = attrs.evolve(lasso, run=run)
                monitor.recoveries[prop.name] = attrs.evolve(recovery, lasso=lasso)
            elif prop.name not in exploration.systems and exploration.runs.get(prop.name):
                run = exploration.runs[prop.name]
                exploration.runs[prop.name] = _reordered(plan, system, prop, run, None)
        if failure and not exploration.systems:
            # The failing call may belong to the step before the last, as that of a property does.
            run = _reordered(plan, system, None, failure.run, len(failure.run) - 2)
            failure = attrs.evolve(failure, run=run)
    return failure


def _reordered(
    plan: Plan, system: System, prop: Property | None, run: Run, deciding: int | None
) -> Run:
    """The run in a better order, or as it is.

    Args:
        prop: None if the run ends with an error in the model.
        deciding: The step at which its trap or its error begins; None if the last step decides.
    """
    if len(run) - 1 <= LONGEST_WITHOUT_OUTLINE:
        return run
    # Imported late, because few checks have a long run.
    from splitbrain.search.episode_order import ordered_by_episodes

    ordered = ordered_by_episodes(system, run, len(run) - 1 if deciding is None else deciding)
    if ordered is run or prop is None:
        return ordered
    try:
        walk_again(plan.system(), prop, ordered, is_trapped=deciding is not None)
        is_decided_earlier = deciding is None and _is_decided(system, prop, ordered[:-1])
    except ModelError:
        return run
    return run if is_decided_earlier else ordered


def _is_decided(system: System, prop: Property, run: Run) -> bool:
    """A run that is not a shortest one could pass through another violation in its new order."""
    monitor = Monitor(system, [prop], system.folds)
    for (_, before), (action, after) in pairwise(run):
        monitor.on_step(before, after, action)
        monitor.on_state(after)
    return bool(monitor.decided)
