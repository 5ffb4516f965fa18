"""Judges `@at_rest` properties in the runs of a complete search that never become quiescent.

Only fault-free steps are followed (`System.fault_free_steps`): deliveries, timeouts, polls without lost
replies, and correct reports of the failure detector. A state is *unsettled* if these steps lead to no
quiescent state, and no process is paused, since that will resume. It is *held* if a `limit` or a bound
disables a step, and *restless* if it is unsettled and leads to no held state.

A property can hold only if it is *judged*: it can become true for good from every unsettled state.
Suppose that a cut-off leader counts its missed pings:

| the leader | its counter | result |
| --- | --- | --- |
| steps down | any | judged |
| never steps down | repeats | violated: false in a restless state and in all that follow it |
| steps down, and appoints itself again | repeats | undetermined, with a cycle in which it is false |
| does either of these | reaches a `limit` | undetermined, with the run to that state |

In the last case, random runs continue beyond the bounds. Where the property cannot become true within
the bounds, each state needs such a run as a witness. Further runs look for a property that becomes true
only to fail again. These can only withdraw a pass, so they start from a sample of the states.

Other restless states are reported as a possible livelock. Retrying is normal during a partition, so
those with one are not reported.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cache, partial
from itertools import chain, islice, zip_longest
from typing import NamedTuple

from splitbrain.search.graphs import leading_to
from splitbrain.search.lasso import ProgressResult, can_close, close, close_through
from splitbrain.search.livelock import Livelock, Unsought, is_held
from splitbrain.search.monitor import Monitor
from splitbrain.search.progress.effort import MAX_SAMPLED_FAILURES
from splitbrain.search.progress.recovery import BeyondBounds, Goal
from splitbrain.search.progress.state_sets import StateSet
from splitbrain.search.runs import Run
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Stopped
from splitbrain.semantics.world import World
from splitbrain.spec.properties import Property

#: The sample is chosen among all states up to this number, and among a share of any more.
_SAMPLED_STATES = 2_000
#: Each round seeks this many times the witnesses of the round before it.
_GROWTH = 4


class Unsettled(NamedTuple):
    """The unsettled states of a complete search, by their numbers. No fault-free step leaves them."""

    numbers: StateSet
    held: StateSet
    #: Those of them that can reach one of some others, including these.
    leading_to: Callable[[StateSet], StateSet]
    #: Those of them in which a property is required and false, as this function says of a state.
    failing: Callable[[Property, Callable[[ClusterState], bool]], StateSet]
    state: Callable[[int], ClusterState]
    #: A state that no property can tell from the one with this number.
    alike: Callable[[int], ClusterState]
    #: The run to a state.
    path: Callable[[int], Run]
    #: Raises Stopped at a resource limit.
    look: Callable[[], None]
    #: Those of these states from which `BeyondBounds.reaches` finds no run to a goal, in order.
    lost: Callable[[Goal, Sequence[int]], Iterable[int]]


def find_unsettled(
    system: System,
    states: Sequence[ClusterState],
    number: Callable[[ClusterState], int],
    path: Callable[[int], Run],
    look: Callable[[], None],
) -> Unsettled:
    """Analyse the states in Python, which specifies the table engine's version.

    Args:
        number: The index in `states` of an equivalent state.
    """
    before: dict[int, list[int]] = {at: [] for at in range(len(states))}
    settled = []
    held = set()
    for at, state in enumerate(states):
        look()
        if state.world.is_transient:
            settled.append(at)
            continue
        moves = []
        if system.is_within(state):
            moves = [*system.fault_free_steps(state), *system.last_copies(state)]
        for _, successor in moves:
            before[number(successor)].append(at)
        if is_held(system, state):
            held.add(at)
        elif not moves:
            settled.append(at)
    numbers = StateSet.of(before.keys() - leading_to(settled, before))

    def leading(targets: StateSet) -> StateSet:
        return numbers & StateSet.of(leading_to(targets, before))

    def failing(prop: Property, is_false: Callable[[ClusterState], bool]) -> StateSet:
        return StateSet.of(at for at in numbers if is_false(states[at]))

    def lost(goal: Goal, starts: Sequence[int]) -> Iterator[int]:
        beyond = BeyondBounds(goal)
        for at in starts:
            look()
            if not beyond.reaches(states[at]):
                yield at

    state_at = states.__getitem__
    return Unsettled(
        numbers, StateSet.of(held) & numbers, leading, failing, state_at, state_at, path, look, lost
    )


def within_limits[T](analysis: Callable[[], T]) -> T | Unsought:
    """The result of a part of the analysis, or the resource limit that has ended it."""
    try:
        return analysis()
    except Stopped as stopped:
        return Unsought(stopped.reason)
    except MemoryError:
        return Unsought(StopReason("memory"))


def judge_unsettled(
    system: System, monitor: Monitor, graph: Unsettled | Unsought
) -> Livelock | Unsought | None:
    """Give the monitor the result for each `@at_rest` property. Returns the livelock to report."""
    if isinstance(graph, Unsought):
        return graph
    return within_limits(partial(_judge, system, monitor, graph))


def _judge(system: System, monitor: Monitor, graph: Unsettled) -> Livelock | Unsought | None:
    restless = graph.numbers - graph.leading_to(graph.held)
    livelocks = [
        _Judgement(Goal(system, monitor, prop), graph, restless).record()
        for prop in monitor.properties
        if prop.kind == "at_rest" and prop.name not in monitor.decided
    ]
    return next(filter(None, livelocks), None) or _connected_livelock(system, graph, restless)


def _connected_livelock(
    system: System, graph: Unsettled, restless: StateSet
) -> Livelock | Unsought | None:
    connected = StateSet.of(at for at in restless if system.undisturbed(graph.alike(at)))
    if not connected:
        return None
    run = graph.path(connected.first())
    if not can_close(system, run[-1][1]):
        return Unsought(StopReason("epochs"))
    return Livelock(len(connected), close(system, run))


class _Judgement:
    """That of one property."""

    def __init__(self, goal: Goal, graph: Unsettled, restless: StateSet) -> None:
        self._goal = goal
        self._graph = graph
        self._restless = restless
        self._beyond = BeyondBounds(goal)
        self._is_false = cache(self._fails_in)

    def record(self) -> Livelock | None:
        """Tell the monitor the result. Returns a cycle in which the property fails again and again."""
        graph = self._graph
        monitor = self._goal.monitor
        name = self._goal.prop.name
        failing = graph.failing(self._goal.prop, self._is_false)
        if not failing:
            monitor.judged.add(name)
            return None
        never_true = graph.numbers - graph.leading_to(graph.numbers - failing)
        if found := self._never_true(never_true):
            monitor.recoveries[name] = found
            return None
        if name not in monitor.non_vacuous:
            # It cannot hold, and the lack of quiescent states is the plainer reason.
            return None
        true_for_good = graph.numbers - graph.leading_to(failing)
        unsteady = graph.numbers - graph.leading_to(true_for_good)
        if endless := unsteady & self._restless:
            monitor.recoveries[name] = ProgressResult(stopped=StopReason("recurring"))
            run = graph.path((endless & failing).first())
            lasso = close_through(self._goal.system, run, self._is_false)
            return Livelock(len(endless), lasso) if lasso else None
        # The rest lead to a witness of `_never_true`.
        cycling = unsteady - graph.leading_to(never_true)
        if found := self._true_only_briefly(failing, cycling):
            monitor.recoveries[name] = found
        else:
            monitor.judged.add(name)
            monitor.holds_by_runs_beyond_limits = True
        return None

    def _fails_in(self, state: ClusterState) -> bool:
        return self._goal.is_asked(state.world) and not self._goal.is_met_or_excused(state)

    def _never_true(self, never_true: StateSet) -> ProgressResult | None:
        graph = self._graph
        system = self._goal.system
        if trapped := never_true & self._restless:
            run = graph.path(trapped.first())
            if not can_close(system, run[-1][1]):
                return ProgressResult(True, True, len(trapped), stopped=StopReason("epochs"))
            return ProgressResult(True, True, len(trapped), close(system, run))
        if never_true and not self._goal.monitor.seeks_suspects:
            return ProgressResult(stopped=StopReason("held"))
        return self._first_suspect(never_true & graph.held, partial(graph.lost, self._goal))

    def _true_only_briefly(self, failing: StateSet, cycling: StateSet) -> ProgressResult | None:
        found = self._first_suspect(cycling & self._graph.held, iter)
        return found or self._first_unsteady(self._sample(failing - self._restless))

    def _first_suspect(
        self, numbers: StateSet, doubtful_among: Callable[[Sequence[int]], Iterable[int]]
    ) -> ProgressResult | None:
        """The first of these states that has no witness, and leads to no state with one.

        Args:
            doubtful_among: Leaves out the states for which a cheaper witness suffices.
        """
        batch_size = 1
        while numbers:
            # Most steps lead to a later state. Each round costs a pass over the graph, so they grow.
            batch = [*islice(numbers, batch_size)]
            if found := self._first_unsteady(doubtful_among(batch)):
                return found
            numbers -= self._graph.leading_to(StateSet.of(batch))
            batch_size *= _GROWTH
        return None

    def _first_unsteady(self, numbers: Iterable[int]) -> ProgressResult | None:
        """The first of these states from which no run is found that makes it true for good."""
        for at in numbers:
            self._graph.look()
            if not self._beyond.settles(self._graph.state(at)):
                return self._suspect(at)
        return None

    def _suspect(self, at: int) -> ProgressResult:
        run = self._graph.path(at)
        # A replay has no bound on the spread of epochs, so it could not confirm such a run.
        bounds = self._beyond.bounds(run[-1][1]) if self._goal.system.spread is None else ()
        if not bounds:
            return ProgressResult(stopped=StopReason("bounds"))
        return ProgressResult(True, True, suspect=run, bounds=bounds)

    def _sample(self, numbers: StateSet) -> Iterable[int]:
        """The latest states that a property can tell apart, from each fault state in turn."""
        by_world: dict[World, dict[tuple[object, ...], int]] = defaultdict(dict)
        for at in numbers.spaced(len(numbers) // _SAMPLED_STATES + 1):
            state = self._graph.alike(at)
            by_world[state.world].setdefault(state.locals, at)
        turns = zip_longest(*(each.values() for each in by_world.values()))
        return islice((at for at in chain(*turns) if at is not None), MAX_SAMPLED_FAILURES)
