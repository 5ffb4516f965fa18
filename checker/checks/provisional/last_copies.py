"""Finds the verdicts that may rest on copies of a message that nobody would send.

A set network keeps each message, but no transport resends one that has arrived. The copies can mislead
in both directions:

- A follower ignores a `Commit` that overtakes its entry, or a worker restarts and forgets its job. A
  second copy then reaches the goal.
- A follower suspects its crashed leader, gets the same heartbeat again, and so on. That cycle is
  unfair. Dropping it would not show that the property holds, because no state of the search lacks
  the heartbeat: a follower that never starts an election would pass too.

With fading crashes, any delivery may be the last one. A check begins without them, because that search
is smaller. It omits them if its first search shows that no second copy can have an effect
(`semantics/second_copies.py`).
"""

import attrs

from splitbrain.checks.execution.task import Task
from splitbrain.checks.plan import Plan, change_environment
from splitbrain.checks.planner import is_allowed, kind_of
from splitbrain.checks.report import Report, Result, merged
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import EPOCH_SHIFT, REDUCTIONS
from splitbrain.semantics.outages import is_delivery_from, lasting_crashes
from splitbrain.semantics.reductions.observations import Observes, observed_by
from splitbrain.semantics.second_copies import (
    can_examine_second_copies,
    repeats_forever,
    second_copies_can_matter,
)


def without_dead_senders(plan: Plan, report: Report) -> Plan | None:
    """The plan that replaces this one if a counterexample keeps hearing from a dead node."""
    if not any(map(_repeats_dead_message, report.results)):
        return None
    # An abrupt crash can lose the messages of a dead node.
    has_dead_senders = plan.environment.crash_mode != "abrupt" and plan.depends_on_crash_mode
    return _fading(plan) if has_dead_senders else None


def without_second_copies(plan: Plan, report: Report) -> Plan | None:
    """The plan that tests the goals which may have been reached by a second copy, if there are any."""
    goals = tuple(each.property for each in report.results if _may_need_second_copy(each))
    if not (goals and (fading := _fading(plan))):
        return None
    # The user has chosen these limits for the states that the report counts. Those were finite, so
    # the further ones are too.
    limits = attrs.evolve(plan.request.limits, states=None, depth=None)
    fading = attrs.evolve(fading, properties=goals).searched(limits=limits)
    # The report has the counts of the first search, so this one is free to use reductions.
    reduced = fading.searched(reduce_when_large=frozenset(REDUCTIONS))
    return reduced if is_allowed(reduced) and not plan.continues_a_run else fading


def with_last_copies(plan: Plan, report: Report, again: Report) -> Report:
    """The report itself if fading crashes confirm its goals, and otherwise one with their results."""
    if again.proven.issuperset(again.plan.properties):
        return report
    fading = attrs.evolve(again.plan, request=plan.request)
    both = merged(fading, [report, again], report.dropped, {})
    return attrs.evolve(both, tally=report.tally)


def _fading(plan: Plan) -> Plan | None:
    """The plan with fading crashes; None if its network repeats no message for ever."""
    if not repeats_forever(plan.environment, plan.subject.handlers()):
        return None
    environment = change_environment(plan.environment, {"crash_mode": "fading"})
    return attrs.evolve(plan, environment=environment)


def can_examine_copies(plan: Plan, task: Task) -> bool:
    """Whether the calls of a search may show that no second search is needed."""
    # Shifted local states do not show which of them can follow each other.
    applies = kind_of(plan).is_exhaustive and EPOCH_SHIFT not in task.reductions
    return applies and can_examine_second_copies(task.system)


def have_second_copies(task: Task) -> bool:
    """After a complete search that `can_examine_copies`: whether a second copy can have an effect."""
    return second_copies_can_matter(task.system, task.symmetry.renamings if task.symmetry else ())


def _repeats_dead_message(result: Result) -> bool:
    lasso = result.lasso
    if lasso is None or lasso.loop is None or result.property.kind == "recoverable":
        return False
    cycle = lasso.run[lasso.loop + 1 :]
    return any(is_delivery_from(action, lasting_crashes(state.world)) for action, state in cycle)


def _may_need_second_copy(result: Result) -> bool:
    """A property that reads the messages takes them as all that was ever sent, as in TLA+."""
    observed = observed_by([result.property])
    is_goal = Observes.PROGRESS in observed and Observes.MESSAGES not in observed
    is_suspected = result.property.kind == "at_rest" and bool(result.bounds)
    return (
        is_goal and result.has_second_copies and (result.verdict is Verdict.HOLDS or is_suspected)
    )
