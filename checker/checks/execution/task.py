"""A search before an engine is chosen."""

from collections.abc import Callable
from typing import TYPE_CHECKING, Any, NamedTuple

import attrs

from splitbrain.checks.execution.pass_schedule import PassSchedule
from splitbrain.checks.execution.tally import Meter
from splitbrain.search.api import WALK_DEPTH, Counts, Enough, Exploration, Limits, Progress
from splitbrain.search.monitor import Monitor
from splitbrain.search.reductions.symmetry import Symmetry
from splitbrain.search.request import SYMMETRY, SearchRequest
from splitbrain.semantics.calls.links import undeclared_polls
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Watchdog
from splitbrain.spec.properties import Property

if TYPE_CHECKING:
    from splitbrain.table.tabulate.tables import SystemTables


class Steady:
    """Lets a search run to its end. A check uses the subclass in `checks/pace.py`."""

    def begin(self, task: Task, monitor: Monitor, state_cost: int = 1) -> Enough | None:
        """Call this when an engine begins a pass. Returns the test for the end of each level.

        Args:
            state_cost: See `search/thresholds.py`.
        """
        return None

    def complete(self, exploration: Exploration) -> Exploration:
        """Call this when the engine has ended. Adds the findings of the walks beside it."""
        return exploration


@attrs.define
class Continuation:
    """Where a search in passes leaves itself when it gives way, with all its states."""

    #: Searches on, and returns the next `SearchResult`.
    go_on: Callable[[], Any] | None = None

    def take(self) -> Callable[[], Any] | None:
        """Remove `go_on` and return it, because it may be called only once."""
        go_on = self.go_on
        self.go_on = None
        return go_on


class Task(NamedTuple):
    """A search for which no engine has been chosen yet."""

    system: System
    properties: tuple[Property, ...]
    request: SearchRequest
    watchdog: Watchdog
    meter: Meter
    reductions: frozenset[str] = frozenset()
    symmetry: Symmetry | None = None
    #: The actions to report even if never taken.
    coverage: tuple[str, ...] = ()
    pace: Steady = Steady()
    #: That of a pass that may end early, once it is refuted.
    schedule: PassSchedule | None = None
    #: Those of the previous pass.
    earlier_tables: SystemTables | None = None
    #: False if the user has asked for the symmetry by name.
    may_drop_symmetry: bool = False
    #: The names of the properties for which a stronger one stands in; see
    #: `checks/reducing/shortcuts.py`.
    replaced: frozenset[str] = frozenset()
    #: None if the search will not be continued.
    continuation: Continuation | None = None

    @property
    def code(self) -> str:
        """The set of kernels that this search needs: see `is_needed`."""
        if self.request.sharding:
            return "all"
        if self.request.has_levels and any(prop.is_liveness for prop in self.properties):
            return "liveness"
        if self.request.search == "dfs" and self.request.livelocks:
            return "dfs-livelocks"
        recovers = any(prop.kind in ("recoverable", "at_rest") for prop in self.properties)
        return "recovery" if recovers and self.request.has_levels else self.request.search

    def limited(self, limits: Limits) -> Task:
        return self._replace(request=attrs.evolve(self.request, limits=limits))

    @property
    def needs_passes(self) -> bool:
        """Whether a reduction rests on assumptions that only the end of a pass confirms."""
        return bool(self.reductions - {SYMMETRY})

    def progress_of(self, monitor: Monitor, poll: Progress | None = None) -> Progress | None:
        """What an engine calls with its counts. It shows them, and then calls `poll`."""
        if self.meter.progress is None and poll is None:
            return None

        def progress(counts: Counts) -> None:
            # Without a message that was wrongly removed, a state may seem quiescent.
            counts.violated = monitor.violated and not self.needs_passes
            self.meter.show(counts)
            if poll:
                poll(counts)

        return progress

    def cover(self, kinds: Callable[[Property], bool], monitor: Monitor, steps: int) -> None:
        """Record that no run of up to this many steps violates an open property of some kinds."""
        system = self.system
        model = system.model_cache
        # With one-way cuts, some effects of these polls are not explored.
        omits_steps = system.environment.has_one_way_cuts and undeclared_polls(model.table)
        # A checkpoint that is not loaded has not told the monitor its violations.
        is_unread = self.request.stage and self.request.stage.is_unread
        if omits_steps or is_unread or not system.subject.nodes_are_processes:
            return
        names = {prop.name for prop in self.properties if kinds(prop)} - monitor.decided.keys()
        if self.replaced and not model.views_have_own_ids():
            names -= self.replaced
        self.meter.cover(names, steps, uses_symmetry=self.symmetry is not None)

    def part(self, small: int) -> tuple[Limits, StopReason] | None:
        """The limits and stop reason for the first `small` states or steps; None if that is all."""
        limits = self.request.limits
        if self.request.takes_walks:
            depth = WALK_DEPTH if limits.depth is None else limits.depth
            walks = small // max(depth, 1)
            if limits.walks <= walks:
                return None
            return attrs.evolve(limits, walks=walks), StopReason("walks", walks, depth)
        if limits.states is not None and limits.states <= small:
            return None
        return attrs.evolve(limits, states=small), StopReason("states", small)

    def monitor(self) -> Monitor:
        monitor = Monitor(self.system, self.properties, self.system.folds)
        monitor.seeks_suspects = self.request.seeks_suspects
        return monitor
