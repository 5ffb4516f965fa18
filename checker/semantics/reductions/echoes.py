"""Echoes: steps that only send, such as a heartbeat or the refusal of a stale request.

On a set network, more messages disable nothing. A state that has an echo therefore takes all its echoes
at once, and no other step. The conditions and the argument are in docs/development/reductions.md.
"""

from collections.abc import Iterable

import attrs

from splitbrain.semantics.network import Network
from splitbrain.semantics.state import ClusterState, Move
from splitbrain.spec.values import same_items


def differ_only_in_messages(first: ClusterState, second: ClusterState) -> bool:
    """Whether two states have the same local states, fault state and histories."""
    return (
        same_items(first.locals, second.locals)
        and first.world == second.world
        and same_items(first.history, second.history)
    )


def merged_echoes(network: Network, state: ClusterState, moves: Iterable[Move]) -> list[Move]:
    """The echoes among the moves of a state. Each leads to the state with the messages of all.

    Args:
        moves: Without self-loops.
    """
    echoes = [move for move in moves if differ_only_in_messages(move[1], state)]
    if not echoes:
        return []
    sent = (envelope for _, after in echoes for envelope in after.flight)
    merged = attrs.evolve(state, flight=network.put(state.flight, sent))
    return [(action, merged) for action, _ in echoes]
