"""Describes values without the names of nodes, and with only some of their details."""

import re
from collections import defaultdict
from collections.abc import Hashable, Iterable, Mapping, Sequence
from functools import partial
from random import Random
from typing import Any, NamedTuple

import attrs

from splitbrain.search.memo import Memo
from splitbrain.spec.values import Id, is_record, value_type

#: Sums of this many random bits do not collide by chance.
SHAPE_BITS = 58


class Detail(NamedTuple):
    """What a shape shows. With less, a protocol with rich states has fewer cells."""

    #: The probability that a field of a nested record counts, such as the ballot of a log entry.
    nested_fields: float = 1
    has_numbers: bool = True


class Shapes:
    """Gives two values one number if they differ only in ids of one role, or in omitted details.

    The numbers are random, so that their sum identifies a multiset of shapes.
    """

    def __init__(self, ids: Sequence[Id], detail: Detail, seed: int) -> None:
        """seed: chooses the nested fields."""
        self._detail = detail
        self._seed = seed
        self._numbers: dict[Hashable, int] = defaultdict(partial(Random(0).getrandbits, SHAPE_BITS))
        #: By `id()`. The system keeps all parts of its values alive.
        self._known: dict[int, int] = {}
        self._kept_fields = Memo[type, list[str]](self._draw_fields)
        #: The number of a node in a string such as "value of n2".
        self._node_number = re.compile(
            "|".join(rf"(?<=\b{re.escape(id.kind)}){id.number}\b" for id in ids)
        )

    def of_each(self, values: Iterable[Any]) -> list[int]:
        """The shape of each of these parts of a state."""
        known = self._known.get
        return [known(id(value)) or self._shape(value) for value in values]

    def of_all(self, values: Iterable[Any]) -> int:
        """One shape for all of them, in their order."""
        return self._numbers[tuple(self.of_each(values))]

    def _shape(self, value: Any) -> int:
        shape = self._numbers[value.__class__, self._content(value)]
        self._known[id(value)] = shape
        return shape

    def _content(self, value: Any) -> Hashable:
        cls = value.__class__
        if cls is str:
            return self._node_number.sub("", value)
        if cls is int:
            return value if self._detail.has_numbers else None
        if isinstance(value, Id):
            return value.kind
        parts = value_type(cls).parts
        if parts is None:
            return value_type(cls).key(value)
        if isinstance(value, frozenset | Mapping):
            return sum(self.of_each(parts(value)))
        if is_record(cls):
            return self.of_all([getattr(value, name) for name in self._kept_fields[cls]])
        return self.of_all(parts(value))

    def _draw_fields(self, cls: Any) -> list[str]:
        random = Random(f"{self._seed} {cls.__name__}")
        names = attrs.fields_dict(cls)
        return [name for name in names if random.random() < self._detail.nested_fields]
