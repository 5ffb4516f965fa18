"""A lazy, ordered sequence of the partitions that one cut of the network can make.

Twenty processes have half a million partitions, so they are never stored: a search iterates over
them, and a random walk selects one by index.
"""

import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cached_property
from itertools import combinations, islice, permutations
from math import comb
from typing import Any

from splitbrain.errors import ModelError
from splitbrain.semantics.environment import Cut
from splitbrain.semantics.world import Pair
from splitbrain.spec.values import Id

#: Python's maximum length of a sequence, less room for a state's other successors.
MOST_COUNTED = sys.maxsize - (1 << 32)
#: The maximum number of partitions that the table engine lists for each fault state.
MOST_LISTED = 1 << 14
#: Whether a cut of this shape around a process blocks a pair.
_AROUND_ONE: dict[Cut, Callable[[Id, Pair], bool]] = {
    "into": lambda id, pair: pair[1] == id,
    "out-of": lambda id, pair: pair[0] == id,
    "star": lambda id, pair: id not in pair,
}


class Partitions(Sequence[frozenset[Pair]]):
    """The distinct sets of pairs that one cut can block, in this order: symmetric (smaller sides
    first), intersecting, one-way, into a node, out of a node, and stars."""

    def __init__(self, ids: Sequence[Id], shapes: Sequence[Cut]) -> None:
        self._ids = tuple(ids)
        self._numbers = {id: number for number, id in enumerate(ids)}
        self._pairs = {(a, b): (a, b) for a in ids for b in ids if a != b}
        n = len(ids)
        #: The number of sides of each size. Of two equal halves, the one with the first process
        #: represents both.
        self._sides = [
            comb(n, size) if 2 * size < n else comb(n - 1, size - 1)
            for size in range(1, n // 2 + 1)
            if "symmetric" in shapes
        ]
        # With two processes a symmetric and an intersecting cut are the same.
        crossed = "intersecting" in shapes and not (n == 2 and self._sides)
        others = [frozenset({(a, b), (b, a)}) for a, b in combinations(ids, 2) if crossed]
        others += [frozenset({pair}) for pair in self._pairs if "one-way" in shapes]
        for shape, blocks in _AROUND_ONE.items():
            if shape in shapes:
                for id in ids:
                    others.append(frozenset(pair for pair in self._pairs if blocks(id, pair)))
        self._others = [*dict.fromkeys(filter(None, others))]

    @property
    def listable(self) -> bool:
        """Whether they are few enough to list for each fault state."""
        return len(self) <= MOST_LISTED

    def beyond(self, blocked: frozenset[Pair]) -> Sequence[frozenset[Pair]]:
        """The partitions that block more than these pairs."""
        return Remaining(self, blocked) if blocked else self

    def __len__(self) -> int:
        # A sequence cannot be longer, so from 64 processes on a walk omits the rest.
        return min(sum(self._sides) + len(self._others), MOST_COUNTED)

    def __iter__(self) -> Iterator[frozenset[Pair]]:
        for size, count in enumerate(self._sides, 1):
            sides = combinations(range(len(self._ids)), size)
            yield from map(self._parted, islice(sides, count))
        yield from self._others

    def __getitem__(self, at: Any) -> Any:
        if not 0 <= at < len(self):
            raise IndexError(at)
        for size, count in enumerate(self._sides, 1):
            if at < count:
                return self._parted(_combination(len(self._ids), size, at))
            at -= count
        return self._others[at]

    def within(self, blocked: frozenset[Pair]) -> list[int]:
        """The indices of the partitions that block only these pairs, in order."""
        n = len(self._ids)
        found = []
        if self._sides:
            # A side is cut off if and only if it consists of whole groups. The first process's
            # group is always on the other side.
            groups = self._groups(blocked)[1:]
            for many in range(1, len(groups) + 1):
                for chosen in combinations(groups, many):
                    side = {member for group in chosen for member in group}
                    if 2 * len(side) >= n:
                        side = set(range(n)) - side
                    found.append(sum(self._sides[: len(side) - 1]) + _rank(n, side))
        begin = sum(self._sides)
        found += [begin + at for at, pairs in enumerate(self._others) if pairs <= blocked]
        return sorted(found)

    def _parted(self, side: Sequence[int]) -> frozenset[Pair]:
        here = [self._ids[at] for at in side]
        there = [id for at, id in enumerate(self._ids) if at not in side]
        # Pairs are shared: a state holds hundreds of them.
        pairs = self._pairs
        return frozenset(pair for a in here for b in there for pair in (pairs[a, b], pairs[b, a]))

    def _groups(self, blocked: frozenset[Pair]) -> list[set[int]]:
        """The groups of nodes that are fully cut off from each other, starting with the first
        node's."""
        groups: list[set[int]] = []
        for number, id in enumerate(self._ids):
            joined = {number}
            apart = []
            for group in groups:
                others = [self._ids[at] for at in group]
                if all((id, o) in blocked and (o, id) in blocked for o in others):
                    apart.append(group)
                else:
                    joined |= group
            groups = [joined, *apart] if 0 in joined else [*apart, joined]
        return groups


class LinkPartitions(Sequence[frozenset[Pair]]):
    """The partitions that one cut can make, restricted to the links between given roles.

    A link is cut as a partition of its processes would cut it, so one client or all of them can be
    separated from the lock.
    """

    def __init__(self, ids: Sequence[Id], shapes: Sequence[Cut], links: Iterable[str]) -> None:
        """Raises ModelError if there are too many to list."""
        found: dict[frozenset[Pair], None] = {}
        for link in links:
            pairs = {(a, b) for a, b in permutations(ids, 2) if _names(a, b, link)}
            ends = [id for id in ids if any(id in pair for pair in pairs)]
            parted = Partitions(ends, shapes)
            if not parted.listable:
                raise ModelError(
                    f"partitions: the link {link} joins {len(ends)} nodes, which have too many"
                    " partitions to enumerate: choose fewer nodes, or a budget without a link"
                )
            found.update(dict.fromkeys(cut & pairs for cut in parted if cut & pairs))
        self._cuts = tuple(found)
        self.listable = True

    def beyond(self, blocked: frozenset[Pair]) -> Sequence[frozenset[Pair]]:
        """The partitions that block more than these pairs."""
        return [pairs for pairs in self._cuts if not pairs <= blocked]

    def __len__(self) -> int:
        return len(self._cuts)

    def __getitem__(self, at: Any) -> Any:
        return self._cuts[at]


def _names(a: Id, b: Id, link: str) -> bool:
    return link in (f"{a.kind}-{b.kind}", f"{b.kind}-{a.kind}")


class Remaining(Sequence[frozenset[Pair]]):
    """The partitions that block more than is blocked already."""

    def __init__(self, partitions: Partitions, blocked: frozenset[Pair]) -> None:
        self._partitions = partitions
        self._blocked = blocked

    @cached_property
    def _left_out(self) -> list[int]:
        return self._partitions.within(self._blocked)

    def __len__(self) -> int:
        return len(self._partitions) - len(self._left_out)

    def __iter__(self) -> Iterator[frozenset[Pair]]:
        return (pairs for pairs in self._partitions if not pairs <= self._blocked)

    def __getitem__(self, at: Any) -> Any:
        for number in self._left_out:
            if number <= at:
                at += 1
        return self._partitions[at]


def _combination(n: int, size: int, at: int) -> tuple[int, ...]:
    """The combination of 0, 1 ... n - 1 at this index of `itertools.combinations`."""
    chosen: list[int] = []
    for number in range(n):
        if len(chosen) == size:
            break
        with_it = comb(n - number - 1, size - len(chosen) - 1)
        if at < with_it:
            chosen.append(number)
        else:
            at -= with_it
    return tuple(chosen)


def _rank(n: int, chosen: set[int]) -> int:
    """The index of this combination in `itertools.combinations`."""
    rank = 0
    left = len(chosen)
    for number in range(max(chosen)):
        if number in chosen:
            left -= 1
        else:
            rank += comb(n - number - 1, left - 1)
    return rank
