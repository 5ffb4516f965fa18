"""Beyond the base scope, progress is required only while a majority works."""

from collections import defaultdict
from collections.abc import Iterator, Sequence

import attrs

from splitbrain.checks.plan import Plan
from splitbrain.deep.faults import total
from splitbrain.deep.space import Scope, Space
from splitbrain.spec.majority import (
    SUFFIX,
    Quorum,
    asks_for_progress,
    needs_links,
    with_majority,
)
from splitbrain.spec.properties import Property
from splitbrain.traces.scope import listed


def excusing(space: Space, scope: Scope, names: Sequence[str]) -> Plan:
    """The plan of a scope, in which these properties need a majority if that can be lost."""
    plan = space.plan(scope, names)
    if scope == Scope() or not _may_lose_majority(plan):
        return plan
    properties = [
        with_majority(prop, plan.protocol) if _can_be_excused(plan, prop) else prop
        for prop in plan.properties
    ]
    return attrs.evolve(plan, properties=tuple(properties))


def majority_notes(plan: Plan, properties: Sequence[Property]) -> Iterator[str]:
    """Tells which of these properties need a majority, and of whom."""
    quorum = Quorum.of(plan.protocol)
    share = "a majority" if quorum.size > 1 else "one"
    groups = " and ".join(f"{share} of {', '.join(map(str, ids))}" for ids in quorum.groups)
    names = defaultdict(list)
    for prop in properties:
        if _can_be_excused(plan, prop):
            names["up and connected" if needs_links(prop) else "up"].append(prop.name)
    for state, excused in names.items():
        yield f"beyond the base scope, required only with {groups} {state}: {listed(excused)}"


def _can_be_excused(plan: Plan, prop: Property) -> bool:
    # In a command, the new name would select the model's own property of that name.
    is_taken = any(each.name == prop.name + SUFFIX for each in plan.protocol.properties)
    return asks_for_progress(prop) and not is_taken


def _may_lose_majority(plan: Plan) -> bool:
    """It may be true needlessly, which only makes the name of a property longer."""
    budget = plan.environment.budget
    partitions = total(budget.partitions)
    if partitions > 1 or (partitions and "star" in plan.environment.cuts):
        return True
    quorum = Quorum.of(plan.protocol)
    stopped = total(budget.crashes) + total(budget.pauses) + total(budget.rollouts)
    largest_group = len(quorum.groups[0]) - stopped
    if partitions:
        largest_group = (largest_group + 1) // 2
    return largest_group < quorum.size
