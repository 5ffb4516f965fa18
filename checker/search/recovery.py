"""Whether a cluster can still recover: the meaning of recoverable properties.

From each state that is asked, once no fault and no client's request happens any more, some run must
lead to the goal. Only steps that the world leaves to the processes are followed (`System.unaided`). A
bound of the scope never becomes a verdict:

- a state is *good* if some run from it leads to the goal: such a run is real, whatever the bounds;
- a state is *held* if a `limit`, or a spent budget of restarts that are to help, keeps something from
  happening in it, or if the search ended before it was expanded;
- a state that is not good *may* be, if a run from it leads to one that is held;
- all others are a *trap*: nothing leads out of it, whatever the bounds, and the goal is not in it.
  That is a proof, also where the search was ended early.

What may be good is decided beyond the bounds: a run is looked for that ignores them (`BeyondBounds`).

`find_recovery` is the plain version, over the stored states of the reference explorer, and the
specification of the one over tables.
"""

from collections import deque
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any

import attrs

from splitbrain.errors import CallError
from splitbrain.search.api import Counts
from splitbrain.search.effort import BOUNDED, DELIVERED, OF, STEPS, STUBBORN, TRIES
from splitbrain.search.lasso import Recovery, close
from splitbrain.search.monitor import Monitor
from splitbrain.search.runs import Run
from splitbrain.search.splitmix import Draws
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Stopped
from splitbrain.semantics.world import World
from splitbrain.spec.properties import Property


@attrs.frozen
class Goal:
    """What a recoverable property asks of the states of one system."""

    system: System
    monitor: Monitor
    prop: Property

    @property
    def restarts(self) -> bool:
        """Whether crashed processes come back of themselves."""
        return "restart" in self.prop.after

    def is_met(self, state: ClusterState) -> bool:
        """Whether the cluster is as it should be."""
        return self.monitor.value(self.prop, state) is True

    def is_asked(self, world: World) -> bool:
        """Whether the goal must be within reach in this world. Whoever stands still may come back, and
        a partition may end; no step that is followed leads to a world in which less is asked."""
        return not world.paused and not (self.prop.healed and world.blocked)

    def is_spent(self, world: World) -> bool:
        """Whether somebody is down for ever only because the budget of restarts is spent."""
        return self.restarts and bool(world.dead())

    def is_held(self, state: ClusterState) -> bool:
        """Whether a bound alone keeps something from happening in a state."""
        return self.is_spent(state.world) or self.system.holding(state) != ()


@attrs.frozen
class Explored:
    """What a breadth-first search has met.

    states: in the order in which they were met. expanded: how many of them, the first ones, it has
    expanded. numbers: the place of each, by its key. path: the run to a state.
    """

    states: Sequence[ClusterState]
    expanded: int
    numbers: Mapping[Any, int]
    key: Callable[[ClusterState], Any]
    path: Callable[[int], Run]

    def number(self, state: ClusterState) -> int:
        """The place of the state that counts as the same as this one."""
        return self.numbers[self.key(state)]

    def find(self, state: ClusterState) -> int | None:
        """Like `number`; None if the search has not met the state."""
        return self.numbers.get(self.key(state))


def find_recovery(goal: Goal, explored: Explored) -> Recovery:
    """Find out whether the goal stays within reach."""
    states, steps = explored.states, goal.system.unaided
    asked = [at for at, state in enumerate(states) if goal.is_asked(state.world)]
    good = {at for at in asked if goal.is_met(states[at])}
    met = bool(good) or any(map(goal.is_met, states))
    after: dict[int, list[int]] = {}
    before: dict[int, list[int]] = {at: [] for at in asked}
    for at in asked:
        moves = steps(states[at], restarts=goal.restarts) if at < explored.expanded else []
        after[at] = [explored.number(state) for _, state in moves]
        for successor in after[at]:
            before[successor].append(at)
    good = _leading_to(good, before)
    held = {
        at
        for at in asked
        if at not in good and (at >= explored.expanded or goal.is_held(states[at]))
    }
    doubtful = _leading_to(held, before) - good
    trapped = [at for at in asked if at not in good and at not in doubtful]
    if trapped:
        lasso = close(goal.system, explored.path(trapped[0]), restarts=goal.restarts)
        return Recovery(met, True, len(trapped), lasso)
    if met and explored.expanded == len(states):
        beyond = BeyondBounds(goal)
        # Most steps lead to a state that was met later: the last come first.
        for at in sorted(doubtful, reverse=True):
            if not (any(each in good for each in after[at]) or beyond.reaches(states[at])):
                return Recovery(
                    met, True, suspect=explored.path(at), bounds=beyond.bounds(states[at])
                )
            good.add(at)
    return Recovery(met, bool(asked))


