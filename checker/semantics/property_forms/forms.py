"""The forms that the checker derives from a model's properties, and their names.

A command or a trace selects one by its name, such as `NAME_with_majority_stays_reachable`.
"""

from collections.abc import Mapping

import attrs

from splitbrain.semantics.property_forms.excuses import as_declared, with_majority
from splitbrain.spec.claims.majority import SUFFIX, asks_for_progress
from splitbrain.spec.properties import REACHABLE_SUFFIX, Property
from splitbrain.spec.protocol import Protocol

ALWAYS_SUFFIX = "_always"


def always_required(prop: Property) -> Property:
    """The form of a property that ignores its `holds=`."""
    return attrs.evolve(prop, name=prop.name + ALWAYS_SUFFIX, holds="always", origin=prop)


def stays_reachable(prop: Property) -> Property:
    """The recoverable property with the same goal, which looks beyond every `limit`.

    It applies where the goal is owed: for `@eventually` before it is first met, and for `@leads_to`
    after the cause. A goal that no state meets is not vacuous, because a retry may never succeed.
    """
    # A shipped property allows a retry to wait for a partition to heal.
    may_wait = prop.kind == "at_rest" and prop.declared.is_shipped
    return attrs.evolve(
        prop,
        name=prop.name + REACHABLE_SUFFIX,
        kind="recoverable",
        about=prop.about if prop.kind == "leads_to" else None,
        healed=prop.healed or may_wait,
        over="cluster",
        implied_by=None,
        origin=prop,
    )


def form_named(name: str, listed: Mapping[str, Property], protocol: Protocol) -> Property | None:
    """The property or form of this name, if there is one. A listed property takes precedence."""
    if name in listed:
        return as_declared(listed[name], protocol)
    strict = listed.get(name.removesuffix(SUFFIX))
    if strict and asks_for_progress(strict):
        return with_majority(strict, protocol)
    excused = listed.get(name.removesuffix(ALWAYS_SUFFIX))
    if excused and excused.holds not in (None, "always"):
        return always_required(excused)
    if name.endswith(REACHABLE_SUFFIX):
        goal = form_named(name.removesuffix(REACHABLE_SUFFIX), listed, protocol)
        if goal and asks_for_progress(goal):
            return stays_reachable(goal)
    return None
