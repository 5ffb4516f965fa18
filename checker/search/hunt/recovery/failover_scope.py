"""Decides whether an adapter and a scope allow a recovery phase without the leader."""

from collections.abc import Sequence
from typing import Any

from splitbrain.search.hunt.view_fields import leads
from splitbrain.semantics.event_names import family_of
from splitbrain.semantics.system import System
from splitbrain.spec.real_code.recovery import needs_leader
from splitbrain.traces.wording.scope import listed

#: The first version of the phase that stops a recovered leader, or one that periodic timers elect.
FAILOVER_VERSION = 3


def needs_every_node(system: System, views: Sequence[Any]) -> bool:
    """Whether only the whole cluster owes progress after a state with these views."""
    recovery = system.subject.recovery
    assert recovery
    if recovery.needs_all or not needs_leader(recovery):
        return True
    if recovery.election:
        return False
    if system.subject.harness.recovery < FAILOVER_VERSION or _unlisted_timers(system):
        return True
    # A primary that is configured need not be replaced. Another leader shows that the code elects.
    primary = _configured_primary(system)
    return primary is not None and _leaders(views) <= {primary}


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
    if not recovery.election and (timers := _unlisted_timers(system)):
        return (
            f"Recovery omits {listed(timers)}; name the timer that replaces a leader as `election`"
        )
    if not recovery.election and _configured_primary(system) is not None:
        return "one node leads from the start; if a timer replaces it, name that as `election` too"
    return ""


def _unlisted_timers(system: System) -> list[str]:
    """The timers that are not periodic. Unless there is an `election`, one of them may be it."""
    assert system.subject.recovery
    timers = {family_of(handler.name) for handler in system.model_cache.of("timeout")}
    return sorted(timers.difference(system.subject.recovery.periodic))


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
