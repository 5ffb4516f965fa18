"""Beyond the base scope, a shipped property that needs a majority is required only while one works.

This module gives such a property the form `NAME_with_majority`. Every other property is searched as it
is written. `voter_guess.py` decides whose majority counts in a trial.
"""

from collections.abc import Sequence

import attrs

from splitbrain.checks.plan import Plan
from splitbrain.checks.report import Report, Result
from splitbrain.deep.faults import total
from splitbrain.deep.space import Space, TrialScope
from splitbrain.search.monitor import Monitor
from splitbrain.semantics.environment import Budget
from splitbrain.semantics.property_forms.excuses import needs_majority_when_deep, with_majority
from splitbrain.spec.claims.majority import SUFFIX, Quorum, VoterGroup, declared_name
from splitbrain.spec.claims.tolerance import declared_tolerance
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Protocol
from splitbrain.traces.faults import Effect, budgets_with


def excusing(
    space: Space, scope: TrialScope, names: Sequence[str], *, for_any_voters: bool = False
) -> Plan:
    """The plan of a scope, with the named properties in the forms that a deep check searches.

    A property gets the form `NAME_with_majority` only if the faults of the scope can remove a majority.

    Args:
        for_any_voters: Whether that form excuses a run in which any choice of voters lacks a majority.
    """
    plan = space.plan(scope, names)
    protocol = plan.protocol
    quorum = Quorum.of_any_voters(protocol) if for_any_voters else Quorum.of(protocol)
    quorum = _for_size(space, protocol, quorum)
    if scope == TrialScope() or _has_only_crashes(plan, quorum.crashes):
        return plan
    if not any(_may_be_lost(group, plan) for group in quorum.groups):
        return plan
    properties = [
        with_majority(prop, protocol, quorum) if can_be_excused(plan, prop) else prop
        for prop in plan.properties
    ]
    return attrs.evolve(plan, properties=tuple(properties))


def depends_on_voters(space: Space, scope: TrialScope, report: Report, result: Result) -> bool:
    """Whether some choice of voters would excuse the failing run of a result."""
    if not (result.run and can_be_excused(report.plan, result.property.declared)):
        return False
    name = declared_name(result.property)
    [prop] = excusing(space, scope, [name], for_any_voters=True).properties
    # A model may build its properties anew for each instance.
    prop = attrs.evolve(prop, folds=result.property.folds)
    system = result.system or report.system
    monitor = Monitor(system, (), system.folds)
    loop = result.lasso.loop if result.lasso else None
    ending = result.run[-1:] if loop is None else result.run[loop:]
    return all(
        monitor.is_excused(prop, state)
        for _, state in ending
        if monitor.value(result.property, state) is not True
    )


def can_be_excused(plan: Plan, prop: Property) -> bool:
    """Whether a deep check uses the form `NAME_with_majority` of a property."""
    # In a command, the name of that form would select the model's own property of the same name.
    if any(each.name == prop.name + SUFFIX for each in plan.protocol.properties):
        return False
    return needs_majority_when_deep(prop)


def _for_size(space: Space, protocol: Protocol, quorum: Quorum) -> Quorum:
    """Adapt a quorum to a cluster that the check has made smaller, so that it claims no more.

    For example, one server and a witness are not a primary and a backup, so they need not survive the
    loss of either process. Likewise, `max_crashes=1` in a model of three nodes does not claim that two
    nodes make progress after a crash.
    """
    own_groups = Quorum.of_any_voters(space.protocol).groups
    groups = [group if group in own_groups else group.without_takeover() for group in quorum.groups]
    crashes = quorum.crashes
    _, tolerance = declared_tolerance(type(protocol))
    missing = len(space.protocol.processes()) - len(protocol.processes())
    if isinstance(tolerance.max_crashes, int) and missing > 0:
        crashes = min(max(tolerance.max_crashes - missing, 0), crashes)
    return Quorum(tuple(groups), crashes)


def _has_only_crashes(plan: Plan, most: int) -> bool:
    budget = plan.environment.budget
    crashes = total(budget.crashes)
    return crashes <= most and _count(budget, "crashes", "stops", "pauses", "cuts") == crashes


def _count(budget: Budget, *effects: Effect) -> int:
    return sum(total(getattr(budget, name)) for name in budgets_with(*effects))


def _may_be_lost(group: VoterGroup, plan: Plan) -> bool:
    """Whether the faults of a plan may leave a group of voters without its majority.

    The answer errs towards True, which only gives a property a longer name than it needs.
    """
    budget = plan.environment.budget
    partitions = _count(budget, "cuts")
    if partitions > 1 or (partitions and "star" in plan.environment.cuts):
        return True
    lost = _count(budget, "crashes", "stops", "pauses")
    largest_side = len(group.members) - lost
    if partitions:
        largest_side = (largest_side + 1) // 2
    return largest_side < group.needed
