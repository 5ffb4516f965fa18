"""Tests a property that may be true only because of what a crashed node shows.

A crash resets the volatile fields of a node. That erases a wrong decision, looks like the end of a
job, and returns an initial leader to its office. A property or history may depend on this only if it
notices crashes (`semantics/property_forms/outage_reads.py`). Any other of a user is searched again:

- If a reset changes what it reads, a crashed node keeps its last values until it restarts.
- A goal must also be met by the running nodes (`semantics/property_forms/running_nodes.py`).

The first search has the properties as they are written, so a violation never rests on these forms.
"""

from collections.abc import Sequence
from typing import Any

import attrs

from splitbrain.checks.execution.task import Task
from splitbrain.checks.plan import Plan
from splitbrain.checks.report import Report, Result
from splitbrain.search.monitor import Verdict
from splitbrain.search.sources import is_shipped_check
from splitbrain.semantics.calls.merged_views import Declaration
from splitbrain.semantics.calls.process_views import hides_crash, marked_down
from splitbrain.semantics.property_forms.outage_reads import (
    notices_crashes,
    sample_views,
    sees_a_reset,
)
from splitbrain.semantics.property_forms.running_nodes import by_running_nodes, has_fields
from splitbrain.spec.claims.majority import asks_for_progress
from splitbrain.spec.properties import Fold, Property
from splitbrain.spec.protocol import Protocol


def reset_readers(task: Task) -> dict[Property, tuple[Declaration, ...]]:
    """After a complete search: the parts of each property for which a crash has changed something."""
    system = task.system
    if not system.environment.budget.allows("crashes", "stops"):
        return {}
    views = sample_views(system.model_cache)
    readers = {}
    for prop in task.properties:
        parts = _unaware_parts(system.protocol, prop, views)
        readers[prop] = tuple(part for part in parts if sees_a_reset(system, part))
    return readers


def _unaware_parts(protocol: Protocol, prop: Property, views: Sequence[Any]) -> list[Declaration]:
    """The property and its histories, without those that notice crashes or get no view."""
    # The further search would double the time. `tests/catalogue/test_rows.py` runs it instead.
    if is_shipped_check(protocol, [prop]):
        return []
    parts: list[Declaration] = [*prop.folds] if prop.declared.blind else [prop, *prop.folds]
    return [part for part in parts if not notices_crashes(part, views)]


def crash_tests(plan: Plan, report: Report) -> tuple[Report, list[Plan]]:
    """The plans that test the passes which may rest on a crashed node.

    Also returns the report without those passes that no search can confirm.
    """
    passed = [each for each in report.results if _may_rest_on_a_crash(each)]
    budget = plan.environment.budget
    if not (passed and budget.allows("crashes", "stops")):
        return report, []
    views = sample_views(report.system.model_cache)
    forms = []
    for result in passed:
        prop = result.property
        unaware = _unaware_parts(plan.protocol, prop, views)
        readers = unaware if result.reset_readers is None else result.reset_readers
        histories = [
            part.name for part in readers if isinstance(part, Fold) and not part.is_shipped
        ]
        if histories and (budget.restarts or budget.rollouts):
            # The second search would only move that change to the restart.
            reason = f"a crash changes its history {histories[0]} by resetting a node"
            fix = _fix(views, "let the history return its value unchanged unless `after.up`")
            report = report.withdrawn([prop], f"{reason}: {fix}", is_doubtful=True)
        elif _is_cluster_goal(prop) and (prop in unaware or _hiding(views)):
            form = by_running_nodes(prop, plan.protocol)
            forms.append(attrs.evolve(form, sees_last_values=bool(readers)))
        elif readers:
            forms.append(attrs.evolve(prop, sees_last_values=True, implied_by=None, origin=prop))
    running = tuple(form for form in forms if not form.sees_last_values)
    lasting = tuple(form for form in forms if form.sees_last_values)
    return report, [_second_plan(plan, report, group) for group in (running, lasting) if group]


def _may_rest_on_a_crash(result: Result) -> bool:
    if result.verdict is not Verdict.HOLDS:
        return False
    if result.property.kind == "reachable":
        return any(state.world.down for _, state in result.run or ())
    return True


def _is_cluster_goal(prop: Property) -> bool:
    """Whether it is a goal that one node can meet for the others."""
    if prop.declared.blind:
        return False
    return prop.kind == "reachable" or (asks_for_progress(prop) and prop.declared.over != "process")


def _second_plan(plan: Plan, report: Report, forms: tuple[Property, ...]) -> Plan:
    limits = plan.request.limits
    if report.exploration.complete:
        # The user has chosen these for the states that the report counts, which were finite.
        limits = attrs.evolve(limits, states=None, depth=None)
    return attrs.evolve(plan, properties=forms).searched(until="decided", limits=limits)


def confirmed(report: Report, again: Report) -> Report:
    """The report, in which the origin of each form in `again` holds only if that form does."""
    stopped = again.exploration.stopped
    if again.exploration.interrupted:
        report = attrs.evolve(report, exploration=attrs.evolve(report.exploration, stopped=stopped))
    is_decided = stopped is None or stopped.kind == "decided"
    if again.exploration.halted:
        report = attrs.evolve(report, test_stopped=stopped)
    reason = f"it may depend on a crashed node, and the search for that ended ({stopped})"
    if is_decided:
        views = sample_views(report.system.model_cache)
        fix = _fix(views, "test `up` wherever a node must be running")
        reason = (
            "it may be true only because of what a crashed node shows. If a value must still count"
            " after a crash, as a decision must, record it in a history, because testing `up` would"
            f" hide it. Otherwise {fix}"
        )
    proven = again.proven
    doubted = [form.origin for form in again.plan.properties if form.origin and form not in proven]
    return report.withdrawn(doubted, reason, is_doubtful=is_decided)


def _hiding(views: Sequence[Any]) -> list[Any]:
    return [view for view in views if hides_crash(marked_down(view))]


def _fix(views: Sequence[Any], use: str) -> str:
    """How to give the views a field `up` if they lack it, and then its use."""
    hiding = _hiding(views)
    if not hiding:
        return use
    if has_fields(hiding[0]):
        return f"add the field `up: bool = True` to {type(hiding[0]).__name__}, and {use}"
    return f"let `view` return a record with the field `up: bool = True`, and {use}"
