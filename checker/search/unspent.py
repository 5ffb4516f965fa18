"""Finds the faults that never happen under a model's assumptions, and so are not tested."""

from collections.abc import Iterable

from splitbrain.semantics.shares import is_unlimited
from splitbrain.semantics.system import System
from splitbrain.semantics.world import World
from splitbrain.traces.faults import FAULTS


def unspent_budgets(system: System, worlds: Iterable[World]) -> tuple[str, ...]:
    """The budgets of faults that all these fault states still have in full.

    Counting steps would not do, because a false suspicion has the name of a true one.
    """
    if not system.assumptions:
        return ()
    whole = system.environment.budget
    unspent = {fault.budget: getattr(whole, fault.budget) for fault in FAULTS if fault.is_harmful}
    if not system.spends_drops:
        # A message that never arrives stands for a lost one.
        del unspent["drops"]
    unspent = {name: times for name, times in unspent.items() if times and not is_unlimited(times)}
    for world in worlds:
        if not unspent:
            break
        unspent = {
            name: times for name, times in unspent.items() if getattr(world.budget, name) == times
        }
    return tuple(unspent)
