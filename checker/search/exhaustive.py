"""Breadth-first and depth-first search: one loop that visits every reachable state once.

Breadth-first search reaches each state by a shortest path. Depth-bounded depth-first search expands
a state again if it reaches it at a lower depth.
"""

from array import array
from collections import deque
from collections.abc import Callable
from functools import partial
from typing import Any, cast

from splitbrain.search.fair_cycles import PlainGraph
from splitbrain.search.lasso import Recovery
from splitbrain.search.livelock import find_livelock
from splitbrain.search.monitor import Monitor
from splitbrain.search.recovery import Explored, Goal, find_recovery, is_bounded, judge
from splitbrain.search.reference import ReferenceSearch
from splitbrain.search.runs import trace_back
from splitbrain.search.sleep_sets import SleepSets, may_sleep
from splitbrain.semantics.partitions import MOST_LISTED
from splitbrain.semantics.state import count_parts
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property

#: A state with more successors is expanded only as far as needed. The table engine rejects systems
#: with such states, so both engines agree.
MOST_WHOLE = 2 * MOST_LISTED


class Explorer(ReferenceSearch):
    """An exhaustive search of one transition system."""

    def __init__(
        self,
        *args: Any,
        enough: Callable[[int], StopReason | None] | None = None,
        goes_on: bool = False,
        **options: Any,
    ) -> None:
        """enough: called with the number of states after each breadth-first level, and returns a
        reason to stop. goes_on: whether another engine takes over at the limit on states."""
        super().__init__(*args, **options)
        self._enough = enough
        self._goes_on = goes_on
        #: Returns the states that a breadth-first search has visited.
        self._explored: Callable[[], Explored] | None = None
        #: Steps that a breadth-first search need not execute, if the request enables sleep sets.
        self.sleep_sets: SleepSets | None = None
        if self.request.sleep_sets:
            cluster = cast(System, self.system)
            properties = cast(Monitor, self.monitor).properties
            if may_sleep(cluster, properties, self.request):
                self.sleep_sets = SleepSets(cluster)

    def _search(self) -> StopReason | None:
        stopped = self._exhaust()
        self._judge(stopped)
        return stopped

    def _exhaust(self) -> StopReason | None:
        breadth_first = self.request.has_levels
        numbers: dict[Any, int] = {}
        states: list[Any] = []
        parents = array("q")
        depths = array("l")
        expanded = bytearray()
        frontier: deque[int] = deque()
        counts = self.counts
        limits = self.request.limits
        at = -1
        deepest = 0
        level = -1
        fully_expanded = 0
        sleep_sets = self.sleep_sets
        run_to = partial(trace_back, self.system.successors, self.key, states.__getitem__, parents)
        self._trail = lambda: run_to(at) if at >= 0 else ()
        counts.state_at = lambda fraction: states[int(fraction * len(states))]
        counts.count_parts = lambda count: count_parts(states[:count])
        if breadth_first:
            self._explored = lambda: Explored(states, fully_expanded, numbers, self.key, run_to)

        def enter(state: Any, parent: int, depth: int) -> None:
            """Record a state, unless it was already visited at the same or a lower depth."""
            nonlocal deepest
            at = numbers.setdefault(self.key(state), len(states))
            if at < len(states):
                if limits.depth is not None and depth < depths[at]:
                    parents[at] = parent
                    depths[at] = depth
                    frontier.append(at)
                return
            states.append(state)
            parents.append(parent)
            depths.append(depth)
            expanded.append(0)
            frontier.append(at)
            deepest = max(deepest, depth)
            for name in self.monitor.on_state(state):
                self.runs[name] = run_to(at)

        for state in self.system.initial_states():
            enter(state, -1, 0)
            if stopped := self.watchdog.stop_reason():
                return stopped
        while frontier:
            at = frontier.popleft() if breadth_first else frontier.pop()
            # A state is counted only after its evaluation, which an error in the model aborts.
            counts.distinct = len(states)
            counts.frontier = len(frontier)
            counts.depth = deepest
            # Stopping only between levels reports every property that fails at one depth.
            level_done = breadth_first and depths[at] > level
            if stopped := self.request.find_end(self.monitor, len(states), level_done=level_done):
                return stopped
            if level_done:
                level = depths[at]
                if level and self._enough and (stopped := self._enough(len(states))):
                    return stopped
            if limits.depth is not None and depths[at] >= limits.depth:
                continue
            # A depth-first search expands a state again if it finds a shorter path to it.
            state = states[at]
            first = not expanded[at]
            expanded[at] = 1
            uncounted: list[Any] = []
            moves = self.system.successors(state)
            has_many_moves = len(moves) > MOST_WHOLE
            if sleep_sets:
                sleep_sets.expand(at)
            for action, after in moves:
                # A state can have millions of partitions, so limits also apply within an expansion.
                stopped = (
                    self.request.find_end(self.monitor, len(states)) if has_many_moves else None
                )
                if stopped := stopped or self._look():
                    counts.distinct = len(states)
                    counts.depth = deepest
                    for action in uncounted:
                        self._count(action)
                    return stopped
                if first:
                    uncounted.append(action)
                if sleep_sets and sleep_sets.sleeps(action):
                    continue
                if first:
                    for broken in self._on_step(state, after, action):
                        self.runs[broken] = run_to(at, after, self._choice_of(broken))
                new_number = len(states)
                enter(after, at, depths[at] + 1)
                if sleep_sets:
                    sleep_sets.execute(
                        state, action, new_number if new_number < len(states) else None
                    )
            for action in uncounted:
                self._count(action)
            fully_expanded = at + 1
        counts.distinct = len(states)
        counts.frontier = 0
        counts.depth = deepest
        # The remaining analyses need the whole graph.
        if not all(expanded):
            return StopReason("depth", limits.depth)
        if isinstance(self.system, System) and self.system.bounds:
            counts.bounded = sum(not self.system.is_within(state) for state in states)
        if self.request.livelocks and breadth_first:
            self._livelock = find_livelock(
                cast(System, self.system),
                states,
                lambda state: numbers[self.key(state)],
                run_to,
            )
        return None

    def _judge(self, stopped: StopReason | None) -> None:
        """Decide the recoverable and liveness properties."""
        if self._explored is None or not isinstance(self.monitor, Monitor):
            return
        if not self.monitor.recoverable:
            return
        if self._goes_on and stopped and stopped.kind == "states":
            return
        explored = self._explored()
        system = cast(System, self.system)
        monitor = self.monitor

        def find(prop: Property) -> Recovery:
            if prop.is_liveness:
                return PlainGraph(system, monitor, prop, explored).find()
            return find_recovery(Goal(system, monitor, prop), explored)

        judge(
            monitor,
            stopped,
            find,
            is_bounded(system, stopped, self.counts),
            self.request.limits.depth,
        )

    def _choice_of(self, name: str) -> Callable[[Any, Any, Any], bool] | None:
        return self.monitor.choice_of(name) if isinstance(self.monitor, Monitor) else None
