"""The ways to divide positions into cells. No cell depends on the network or on the names of nodes.

A round uses only one, because rounds with several had too many cells and found less.
"""

from abc import ABC, abstractmethod
from collections.abc import Hashable, Iterable
from functools import reduce
from operator import or_
from random import Random
from typing import Any

from splitbrain.search.episodes.position import Position
from splitbrain.search.episodes.shapes import Shapes
from splitbrain.search.episodes.tables import Tables
from splitbrain.search.memo import Memo
from splitbrain.semantics.storage import memory

#: `SomeFields` draws one of these as the number of its fields.
FIELD_COUNTS = (2, 3, 3, 5)


class Division(ABC):
    """A position may lie in several cells."""

    #: Whether `keys` reads `Position.lives`. Otherwise an episode does not update those.
    reads_lives = True

    def __init__(self, tables: Tables, shapes: Shapes, random: Random) -> None:
        self._tables = tables
        self._shapes = shapes

    @abstractmethod
    def keys(self, position: Position) -> Iterable[Hashable]:
        """Those of its cells."""


class EachField(Division):
    """A cell for the values that one field has in the cluster, such as the logs."""

    reads_lives = False

    def __init__(self, tables: Tables, shapes: Shapes, random: Random) -> None:
        super().__init__(tables, shapes, random)
        self._fields = tables.fields
        self._shapes_of_local = Memo[int, list[int]](self._local_shapes)

    def _values(self, local: int) -> list[Any]:
        state = memory(self._tables.locals.values[local])
        return [getattr(state, name, None) for name in self._fields]

    def _local_shapes(self, local: int) -> list[int]:
        return self._shapes.of_each(self._values(local)) or [0]

    def keys(self, position: Position) -> Iterable[Hashable]:
        by_node = map(self._shapes_of_local.__getitem__, position.locals)
        return enumerate(map(sum, zip(*by_node, strict=True)))


class SomeFields(EachField):
    """A cell for the values of a few random fields together, such as the role and the log."""

    def __init__(self, tables: Tables, shapes: Shapes, random: Random) -> None:
        super().__init__(tables, shapes, random)
        count = min(random.choice(FIELD_COUNTS), len(tables.fields))
        self._fields = random.sample(tables.fields, count)

    def _local_shapes(self, local: int) -> list[int]:
        return [self._shapes.of_all(self._values(local))]


class KindsOfNode(Division):
    """A cell for the set of the kinds of steps that one node has taken."""

    def keys(self, position: Position) -> Iterable[Hashable]:
        return [life.kinds for life in position.lives]


class KindsOfCluster(Division):
    """A cell for the set of the kinds of steps that any node has taken."""

    def keys(self, position: Position) -> Iterable[Hashable]:
        return [reduce(or_, [life.kinds for life in position.lives])]


class LatestOfNode(Division):
    """A cell for the kinds of the latest steps of one node."""

    def keys(self, position: Position) -> Iterable[Hashable]:
        return [life.latest for life in position.lives]


class LastOfEachNode(Division):
    """A cell for the kinds of the last steps of all nodes."""

    def keys(self, position: Position) -> Iterable[Hashable]:
        return [tuple(sorted([life.latest[-1:] for life in position.lives]))]
