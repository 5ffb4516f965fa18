"""A hunt beside a breadth-first search, to find deep violations early.

In a scope too large to complete, a walk may quickly reach a violation at a depth that the search
never does. A `Companion` therefore allows some walks after each level, and more in a large cluster.
After a finding the search continues for a while, because its own counterexample would be a shortest
one. The schedule counts states and steps, never time, so the result is the same on every machine and
with any number of workers.
"""

from collections import Counter
from collections.abc import Iterable, Sequence
from itertools import pairwise
from math import inf, isqrt
from typing import TYPE_CHECKING, NamedTuple

import attrs

from splitbrain.search.api import Exploration
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.monitor import Monitor
from splitbrain.search.request import Until
from splitbrain.search.scout import Scout
from splitbrain.semantics.stop_reason import Kind, StopReason
from splitbrain.semantics.watchdog import Watchdog, run_until_stopped
from splitbrain.spec.values import Id

if TYPE_CHECKING:
    from splitbrain.search.hunt.trial import Finding

#: A search hunts once it has this many states, if it is projected to grow by more than MIN_GROWTH.
MIN_STATES = 1 << 19
MIN_GROWTH = 16
#: It then takes one step for this many states, which costs a small part of its time.
STATES_PER_STEP = 400
#: Beyond this many steps, they grow only with the square root of the states. Of the catalogued bugs
#: that 60,000 steps find in five nodes, at least four in five need fewer than these.
FULL_SHARE_STEPS = 10_000
#: With this many processes of one role an unreduced search rarely completes. It hunts after
#: EARLY_STATES states, with one step for each state, up to EARLY_STEPS.
LARGE_CLUSTER = 6
EARLY_STATES = 1 << 14
EARLY_STEPS = 40_000
#: A reduced search can take long to reach a bug. Before it, the hunt therefore gets one step for this
#: many states, up to MAX_LAST_STEPS.
STATES_PER_LAST_STEP = 80
MAX_LAST_STEPS = 5_000
#: After a finding, the search continues until it has grown by this factor, and then while it is
#: projected to complete within the same factor.
GROWTH_AFTER_FINDING = 4
#: How many levels ahead the size of a search is projected.
HORIZON_LEVELS = 100


def projected(totals: Sequence[int]) -> float:
    """The final number of states of a search; infinite if there is no end in sight.

    totals: the number of states after each level. The projection lets the ratio between the sizes of
    consecutive levels keep falling at its latest rate.
    """
    sizes = [after - before for before, after in pairwise(totals[-4:])]
    if len(sizes) < 3 or not all(sizes):
        return inf
    ratio = sizes[2] / sizes[1]
    decay = min(ratio * sizes[0] / sizes[1], 1.0)
    size = float(sizes[2])
    total = float(totals[-1])
    for _ in range(HORIZON_LEVELS):
        ratio *= decay
        size *= ratio
        total += size
        if size < 1:
            return total
    return inf


def steps_due(states: int) -> int:
    """The total steps of the hunt after this many states. They keep growing, but their share falls."""
    if states < MIN_STATES:
        return 0
    full_share = int(states / STATES_PER_STEP)
    return min(full_share, isqrt(full_share * FULL_SHARE_STEPS))


def is_large_cluster(ids: Iterable[Id]) -> bool:
    """Whether one role has LARGE_CLUSTER processes."""
    return max(Counter(id.kind for id in ids).values()) >= LARGE_CLUSTER


class _Allowance(NamedTuple):
    """The walks that are due after a level."""

    #: The total of all walks since the start.
    steps: int
    #: The number of states, and the properties that the search had decided, at that level.
    states: int
    decided: frozenset[str]


class Companion:
    """Schedules the hunt beside one breadth-first search, and adds its results."""

    def __init__(
        self,
        scout: Scout,
        monitor: Monitor,
        until: Until,
        watchdog: Watchdog,
        *,
        cost: int,
        is_hopeless: bool,
    ) -> None:
        """
        Args:
            cost: Of one state, relative to the compiled search.
            is_hopeless: Whether the search is unreduced, and has a LARGE_CLUSTER.
        """
        self._scout = scout
        self._watchdog = watchdog
        self._is_hopeless = is_hopeless
        self._names = {prop.name for prop in (*monitor.properties, NO_FAILURE)}
        self._monitor = monitor
        self._until = until
        self._cost = cost
        self._totals: list[int] = []
        self._findings: list[str] = []
        self._enough = 0
        self._due: _Allowance | None = None

    def find_end(self, distinct: int) -> StopReason | None:
        """Return why the search may end after a level, with this many states visited."""
        self._catch_up()
        self._totals.append(distinct)
        size = projected(self._totals)
        work = distinct * self._cost
        decided = frozenset(self._monitor.decided)
        if self._enough:
            kind: Kind = "decided" if self._cover_all({*self._findings, *decided}) else "violated"
            is_over = distinct >= self._enough and size > GROWTH_AFTER_FINDING * distinct
            return StopReason(kind) if is_over else None
        steps = steps_due(work)
        if self._is_hopeless and distinct >= EARLY_STATES:
            steps += min(distinct, EARLY_STEPS)
        if not steps or size <= MIN_GROWTH * distinct:
            return None
        self._due = _Allowance(steps, distinct, decided)
        # A finding never ends the search before the next level is complete, so that may begin.
        self._catch_up(waits=False)
        return None

    def _catch_up(self, *, waits: bool = True) -> None:
        """Count the walks that are due.

        Args:
            waits: Also if other processes take them.
        """
        due = self._due
        if due is None:
            return
        scout = self._scout
        while not self._collect_findings(due):
            if scout.steps >= due.steps or self._watchdog.stop_reason():
                break
            if scout.delegate(due.steps) and not waits:
                return
            scout.walk(self._watchdog)
        self._due = None

    def _collect_findings(self, due: _Allowance) -> bool:
        """Returns whether they suffice. Later walks are ignored, although they may have been taken."""
        for found in [[], *self._scout.found_within(due.steps)]:
            wanted = self._names.difference(self._findings)
            self._findings += [name for name in found if name in wanted]
            if self._suffice(due.decided, {*self._findings}):
                self._enough = GROWTH_AFTER_FINDING * due.states
                return True
        return False

    def needs_more_levels(self) -> bool:
        """Hunt before the search changes to reductions. Returns whether it should not change yet.

        It should not if a finding will soon end it, or if the hunt of a large cluster is unfinished.
        """
        self._catch_up()
        if not self._enough:
            states = self._totals[-1]
            steps = min(states // STATES_PER_LAST_STEP, MAX_LAST_STEPS)
            self._due = _Allowance(steps, states, frozenset(self._monitor.decided))
            self._catch_up()
        return bool(self._enough) or (self._is_hopeless and self._totals[-1] < EARLY_STEPS)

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
        if stopped := run_until_stopped(self._catch_up):
            exploration = attrs.evolve(exploration, stopped=stopped)
        found = {
            name: self._scout.finding(name, self._monitor.properties)
            for name in self._findings
            if name not in self._monitor.decided
        }
        return with_findings(exploration, self._monitor, found)


def with_findings(
    exploration: Exploration, monitor: Monitor, findings: "dict[str, Finding]"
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
