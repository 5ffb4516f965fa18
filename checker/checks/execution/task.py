"""A search before an engine is chosen."""

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, NamedTuple

import attrs

from splitbrain.checks.execution.tally import Tally
from splitbrain.search.api import WALK_DEPTH, Counts, Enough, Limits, Progress
from splitbrain.search.episodes.applicability import episodes_apply
from splitbrain.search.monitor import Monitor
from splitbrain.search.reductions.symmetry import Symmetry
from splitbrain.search.request import SYMMETRY, SearchRequest
from splitbrain.search.side_hunt.episode_schedule import EpisodeSchedule
from splitbrain.search.side_hunt.schedule import SideHunt, SideWalkers, is_large_cluster
from splitbrain.search.work import LevelMeter
from splitbrain.semantics.calls.links import undeclared_polls
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Watchdog
from splitbrain.spec.properties import Property

if TYPE_CHECKING:
    from splitbrain.table.tabulate.tables import SystemTables


class Task(NamedTuple):
    """A search for which no engine has been chosen yet."""

    system: System
    properties: tuple[Property, ...]
    request: SearchRequest
    watchdog: Watchdog
    tally: Tally
    reductions: frozenset[str] = frozenset()
    symmetry: Symmetry | None = None
    progress: Progress | None = None
    #: The actions to report even if never taken.
    coverage: tuple[str, ...] = ()
    #: They hunt beside a breadth-first search.
    walkers: SideWalkers | None = None
    #: Given the number of states after each level, whether another search should take over.
    is_large: Callable[[Sequence[int]], bool] | None = None
    #: Given the number of states after each level, whether another pass should take over.
    is_refuted: Callable[[Sequence[int]], bool] | None = None
    #: Given the number of states after a level, each raises NotApplicableError to give up a reduction.
    reduction_tests: tuple[Callable[[int], None], ...] = ()
    #: Those of the previous pass.
    earlier_tables: SystemTables | None = None
    #: False if the user has asked for the symmetry by name.
    may_drop_symmetry: bool = False
    #: Whether its set network stands in for the model's own; see `checks/reducing/set_attempt.py`.
    is_attempt: bool = False
    #: The names of the properties for which a stronger one stands in; see
    #: `checks/reducing/shortcuts.py`.
    replaced: frozenset[str] = frozenset()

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

    def side_hunt(self, monitor: Monitor, cost: int = 1) -> SideHunt | None:
        """The schedule of the walks beside a breadth-first search that may end early."""
        request = self.request
        if not request.has_levels or request.until == "explored" or request.checkpoints:
            return None
        if self.walkers is None or all(prop.is_progress for prop in self.properties):
            return None
        return SideHunt(
            self.walkers,
            monitor,
            request.until,
            self.watchdog,
            cost=cost,
            is_hopeless=is_large_cluster(self.system.ids) and not self.reductions,
            schedule=self._episode_schedule(cost),
            show_episodes=self._show_episodes,
        )

    def _show_episodes(self) -> None:
        if self.progress is not None:
            self.progress(attrs.evolve(self.tally.counts, phase="searching by episodes"))

    def _episode_schedule(self, cost: int) -> EpisodeSchedule | None:
        request = self.request
        # Shards exist to complete a large search, and the searches of a failure table have little time.
        if request.episodes == "never" or request.sharding or request.fills_table:
            return None
        if not episodes_apply(self.system, self.properties):
            return None
        return EpisodeSchedule(
            self.tally.count_parts,
            request.limits.depth,
            cost=cost,
            is_reduced=bool(self.reductions),
            is_attempt=self.is_attempt,
        )

    def work_test(self, state_cost: int = 1) -> Enough | None:
        """If there is a limit on work, the test of whether a breadth-first search has reached it."""
        limit = self.request.limits.work
        if limit is None:
            return None
        meter = LevelMeter(state_cost)

        def find_end(distinct: int) -> StopReason | None:
            self.tally.current_work = meter.work(distinct, self.tally.counts.count_parts)
            self.tally.parts = meter.parts
            return StopReason("states", distinct) if self.tally.work >= limit else None

        return find_end

    def progress_of(self, monitor: Monitor) -> Progress | None:
        """The progress callback, extended to report whether a property is violated."""
        report = self.progress
        if report is None:
            return None

        def progress(counts: Counts) -> None:
            # Without a message that was wrongly removed, a state may seem quiescent.
            counts.violated = monitor.violated and not self.needs_passes
            report(counts)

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
        self.tally.cover(names, steps, uses_symmetry=self.symmetry is not None)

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
