"""The semantics of recoverable properties.

From each state in which the property applies, some run without faults or client requests
(`System.fault_free_steps`) must reach the goal. A bound of the scope never causes a violation:

- A state is *good* if some run from it reaches the goal. That run exists under any bounds.
- A state is *held* if a `limit` or an exhausted budget of helpful restarts disables one of its
  steps, or if the search ended before expanding it.
- A state that is not good is undecided if it can reach a held state.
- All other states form a *trap*, which lacks the goal and cannot be left under any bounds. This
  proves a violation, even in an incomplete search.

For an undecided state, `BeyondBounds` looks for a run to the goal that ignores the bounds.

`find_recovery` works on the reference engine's stored states, and specifies the table engine's
version.
"""

from collections.abc import Callable, Container, Mapping, Sequence
from functools import lru_cache, partial
from typing import Any

import attrs

from splitbrain.errors import CallError
from splitbrain.search.api import Counts
from splitbrain.search.graphs import StatePath, breadth_first, leading_to
from splitbrain.search.lasso import ProgressResult, close
from splitbrain.search.monitor import Monitor
from splitbrain.search.progress.effort import (
    DELIVERY_SHARE,
    FIXED_CHOICE_WALKS,
    MAX_RETRY_WALKS,
    MAX_SETTLING_STEPS,
    MAX_WALK_STEPS,
    MAX_WALKS,
    SHARE_DENOMINATOR,
    STEADY_STEPS,
    WITHIN_BOUNDS_SHARE,
)
from splitbrain.search.runs import Run
from splitbrain.search.splitmix import Draws
from splitbrain.semantics.state import ClusterState, Move
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Stopped
from splitbrain.semantics.world import World
from splitbrain.spec.properties import Property

#: The bounds of a state in which the goal may be missed only because a process cannot restart.
NO_RESTART_LEFT = ("restarts",)


def walks_beyond_bounds(prop: Property) -> int:
    """The attempts to reach the goal of a property from one state."""
    return MAX_RETRY_WALKS if prop.tests_retries or prop.kind == "at_rest" else MAX_WALKS


@attrs.frozen
class Goal:
    """The goal of a recoverable property, over the states of one system."""

    system: System
    monitor: Monitor
    prop: Property

    @property
    def restarts(self) -> bool:
        """Whether crashed processes restart."""
        return "restart" in self.prop.after

    @property
    def has_region(self) -> bool:
        """Whether only the states in the region of a liveness property owe it."""
        return self.prop.declared.kind in ("eventually", "leads_to")

    @property
    def must_occur(self) -> bool:
        """Whether the property is vacuous unless some state of the search has the goal.

        After some steps, a goal that no state has is no sign of a wrong scope: the steps have lost it.
        """
        return not (self.prop.tests_retries or self.system.continues_a_run)

    def is_met(self, state: ClusterState) -> bool:
        """Whether a state satisfies the goal."""
        return self.monitor.value(self.prop, state) is True

    def is_met_or_excused(self, state: ClusterState) -> bool:
        """Whether a run that reaches this state owes nothing more."""
        return self.is_met(state) or self.monitor.is_excused(self.prop, state)

    def is_asked(self, world: World) -> bool:
        """Whether the property applies in this fault state. A pause or partition may end, but no
        step that the analysis follows makes the property stop applying."""
        if world.is_transient or (self.prop.healed and world.blocked):
            return False
        if self.restarts and world.gone:
            # The run has assumed that a node never returns, and the goal assumes that it does.
            return False
        excuse = self.prop.excuse
        return not (excuse and excuse.always_applies(self.system.situation_of(world)))

    def is_spent(self, world: World) -> bool:
        """Whether a process stays down only because the restart budget is spent."""
        return self.restarts and bool(world.dead())

    def moves(self, path: StatePath) -> list[Move]:
        """The steps that recovery may take after a path."""
        return self.system.fault_free_steps(path.state, restarts=self.restarts)

    def is_held(self, state: ClusterState) -> bool:
        """Whether only a bound disables some step in a state."""
        if self.is_spent(state.world) or not self.system.is_within(state):
            return True
        return self.system.limited_handlers(state) != ()


