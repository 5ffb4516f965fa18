"""Canonical keys for symmetry reduction, without enumerating all permutations.

Processes are sorted by a signature that renaming preserves, so only ties are permuted. Tied processes
whose exchange leaves the state unchanged (twins) need not be permuted among themselves. The least of
the remaining images is the same for every state of an orbit, so orbits are counted exactly.
"""

from collections.abc import Iterator, Mapping, Sequence
from functools import cache
from itertools import chain, combinations, groupby, product
from typing import Any
from zlib import crc32

from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.values import Id, rename, value_type

#: The interchangeable processes in some order. The k-th of them is renamed to the k-th member.
Order = tuple[Id, ...]
#: Interned numbers of a state's parts: local states, then fault state and history, then messages.
Parts = tuple[tuple[int, ...], ...]


class Orbits:
    """Computes a key that two states share if and only if one is a renaming of the other."""

    def __init__(self, system: System, groups: Sequence[Order]) -> None:
        self._value = system.model_cache.value
        self._fifo = system.network.kind == "fifo"
        self._group = {id: at for at, group in enumerate(groups) for id in group}
        self.members: Order = tuple(self._group)
        self._images: dict[Order, dict[int, int]] = {}
        #: By `id()`: a value, which keeps that id in use, and its signatures.
        self._signed: dict[int, tuple[Any, Sequence[int]]] = {}
        self._signatures = cache(lambda number: self.signatures(self._value[number]))

    def signatures(self, value: Any) -> list[int]:
        """For each member, a 48-bit hash of the part that it plays in a value. It needs no seed."""
        return [signature % (1 << 48) for signature in self._signature(value)]

    def _signature(self, value: Any) -> Sequence[int]:
        found = self._signed.get(id(value))
        if found is None:
            found = self._signed[id(value)] = value, self._sign(value)
        return found[1]

    def _sign(self, value: Any) -> Sequence[int]:
        if isinstance(value, Id) and value in self._group:
            return [hash((self._group[value], value == member)) for member in self.members]
        parts = value_type(value.__class__).parts
        inner = [self._signature(part) for part in parts(value)] if parts else []
        if not inner:
            return [crc32(repr(value).encode(errors="replace"))] * len(self.members)
        # Renaming may reorder a tuple too, if a converter keeps it sorted.
        if isinstance(value, tuple | frozenset | Mapping):
            return [_mixed(sorted(column)) for column in zip(*inner, strict=True)]
        name = crc32(value.__class__.__name__.encode())
        return [_mixed([name, *column]) for column in zip(*inner, strict=True)]

    def key(self, state: ClusterState) -> tuple[Any, ...]:
        """The key of a state's orbit."""
        values = state.locals, (state.world.symmetry_key, state.history), state.flight
        parts = tuple([tuple(map(self._value.number, each)) for each in values])
        totals = map(sum, zip(*map(self._signatures, chain(*parts)), strict=True))
        rank = dict(zip(self.members, zip(self._group.values(), totals, strict=True), strict=True))
        ties = groupby(sorted(rank, key=rank.__getitem__), rank.get)
        choices = [_arrangements(self._twins(parts, list(tied))) for _, tied in ties]
        return state.world.budget, min(
            self._image(parts, sum(each, ())) for each in product(*choices)
        )

    def _twins(self, parts: Parts, tied: list[Id]) -> list[list[Id]]:
        """Partition tied processes into classes of twins."""
        classes = [tied[:1]]
        unchanged = self._image(parts, self.members) if tied[1:] else ()
        for id in tied[1:]:
            for twins in classes:
                swap = {id: twins[0], twins[0]: id}
                if self._image(parts, tuple([swap.get(m, m) for m in self.members])) == unchanged:
                    twins.append(id)
                    break
            else:
                classes.append([id])
        return classes

    def _image(self, parts: Parts, order: Order) -> Parts:
        images = self._images.setdefault(order, {})
        value = self._value
        for number in chain(*parts):
            if number not in images:
                names = dict(zip(order, self.members, strict=True))
                images[number] = value.number(rename(value[number], names))
        locals_, rest, flight = ([images[number] for number in each] for each in parts)
        flight.sort(key=(lambda number: value[number].channel) if self._fifo else None)
        # A local state contains its id, so its position carries no information.
        return tuple(sorted(locals_)), tuple(rest), tuple(flight)


def _mixed(numbers: list[int]) -> int:
    """A hash. That of a tuple alone is nearly linear, so sums of signatures would collide."""
    number = hash(tuple(numbers))
    return hash((number ^ number >> 29,)) >> 8


def _arrangements(classes: list[list[Id]]) -> Iterator[Order]:
    """Every interleaving of these lists."""
    first, *others = classes
    rests = _arrangements(others) if others else [()]
    for rest in rests:
        for places in combinations(range(len(first) + len(rest)), len(first)):
            order = list(rest)
            for place, id in zip(places, first, strict=True):
                order.insert(place, id)
            yield tuple(order)
