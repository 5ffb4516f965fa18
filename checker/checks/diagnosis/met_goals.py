"""Warns of an `@eventually` goal that is true from the start, before the search begins.

The property holds, as it does in TLA+, so the verdict and the search stay as they are. The warning
goes to stderr, because a Python warning would fail a released test suite that makes those errors.
"""

import sys
from collections.abc import Generator, Sequence
from contextlib import suppress

import attrs

from splitbrain.checks.diagnosis.walks import finish
from splitbrain.checks.plan import Plan
from splitbrain.search.monitor import Monitor
from splitbrain.spec.properties import Property
from splitbrain.traces.characters import printable


def warn_of_met_goals(plan: Plan) -> Plan:
    """Print a warning for each such goal, and return the plan with them as notes for its report."""
    goals = [prop for prop in plan.properties if prop.kind == "eventually"]
    # Real code runs only within its check, which builds and isolates it.
    if not goals or not plan.subject.is_pure:
        return plan
    notes = [
        f"{goal.name} checks nothing: its goal is true in every initial state, which satisfies"
        " @eventually. To require the goal at the end of each run, use @eventually_always; to require"
        " it after some event, use @leads_to(cause)"
        for goal in finish(_met_at_start(plan, goals), precedes_search=True) or ()
    ]
    for note in notes:
        with suppress(OSError, ValueError):
            print(f"warning: {printable(note)}", file=sys.stderr, flush=True)
    return attrs.evolve(plan, notes=(*plan.notes, *notes))


def _met_at_start(
    plan: Plan, goals: Sequence[Property]
) -> Generator[None, None, Sequence[Property]]:
    system = plan.system()
    monitor = Monitor(system, goals, system.folds)
    for state in system.initial_states():
        goals = [goal for goal in goals if monitor.value(goal, state) is True]
        if not goals:
            break
        yield
    return goals