@attrs.frozen
class Explored:
    """The states that a breadth-first search has visited."""

    #: In order of discovery.
    states: Sequence[ClusterState]
    #: The length of the expanded prefix.
    expanded: int
    #: Each state's index, by its key.
    numbers: Mapping[Any, int]
    key: Callable[[ClusterState], Any]
    #: The run to a state.
    path: Callable[[int], Run]

    def number(self, state: ClusterState) -> int:
        """The index of the equivalent visited state."""
        return self.numbers[self.key(state)]

    def find(self, state: ClusterState) -> int | None:
        """Like `number`; None if the search has not visited the state."""
        return self.numbers.get(self.key(state))


def find_recovery(
    goal: Goal, explored: Explored, region: Container[int] | None = None
) -> ProgressResult:
    """Decide whether the goal always stays reachable.

    region: see `Goal.has_region`.
    """
    states = explored.states
    steps = goal.system.fault_free_steps
    asked = [at for at, state in enumerate(states) if goal.is_asked(state.world)]
    good = {at for at in asked if goal.is_met_or_excused(states[at])}
    if region is not None:
        asked = [at for at in asked if at in region or at in good]
    met = not goal.must_occur or any(map(goal.is_met, states))
    after: dict[int, list[int]] = {}
    before: dict[int, list[int]] = {at: [] for at in range(len(states))}
    for at in asked:
        is_open = at < explored.expanded and at not in good and goal.system.is_within(states[at])
        moves = steps(states[at], restarts=goal.restarts) if is_open else []
        after[at] = [explored.number(state) for _, state in moves]
        for successor in after[at]:
            before[successor].append(at)
    good = leading_to(good, before)
    held = {
        at
        for at in asked
        if at not in good and (at >= explored.expanded or goal.is_held(states[at]))
    }
    doubtful = leading_to(held, before) - good
    trapped = [at for at in asked if at not in good and at not in doubtful]
    if trapped:
        lasso = close(goal.system, explored.path(trapped[0]), restarts=goal.restarts)
        return ProgressResult(met, True, len(trapped), lasso)
    if met and explored.expanded == len(states):
        if doubtful and not goal.monitor.seeks_suspects:
            return ProgressResult(met, True, stopped=StopReason("held"))
        beyond = BeyondBounds(goal)
        # Most steps lead to a state that was discovered later, so go backwards.
        for at in sorted(doubtful, reverse=True):
            if not (any(each in good for each in after[at]) or beyond.reaches(states[at])):
                return ProgressResult(
                    met, True, suspect=explored.path(at), bounds=beyond.bounds(states[at])
                )
            good.add(at)
    return ProgressResult(met, bool(asked))


