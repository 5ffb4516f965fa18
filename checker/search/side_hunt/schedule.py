"""A hunt beside a breadth-first search, to find deep violations early.

In a scope too large to complete, a walk may quickly reach a violation at a depth that the search
never does. A `SideHunt` therefore allows some walks after each level, and more in a large cluster.
After a finding the search continues for a while, because its own counterexample would be a shortest
one. A search that is long, and far from its end, also gets rounds of episodes, which
`episode_schedule.py` allots. Other processes take them during the level before they are due. The
schedule counts states and steps, never time, so the result is the same on every machine and with any
number of workers.
"""

from collections import Counter
from collections.abc import Callable, Iterable
from math import isqrt
from typing import TYPE_CHECKING, NamedTuple

import attrs

from splitbrain.search import thresholds
from splitbrain.search.api import Exploration
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.monitor import Monitor
from splitbrain.search.request import Until
from splitbrain.search.side_hunt.episode_schedule import EpisodeSchedule
from splitbrain.search.side_hunt.projection import projected
from splitbrain.search.side_hunt.walker import SideWalker
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.watchdog import Watchdog, run_until_stopped
from splitbrain.spec.values import Id

if TYPE_CHECKING:
    from splitbrain.search.hunt.trial import Finding


def steps_due(states: int) -> int:
    """The total steps of the hunt after this many states. They keep growing, but their share falls."""
    if states < thresholds.WORK_BEFORE_WALKS:
        return 0
    full_share = int(states / thresholds.WORK_PER_STEP)
    return min(full_share, isqrt(full_share * thresholds.FULL_SHARE_STEPS))


def is_large_cluster(ids: Iterable[Id]) -> bool:
    """Whether one role has LARGE_CLUSTER processes."""
    return max(Counter(id.kind for id in ids).values()) >= thresholds.LARGE_CLUSTER


class SideWalkers(NamedTuple):
    """They serve all searches and passes of one check."""

    #: None if whoever counts the work of the check also decides when to take walks.
    walks: SideWalker | None
    #: None if a search ends where the episodes would begin.
    episodes: SideWalker | None


class _Allowance(NamedTuple):
    """The walks that are due after a level."""

    walker: SideWalker
    #: The total of all its walks since the start.
    effort: int
    #: The number of states, and the properties that the search had decided, at that level.
    states: int
    decided: frozenset[str]


