"""The reference engine: the specification of every faster engine.

It is one loop over immutable states and `successors(state)`, for any transition system.
Breadth-first search reaches each state by a shortest path. Depth-bounded depth-first search expands
a state again if it reaches it at a lower depth. A random walk chooses uniformly among successors,
until there is none or it reaches its length.
"""

from array import array
from collections import deque
from collections.abc import Callable, Iterable
from functools import partial
from time import monotonic
from typing import Any, cast

from splitbrain.errors import CallError
from splitbrain.search.api import (
    WALK_DEPTH,
    Counts,
    Exploration,
    Observer,
    Progress,
    TransitionSystem,
)
from splitbrain.search.failure import find_failure
from splitbrain.search.fair_cycles import PlainGraph
from splitbrain.search.lasso import Recovery
from splitbrain.search.livelock import Livelock, Unsought, find_livelock
from splitbrain.search.monitor import Monitor
from splitbrain.search.recovery import Explored, Goal, find_recovery, is_bounded, judge
from splitbrain.search.request import SearchRequest
from splitbrain.search.runs import Run, trace_back
from splitbrain.search.sleep_sets import SleepSets, may_sleep
from splitbrain.search.splitmix import Draws
from splitbrain.semantics.partitions import MOST_LISTED
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Stopped, Watchdog
from splitbrain.spec.properties import Property
from splitbrain.spec.values import Exact

#: A state with more successors is expanded only as far as needed. The table engine rejects systems
#: with such states, so both engines agree.
MOST_WHOLE = 2 * MOST_LISTED


