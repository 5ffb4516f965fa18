"""Repeats a check whose verdict may rest on copies of a message that nobody would send.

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

from collections.abc import Callable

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


def with_last_copies(plan: Plan, report: Report, search: Callable[[Plan], Report]) -> Report:
    """The report itself if fading crashes give the same verdicts, and otherwise one with them."""
    environment = plan.environment
    if report.exploration.interrupted or not repeats_forever(environment, plan.subject.handlers()):
        return report
    # An abrupt crash can lose the messages of a dead node.
    has_dead_senders = environment.crash_mode != "abrupt" and plan.depends_on_crash_mode
    fading = attrs.evolve(
        plan, environment=change_environment(environment, {"crash_mode": "fading"})
    )
    # The checkpoint belongs to the first search.
    fading = fading.searched(checkpoints=None)
    if has_dead_senders and any(map(_repeats_dead_message, report.results)):
        repeated = search(fading)
        repeated.tally.earlier_states += report.tally.states
        return repeated
    results = [r for r in report.results if r.property.name not in report.tally.need_no_second_copy]
    goals = tuple(each.property for each in results if _may_need_second_copy(each))
    if report.exploration.failure or not goals:
        return report
    # The user has chosen these limits for the states that the report counts. Those were finite, so
    # the further ones are too.
    limits = attrs.evolve(plan.request.limits, states=None, depth=None)
    fading = attrs.evolve(fading, properties=goals).searched(limits=limits)
    again = search(_reduced(fading))
    report.tally.add(again.tally)
    if again.exploration.complete and again.verdict is Verdict.HOLDS:
        return attrs.evolve(report, seconds=report.seconds + again.seconds)
    both = merged(fading, [report, again], report.dropped, {})
    return attrs.evolve(both, tally=report.tally)


def _reduced(plan: Plan) -> Plan:
    """The report has the counts of the first search, so this one is free to use reductions."""
    reduced = plan.searched(reduce_when_large=frozenset(REDUCTIONS))
    return reduced if is_allowed(reduced) and not plan.continues_a_run else plan


def prepare_second_copies(plan: Plan, task: Task) -> Task:
    """The task, which keeps its calls if they may show that no second search is needed."""
    # Shifted local states do not show which of them can follow each other.
    applies = kind_of(plan).is_exhaustive and EPOCH_SHIFT not in task.reductions
    if not (applies and can_examine_second_copies(task.system)):
        return task
    task.system.model_cache.keeps_calls = True
    return task._replace(examines_second_copies=True)


def examine_second_copies(task: Task) -> None:
    """After a complete search, spare its properties the second search if that is needless."""
    if not task.examines_second_copies:
        return
    renamings = task.symmetry.renamings if task.symmetry else ()
    if not second_copies_can_matter(task.system, renamings):
        task.tally.need_no_second_copy |= {prop.name for prop in task.properties}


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
    return is_goal and (result.verdict is Verdict.HOLDS or is_suspected)
