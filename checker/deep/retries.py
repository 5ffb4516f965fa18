"""Tests that each goal stays reachable if a bound cuts runs short.

Suppose that a client retries up to `limit=` times, and no retry can ever succeed. Such a run never
ends and is not a cycle, so it violates no liveness property. A second search of the scope therefore
checks the form `NAME_stays_reachable` of each such property, which is its goal as a recoverable
property. The evidence is a state from which no way to the goal is found, even beyond the bounds. The
trial then *suspects* a violation. For an `@at_rest` property, the first search has that evidence.
"""

from collections.abc import Collection

import attrs

from splitbrain.checks.plan import Plan
from splitbrain.checks.report import Report, Result
from splitbrain.search.monitor import Verdict
from splitbrain.search.progress.effort import MAX_WALK_STEPS
from splitbrain.search.progress.recovery import NO_RESTART_LEFT, walks_beyond_bounds
from splitbrain.search.work import work_of_walks
from splitbrain.semantics.property_forms.forms import stays_reachable

#: The most states of a second search in a model with a state constraint. The walks beyond a constraint
#: are not compiled, so this many states take a few seconds.
MAX_CONSTRAINED_STATES = 10_000


def open_goals(report: Report) -> list[str]:
    """The names of the properties that need a second search, after a search without a violation."""
    is_constrained = _is_constrained(report)
    if not (report.exploration.complete and (report.limits or is_constrained)):
        return []
    results = [each for each in report.results if _is_open(each, is_constrained=is_constrained)]
    return [result.property.name for result in results]


def second_plan(plan: Plan, report: Report, names: Collection[str]) -> Plan:
    """The second search for the named goals of a plan, whose first search has given this report."""
    goals = [stays_reachable(prop) for prop in plan.properties if prop.name in names]
    plan = attrs.evolve(plan, properties=tuple(goals))
    if not _is_constrained(report):
        return plan
    limits = plan.request.limits
    states = min(limits.states or MAX_CONSTRAINED_STATES, MAX_CONSTRAINED_STATES)
    return plan.searched(limits=attrs.evolve(limits, states=states))


def _is_constrained(report: Report) -> bool:
    """Whether a `@bound()` method has cut runs short.

    A model with rising epochs does not count, because its runs have no end that a search could show.
    """
    return bool(report.exploration.counts.bounded) and report.system.spread is None


def _is_open(result: Result, *, is_constrained: bool) -> bool:
    prop = result.property
    if prop.kind == "recoverable" and not is_constrained:
        # The second search takes more walks, so that bad luck prevents no pass.
        return _is_suspected(result)
    return prop.is_progress and result.verdict is Verdict.UNDETERMINED


def _is_suspected(result: Result) -> bool:
    # A goal that counts on restarts is not meant for a scope that has too few restarts.
    return result.bounds not in ((), NO_RESTART_LEFT)


def suspects_in(report: Report) -> list[Result]:
    """The results with a run after which only a bound `limit=` might keep the goal out of reach."""
    suspects = [result for result in report.results if _is_suspected(result)]
    # These come first, because they get no second search.
    return sorted(suspects, key=lambda result: result.property.kind != "at_rest")


def work_beyond_limits(report: Report) -> int:
    """The work of the walks that have failed to reach a goal."""
    walks = sum(walks_beyond_bounds(each.property) for each in report.results if each.bounds)
    return work_of_walks(walks, walks * MAX_WALK_STEPS, local_states=0, attempts=0)