class Explorer:
    """One search of one transition system."""

    def __init__(
        self,
        system: TransitionSystem,
        monitor: Observer,
        request: SearchRequest = SearchRequest(),  # noqa: B008 (it is frozen)
        *,
        key: Callable[[Any], Any] | None = None,
        label: Callable[[Any], str] = str,
        views: Callable[[Any], Iterable[Any]] | None = None,
        progress: Progress | None = None,
        watchdog: Watchdog | None = None,
        enough: Callable[[int], StopReason | None] | None = None,
        goes_on: bool = False,
    ) -> None:
        """key: states with equal keys are equivalent; by default the state itself. label: an
        action's name in the coverage. views: a state's views. watchdog: watches time, memory and
        signals; by default a new one. enough: called with the number of states after each
        breadth-first level, and returns a reason to stop. goes_on: whether another engine takes
        over at the limit on states."""
        self.system = system
        self.monitor = monitor
        self.request = request
        self.key = key or (lambda state: state)
        self.progress = progress
        self.label = label
        self.views = views or (lambda state: ())
        self.counts = Counts()
        self.runs: dict[str, Run] = {}
        self.watchdog = watchdog or Watchdog(request.limits.seconds, request.limits.memory)
        #: Steps that a breadth-first search need not execute, if the request enables sleep sets.
        self.sleep_sets: SleepSets | None = None
        if request.sleep_sets:
            cluster, properties = cast(System, system), cast(Monitor, monitor).properties
            if may_sleep(cluster, properties, request):
                self.sleep_sets = SleepSets(cluster)
        self._looks = 0
        self._begun = monotonic()
        self._enough = enough
        self._goes_on = goes_on
        self._livelock: Livelock | Unsought | None = None
        #: Returns the states that a breadth-first search has visited.
        self._explored: Callable[[], Explored] | None = None
        #: Returns the run to the state that is being expanded, or () before the first.
        self._trail: Callable[[], Run] = tuple

    def explore(self) -> Exploration:
        """Search until completion, a limit or an interrupt. Partial results are kept."""
        failure = None
        try:
            stopped = self._walks() if self.request.search == "random" else self._exhaust()
            self._judge(stopped)
        except KeyboardInterrupt:
            stopped = StopReason("interrupted")
        except MemoryError:
            stopped = StopReason("memory")
        except Stopped as error:
            stopped = error.reason
        except CallError:
            # Only functions of a cluster's model raise this.
            system, monitor = cast(System, self.system), cast(Monitor, self.monitor)
            failure = find_failure(system, monitor, self._trail())
            if failure is None:
                raise
            stopped = StopReason("failed")
        seconds = monotonic() - self._begun
        return Exploration(
            self.counts, stopped, seconds, self.runs, failure=failure, livelock=self._livelock
        )

    def _judge(self, stopped: StopReason | None) -> None:
        """Decide the recoverable and liveness properties."""
        if self._explored is None or not isinstance(self.monitor, Monitor):
            return
        if not self.monitor.recoverable:
            return
        if self._goes_on and stopped and stopped.kind == "states":
            return
        explored, system, monitor = self._explored(), cast(System, self.system), self.monitor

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

    def _exhaust(self) -> StopReason | None:
        breadth_first = self.request.search == "bfs"
        numbers: dict[Any, int] = {}
        states: list[Any] = []
        parents, depths, expanded = array("q"), array("l"), bytearray()
        frontier: deque[int] = deque()
        counts, limits = self.counts, self.request.limits
        at, deepest, level, whole = -1, 0, -1, 0
        sleep_sets = self.sleep_sets
        run_to = partial(trace_back, self.system.successors, self.key, states.__getitem__, parents)
        self._trail = lambda: run_to(at) if at >= 0 else ()
        if breadth_first:
            self._explored = lambda: Explored(states, whole, numbers, self.key, run_to)

        def enter(state: Any, parent: int, depth: int) -> None:
            """Record a state, unless it was already visited at the same or a lower depth."""
            nonlocal deepest
            at = numbers.setdefault(self.key(state), len(states))
            if at < len(states):
                if limits.depth is not None and depth < depths[at]:
                    parents[at], depths[at] = parent, depth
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
            counts.distinct, counts.frontier, counts.depth = len(states), len(frontier), deepest
            level_done = breadth_first and depths[at] > level
            if stopped := self.request.find_end(self.monitor, len(states), level_done=level_done):
                return stopped
            if level_done:
                level = depths[at]
                if level and self._enough and (stopped := self._enough(len(states))):
                    return stopped
            if limits.depth is not None and depths[at] >= limits.depth:
                continue
            state, first = states[at], not expanded[at]
            expanded[at] = 1
            taken: list[Any] = []
            moves = self.system.successors(state)
            vast = len(moves) > MOST_WHOLE
            if sleep_sets:
                sleep_sets.expand(at)
            for action, after in moves:
                stopped = self.request.find_end(self.monitor, len(states)) if vast else None
                if stopped := stopped or self._look():
                    counts.distinct, counts.depth = len(states), deepest
                    for action in taken:
                        self._count(action)
                    return stopped
                if first:
                    taken.append(action)
                if sleep_sets and sleep_sets.sleeps(action):
                    continue
                if first:
                    for broken in self._on_step(state, after, action):
                        self.runs[broken] = run_to(at, after, self._choice_of(broken))
                met = len(states)
                enter(after, at, depths[at] + 1)
                if sleep_sets:
                    sleep_sets.execute(state, action, met if met < len(states) else None)
            for action in taken:
                self._count(action)
            whole = at + 1
        counts.distinct, counts.frontier, counts.depth = len(states), 0, deepest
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

    def _walks(self) -> StopReason:
        met: set[Any] = set()
        shown: set[Exact] = set()
        counts, limits = self.counts, self.request.limits
        depth = WALK_DEPTH if limits.depth is None else limits.depth
        starts = list(self.system.initial_states())
        for walk in range(limits.walks):
            draws = Draws(self.request.seed, walk)
            counts.walks = walk + 1
            state = starts[draws.below(len(starts))]
            run: list[tuple[Any, Any]] = [(None, state)]
            self._trail = partial(tuple, run)
            while True:
                if (key := self.key(state)) not in met:
                    met.add(key)
                    counts.distinct = len(met)
                    shown.update(map(Exact, enumerate(self.views(state))))
                    if len(shown) > counts.views:
                        counts.views, counts.last_view = len(shown), walk + 1
                    for name in self.monitor.on_state(state):
                        self.runs[name] = tuple(run)
                counts.depth = max(counts.depth, len(run) - 1)
                if stopped := self.request.find_end(self.monitor, len(met)) or self._look():
                    return stopped
                moves = self.system.successors(state) if len(run) <= depth else ()
                if not len(moves):
                    break
                action, after = moves[draws.below(len(moves))]
                for broken in self._on_step(state, after, action):
                    self.runs[broken] = (*run, (action, after))
                self._count(action)
                run.append((action, after))
                state = after
        return StopReason("walks", limits.walks, depth)

    def _on_step(self, before: Any, after: Any, action: Any) -> list[str]:
        """The properties that a transition violates. Only those of clusters take its action."""
        if isinstance(self.monitor, Monitor):
            return self.monitor.on_step(before, after, action)
        return self.monitor.on_step(before, after)

    def _choice_of(self, name: str) -> Callable[[Any, Any, Any], bool] | None:
        return self.monitor.choice_of(name) if isinstance(self.monitor, Monitor) else None

    def _count(self, action: Any) -> None:
        self.counts.transitions += 1
        name = self.label(action)
        self.counts.coverage[name] = self.counts.coverage.get(name, 0) + 1

    def _look(self) -> StopReason | None:
        """Return why the search must stop now, if it must, and report progress periodically."""
        self._looks += 1
        if self._looks % 256 == 0 and self.progress is not None:
            self.progress(self.counts)
        return self.watchdog.stop_reason()
