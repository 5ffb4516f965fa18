"""A state of the search, in the numbers of `tables.py`."""

from typing import NamedTuple

from splitbrain.search.episodes.tables import LocalStep
from splitbrain.semantics.network import Flight
from splitbrain.semantics.state import ClusterState

#: The node that has sent some messages in one step, and those of them that have not arrived.
Wave = tuple[int, tuple[int, ...]]
#: A run as a linked list, so that positions share their beginnings. It is an initial state, or a
#: shorter trail with one more step.
type Trail = ClusterState | tuple[Trail, LocalStep]

#: The length of `Life.latest`.
REMEMBERED_KINDS = 3


class Life(NamedTuple):
    """The kinds of the steps that one node has taken; see `step_kinds.py`."""

    #: All of them, as a set of bits.
    kinds: int = 0
    latest: tuple[int, ...] = ()

    def after(self, kind: int) -> Life:
        return Life(self.kinds | 1 << kind, (*self.latest, kind)[-REMEMBERED_KINDS:])


class Position(NamedTuple):
    """A point at which an episode can be cut off, and from which another can begin."""

    locals: tuple[int, ...]
    history: int
    world: int
    #: The waves that were put off.
    late: tuple[Wave, ...]
    #: The network of the real state; None unless its order or its exact content matters.
    flight: Flight | None
    lives: tuple[Life, ...]
    trail: Trail
    #: The length of the trail in episodes and in steps.
    episodes: int
    steps: int


def unrolled(trail: Trail) -> tuple[ClusterState, list[LocalStep]]:
    """The initial state of a trail, and its steps in their order."""
    steps = []
    while isinstance(trail, tuple):
        trail, step = trail
        steps.append(step)
    return trail, steps[::-1]
