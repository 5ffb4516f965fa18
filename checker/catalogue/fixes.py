"""Finds the catalogued fixes of a faulty model, with which its counterexamples are compared."""

from collections.abc import Iterator
from contextlib import suppress

from splitbrain.catalogue.catalogue import Bug, model_of_bug, plan_of_bug, read
from splitbrain.checks.plan import Plan
from splitbrain.errors import UsageError
from splitbrain.loading.registry import Model, find_installed, model_of
from splitbrain.runs.controls import Control, Controls, changed_plan
from splitbrain.traces.trace import KnownBug


def fix_of(model: Model, bug: Bug) -> Controls:
    """The control of one row of a model's catalogue, in the scope of a counterexample."""

    def controls(plan: Plan, violated: str) -> Iterator[Control]:
        fixed = changed_plan(plan, model_of_bug(model, bug, control=True), bug.control)
        values = plan.values()
        has_defect = all(
            values[knob] == value for knob, value in plan.model.values(bug.set).items()
        )
        known = None
        if has_defect and violated == bug.property:
            known = KnownBug(read(model).full_name(bug), bug.title)
        yield Control(fixed, bug.removes_fault, known)

    return controls


def catalogued_fixes(plan: Plan, violated: str) -> Iterator[Control]:
    """The controls of the rows whose defect an installed model has, the closest row first.

    A defect is a row's class, with its values of the parameters that its control changes. One that
    the model has by default counts only with the row's property and all its parameters.
    """
    name, _, variant = model_of(plan.model.protocol).name.partition(":")
    try:
        model = find_installed(name)
    except UsageError:
        return
    if model.catalogue is None:
        return
    values = plan.values()
    scope = plan.scope()
    defaults = {knob.name: knob.default for knob in plan.model.knobs()}
    ranked = []
    for bug in read(model).bugs:
        if bug.variant != variant:
            continue
        given = plan.model.values(bug.set)
        unlike = {knob for knob, value in (defaults | given).items() if values[knob] != value}
        fixed = model_of_bug(model, bug, control=True).values(bug.control).keys() & values.keys()
        is_chosen = variant or any(values[knob] != defaults[knob] for knob in fixed)
        is_row = bug.property == violated and unlike.isdisjoint(given)
        if unlike.isdisjoint(fixed) and (is_chosen or is_row):
            other_rules = sum(scope.get(rule) != value for rule, value in bug.world.items())
            ranked.append(((bug.property != violated, len(unlike), other_rules), bug))
    for _, bug in sorted(ranked, key=lambda pair: pair[0]):
        # The values of a control may not suit the other parameters.
        with suppress(UsageError):
            [control] = fix_of(model, bug)(plan, violated)
            row = plan_of_bug(model, bug)
            if (row.protocol, row.environment) != (plan.protocol, plan.environment):
                # In another scope, the same defect may fail in a way that the title does not describe.
                control = control._replace(bug=None)
            yield control