class BeyondBounds:
    """Looks for a run to the goal that ignores every `limit`. One witness suffices, so it uses
    random walks, with a fixed seed."""

    def __init__(self, goal: Goal) -> None:
        self._goal = goal
        system = goal.system
        # The walks from a stuck state mostly repeat each other.
        remember = lru_cache(maxsize=MAX_WALKS * MAX_WALK_STEPS)
        self._is_done = remember(goal.is_met_or_excused)
        self._arrivals = remember(system.arrivals)
        self._fault_free_steps = remember(partial(system.fault_free_steps, restarts=goal.restarts))

    def reaches(self, state: ClusterState) -> bool:
        """Whether such a run was found."""
        walks = walks_beyond_bounds(self._goal.prop)
        return any(self._walk(state, walk) for walk in range(walks))

    def _walk(self, state: ClusterState, walk: int) -> bool:
        draws = Draws(0, walk)
        for _ in range(MAX_WALK_STEPS):
            try:
                if self._is_done(state):
                    return True
                chance = draws.below(SHARE_DENOMINATOR)
                moves = self._arrivals(state) if chance < DELIVERY_SHARE else []
                if not moves and chance < WITHIN_BOUNDS_SHARE:
                    moves = self._fault_free_steps(state)
                moves = moves or self._fault_free_steps(state, limited=False)
            except CallError:
                return False
            if not moves:
                return False
            at = walk % len(moves) if walk < FIXED_CHOICE_WALKS else draws.below(len(moves))
            state = moves[at][1]
        return False

    def settles(self, state: ClusterState) -> bool:
        """Whether a run was found in which the goal is met, and stays met."""
        system = self._goal.system
        dead_messages = system.dead_messages
        # In a local state that the search has not seen, every ignored message would seem dead, and
        # the next steps would refute the pass.
        system.remove(None)
        try:
            return any(self._settling_walk(state, walk) for walk in range(MAX_WALKS))
        finally:
            system.remove(dead_messages)

    def _settling_walk(self, state: ClusterState, walk: int) -> bool:
        """Unlike `_walk`, this does not put off the steps beyond a limit, which may undo the goal."""
        draws = Draws(0, walk)
        steady_steps = 0
        for _ in range(MAX_SETTLING_STEPS):
            try:
                steady_steps = steady_steps + 1 if self._is_done(state) else 0
                prefers_delivery = draws.below(SHARE_DENOMINATOR) < DELIVERY_SHARE
                moves = self._arrivals(state) if prefers_delivery else []
                moves = moves or self._fault_free_steps(state, limited=False)
            except CallError:
                # The model was not written for this state, so nothing is known of what follows.
                return False
            if not moves or steady_steps == STEADY_STEPS:
                return steady_steps > 0
            state = moves[draws.below(len(moves))][1]
        return False

    def bounds(self, state: ClusterState) -> tuple[str, ...]:
        """The limits that are reached in the nearest state that has any."""
        goal = self._goal
        for path, is_new in breadth_first([state], goal.moves):
            if goal.is_spent(path.state.world):
                return NO_RESTART_LEFT
            if not is_new:
                continue
            if names := goal.system.exceeded_bounds(path.state) or goal.system.limited_handlers(
                path.state
            ):
                return names
        return ()


#: The stop reasons after which time and memory remain to look for traps.
ANALYSED_STOP_REASONS = ("states", "violated", "decided", "depth")


def is_bounded(system: System, stopped: StopReason | None, counts: Counts) -> bool:
    """Whether recoverability is unknown because of a bound. A trap of rising epochs has no end to
    show."""
    return system.spread is not None or bool(system.bounds and (stopped or counts.bounded))


def judge(
    monitor: Monitor,
    stopped: StopReason | None,
    find: Callable[[Property], ProgressResult],
    bounded: bool,
    depth: int | None,
) -> None:
    """Decide the recoverable and liveness properties after a breadth-first search.

    Args:
        bounded: Whether some visited states may be outside the state constraints.
        stopped: Why the search ended early, if it did. A limit that is reached here leaves only
            these properties undetermined.
        depth: The search's depth limit.
    """
    if stopped is not None and stopped.kind not in ANALYSED_STOP_REASONS:
        return
    limit: StopReason | None = None
    for prop in monitor.recoverable:
        if depth is not None and not prop.is_liveness:
            continue
        # Successors beyond a state constraint were not visited, and may reach the goal.
        # The walks of `NAME_stays_reachable` go on from there, unless epochs were shifted.
        walks_on = prop.tests_retries and getattr(monitor.system, "spread", None) is None
        unknown = StopReason("bounds") if bounded and not (prop.is_liveness or walks_on) else None
        found = ProgressResult(stopped=limit or unknown)
        if found.stopped is None:
            try:
                found = find(prop)
            except Stopped as error:
                limit = error.reason
            except MemoryError:
                limit = StopReason("memory")
            found = attrs.evolve(found, stopped=limit or found.stopped)
        monitor.recoveries[prop.name] = found
