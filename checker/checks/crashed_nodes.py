"""Withdraws "holds" from a goal that only a crashed node meets; see
`semantics/property_forms/running_nodes.py`.

The second search has the stricter form of each goal. The first has the goal as it is written, so a
violation never rests on that form.
"""

from collections.abc import Callable
from typing import Any

import attrs

from splitbrain.checks.plan import Plan
from splitbrain.checks.report import Report, Result
from splitbrain.search.monitor import Verdict
from splitbrain.semantics.calls.process_views import marked_down
from splitbrain.semantics.property_forms.running_nodes import (
    by_running_nodes,
    has_fields,
    hides_crash,
)
from splitbrain.spec.claims.majority import asks_for_progress


def without_crashed_nodes(plan: Plan, report: Report, search: Callable[[Plan], Report]) -> Report:
    """The report, in which a goal holds only if the running nodes meet it."""
    budget = plan.environment.budget
    goals = [each.property for each in report.results if _may_need_crashed_node(each)]
    if not (goals and (budget.has_crashes or budget.rollouts)):
        return report
    views = _views_that_hide_crashes(report)
    if not views:
        return report
    forms = tuple(by_running_nodes(prop, plan.protocol) for prop in goals)
    # The checkpoint and the cached tables belong to the first search.
    options = {"until": "decided", "checkpoints": None, "cache": False}
    again = search(attrs.evolve(plan, properties=forms).searched(**options))
    report.tally.add(again.tally)
    reason = _reason(views[0])
    exploration = report.exploration
    stopped = again.exploration.stopped
    if again.exploration.interrupted:
        exploration = attrs.evolve(exploration, stopped=stopped)
    is_decided = stopped is None or stopped.kind == "decided"
    if not is_decided:
        reason = f"a crashed node may be what meets it, and the search for that ended ({stopped})"
    confirmed = {each.property.origin for each in again.results if each.verdict is Verdict.HOLDS}
    results = tuple(
        Result(each.property, Verdict.UNDETERMINED, reason, None, is_doubtful=is_decided)
        if each.property in goals and each.property not in confirmed
        else each
        for each in report.results
    )
    seconds = report.seconds + again.seconds
    return attrs.evolve(report, results=results, exploration=exploration, seconds=seconds)


def _may_need_crashed_node(result: Result) -> bool:
    prop = result.property
    if result.verdict is not Verdict.HOLDS or prop.declared.blind:
        return False
    if prop.kind == "reachable":
        return bool(result.run and result.run[-1][1].world.down)
    # A crashed node cannot meet the goal of another node.
    return asks_for_progress(prop) and prop.declared.over != "process"


def _views_that_hide_crashes(report: Report) -> list[Any]:
    model = report.system.model_cache
    seen = model.views_by_process()
    # A search with stored tables may have computed no view.
    views = [model.view(local) for local in model.beginnings.locals()]
    views += [view for id in model.ids for view in seen.get(id, ())]
    by_class = {type(view): view for view in views}
    return [view for view in by_class.values() if hides_crash(marked_down(view))]


def _reason(view: Any) -> str:
    fix = "let `view` return a record with the field `up: bool = True`"
    if has_fields(view):
        fix = f"add the field `up: bool = True` to {type(view).__name__}"
    return (
        "it may be true only because of a crashed node, whose view cannot show that it is down:"
        f" {fix}, and test `up` wherever a node must be running"
    )
