"""Finds the catalogued fixes of a faulty model, with which its counterexamples are compared."""

import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import Any

from splitbrain.catalogue.catalogue import Bug, model_of_bug, plan_of_bug, read
from splitbrain.checks.plan import Plan
from splitbrain.errors import UsageError
from splitbrain.loading.registry import Model, find_installed, model_of
from splitbrain.runs.comparisons.controls import Control, Controls, changed_plan
from splitbrain.traces.trace import KnownBug


def fix_of(model: Model, bug: Bug) -> Controls:
    """The control of one row of a model's catalogue, in the scope of a counterexample."""

    def controls(plan: Plan, violated: str) -> Iterator[Control]:
        changes = bug.control
        if bug.control_is_majority:
            if not _lacks_majority(plan, bug):
                return
            changes = dict.fromkeys(bug.control, _majority(plan))
        fixed = changed_plan(plan, model_of_bug(model, bug, control=True), changes)
        values = plan.values()
        has_defect = all(
            values[parameter] == value for parameter, value in plan.model.values(bug.set).items()
        )
        name = read(model).full_name(bug)
        known = None
        if has_defect and violated == bug.property:
            known = KnownBug(name, bug.title)
        is_borrowed = not _carries_over(model, bug, plan, violated)
        yield Control(fixed, bug.removes_fault, known, row=name, is_borrowed=is_borrowed)

    return controls


def _majority(plan: Plan) -> int:
    return plan.protocol.nodes // 2 + 1


def _lacks_majority(plan: Plan, bug: Bug) -> bool:
    """Whether a quorum that the row raises to a majority is below that of the plan's nodes."""
    values = plan.values()
    return any(values[parameter] < _majority(plan) for parameter in plan.model.values(bug.control))


def _carries_over(model: Model, bug: Bug, plan: Plan, violated: str) -> bool:
    """Whether the control of a row is also the fix of this violation.

    The correct class fixes whatever its faulty variant breaks. A setting fixes only the row's
    property: `min.insync.replicas = 1` restores availability, and saves no record. A number also
    needs the row's other settings. If it may count nodes, it needs the row's size too: a quorum of
    3 suits four nodes, but not three or seven.
    """
    if not bug.control and not bug.repair:
        return True
    if violated != bug.property:
        return False
    numbers = _numbers_in(bug.control)
    if bug.control_is_majority or not numbers:
        return True
    row = plan_of_bug(model, bug)
    processes = row.protocol.processes()
    if min(numbers) <= len(processes) and processes != plan.protocol.processes():
        return False
    settings = {
        name: value for name, value in bug.set.items() if not row.model.parameter(name).bounds
    }
    values = plan.values()
    return all(
        values[parameter] == value for parameter, value in row.model.values(settings).items()
    )


def _numbers_in(values: Mapping[str, Any]) -> list[int]:
    """The amounts in values such as `3` and `"4,4,0,0"`. Zero turns a feature off, and is none."""
    texts = (str(value) for name, value in values.items() if not name.endswith("version"))
    return [int(number) for text in texts for number in re.findall("[1-9][0-9]*", text)]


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
    defaults = {parameter.name: parameter.default for parameter in plan.model.parameters()}
    ranked = []
    for bug in read(model).bugs:
        if bug.variant != variant:
            continue
        given = plan.model.values(bug.set)
        unlike = {
            parameter
            for parameter, value in (defaults | given).items()
            if values[parameter] != value
        }
        fixed = model_of_bug(model, bug, control=True).values(bug.control).keys() & values.keys()
        is_chosen = variant or any(values[parameter] != defaults[parameter] for parameter in fixed)
        is_row = bug.property == violated and unlike.isdisjoint(given)
        if bug.control_is_majority:
            has_defect = _lacks_majority(plan, bug) and (is_chosen or bug.property == violated)
        else:
            has_defect = unlike.isdisjoint(fixed) and (is_chosen or is_row)
        if has_defect:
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