class SideHunt:
    """Schedules the hunt beside one breadth-first search, and adds its results."""

    def __init__(
        self,
        walkers: SideWalkers,
        monitor: Monitor,
        until: Until,
        watchdog: Watchdog,
        *,
        cost: int,
        is_hopeless: bool,
        schedule: EpisodeSchedule | None,
        show_episodes: Callable[[], None],
    ) -> None:
        """
        Args:
            cost: Of one state, relative to the compiled search.
            is_hopeless: Whether the search is unreduced, and has a LARGE_CLUSTER.
            schedule: None if episodes do not apply.
            show_episodes: Called before each of their rounds, to report progress.
        """
        self._walker = walkers.walks
        self._episode_walker = walkers.episodes
        self._schedule = schedule
        self._show_episodes = show_episodes
        self._watchdog = watchdog
        self._is_hopeless = is_hopeless
        self._names = {prop.name for prop in (*monitor.properties, NO_FAILURE)}
        self._monitor = monitor
        self._until = until
        self._cost = cost
        self._totals: list[int] = []
        #: By their names: the walker that has each.
        self._findings: dict[str, SideWalker] = {}
        self._enough = 0
        self._due: _Allowance | None = None

    @property
    def has_enough(self) -> bool:
        """Whether its findings will end the search."""
        return bool(self._enough)

    def find_end(self, distinct: int) -> StopReason | None:
        """Return why the search may end after a level, with this many states visited."""
        self._catch_up()
        # A search that has waited for its turn goes on at the same level.
        if self._totals[-1:] != [distinct]:
            self._totals.append(distinct)
        size = projected(self._totals)
        work = distinct * self._cost
        decided = frozenset(self._monitor.decided)
        if self._enough:
            is_over = distinct >= self._enough and size > thresholds.GROWTH_AFTER_FINDING * distinct
            return self._reason_after_finding() if is_over else None
        if self._walker is None:
            return None
        steps = steps_due(work)
        if self._is_hopeless and distinct >= thresholds.EARLY_STATES:
            steps += min(distinct, thresholds.EARLY_STEPS)
        if not steps or size <= thresholds.FAR_GROWTH * distinct:
            return None
        self._due = _Allowance(self._walker, steps, distinct, decided)
        # A finding never ends the search before the next level is complete, so that may begin.
        self._catch_up(waits=False)
        return None

    def search_by_episodes(self) -> StopReason | None:
        """Call this after `find_end`, if the search would go on. Returns why it need not."""
        if self._schedule is None:
            return None
        work = self._schedule.work_due(self._totals)
        stopped = self._take_episodes(work) if work else None
        walker = self._episode_walker
        if walker and walker.has_helpers and not (stopped or self._enough):
            # Rounds that are taken during the next level count only once they are due.
            walker.delegate(self._schedule.work_ahead(self._totals))
        return stopped

    def _take_episodes(self, work: int) -> StopReason | None:
        self._catch_up()
        if self._enough:
            return None
        distinct = self._totals[-1]
        if self._episode_walker is None:
            return StopReason("paused")
        decided = frozenset(self._monitor.decided)
        self._due = _Allowance(self._episode_walker, work, distinct, decided)
        self._catch_up()
        if not self._enough:
            return None
        # The search is already long, so it goes on only if it may soon reach a run as deep.
        deepest = max(
            (walker.length_of(name) for name, walker in self._findings.items()), default=0
        )
        levels = deepest - len(self._totals)
        is_near = projected(self._totals, levels) <= thresholds.GROWTH_AFTER_FINDING * distinct
        return None if is_near else self._reason_after_finding()

    def _reason_after_finding(self) -> StopReason:
        names = {*self._findings, *self._monitor.decided}
        return StopReason("decided" if self._cover_all(names) else "violated")

    def _catch_up(self, *, waits: bool = True) -> None:
        """Count the walks that are due.

        Args:
            waits: Also if other processes take them.
        """
        due = self._due
        if due is None:
            return
        walker = due.walker
        while not self._collect_findings(due):
            if walker.effort >= due.effort or self._watchdog.stop_reason():
                break
            if walker.delegate(due.effort) and not waits:
                return
            if walker is self._episode_walker:
                self._show_episodes()
            walker.walk(self._watchdog)
        self._due = None

    def _collect_findings(self, due: _Allowance) -> bool:
        """Returns whether they suffice. Later walks are ignored, although they may have been taken."""
        for found in [[], *due.walker.found_within(due.effort)]:
            wanted = self._names.difference(self._findings)
            self._findings |= {name: due.walker for name in found if name in wanted}
            if self._suffice(due.decided, {*self._findings}):
                self._enough = thresholds.GROWTH_AFTER_FINDING * due.states
                return True
        return False

    def needs_more_levels(self) -> bool:
        """Hunt before the search changes to reductions. Returns whether it should not change yet.

        It should not if a finding will soon end it, or if the hunt of a large cluster is unfinished.
        """
        if self._walker is None:
            return self.has_enough
        self._catch_up()
        if not self._enough:
            states = self._totals[-1]
            steps = min(states // thresholds.STATES_PER_LAST_STEP, thresholds.MAX_LAST_STEPS)
            self._due = _Allowance(self._walker, steps, states, frozenset(self._monitor.decided))
            self._catch_up()
        return self.has_enough or (self._is_hopeless and self._totals[-1] < thresholds.EARLY_STEPS)

    def _cover_all(self, names: set[str]) -> bool:
        return all(prop.name in names for prop in self._monitor.properties)

    def _suffice(self, decided: frozenset[str], found: set[str]) -> bool:
        """Whether these findings end the search."""
        violated = any(p.name in found and p.kind != "reachable" for p in self._monitor.properties)
        is_final = NO_FAILURE.name in found or (violated and self._until == "violated")
        return is_final or self._cover_all(found | decided)

    def complete(self, exploration: Exploration) -> Exploration:
        """Add the hunt's findings to the results of an incomplete search."""
        if exploration.complete or exploration.failure:
            return exploration
        if exploration.stopped == StopReason("refuted"):
            # The walkers keep them for the next pass.
            return exploration
        if stopped := run_until_stopped(self._catch_up):
            exploration = attrs.evolve(exploration, stopped=stopped)
        found = {
            name: walker.finding(name, self._monitor)
            for name, walker in self._findings.items()
            if name not in self._monitor.decided
        }
        return with_findings(exploration, self._monitor, found)


def with_findings(
    exploration: Exploration, monitor: Monitor, findings: dict[str, Finding]
) -> Exploration:
    """Add findings to a result, and record them in the monitor."""
    failure = next((each.failure for each in findings.values() if each.failure), None)
    found = {name: each for name, each in findings.items() if not each.failure}
    monitor.decided |= dict.fromkeys(found, "")
    monitor.recoveries |= {name: each.recovery for name, each in found.items() if each.recovery}
    stopped = exploration.stopped
    if failure and stopped and stopped.kind in ("decided", "violated"):
        stopped = StopReason("failed")
    return attrs.evolve(
        exploration,
        runs=exploration.runs | {name: each.run for name, each in found.items()},
        failure=failure,
        walked={name: each.original_length for name, each in found.items()},
        systems={name: each.system for name, each in findings.items() if each.system},
        stopped=stopped,
    )
