"""Breadth-first and depth-first search: one loop that visits every reachable state once.

The frontier holds the visited states that are still to be expanded. Taking the oldest gives
breadth-first search, which reaches each state by a shortest path. Taking the newest gives depth-first
search. `whole_graph.py` has the analyses that follow the search.
"""

from collections import deque
from functools import partial
from typing import Any

from splitbrain.search.api import Enough
from splitbrain.search.monitor import Monitor
from splitbrain.search.reference import ReferenceSearch
from splitbrain.search.visited import NO_PARENT, VisitedStates
from splitbrain.search.whole_graph import (
    count_out_of_bounds,
    find_unspent,
    judge_progress,
    seek_livelock,
)
from splitbrain.semantics.partitions import MOST_LISTED
from splitbrain.semantics.state import count_parts
from splitbrain.semantics.stop_reason import StopReason

#: A state with more successors is expanded only as far as needed. The table engine rejects systems
#: with such states, so both engines agree.
MAX_SUCCESSORS_AT_ONCE = 2 * MOST_LISTED


class Explorer(ReferenceSearch):
    """An exhaustive search of one transition system."""

    def __init__(
        self, *args: Any, enough: Enough | None = None, goes_on: bool = False, **options: Any
    ) -> None:
        """
        Args:
            enough: Called with the number of states after each breadth-first level, and returns a
                reason to stop.
            goes_on: Whether another engine takes over at the limit on states.
        """
        super().__init__(*args, **options)
        self._enough = enough
        self._goes_on = goes_on
        self._is_breadth_first = self.request.has_levels
        self._max_depth = self.request.limits.depth
        self.visited = VisitedStates(self.system, self.key)
        self._frontier: deque[int] = deque()
        #: In a breadth-first search: the depth being expanded, and the number of finished states.
        self._level = -1
        self._finished_states = 0

    # -- the algorithm ---------------------------------------------------------------------

    def _visit_all(self) -> StopReason | None:
        """Returns None if every reachable state was visited, and otherwise why not."""
        for state in self.system.initial_states():
            self._visit(state, NO_PARENT, depth=0)
            if stopped := self.watchdog.stop_reason():
                return stopped

        while self._frontier:
            index = self._frontier.popleft() if self._is_breadth_first else self._frontier.pop()
            if stopped := self._stop_before(index):
                return stopped
            if self._max_depth is not None and self.visited.depths[index] >= self._max_depth:
                continue
            if stopped := self._expand(index):
                return stopped

        self._update_counts()
        if not all(self.visited.is_expanded):
            return StopReason("depth", self._max_depth)
        return None

    def _visit(self, state: Any, parent: int, depth: int) -> None:
        """If a state is new, check it and add it to the frontier."""
        index, is_new = self.visited.add(state, parent, depth)
        if is_new:
            self._frontier.append(index)
            for name in self.monitor.on_state(state):
                self.runs[name] = self.visited.run_to(index)
        elif self._max_depth is not None and self.visited.shorten_path(index, parent, depth):
            # The depth limit may have hidden successors that the shorter path can reach.
            self._frontier.append(index)

    def _expand(self, index: int) -> StopReason | None:
        """Take every step of a state. Its steps are checked and counted only the first time."""
        is_first_time = not self.visited.is_expanded[index]
        self.visited.is_expanded[index] = True
        steps = self.system.successors(self.visited.states[index])
        step_count = len(steps)
        actions = []
        stopped = None
        for action, successor in steps:
            if stopped := self._stop_between_steps(step_count):
                break
            actions.append(action)
            self._take_step(index, action, successor, must_check=is_first_time)
        # Counting comes last, so that an error in the model leaves no partial counts.
        if is_first_time:
            for action in actions:
                self._count(action)
        if not stopped:
            self._finished_states = index + 1
        return stopped

    def _take_step(self, index: int, action: Any, successor: Any, *, must_check: bool) -> None:
        if must_check:
            for name in self._on_step(self.visited.states[index], successor, action):
                breaks = self.monitor.choice_of(name) if isinstance(self.monitor, Monitor) else None
                self.runs[name] = self.visited.run_to(index, successor, breaks)
        self._visit(successor, index, self.visited.depths[index] + 1)

    # -- limits and progress ---------------------------------------------------------------

    def _stop_before(self, index: int) -> StopReason | None:
        """Note that the search has come to a state, and return why it ends there, if it does."""
        self._trail = partial(self.visited.run_to, index)
        self._update_counts()
        depth = self.visited.depths[index]
        state_count = len(self.visited)
        # Stopping only between levels reports every property that fails at one depth.
        begins_level = self._is_breadth_first and depth > self._level
        if stopped := self.request.find_end(self.monitor, state_count, level_done=begins_level):
            return stopped
        if not begins_level:
            return None
        self._level = depth
        if depth > 0 and self._enough:
            return self._enough(state_count)
        return None

    def _stop_between_steps(self, step_count: int) -> StopReason | None:
        stopped = None
        if step_count > MAX_SUCCESSORS_AT_ONCE:
            # A state can have millions of partitions, so limits also apply within an expansion.
            stopped = self.request.find_end(self.monitor, len(self.visited))
        stopped = stopped or self._look()
        if stopped:
            self.counts.distinct = len(self.visited)
            self.counts.depth = self.visited.max_depth
        return stopped

    def _update_counts(self) -> None:
        # A state is counted only after its evaluation, which an error in the model aborts.
        self.counts.distinct = len(self.visited)
        self.counts.frontier = len(self._frontier)
        self.counts.depth = self.visited.max_depth

    # -- before and after ------------------------------------------------------------------

    def _search(self) -> StopReason | None:
        states = self.visited.states
        self.counts.state_at = lambda fraction: states[int(fraction * len(states))]
        self.counts.count_parts = lambda count: count_parts(states[:count])
        stopped = self._visit_all()
        self._analyse(stopped)
        return stopped

    def _analyse(self, stopped: StopReason | None) -> None:
        if stopped is None:
            self.counts.bounded = count_out_of_bounds(self.system, self.visited)
            self.counts.unspent = find_unspent(self.system, self.visited)
        if not isinstance(self.monitor, Monitor):
            return
        if stopped is None and self.request.livelocks:
            self._livelock = seek_livelock(self.monitor, self.system, self.visited, self.watchdog)
        if stopped and stopped.kind == "states" and self._goes_on:
            return
        if self._is_breadth_first:
            judge_progress(
                self.monitor,
                self.system,
                self.visited,
                finished_states=self._finished_states,
                stopped=stopped,
                counts=self.counts,
                max_depth=self._max_depth,
            )
