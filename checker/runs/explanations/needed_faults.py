"""Finds the faults that a violation needs, by repeating the run without each of them."""

from collections.abc import Callable, Iterable, Iterator
from functools import partial
from itertools import pairwise

from splitbrain.errors import CallError
from splitbrain.search.graphs import breadth_first
from splitbrain.search.monitor import Monitor
from splitbrain.search.progress.fair_lassos import objection
from splitbrain.search.progress.recovery import Goal
from splitbrain.search.repeating import Matching, retaken
from splitbrain.search.runs import Run
from splitbrain.semantics.outages import MESSAGE_LOST
from splitbrain.semantics.state import ClusterState, Move
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.traces.faults import DISGUISED_STEPS, FAULT_STEPS
from splitbrain.traces.trace import Trap

#: The number of steps that all repetitions with one matching may take in a model.
MOST_STEPS = 20_000
#: Real code is slower, so its repetitions get fewer steps.
MOST_REAL_STEPS = 2_000
#: The number of states in which quiescence or recovery is sought after a repetition.
MOST_FOLLOWING = 200

_FAULTS = {*FAULT_STEPS, MESSAGE_LOST}
#: Without a fault, a later message may have another term, or come from another step.
_MATCHINGS: tuple[Matching, ...] = ("content", "origin", "type")


def fault_steps(run: Run) -> list[int]:
    """The numbers of the steps that are faults."""
    return [
        number
        for number, ((_, before), (action, after)) in enumerate(pairwise(run), 1)
        if action.kind in _FAULTS
        or (action.kind in DISGUISED_STEPS and before.world != after.world)
    ]


def most_experiments(system: System, run: Run) -> int:
    """The number of changes to a run that the step budget allows to try."""
    return (MOST_STEPS if system.subject.is_pure else MOST_REAL_STEPS) // len(run)


def try_faults(
    system: System, prop: Property, run: Run, trap: Trap | None
) -> Iterator[tuple[int, bool | None]]:
    """Yield faults, latest first, with whether the violation needs them; None if that is unknown."""
    faults = fault_steps(run)[::-1][: most_experiments(system, run)]
    if not faults or holds_in(system, prop, run, trap):
        # A test that misses the violation in the run itself would blame every fault.
        return
    for fault in faults:
        yield fault, avoids_violation(system, prop, trap, partial(_without, system, run, fault))


def avoids_violation(
    system: System, prop: Property, trap: Trap | None, repeat: Callable[[Matching], Run | None]
) -> bool | None:
    """Whether a changed run avoids the violation with every matching; None if that is unknown.

    Args:
        repeat: Gives the changed run, or None if the change cannot be carried out.
    """
    avoids: bool | None = True
    tried: list[Run | None] = []
    for matching in _MATCHINGS:
        try:
            changed = repeat(matching)
            if changed in tried:
                continue
            tried.append(changed)
            holds = holds_in(system, prop, changed, trap) if changed else None
        except CallError:
            return None
        if holds is None:
            avoids = None
        elif not holds:
            return False
    return avoids


def _without(system: System, run: Run, fault: int, matching: Matching) -> Run:
    _, state = run[fault - 1]
    return continued(system, (*run[:fault], (None, state)), run[fault + 1 :], matching)


def continued(system: System, start: Run, rest: Iterable[Move], matching: Matching) -> Run:
    """A run with further steps. A step that is no longer possible stutters, and has no action."""
    moves = [*start]
    for move in retaken(system, start[-1][1], rest, matching):
        moves.append(move or (None, moves[-1][1]))
    return tuple(moves)


def holds_in(system: System, prop: Property, run: Run, trap: Trap | None) -> bool | None:
    """Whether a run, in which steps may stutter, avoids the violation; None if that is unknown."""
    monitor = Monitor(system, [prop], system.folds)
    states = [state for _, state in run]
    if trap and trap.fair:
        return bool(objection(system, prop, states, trap.first, trap.loop, trap.shift))
    if trap:
        goal = Goal(system, monitor, prop)
        paths = breadth_first(states[-1:], goal.moves, limit=MOST_FOLLOWING)
        return any(goal.is_met(path.state) for path, _ in paths) or None
    monitor.on_start(states[0])
    monitor.on_state(states[0])
    for (_, before), (action, after) in pairwise(run):
        if action:
            monitor.on_step(before, after, action)
            monitor.on_state(after)
    if prop.kind == "at_rest" and not monitor.decided:
        if (settled := _settled(system, states[-1])) is None:
            return None
        monitor.on_state(settled)
    return not monitor.decided


def _settled(system: System, state: ClusterState) -> ClusterState | None:
    for _ in range(MOST_FOLLOWING):
        if not (moves := system.fault_free_steps(state)):
            return state
        state = moves[0][1]
    return None
