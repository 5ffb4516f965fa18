"""Decides whether a recovery phase may run without the leader, and whether one has done so."""

from collections.abc import Collection, Sequence
from typing import Any

from splitbrain.search.hunt.view_fields import leads, reported
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.recovery import needs_leader

#: From this version of the phase on, periodic timers alone may have to replace a leader.
PERIODIC_ELECTIONS_VERSION = 3


def needs_every_node(system: System, views: Sequence[Any]) -> bool:
    """Whether only the whole cluster owes progress after a state with these views."""
    recovery = system.subject.recovery
    assert recovery
    if recovery.needs_all or not needs_leader(recovery):
        return True
    if recovery.election:
        return False
    if system.subject.harness.recovery < PERIODIC_ELECTIONS_VERSION:
        return True
    # A primary that is configured need not be replaced. Another leader shows that the code elects.
    primary = _configured_primary(system)
    return primary is not None and _leaders(views) <= {primary}


def is_failover(system: System, state: ClusterState, core: Collection[int]) -> bool:
    """Whether a core has no leader of its own, and all its nodes may follow one that stays down."""
    views = system.views(state)
    running = {node for node, id in enumerate(system.ids) if id not in state.world.down}
    leaders = _leaders(views) & running
    if not leaders.isdisjoint(core) or not running.issuperset(core):
        return False
    # A node that has never heard of the leader could elect another without noticing any failure.
    return any(all(_follows(views[node], views[leader]) for node in core) for leader in leaders)


def obstacle(system: System) -> str:
    """Why the adapter or the scope may allow no failover, with the remedy; "" if they do."""
    recovery = system.subject.recovery
    if recovery is None:
        return "the adapter declares no `recovery`"
    if recovery.needs_all:
        return "Recovery has needs_all=True"
    if not needs_leader(recovery):
        return "Recovery has only a goal; name the timer that replaces a leader as `election`"
    if not system.environment.budget.crashes:
        return (
            "the scope has no crash; for code without a disk, allow crashes and pass --restarts 0"
        )
    if len(system.ids) < 3:
        return "no majority remains without the leader"
    if not recovery.election and _configured_primary(system) is not None:
        return "one node leads from the start; if a timer replaces it, name that as `election` too"
    return ""


def _follows(view: Any, leader: Any) -> bool:
    if reported(view, "term") != reported(leader, "term"):
        return False
    # Some views do not say whom their node follows.
    return reported(leader, "follows") is None or reported(view, "follows") == leader.id


def _configured_primary(system: System) -> int | None:
    """The node that alone leads before any step, in code that does more than elect."""
    assert system.subject.recovery
    if not system.subject.recovery.write:
        return None
    start = ((None, next(system.initial_states())),)
    _, first = system.from_start(start)[0]
    leaders = _leaders(system.views(first))
    return leaders.pop() if len(leaders) == 1 else None


def _leaders(views: Sequence[Any]) -> set[int]:
    return {node for node, view in enumerate(views) if leads(view)}
