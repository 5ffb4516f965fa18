"""Random walks beside a breadth-first search, to find deep violations early.

In a scope too large to complete, a walk may quickly reach a violation at a depth that the search
never does. A `Companion` therefore takes some walks between levels. If they find a violation, the
search continues for a while, because its own counterexample would be a shortest one. The schedule
counts states and steps, never time, so the result is the same on every machine and with any number
of workers.

Because of that delay, the walks can wait until their result matters. A search that completes before
then never takes them, and one with several workers takes them concurrently.
"""

from collections.abc import Callable, Sequence
from itertools import pairwise
from time import monotonic
from typing import NamedTuple

import attrs

from splitbrain.search.api import WALK_DEPTH, Exploration, Limits
from splitbrain.search.failure import Failure
from splitbrain.search.monitor import Monitor
from splitbrain.search.request import SearchRequest
from splitbrain.search.runs import Run
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.watchdog import Watchdog

#: The number of states before the first walks, and its growth factor before the next.
FIRST, GROWTH = 1 << 16, 16
#: The number of visited states per step of a walk.
STATES_PER_STEP = 16
#: After walks find a violation, the search continues until it has grown by this factor, and then
#: while it is projected to complete within the same factor.
PATIENCE = 4
#: Walks wait only while the time and memory limits are so many times what the search has used.
HEADROOM = 8
#: How many levels ahead the size of a search is projected.
HORIZON = 100

#: Takes random walks, within limits and from a seed, for the properties that are not decided yet.
Walk = Callable[[Limits, int, frozenset[str]], Exploration]


class Level(NamedTuple):
    """The states visited and properties decided at the end of a level; see also `ends_soon`."""

    distinct: int
    decided: frozenset[str]
    ends_soon: bool


def ends_soon(totals: Sequence[int]) -> bool:
    """Whether a search is projected to complete within PATIENCE times its present size.

    totals: the number of states after each level. The projection lets the ratio between the sizes of
    consecutive levels keep falling at its latest rate.
    """
    sizes = [after - before for before, after in pairwise(totals[-4:])]
    if len(sizes) < 3 or not all(sizes):
        return False
    ratio = sizes[2] / sizes[1]
    decay = min(ratio * sizes[0] / sizes[1], 1.0)
    size, room = float(sizes[2]), float((PATIENCE - 1) * totals[-1])
    for _ in range(HORIZON):
        ratio *= decay
        size *= ratio
        room -= size
        if size < 1 or room < 0:
            return room >= 0
    return False


class Companion:
    """Takes walks for one breadth-first search, and stores their results.

    runs: by the name of the property that they decide. failure: an error in the model.
    """

    def __init__(
        self,
        walk: Walk,
        monitor: Monitor,
        request: SearchRequest,
        watchdog: Watchdog,
        announce: Callable[[Limits, int, frozenset[str]], object] | None = None,
    ) -> None:
        """monitor, request, watchdog: those of the search, whose depth limit also applies to walks.
        announce: receives the arguments of the next call of `walk` while that call waits."""
        self.runs: dict[str, Run] = {}
        self.failure: Failure | None = None
        self._walk, self._announce = walk, announce
        #: The levels that are not handled yet, and the number of states after every level.
        self._levels: list[Level] = []
        self._totals: list[int] = []
        self._monitor, self._watchdog = monitor, watchdog
        self._until = request.until
        self._depth = min(WALK_DEPTH, request.limits.depth or WALK_DEPTH)
        self._next = FIRST
        self._enough = 0

    def find_end(self, distinct: int) -> StopReason | None:
        """Return why the search may end after a level, with this many states visited."""
        self._totals.append(distinct)
        level = Level(distinct, frozenset(self._monitor.decided), ends_soon(self._totals))
        self._levels.append(level)
        if not self._may_wait(self._levels[0], level):
            return self._catch_up()
        if self._announce and len(self._levels) == 1 and not level.ends_soon:
            self._announce(_limits(distinct, self._depth), distinct, self._open(level.decided))
        return None

    def _may_wait(self, first: Level, last: Level) -> bool:
        """Whether walks are due after the first level, and cannot end the search after the last."""
        is_due = not self._enough and first.distinct >= self._next
        is_early = last.ends_soon or last.distinct < PATIENCE * first.distinct
        return is_due and is_early and self._watchdog.allows(HEADROOM)

    def _catch_up(self) -> StopReason | None:
        levels, self._levels, end = self._levels, [], None
        for level in levels:
            end = self._after_level(level)
        return end

    def _after_level(self, level: Level) -> StopReason | None:
        distinct, decided = level.distinct, level.decided
        if self._enough:
            if distinct >= self._enough and not level.ends_soon:
                return StopReason("violated" if self._open(decided) else "decided")
            self._look_for_shorter(distinct, decided)
        elif distinct >= self._next:
            self._next = GROWTH * distinct
            found = self._take_walks(distinct, self._open(decided), self._depth)
            self.failure = found.failure
            self.runs |= found.runs
            violated = self._until == "violated" and self._violated()
            if self.failure or violated or not self._open(decided):
                self._enough = PATIENCE * distinct
        return None

    def complete(self, exploration: Exploration) -> Exploration:
        """Add the walks' results to those of an incomplete search."""
        if exploration.complete or exploration.failure:
            return exploration
        begun = monotonic()
        self._catch_up()
        found = {name: run for name, run in self.runs.items() if name not in exploration.runs}
        for name in found:
            self._monitor.decided[name] = ""
        stopped = exploration.stopped
        if self.failure and stopped and stopped.kind in ("decided", "violated"):
            stopped = StopReason("failed")
        return attrs.evolve(
            exploration,
            runs=exploration.runs | found,
            failure=self.failure,
            walked=frozenset(found),
            stopped=stopped,
            seconds=exploration.seconds + monotonic() - begun,
        )

    def _open(self, decided: frozenset[str]) -> frozenset[str]:
        """The names of the properties that neither the search nor a walk has decided."""
        names = {prop.name for prop in self._monitor.properties}
        return frozenset(names - decided - self.runs.keys())

    def _violated(self) -> bool:
        """Whether a walk has found a violation."""
        return any(p.name in self.runs and p.kind != "reachable" for p in self._monitor.properties)

    def _look_for_shorter(self, distinct: int, decided: frozenset[str]) -> None:
        """Take walks that are shorter than the counterexamples found so far."""
        for name, run in self.runs.items():
            if name not in decided and len(run) > 2:
                found = self._take_walks(distinct, frozenset({name}), len(run) - 2)
                self.runs[name] = found.runs.get(name, run)

    def _take_walks(self, distinct: int, names: frozenset[str], depth: int) -> Exploration:
        """Take walks up to this depth, for the named properties."""
        # The number of states is the seed, so each batch of walks differs.
        return self._walk(_limits(distinct, depth), distinct, names)


def _limits(distinct: int, depth: int) -> Limits:
    return Limits(depth=depth, walks=max(int(distinct / STATES_PER_STEP / depth), 1))
