"""Finds the properties that the faults of a row excuse for good, so that they could not have failed.

For example, `holds="with-all-nodes"` requires nothing after a crash without a restart. If the row of
crashes has no other property, that row is vacuous.
"""

from collections.abc import Iterator
from functools import partial

from splitbrain.deep.excuses import excusing
from splitbrain.deep.faults import total
from splitbrain.deep.space import Space
from splitbrain.deep.trials import Trial, TrialResult
from splitbrain.search.graphs import StatePath, breadth_first
from splitbrain.semantics.system import System
from splitbrain.semantics.world import World
from splitbrain.spec.claims.majority import declared_name


def never_required(space: Space, trial: Trial, result: TrialResult, budget: str) -> set[str]:
    """The properties of a complete search that no state requires once the named budget is spent."""
    if not (budget and result.is_complete):
        return set()
    plan = excusing(space, trial.scope, trial.properties, for_any_voters=result.for_any_voters)
    excuses = {declared_name(prop): prop.excuse for prop in plan.properties if prop.excuse}
    if not excuses:
        return set()
    system = plan.system()
    paths = breadth_first([World(plan.environment.budget)], partial(_next_worlds, system))
    left = {path.state: total(getattr(path.state.budget, budget)) for path, _ in paths}
    least = min(left.values())
    situations = {system.situation_of(world) for world in left if left[world] == least}
    return {name for name, excuse in excuses.items() if all(map(excuse.always_applies, situations))}


def _next_worlds(system: System, path: StatePath) -> Iterator[tuple[None, World]]:
    """The fault states that follow when an outage begins or ends, whatever the model does."""
    world: World = path.state
    worlds = [after for _, _, after in system.harms(world)]
    worlds += [after for _, after in world.restarts(system.model_cache.ids)]
    worlds += [change.after for change in system.changes(world)]
    worlds += [world.cut(pairs).after for pairs in system.cuts(world)]
    if system.environment.heals_at_rest:
        worlds.append(world.heal().after)
    return ((None, after) for after in worlds)
