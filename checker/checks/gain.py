"""Estimates from a sample how many stored states differ only in dead messages.

The estimate only decides when reductions begin, so no verdict depends on it.
"""

from collections import Counter
from collections.abc import Callable
from math import comb, isqrt
from random import Random
from typing import Any

from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System

#: The sample has about this many pairs for each stored state. A gain of 25 then gives 24 equal pairs.
PAIRS_PER_STATE = 1


def dead_message_gain(
    system: System, state_at: Callable[[float], ClusterState], states: int
) -> float:
    """The mean number of states that become one with a stored state, including itself.

    A message counts as dead if its receiver ignores it now. If each state has `gain - 1` equivalent
    ones, a random pair is equivalent with the probability `(gain - 1) / (states - 1)`.

    Args:
        system: Not that of the search, whose calls are verified.
        state_at: See `Counts.state_at`.
        states: The number of stored states.
    """
    size = min(states, isqrt(2 * PAIRS_PER_STATE * states))
    if size < 2:
        return 1.0
    # In ascending order, because cached tables recreate their objects in that order.
    indices = sorted(Random(0).sample(range(states), size))
    sample = (state_at((index + 0.5) / states) for index in indices)
    classes = Counter(_without_ignored(system, state) for state in sample)
    equivalent_pairs = sum(comb(count, 2) for count in classes.values())
    return 1 + (states - 1) * equivalent_pairs / comb(size, 2)


def _without_ignored(system: System, state: ClusterState) -> tuple[Any, ...]:
    model = system.model_cache
    receivers = dict(zip(system.ids, map(model.value, state.locals), strict=True))
    live = [
        each for each in state.flight if not model.ignores(receivers[each.dst], model.value(each))
    ]
    return state.locals, state.world, state.history, tuple(live)
