"""Takes the steps of a run again, in another system or after some were removed."""

from collections.abc import Iterable, Iterator, Sequence
from typing import Any, Literal

import attrs

from splitbrain.errors import ModelError
from splitbrain.search.runs import Run
from splitbrain.semantics.state import Action, ClusterState, Move
from splitbrain.semantics.system import System
from splitbrain.spec.protocol import Envelope
from splitbrain.spec.real_code.panics import Panicked
from splitbrain.traces.plain import plain, short

#: How often a run is tried on fresh nodes. Threaded code may diverge in one run of ten.
FRESH_NODE_TRIES = 4

#: How a message of the original run is identified in a changed one: by its content, by the step that
#: sends it, or by its type and channel.
Matching = Literal["content", "origin", "type"]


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
        cuts = system.cuts_within(state, world.blocked) if system.is_within(state) else ()
        return [system.cut(state, pairs) for pairs in cuts if pairs >= {*action.pairs}]
    if action.envelope is None:
        return event_outcomes(system, state, action, None, limited=limited)
    envelope = _in_flight(system, state, action.envelope, loosely)
    return event_outcomes(system, state, action, envelope)


def event_outcomes(
    system: System,
    state: ClusterState,
    action: Action,
    envelope: Envelope | None,
    *,
    limited: bool = True,
) -> list[Move]:
    """The successors by the event of an action of another run, which is not a cut.

    Args:
        envelope: The message that stands for that of the action; None if there is none.
    """
    if action.envelope and envelope is None:
        return []
    moves = system.moves_of(state, action.kind, action.name, envelope or action.process, limited)
    return [move for move in moves if move[0].peer == action.peer]


def _in_flight(
    system: System, state: ClusterState, wanted: Envelope, loosely: bool
) -> Envelope | None:
    channel = [e for e in state.flight if e.dst == wanted.dst and e.src == wanted.src]
    channel = channel[:1] if system.environment.network == "fifo" else channel
    alike = [e for e in channel if type(e.message) is type(wanted.message)]
    return next((e for e in alike if e == wanted), alike[-1] if alike and loosely else None)


def most_similar(
    system: System, state: ClusterState, move: Move, limited: bool = True
) -> Move | None:
    """The successor that corresponds best to a move, if there is one and it changes the state.

    limited: whether the bounds of the scope apply to a timeout.
    """
    taken = _closest(_similar(system, state, move, limited=limited), move)
    return None if taken and is_self_loop(state, taken) else taken


def is_self_loop(state: ClusterState, move: Move) -> bool:
    """Whether a move from this state changes nothing."""
    _, after = move
    return after.locals is state.locals and after == state


def retaken(
    system: System, state: ClusterState, moves: Iterable[Move], matching: Matching
) -> Iterator[Move | None]:
    """Take the steps of another run from a state. Yields None for each that is not possible."""
    replacements: dict[Envelope, Envelope] = {}
    for action, after in moves:
        if action.envelope in replacements and replacements[action.envelope] in state.flight:
            action = attrs.evolve(action, envelope=replacements[action.envelope])
        wanted = (action, after)
        taken = _closest(_similar(system, state, wanted, loosely=matching == "type"), wanted)
        yield taken
        if taken is None:
            continue
        new_action, state = taken
        if matching == "origin":
            replacements.update(counterparts(action.sends, new_action.sends))


def counterparts(
    original: Sequence[Envelope], changed: Sequence[Envelope]
) -> Iterator[tuple[Envelope, Envelope]]:
    """Pair the messages that one step sends in two runs, by their receiver and their order."""
    for receiver in dict.fromkeys(envelope.dst for envelope in original):
        old = [envelope for envelope in original if envelope.dst == receiver]
        new = [envelope for envelope in changed if envelope.dst == receiver]
        yield from zip(old, new, strict=False)


def _closest(moves: Iterable[Move], wanted: Move) -> Move | None:
    return max(moves, key=lambda move: _likeness(move, wanted), default=None)


def _likeness(move: Move, wanted: Move) -> tuple[Any, ...]:
    """How well an outcome of an event corresponds to that in the original run."""
    one: Action = move[0]
    other: Action = wanted[0]
    same_locals = sum(a is b for a, b in zip(move[1].locals, wanted[1].locals, strict=False))
    return (
        one.reads == other.reads,
        one.label == other.label,
        one.sends == other.sends,
        same_locals,
        one.is_last_copy == other.is_last_copy,
    )
