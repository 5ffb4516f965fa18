"""Announces that an `@eventually` goal will be vacuous, before a search that may take long.

The warning goes to stderr, because a Python warning would fail a test suite that makes those errors.
"""

import sys
from collections.abc import Generator, Sequence
from contextlib import suppress

from splitbrain.checks.cheap_walks import finish
from splitbrain.checks.plan import Plan
from splitbrain.checks.vacuity import MET_AT_START, is_met_at_start
from splitbrain.search.monitor import Monitor
from splitbrain.spec.properties import Property
from splitbrain.traces.characters import printable


def warn_of_met_goals(plan: Plan) -> None:
    """Print a warning for each goal that is true from the start."""
    goals = [prop for prop in plan.properties if prop.kind == "eventually"]
    # Real code runs only within its check, which builds and isolates it.
    if not goals or not plan.subject.is_pure:
        return
    for goal in finish(_met_at_start(plan, goals), precedes_search=True) or ():
        warning = f"warning: {goal.name} checks nothing: {MET_AT_START}"
        with suppress(OSError, ValueError):
            print(printable(warning), file=sys.stderr, flush=True)


def _met_at_start(plan: Plan, goals: Sequence[Property]) -> Generator[None, None, list[Property]]:
    system = plan.system()
    monitor = Monitor(system, goals, system.folds)
    yield
    return [goal for goal in goals if is_met_at_start(system, monitor, goal)]
