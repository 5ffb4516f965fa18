"""Partitions as walls between lanes and as cut links, and the order of lanes that suits them.

A wall between two neighbouring lanes says that no process on one side reaches any on the other, in
both directions or in one. Blocked pairs that no wall covers are drawn as links.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache
from itertools import groupby, permutations, product
from typing import Literal

from attrs import evolve, frozen

Pair = tuple[str, str]
Kind = Literal["full", "one-way"]

#: Up to here all orders of the lanes are tried.
_MOST_LANES_TO_REORDER = 7


@frozen
class Wall:
    """A wall right of lane number `gap`, and the pairs that it stands for."""

    gap: int
    kind: Kind
    pairs: frozenset[Pair]


@frozen
class Partition:
    """Pairs that stay blocked in the rows from `first` to `last`."""

    first: int
    last: int
    label: str
    walls: tuple[Wall, ...]


@frozen
class Link:
    """The links from `sources` to `targets`, and back if `mutual`, cut from row `first` to `last`."""

    sources: tuple[str, ...]
    targets: tuple[str, ...]
    mutual: bool
    first: int = 0
    last: int = 0

    @property
    def pairs(self) -> frozenset[Pair]:
        """The blocked pairs."""
        back = product(self.targets, self.sources) if self.mutual else ()
        return frozenset((*product(self.sources, self.targets), *back))

    @property
    def label(self) -> str:
        """`n1 ↔ n3 n4`, or `n1 → n3`."""
        return f"{' '.join(self.sources)} {'↔' if self.mutual else '→'} {' '.join(self.targets)}"


def order_lanes(lanes: tuple[str, ...], cuts: Iterable[frozenset[Pair]]) -> tuple[str, ...]:
    """The order of lanes in which the fewest walls cover the most pairs; as given, if as good."""
    distinct = frozenset(cut for cut in cuts if cut)
    if not distinct or len(lanes) > _MOST_LANES_TO_REORDER:
        return lanes
    return _best_order(lanes, distinct)


@lru_cache(maxsize=64)
def _best_order(lanes: tuple[str, ...], cuts: frozenset[frozenset[Pair]]) -> tuple[str, ...]:
    def badness(candidate: tuple[str, ...]) -> tuple[int, int]:
        walls = {cut: walls_of(candidate, cut) for cut in cuts}
        uncovered = sum(len(cut.difference(*(w.pairs for w in walls[cut]))) for cut in cuts)
        return uncovered, sum(map(len, walls.values()))

    return min(permutations(lanes), key=badness)


def walls_of(lanes: Sequence[str], cut: frozenset[Pair]) -> tuple[Wall, ...]:
    """The gaps between lanes across which a cut blocks everything in at least one direction."""
    walls = []
    for gap in range(len(lanes) - 1):
        sides = lanes[: gap + 1], lanes[gap + 1 :]
        closed = [way for way in (sides, sides[::-1]) if all(p in cut for p in product(*way))]
        if closed:
            pairs = frozenset(pair for one, other in closed for pair in product(one, other))
            walls.append(Wall(gap, "full" if len(closed) == 2 else "one-way", pairs))
    return tuple(walls)


def partitions(lanes: tuple[str, ...], blocked: Sequence[frozenset[Pair]]) -> tuple[Partition, ...]:
    """The partitions of a run, given the pairs that are blocked in each row."""
    found = []
    for cut, run in groupby(enumerate(blocked), key=lambda row: row[1]):
        rows = [row for row, _ in run]
        if cut:
            found.append(Partition(rows[0], rows[-1], label(lanes, cut), walls_of(lanes, cut)))
    return tuple(found)


def cut_links(lanes: tuple[str, ...], blocked: Sequence[frozenset[Pair]]) -> tuple[Link, ...]:
    """The blocked pairs that no wall covers. Each link lasts until it heals."""
    links: list[Link] = []
    for cut, run in groupby(enumerate(blocked), key=lambda row: row[1]):
        rows = [row for row, _ in run]
        left = cut.difference(*(wall.pairs for wall in walls_of(lanes, cut)))
        for index, link in enumerate(links):
            if link.last == rows[0] - 1 and link.pairs <= cut:
                links[index] = evolve(link, last=rows[-1])
                left -= link.pairs
        links += (evolve(link, first=rows[0], last=rows[-1]) for link in _links(lanes, left))
    return tuple(links)


def _links(lanes: Sequence[str], cut: frozenset[Pair]) -> Iterator[Link]:
    """The pairs in as few groups as is readable."""
    mutual = frozenset(pair for pair in cut if pair[::-1] in cut)
    bundles = _bundles(lanes, mutual)
    if any((reached, group) not in bundles for group, reached in bundles):
        # Groups that overlap: lane by lane, each pair once.
        forward = (pair for pair in mutual if lanes.index(pair[0]) < lanes.index(pair[1]))
        bundles = _bundles(lanes, frozenset(forward))
    for group, reached in bundles:
        if lanes.index(group[0]) < lanes.index(reached[0]):
            yield Link(group, reached, mutual=True)
    for group, reached in _bundles(lanes, cut - mutual):
        yield Link(group, reached, mutual=False)


def label(lanes: Sequence[str], cut: frozenset[Pair], whole: bool = True) -> str:
    """A cut in words: `n1 | n2 n3`, `n1 → n2 blocked`, `n1 ↔ n3 blocked; n2 sees both`.

    whole: whether no other pair is blocked. If some are, the label does not say who sees both.
    """
    islands = _islands(lanes, cut)
    if set(_across(islands)) == cut:
        return " | ".join(" ".join(island) for island in islands)
    between = [lane for lane in lanes if not any(lane in pair for pair in cut)]
    spokes = [lane for lane in lanes if lane not in between]
    if len(between) == 1 and len(spokes) > 2 and cut == {*permutations(spokes, 2)}:
        return f"{' '.join(spokes)} reach only {between[0]}"
    links = [*_links(lanes, cut)]
    words = ", ".join(link.label for link in links) + " blocked"
    if whole and len(links) == 1 and links[0].mutual and between:
        words += f"; {' '.join(between)} {'sees' if len(between) == 1 else 'see'} both"
    return words


def pairs_in_label(text: str) -> set[Pair]:
    """The inverse of `label`. It does not verify that the text is a label, or that its lanes exist."""
    if " | " in text:
        return set(_across([island.split() for island in text.split(" | ")]))
    spokes, _, hub = text.partition(" reach only ")
    if hub:
        return set(permutations(spokes.split(), 2))
    pairs = set[Pair]()
    links, _, _ = text.partition("; ")
    for link in links.removesuffix(" blocked").split(", "):
        is_mutual = "↔" in link
        sources, _, destinations = link.partition("↔" if is_mutual else "→")
        pairs.update(product(sources.split(), destinations.split()))
        if is_mutual:
            pairs.update(product(destinations.split(), sources.split()))
    return pairs


def _bundles(
    lanes: Sequence[str], cut: frozenset[Pair]
) -> list[tuple[tuple[str, ...], tuple[str, ...]]]:
    """The sources that cannot reach the same destinations, with these destinations."""
    sources: dict[tuple[str, ...], list[str]] = defaultdict(list)
    for lane in lanes:
        reached = tuple(other for other in lanes if (lane, other) in cut)
        if reached:
            sources[reached].append(lane)
    return [(tuple(group), reached) for reached, group in sources.items()]


def _islands(lanes: Sequence[str], cut: frozenset[Pair]) -> list[list[str]]:
    """The groups of lanes that can still talk to each other, be it through others."""
    islands: list[list[str]] = []
    for lane in lanes:
        linked = [
            island
            for island in islands
            if any((lane, other) not in cut or (other, lane) not in cut for other in island)
        ]
        merged = [member for island in linked for member in island] + [lane]
        islands = [island for island in islands if island not in linked] + [merged]
    return sorted(
        (sorted(island, key=lanes.index) for island in islands), key=lambda i: lanes.index(i[0])
    )


def _across(islands: list[list[str]]) -> list[Pair]:
    return [
        (one, other)
        for island in islands
        for one in island
        for rest in islands
        if rest is not island
        for other in rest
    ]
