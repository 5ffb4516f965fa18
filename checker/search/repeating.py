"""Takes the steps of a run again, in another system or after some were removed."""

from collections.abc import Iterable
from typing import Any

from splitbrain.errors import ModelError
from splitbrain.search.runs import Run
from splitbrain.semantics.state import Action, ClusterState, Move
from splitbrain.semantics.system import System
from splitbrain.spec.panics import Panicked
from splitbrain.spec.protocol import Envelope
from splitbrain.traces.plain import plain, short

#: How often a run is tried on fresh nodes. Threaded code may diverge in one run of ten.
FRESH_NODE_TRIES = 4


def repeated(system: System, run: Run) -> Run:
    """Repeat a run in another instance of its system. Raises ModelError if that fails."""
    starts = [state for state in system.initial_states() if state == run[0][1]]
    steps: list[tuple[Action | None, ClusterState]] = [(None, state) for state in starts[:1]]
    for number, move in enumerate(run[1:], 1):
        moves = _similar(system, steps[-1][1], move) if len(steps) == number else ()
        steps += [each for each in moves if each == move][:1]
    if len(steps) < len(run):
        states = [state for _, state in steps[-1:]]
        states += [after for s in states for _, after in _similar(system, s, run[len(steps)])]
        raise divergence(system, run, len(steps), "did not occur", states)
    return tuple(steps)


def divergence(
    system: System, run: Run, number: int, problem: str, states: Iterable[ClusterState]
) -> ModelError:
    """The error for a step that differs on replay.

    Args:
        states: Those that the replay has reached there.
    """
    panic = next(filter(None, (panic_in(system, state) for state in states)), "")
    return ModelError(
        f"{type(system.protocol).__name__} is not deterministic: {step_text(run, number)} of a trace"
        f" {problem} on replay" + (panic and f"; the replay panicked with {panic}")
    )


def step_text(run: Run, number: int) -> str:
    """A step with its event, as in `step 3 (n2 receives vote from n1)`."""
    if (action := run[number][0]) is None:
        event = "the start"
    elif action.kind == "deliver" and action.envelope:
        message = short(plain(action.envelope.message))
        event = f"{action.process} receives {message} from {action.envelope.src}"
    else:
        event = " ".join(str(word) for word in (action.process, action.name, action.peer) if word)
    return f"step {number} ({event})"


def panic_in(system: System, state: ClusterState) -> str:
    """The first line of the panic of a node in this state, or ""."""
    views = () if system.subject.merges_states else system.views(state)
    return next((view.panic for view in views if isinstance(view, Panicked)), "")


def _similar(
    system: System, state: ClusterState, move: Move, loosely: bool = False, limited: bool = True
) -> list[Move]:
    """The successors by the event of a move.

    Args:
        loosely: If its message is missing, take another one of that class and channel.
    """
    action = move[0]
    world = move[1].world
    if action.kind == "cut":
        cuts = system.cuts_within(state.world, world.blocked) if system.is_within(state) else ()
        return [system.cut(state, pairs) for pairs in cuts if pairs >= {*action.pairs}]
    if action.envelope is None:
        moves = system.moves_of(state, action.kind, action.name, action.process, limited)
        return [each for each in moves if each[0].peer == action.peer]
    envelope = _in_flight(system, state, action.envelope, loosely)
    return system.moves_of(state, action.kind, action.name, envelope) if envelope else []


def _in_flight(
    system: System, state: ClusterState, wanted: Envelope, loosely: bool
) -> Envelope | None:
    channel = [e for e in state.flight if e.dst == wanted.dst and e.src == wanted.src]
    channel = channel[:1] if system.environment.network == "fifo" else channel
    alike = [e for e in channel if type(e.message) is type(wanted.message)]
    return next((e for e in alike if e == wanted), alike[-1] if alike and loosely else None)


def most_similar(
    system: System, state: ClusterState, move: Move, loosely: bool, limited: bool = True
) -> Move | None:
    """The successor that corresponds best to a move, if there is one and it changes the state.

    limited: whether the bounds of the scope apply to a timeout.
    """
    moves = _similar(system, state, move, loosely, limited)
    taken = max(moves, key=lambda each: _likeness(each, move), default=None)
    return None if taken and taken[1].locals is state.locals and taken[1] == state else taken


def _likeness(move: Move, wanted: Move) -> tuple[Any, ...]:
    """How well an outcome of an event corresponds to that in the original run."""
    one: Action = move[0]
    other: Action = wanted[0]
    same_locals = sum(a is b for a, b in zip(move[1].locals, wanted[1].locals, strict=False))
    return one.reads == other.reads, one.label == other.label, one.sends == other.sends, same_locals
