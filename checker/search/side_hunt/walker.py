"""The walks or episodes beside the breadth-first searches of one check. `schedule.py` schedules them.

Walks count in the order of their numbers. Other processes may take them ahead of time, and this one
then repeats only those with a finding, so no result depends on who took a walk.
"""

from collections.abc import Callable, Sequence
from functools import cached_property
from math import ceil
from time import monotonic
from typing import TYPE_CHECKING, NamedTuple, Protocol, cast

from splitbrain.search.determinism import walk_again
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.hunt.modes import Mode
from splitbrain.search.monitor import Monitor
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Watchdog
from splitbrain.spec.properties import Property

if TYPE_CHECKING:
    from splitbrain.search.hunt.hunter import Hunter
    from splitbrain.search.hunt.trial import Finding

SEED = 0
#: This process takes the first walks, which show how long the others will take.
OWN_WALKS = 8
#: Other processes start once the walks that are due would take this long in all.
ALONE_SECONDS = 1.5


class WalkSummary(NamedTuple):
    """A walk that another process has taken."""

    steps: int
    #: The properties that it decides.
    found: list[str]


class Helpers(Protocol):
    """Other processes that take walks."""

    def order(self, walks: range) -> None:
        """Have these walks taken, except those that were ordered before."""

    def summary(self, walk: int, watchdog: Watchdog) -> WalkSummary | None:
        """Wait for a walk. Returns None if the caller must take it."""


class SideWalker:
    """The hunt of one check. It has a system of its own, so it serves every search and pass."""

    def __init__(
        self,
        new_system: Callable[[], System],
        properties: Sequence[Property],
        depth: int | None,
        mode: Mode,
        start_helpers: Callable[[], Helpers] | None = None,
    ) -> None:
        """properties: all those of the check, which determine the system."""
        self.properties = tuple(properties)
        self._wanted = {prop.name: prop for prop in properties if not prop.is_progress}
        self._new_system = new_system
        self._depth = depth
        self._mode = mode
        self._start_helpers = start_helpers
        self._helpers: Helpers | None = None
        self._walks = 0
        #: The steps of all walks, and one for each walk, because an empty one has a cost too. A round
        #: counts with all its work even if it ends early, so episodes cost little where they get stuck.
        self.effort = 0
        self._own_seconds = 0.0
        #: Each finding, after the effort that preceded its walk, and before its system.
        self._findings: dict[str, tuple[int, Finding, System]] = {}

    @cached_property
    def _hunter(self) -> Hunter:
        # Imported late: most searches end before it is needed.
        from splitbrain.search.hunt.hunter import Hunter

        return Hunter(self._new_system, [*self._wanted.values()], SEED, self._depth, self._mode)

    @property
    def has_helpers(self) -> bool:
        """Whether other processes may take its walks."""
        return self._start_helpers is not None

    def delegate(self, effort: int) -> bool:
        """Let other processes walk until about this total, if that pays. Returns whether they do."""
        if self._start_helpers is None or effort <= self.effort:
            return False
        if self._mode.takes_only_rounds:
            # Each round takes about a second.
            walks = effort / self._mode.round_work
        elif self._walks < OWN_WALKS:
            return False
        elif self._helpers or self._own_seconds * effort / self.effort >= ALONE_SECONDS:
            walks = self._walks * effort / self.effort
        else:
            return False
        self._helpers = self._helpers or self._start_helpers()
        self._helpers.order(range(self._walks, ceil(walks)))
        return True

    def walk(self, watchdog: Watchdog) -> None:
        """Count the next walk, and keep its new findings."""
        names = {*self._wanted, NO_FAILURE.name} - self._findings.keys()
        summary = self._helpers.summary(self._walks, watchdog) if self._helpers else None
        # A failure ends a walk early, and may be that of a property which is no longer evaluated.
        if summary and names.union([NO_FAILURE.name]).isdisjoint(summary.found):
            steps = summary.steps
        elif watchdog.stop_reason():
            return
        else:
            steps = self._take_walk(names, watchdog)
        self._walks += 1
        self.effort += self._mode.round_work if self._mode.takes_only_rounds else steps + 1

    def _take_walk(self, names: set[str], watchdog: Watchdog) -> int:
        """Returns the number of steps."""
        from splitbrain.search.hunt.findings import Investigation

        hunter = self._hunter
        hunter.must_stop = lambda work: bool(watchdog.stop_reason())
        steps_before = hunter.statistics.steps
        begun = monotonic()
        found = hunter.walk(self._walks, names)
        self._own_seconds += monotonic() - begun
        for name, finding in found.items():
            investigation = Investigation(hunter, name, finding)
            investigation.confirm()
            investigation.shorten(watchdog.is_aborted)
            self._findings[name] = (self.effort, investigation.result, finding.testbed.system)
        return hunter.statistics.steps - steps_before

    def found_within(self, effort: int) -> list[list[str]]:
        """The names of the findings of each walk so far that began within this effort."""
        walks: dict[int, list[str]] = {}
        for name, (before, _, _) in self._findings.items():
            if before < effort:
                walks.setdefault(before, []).append(name)
        return [*walks.values()]

    def length_of(self, name: str) -> int:
        """The number of steps of a finding."""
        _, finding, _ = self._findings[name]
        return len(finding.run) - 1

    def finding(self, name: str, monitor: Monitor) -> Finding:
        """A finding, for the search that has this monitor."""
        _, finding, system = self._findings[name]
        searched = cast(System, monitor.system)
        if monitor.properties == self.properties and searched.network.kind == system.network.kind:
            return finding
        # That search may have other histories and steps, so it cannot confirm the run.
        if not finding.failure:
            walk_again(self._new_system(), self._wanted[name], finding.run)
        return finding._replace(system=system)
