"""Turns a run of a search without dead messages into a run of the model itself.

Each step is taken again. A dead message that blocks it, at the head of a FIFO channel or under
synchronous timing, is delivered first. Before a loss in an outage, it is lost too. Echoes that were
taken at once are taken one by one.
"""

from collections.abc import Iterable, Iterator
from itertools import pairwise

import attrs

from splitbrain.errors import NotApplicableError
from splitbrain.search.lasso import Lasso
from splitbrain.search.request import DEAD_MESSAGES
from splitbrain.search.runs import Run
from splitbrain.semantics.outages import MESSAGE_LOST
from splitbrain.semantics.reductions.echoes import differ_only_in_messages
from splitbrain.semantics.state import Action, ClusterState, Move
from splitbrain.semantics.system import System

#: How often a cycle may be repeated until the dead messages repeat too.
MAX_CYCLE_REPETITIONS = 3
_NEEDS_MESSAGE = "a run needs a message that was removed"


def lift(system: System, run: Run, *, settled: bool = False) -> Run:
    """Take the steps again with all messages.

    Args:
        settled: The run ends in a quiescent state.
    """
    reduced = run[0][1]
    start = next(s for s in system.initial_states() if _extends(s, reduced))
    lifted = _continued(system, ((None, start),), run)
    return _drained(system, lifted, run[-1][1]) if settled else lifted


def lift_lasso(system: System, lasso: Lasso) -> Lasso:
    """Like `lift`. The cycle must return to a state with the same dead messages."""
    reduced = lasso.run
    begin = len(lasso.run) - 1 if lasso.loop is None else lasso.loop
    run = lift(system, reduced[: lasso.trapped + 1])
    trapped = len(run) - 1
    run = _continued(system, run, reduced[lasso.trapped : begin + 1])
    if lasso.loop is None:
        return attrs.evolve(lasso, run=_drained(system, run, reduced[-1][1]), trapped=trapped)
    run = _drained(system, run, reduced[begin][1])
    for _ in range(MAX_CYCLE_REPETITIONS):
        loop = len(run) - 1
        for step in pairwise(reduced[begin:]):
            run = _drained(system, _continued(system, run, step), step[1][1])
        if lasso.shift or run[-1][1] == run[loop][1]:
            return attrs.evolve(lasso, run=run, trapped=trapped, loop=loop)
    raise NotApplicableError(DEAD_MESSAGES, "dead messages pile up in a cycle")


def _continued(system: System, run: Run, reduced: Run) -> Run:
    """The run with the steps of a reduced one that begins where it ends."""
    moves = list(run)
    for at, (action, after) in enumerate(reduced[1:]):
        if _only_sends(system, reduced[at][1], after):
            moves += _echoes(system, moves[-1][1], after)
            continue
        is_last = action.is_last_copy
        while True:
            state = moves[-1][1]
            # Cuts come last, and there may be millions.
            parts = [frozenset(action.pairs) | after.world.blocked] if action.kind == "cut" else []
            steps = system.successors(state, parts if not system.partitions.listable else None)
            alike = (m for m in steps if m[0] == action and m[0].is_last_copy == is_last)
            move = next((m for m in alike if _extends(m[1], after)), None)
            if move:
                break
            if action.kind == MESSAGE_LOST and (move := _loss_ahead(steps, action)):
                if _has_lost(move[1], action):
                    break
                moves.append(move)
                continue
            idle = _idle(system, state, reduced[at][1])
            channel = action.envelope and action.envelope.channel
            idle.sort(key=lambda m: (m[0].envelope and m[0].envelope.channel) != channel)
            if not idle:
                raise NotApplicableError(DEAD_MESSAGES, _NEEDS_MESSAGE)
            moves.append(idle[0])
        moves.append(move)
    return tuple(moves)


def _only_sends(system: System, before: ClusterState, after: ClusterState) -> bool:
    """Whether a step may stand for several echoes."""
    has_echoes = system.network.kind == "set" and system.reductions.hides_delays
    return has_echoes and differ_only_in_messages(before, after)


def _echoes(system: System, state: ClusterState, reduced: ClusterState) -> Iterator[Move]:
    """The echoes that send the messages of the reduced state, which the other state lacks."""
    while missing := {*reduced.flight}.difference(state.flight):
        moves = (m for m in system.successors(state, ()) if not missing.isdisjoint(m[0].sends))
        echo = next((move for move in moves if differ_only_in_messages(state, move[1])), None)
        if echo is None:
            raise NotApplicableError(DEAD_MESSAGES, _NEEDS_MESSAGE)
        yield echo
        state = echo[1]


def _loss_ahead(steps: Iterable[Move], loss: Action) -> Move | None:
    """The loss of the dead message at the head of the channel in which this loss occurs."""
    assert loss.envelope
    for action, after in steps:
        channel = action.envelope and action.envelope.channel
        if action.kind == MESSAGE_LOST and channel == loss.envelope.channel:
            return action, after
    return None


def _has_lost(state: ClusterState, loss: Action) -> bool:
    """Whether the message of a loss has gone with the one ahead, in a step that empties a channel."""
    return loss.envelope not in state.flight


def _drained(system: System, run: Run, reduced: ClusterState) -> Run:
    while idle := _idle(system, run[-1][1], reduced):
        run = (*run, idle[0])
    return run


def _idle(system: System, state: ClusterState, reduced: ClusterState) -> list[Move]:
    """The steps that only consume a dead message, or on a set network only send some."""
    return [
        (action, after)
        for action, after in system.fault_free_steps(state)
        if _extends(after, reduced)
        if system.network.kind == "set"
        or (action.envelope and action.envelope not in reduced.flight and not action.sends)
    ]


def _extends(state: ClusterState, reduced: ClusterState) -> bool:
    """Whether a state is the reduced one with further messages."""
    return (
        differ_only_in_messages(state, reduced)
        and tuple([e for e in state.flight if e in reduced.flight]) == reduced.flight
    )