def _leading_to(places: Iterable[int], before: dict[int, list[int]]) -> set[int]:
    """These states, and all from which steps lead to them."""
    found = set(places)
    waiting = list(found)
    while waiting:
        for earlier in before[waiting.pop()]:
            if earlier not in found:
                found.add(earlier)
                waiting.append(earlier)
    return found


class BeyondBounds:
    """Looks for runs to the goal on which no `limit` is kept. One is enough, so chance may find it;
    it is the same chance in every search."""

    def __init__(self, goal: Goal) -> None:
        self._goal = goal

    def reaches(self, state: ClusterState) -> bool:
        """Whether such a run was found."""
        return any(self._walk(state, walk) for walk in range(TRIES))

    def _walk(self, state: ClusterState, walk: int) -> bool:
        system, restarts, draws = self._goal.system, self._goal.restarts, Draws(0, walk)
        for _ in range(STEPS):
            try:
                if self._goal.is_met(state):
                    return True
                chance = draws.below(OF)
                moves = system.arrivals(state) if chance < DELIVERED else []
                if not moves and chance < BOUNDED:
                    moves = system.unaided(state, restarts=restarts)
                moves = moves or system.unaided(state, limited=False, restarts=restarts)
            except CallError:
                return False
            if not moves:
                return False
            at = walk % len(moves) if walk < STUBBORN else draws.below(len(moves))
            state = moves[at][1]
        return False

    def bounds(self, state: ClusterState) -> tuple[str, ...]:
        """What holds a process back in the nearest state in which a bound does."""
        goal = self._goal
        waiting, known = deque([state]), {state}
        while waiting:
            state = waiting.popleft()
            if goal.is_spent(state.world):
                return ("restarts",)
            if names := goal.system.holding(state):
                return names
            for _, after in goal.system.unaided(state, restarts=goal.restarts):
                if after not in known:
                    known.add(after)
                    waiting.append(after)
        return ()


#: After these ends of a search it is still worth looking for traps: no limit on time or memory is
#: passed.
JUDGED = ("states", "violated", "decided", "depth")


def is_bounded(system: System, stopped: StopReason | None, counts: Counts) -> bool:
    """Whether recoverability is unknown because of a bound. A trap of rising epochs has no end to
    show."""
    return system.spread is not None or bool(system.bounds and (stopped or counts.bounded))


def judge(
    monitor: Monitor,
    stopped: StopReason | None,
    find: Callable[[Property], Recovery],
    bounded: bool,
    depth: int | None,
) -> None:
    """Decide the recoverable and liveness properties after a breadth-first search.

    bounded: whether states may have been met that are beyond the bounds of the model.
    stopped: why the search ended early, if it did. Where a limit comes first here, only what
    recoverable properties say is left open. depth: its limit on that.
    """
    if stopped is not None and stopped.kind not in JUDGED:
        return
    limit: StopReason | None = None
    for prop in monitor.recoverable:
        if depth is not None and not prop.is_liveness:
            continue
        # What follows beyond bounds was not met, and may lead to the goal.
        unknown = StopReason("bounds") if bounded and not prop.is_liveness else None
        found = Recovery(stopped=limit or unknown)
        if found.stopped is None:
            try:
                found = find(prop)
            except Stopped as error:
                limit = error.reason
            except MemoryError:
                limit = StopReason("memory")
            found = attrs.evolve(found, stopped=limit or found.stopped)
        monitor.recoveries[prop.name] = found
