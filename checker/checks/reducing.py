"""Chooses the reductions that are sound for each property, and groups the properties into searches."""

from collections.abc import Collection, Iterable

import attrs

from splitbrain.checks.plan import Plan
from splitbrain.errors import UnsoundError, UsageError, did_you_mean
from splitbrain.search.request import (
    DEAD_MESSAGES,
    DEFERRED_REPLIES,
    EPOCH_SHIFT,
    REDUCTIONS,
    SYMMETRY,
)
from splitbrain.semantics.reductions import Observes, observed_by
from splitbrain.spec.components import components
from splitbrain.spec.epochs import spread_of
from splitbrain.spec.properties import Property, bounds_of
from splitbrain.spec.protocol import handlers

#: The budgets of the faults and requests that change one process and leave the others' steps enabled.
_LOCAL_BUDGETS = {
    "crashes", "restarts", "lost_disks", "damaged_disks", "failed_disks", "suspicions", "requests",
}  # fmt: skip


def named_reductions(reduce: bool | Iterable[str]) -> frozenset[str]:
    """All reductions, none, or those named. Raises UsageError."""
    if isinstance(reduce, bool):
        return frozenset(REDUCTIONS if reduce else ())
    names = frozenset([reduce] if isinstance(reduce, str) else reduce)
    for name in sorted(map(str, names - {*REDUCTIONS})):
        hint = did_you_mean(name, REDUCTIONS)
        raise UsageError(f"reduce: {name!r} is not one of {', '.join(REDUCTIONS)}{hint}")
    return names


def searches(plan: Plan, dropped: Collection[str] = ()) -> list[Plan]:
    """The searches that decide a plan's properties, the most reduced first.

    In each of them, `request.reduce` has exactly the reductions to apply. dropped: none of these.
    Raises UnsoundError if a stored search would need several.
    """
    request, groups = plan.request, dict[tuple[frozenset[str], bool], list[Property]]()
    wanted = request.reduce | ({EPOCH_SHIFT, DEAD_MESSAGES} if spread_of(plan.protocol) else set())
    # Liveness needs a breadth-first search that keeps the names of processes and numbers steps by them.
    separate = request.search != "random" and (
        request.symmetry
        or request.search == "dfs"
        or any("action" in p.words for p in plan.properties)
    )
    for prop in plan.properties:
        names = sound_reductions(plan, prop) & wanted - {*dropped}
        groups.setdefault((names, separate and prop.is_liveness), []).append(prop)
    parts = [
        attrs.evolve(plan, properties=tuple(groups[names, is_apart])).searched(
            reduce=names,
            symmetry=SYMMETRY in names or (request.symmetry and not is_apart),
            search="bfs" if is_apart else request.search,
        )
        for names, is_apart in sorted(groups, key=lambda key: (-len(key[0]), key[1]))
    ]
    if (request.checkpoints or request.sharding) and (parts[1:] or EPOCH_SHIFT in wanted):
        raise UnsoundError(
            "--checkpoint, --resume, --spill and --cluster store a single search without epoch shifts:"
            " check the liveness properties and a model with Epoch without them"
        )
    return parts or [plan.searched(reduce=frozenset())]


def with_symmetry_only(plan: Plan) -> Plan:
    """The plan of a search that is stored on disk, and so cannot be repeated in passes."""
    sound = all(SYMMETRY in sound_reductions(plan, prop) for prop in plan.properties)
    symmetry = plan.request.symmetry or (SYMMETRY in plan.request.reduce and sound)
    return plan.searched(reduce=frozenset(), symmetry=symmetry)


def sound_reductions(plan: Plan, prop: Property) -> frozenset[str]:
    """The reductions that preserve a property's verdict, and have something to reduce."""
    request, names = plan.request, set[str]()
    if request.search == "random":
        return frozenset()
    if request.reduce and not prop.is_liveness:
        # Renaming permutes the fairness conditions.
        names |= {SYMMETRY for group in plan.protocol.symmetric() if len(group) > 1}
    if spread_of(plan.protocol):
        names.add(EPOCH_SHIFT)
    # A depth counts the steps of the model, and a stored search cannot be repeated in passes.
    repeatable = request.limits.depth is None and not (request.checkpoints or request.sharding)
    if repeatable and any(h.kind == "deliver" for h in handlers(type(plan.protocol))):
        if may_remove(plan, prop):
            names.add(DEAD_MESSAGES)
        if request.search == "bfs" and request.engine != "table" and may_defer(plan, prop):
            names.add(DEFERRED_REPLIES)
    return frozenset(names)


def may_remove(plan: Plan, prop: Property) -> bool:
    """Whether the property cannot tell that dead messages are missing."""
    bounds = bounds_of(plan.protocol)
    observed = observed_by((prop, *bounds))
    # Beyond a bound, dead messages are never consumed.
    unconsumed = bounds and Observes.PROGRESS in observed
    # Consuming a dead message satisfies a fairness condition, except in a model with epochs.
    counted = (
        prop.is_liveness and plan.environment.network != "set" and not spread_of(plan.protocol)
    )
    return not (observed & (Observes.MESSAGES | Observes.STUTTERING) or unconsumed or counted)


def may_defer(plan: Plan, prop: Property) -> bool:
    """Whether deliveries and timeouts stay enabled, and the property sees only views."""
    model, environment = type(plan.protocol), plan.environment
    budgets = {name for name, times in environment.budget.plain().items() if times}
    joint = any(h.kind == "meet" or (h.kind == "poll" and not h.reply) for h in handlers(model))
    return (
        environment.network == "set"
        and environment.timing == "asynchronous"
        and budgets <= _LOCAL_BUDGETS
        and not (joint or components(model) or bounds_of(plan.protocol))
        and not spread_of(plan.protocol)
        and prop.kind in ("invariant", "step", "reachable")
        and not (prop.words or (prop.about and prop.about.words))
    )
