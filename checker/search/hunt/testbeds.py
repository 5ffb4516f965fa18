"""The systems of a hunt, one for each combination of settings."""

from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from splitbrain.search.hunt.events import EventTable
from splitbrain.search.hunt.settings import Settings
from splitbrain.search.hunt.watching import Watcher
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.spec.recovery import RECOVERS

#: The most combinations of settings whose systems are kept.
MAX_CACHED_SYSTEMS = 32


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

    def renew(self) -> None:
        """Discard the memoised calls, and with them all live nodes."""
        self._cached.clear()

    def get(self, settings: Settings) -> Testbed:
        """The testbed for these settings."""
        key = tuple(settings.items())
        testbed = self._cached.pop(key, None) or self.create(settings)
        self._cached[key] = testbed
        if len(self._cached) > MAX_CACHED_SYSTEMS:
            del self._cached[next(iter(self._cached))]
        return testbed

    def create(self, settings: Settings) -> Testbed:
        """A testbed that is not shared."""
        system = self._new_system(**settings)
        watcher = Watcher(system, [p for p in self.properties if p.kind != RECOVERS.kind])
        return Testbed(settings, system, EventTable(system), watcher, [*system.initial_states()])
