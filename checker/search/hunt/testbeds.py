"""The systems of a hunt, one for each combination of settings."""

from collections.abc import Callable, Sequence
from contextlib import suppress
from random import Random
from typing import Any, NamedTuple

from splitbrain.errors import CallError
from splitbrain.search.hunt.events import EventTable
from splitbrain.search.hunt.plans.builder import PlanBuilder
from splitbrain.search.hunt.plans.interpreter import PlanInterpreter
from splitbrain.search.hunt.plans.roles import EventRoles
from splitbrain.search.hunt.scale import Scale
from splitbrain.search.hunt.settings import Settings
from splitbrain.search.hunt.walk import Walk, WalkEndedError
from splitbrain.search.hunt.watching import Watcher
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.spec.real_code.recovery import RECOVERS

#: The most combinations of settings whose systems are kept.
MAX_CACHED_SYSTEMS = 32
#: The most steps of the run that shows which admin events a new cluster enables.
MAX_TRIAL_STEPS = 100


class Testbed(NamedTuple):
    """The system for one combination of settings, with the caches that its walks share."""

    settings: Settings
    system: System
    table: EventTable
    watcher: Watcher
    starts: list[ClusterState]


class Testbeds:
    """Keeps those that were used most recently."""

    def __init__(self, new_system: Callable[..., System], properties: Sequence[Property]) -> None:
        self.properties = properties
        self._new_system = new_system
        #: In the order of their latest use.
        self._cached: dict[tuple[Any, ...], Testbed] = {}
        self._roles_by_size: dict[int | None, EventRoles] = {}

    def renew(self) -> None:
        """Discard the memoised calls, and with them all live nodes."""
        self._cached.clear()

    def latest(self) -> list[Testbed]:
        """The kept testbeds, beginning with the one that was used last."""
        return [*reversed(self._cached.values())]

    def get(self, settings: Settings) -> Testbed:
        """The testbed for these settings."""
        key = tuple(settings.items())
        testbed = self._cached.pop(key, None) or self._create(settings)
        self._cached[key] = testbed
        if len(self._cached) > MAX_CACHED_SYSTEMS:
            del self._cached[next(iter(self._cached))]
        return testbed

    def roles(self, settings: Settings) -> EventRoles:
        """The roles of the events. Of the settings, only the number of nodes matters."""
        size = settings.get("nodes")
        if size not in self._roles_by_size:
            testbed = self._create({"nodes": size} if size else {})
            roles = EventRoles(testbed.system, testbed.table)
            roles.follow_ups = _find_follow_ups(testbed, roles)
            self._roles_by_size[size] = roles
        return self._roles_by_size[size]

    def _create(self, settings: Settings) -> Testbed:
        system = self._new_system(**settings)
        watched = [p for p in self.properties if p.kind != RECOVERS.kind and not p.is_progress]
        watcher = Watcher(system, watched)
        return Testbed(settings, system, EventTable(system), watcher, [*system.initial_states()])


def _find_follow_ups(testbed: Testbed, roles: EventRoles) -> list[int]:
    """The admin events whose family no node enables after an election and a write."""
    table = testbed.table
    if not (table.can_be_steered and table.admin_events):
        return []
    walk = Walk(testbed.system, testbed.starts[0], Random(0), MAX_TRIAL_STEPS, lambda *step: None)
    plan = PlanBuilder(PlanInterpreter(walk, table, Scale(), seed=0), roles, walk.random)
    plan.work_promptly()
    plan.elect(0, plan.nodes)
    plan.fire(roles.writes, 0)
    plan.exchange(plan.nodes)
    # The walks report a failure of the code.
    with suppress(WalkEndedError, CallError):
        plan.views()
    families = {event.family for local in walk.state.locals for event in table.enabled(local)}
    return roles.indexes(event for event in table.admin_events if event.family not in families)
