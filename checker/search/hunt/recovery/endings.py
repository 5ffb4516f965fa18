"""The ways in which the faults of a run can end, within the budgets that the run has left."""

from collections.abc import Iterable, Sequence
from random import Random
from typing import Any, NamedTuple

import attrs

from splitbrain.search.hunt.recovery.failover_scope import needs_every_node
from splitbrain.search.hunt.view_fields import last_entry, leads, version
from splitbrain.semantics.network import Flight
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System

#: How much more often an ending is drawn if a node of its core is behind, if none leads, and if it
#: loses messages.
LAGGING_CORE_WEIGHT = 4
LEADERLESS_WEIGHT = 2
LOSS_WEIGHT = 2


class Ending(NamedTuple):
    """The conditions of a recovery phase."""

    #: The nodes that run. The others stay down.
    core: tuple[int, ...]
    #: Whether the messages in flight are lost, as far as the budget allows.
    loses_messages: bool


def endings(system: System, state: ClusterState) -> list[Ending]:
    """The endings of a state, those with the largest core first."""
    cores = possible_cores(system, state, _available_nodes(system, state))
    found = []
    for core in cores:
        if not _can_stop_other_nodes(system, state, core):
            continue
        found.append(Ending(core, loses_messages=False))
        lossy = Ending(core, loses_messages=True)
        if surviving_messages(system, state, lossy) != state.flight:
            found.append(lossy)
    return found


def possible_cores(
    system: System, state: ClusterState, available: Sequence[int]
) -> list[tuple[int, ...]]:
    """Those of `majorities` that are connected."""
    cores = majorities(system, available, system.views(state))
    return [core for core in cores if not _stays_partitioned(system, state, core)]


def majorities(
    system: System, available: Sequence[int], views: Sequence[Any]
) -> list[tuple[int, ...]]:
    """All available nodes, and each bare majority of neighbouring ones."""
    needed = len(system.ids) // 2 + 1
    if needs_every_node(system, views):
        needed = len(system.ids)
    if len(available) < needed:
        return []
    ring = [*available, *available]
    bare = [ring[first : first + needed] for first in range(len(available))]
    return list(dict.fromkeys(tuple(sorted(core)) for core in (available, *bare)))


def surviving_messages(system: System, state: ClusterState, ending: Ending) -> Flight:
    """The messages in flight when the phase begins."""
    if not ending.loses_messages:
        return state.flight
    if system.environment.network == "set":
        return ()
    core = {system.ids[node] for node in ending.core}
    drops_left = state.world.budget.drops
    survivors = []
    for envelope in state.flight:
        if drops_left and envelope.src in core and envelope.dst in core:
            drops_left -= 1
        else:
            survivors.append(envelope)
    return tuple(survivors)


def choose_ending(possible: list[Ending], views: Sequence[Any], random: Random) -> Ending:
    """Half of the phases run all nodes, which shows a stuck follower. The others run a bare quorum."""
    size = random.choice((len(possible[0].core), len(possible[-1].core)))
    possible = [ending for ending in possible if len(ending.core) == size]
    weights = [_weight(views, ending) for ending in possible]
    (ending,) = random.choices(possible, weights)
    return ending


def _weight(views: Sequence[Any], ending: Ending) -> int:
    """Prefer the endings that leave the protocol something to repair."""
    versions = {(version(views[node]), last_entry(views[node])) for node in ending.core}
    weight = LAGGING_CORE_WEIGHT if len(versions) > 1 else 1
    if not any(leads(views[node]) for node in ending.core):
        weight *= LEADERLESS_WEIGHT
    if ending.loses_messages:
        weight *= LOSS_WEIGHT
    return weight


def _available_nodes(system: System, state: ClusterState) -> list[int]:
    """The nodes that are up after as many restarts as the budget allows."""
    world = state.world
    while restart := next(world.restarts(system.ids), None):
        _, world = restart
    return [node for node, id in enumerate(system.ids) if id not in world.down]


def can_stop_leader(system: System, state: ClusterState, ending: Ending, leader: int) -> bool:
    """Whether the budget of a state has a crash for a node of the core, besides those of an ending."""
    crash = next(state.world.allowed_faults("crashes", [system.ids[leader]]), None)
    if crash is None:
        return False
    _, world = crash
    return _can_stop_other_nodes(system, attrs.evolve(state, world=world), ending.core)


def _can_stop_other_nodes(system: System, state: ClusterState, core: Sequence[int]) -> bool:
    """Whether the budget has a crash for each node that would otherwise take part."""
    world = state.world
    for node, id in enumerate(system.ids):
        if node in core or id in world.down:
            continue
        if all(_stays_partitioned(system, state, (node, member)) for member in core):
            continue
        crash = next(world.allowed_faults("crashes", [id]), None)
        if crash is None:
            return False
        _, world = crash
    return True


def _stays_partitioned(system: System, state: ClusterState, nodes: Iterable[int]) -> bool:
    if system.environment.heal != "never":
        return False
    ids = {system.ids[node] for node in nodes}
    return any(source in ids and target in ids for source, target in state.world.blocked)
