"""Estimates from a sample how many stored states differ only in their messages.

The estimates only choose among searches, so no verdict depends on them.
"""

from collections import Counter
from collections.abc import Callable, Hashable
from functools import partial
from math import comb, isqrt
from random import Random

import attrs

from splitbrain.search.reductions.symmetry import Symmetry
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System

#: The sample has about this many pairs for each stored state. A gain of 25 then gives 24 equal pairs.
PAIRS_PER_STATE = 1
#: See `Counts.state_at`.
StateAt = Callable[[float], ClusterState]


def dead_message_gain(system: System, state_at: StateAt, states: int) -> float:
    """The gain from removing the messages that their receivers ignore now.

    Args:
        system: Not that of the search, whose calls are verified.
    """
    return _gain(partial(_without_ignored, system), state_at, states)


def message_gain(symmetry: Symmetry | None, state_at: StateAt, states: int) -> float:
    """The gain from removing all messages, in a search with this symmetry."""

    def key(state: ClusterState) -> Hashable:
        vector = attrs.evolve(state, flight=())
        return symmetry.key(vector) if symmetry else vector

    return _gain(key, state_at, states)


def _gain(key: Callable[[ClusterState], Hashable], state_at: StateAt, states: int) -> float:
    """The mean number of states that have the key of a stored state, including itself.

    If each state has `gain - 1` equivalent ones, a random pair is equivalent with the probability
    `(gain - 1) / (states - 1)`.
    """
    size = min(states, isqrt(2 * PAIRS_PER_STATE * states))
    if size < 2:
        return 1.0
    indices = Random(0).sample(range(states), size)
    classes = Counter(key(state_at((index + 0.5) / states)) for index in indices)
    equivalent_pairs = sum(comb(count, 2) for count in classes.values())
    return 1 + (states - 1) * equivalent_pairs / comb(size, 2)


def _without_ignored(system: System, state: ClusterState) -> Hashable:
    model = system.model_cache
    receivers = dict(zip(system.ids, map(model.value, state.locals), strict=True))
    live = [
        each for each in state.flight if not model.ignores(receivers[each.dst], model.value(each))
    ]
    return state.locals, state.world, state.history, tuple(live)
