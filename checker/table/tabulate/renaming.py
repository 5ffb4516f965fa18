"""Rename tables: the signatures of each number, and its image under each exchange of two processes.

A whole orbit is filled at once. Values are renamed by the two generators of each group only; the
exchanges are composed from these as permutations of indices. Histories are too many for that, and are
renamed on demand.
"""

from collections.abc import Iterator, Sequence
from itertools import chain
from typing import Any

from splitbrain.search.reductions.permutation import InternedPermutation
from splitbrain.search.reductions.symmetry import Symmetry
from splitbrain.spec.values import rename
from splitbrain.table.encoding import schema as a
from splitbrain.table.encoding.storage import Storage
from splitbrain.table.tabulate.channels import ChannelTables
from splitbrain.table.tabulate.interners import Interners

#: A number, and the process or channel that it belongs to (0 for a world or history).
Element = tuple[int, int]

#: The table of each kind of miss that is filled in here.
TABLES = {
    a.LOCAL_IMAGE: "local_images",
    a.CONTENT_IMAGE: "content_images",
    a.WORLD_IMAGE: "world_images",
    a.HISTORY_IMAGE: "history_images",
}


class RenameTables:
    """Images under renaming. Writes wait for `flush`, because kernels may be running."""

    def __init__(
        self,
        symmetry: Symmetry | None,
        interners: Interners,
        channels: ChannelTables,
        storage: Storage,
    ) -> None:
        self._interners = interners
        self._channels = channels
        self._storage = storage
        self._symmetry = symmetry
        #: Entries to be written, by kind and element.
        self._deferred: dict[tuple[int, Element], int] = {}
        #: For each kind and place, how many numbers `unlisted` has gone through.
        self._listed: dict[Element, int] = {}
        #: The exchange at each offset in a list of images.
        self._swaps: dict[int, InternedPermutation] = {}
        if symmetry is None:
            return
        arena = storage.arena
        members = symmetry.orbits.members
        arena.update(symmetric=1)
        #: For each generator, where it moves each process, and which member it moves to each place.
        self._places: dict[InternedPermutation, list[int]] = {}
        self._origins: dict[InternedPermutation, list[int]] = {}
        for by in chain(*symmetry.generators):
            self._places[by] = [interners.place[by.names.get(id, id)] for id in interners.ids]
            self._origins[by] = [*map([by.names.get(id, id) for id in members].index, members)]
        offset = len(members)
        end = 0
        for group in symmetry.groups:
            begin = end
            end += len(group)
            for q in range(begin, end):
                arena.put("members", interners.place[members[q]], q)
                arena.put("group_ends", end, q)
                for p in range(begin, q):
                    arena.put("swaps", offset, p, q)
                    names = {members[p]: members[q], members[q]: members[p]}
                    self._swaps[offset] = InternedPermutation(symmetry.system, names)
                    offset += 1
        empty = storage.lists.append([0] * offset)
        for channel in range(interners.n**2):
            arena.put("content_images", empty, channel, 0)

    @property
    def pending(self) -> bool:
        return bool(self._deferred)

    def flush(self) -> None:
        """Write deferred entries. The axes must be long enough."""
        for (kind, element), begin in self._deferred.items():
            self._storage.arena.put(TABLES[kind], begin, *element[not _has_place(kind) :])
        self._deferred.clear()

    def is_known(self, kind: int, x: int, y: int) -> bool:
        """Whether the images were filled in together with those of another number."""
        arena = self._storage.arena
        name = TABLES[kind]
        element = (x, y) if _has_place(kind) else (0, x)
        if (kind, element) in self._deferred:
            return True
        fits = element[1] < arena.sizes[a.TABLES[name][-1]]
        return fits and arena.get(name, *element[not _has_place(kind) :]) >= 0

    def unlisted(self) -> Iterator[tuple[int, int, int]]:
        """The kind, place and number of the local states and channel contents that are new since the
        last call."""
        interners = self._interners
        kinds: dict[int, Sequence[Any]] = {
            a.LOCAL_IMAGE: interners.locals,
            a.CONTENT_IMAGE: interners.contents,
        }
        if not self._symmetry:
            return
        for kind, places in kinds.items():
            for place, numbers in enumerate(places):
                begin = self._listed.get((kind, place), 0)
                end = len(numbers.items)
                self._listed[kind, place] = end
                yield from ((kind, place, number) for number in range(begin, end))

    def fill(self, kind: int, x: int, y: int) -> None:
        """Tabulate the whole orbit of an element."""
        assert self._symmetry is not None
        first = (x, y) if _has_place(kind) else (0, x)
        orbit = [first]
        index = {first: 0}
        signatures = [self._symmetry.orbits.signatures(self._value(kind, *first))]
        edges: dict[InternedPermutation, list[int]] = {by: [] for by in self._places}
        for at, element in enumerate(orbit):
            for by, images in edges.items():
                image = self._image(kind, by, element)
                if index.setdefault(image, len(orbit)) == len(orbit):
                    orbit.append(image)
                    signatures.append([signatures[at][p] for p in self._origins[by]])
                images.append(index[image])
        swaps: list[list[int]] = []
        for group, (swap, rotation) in zip(
            self._symmetry.groups, self._symmetry.generators, strict=True
        ):
            swaps += _exchanges(len(group), edges[swap], edges[rotation])
        for at, element in enumerate(orbit):
            numbers = signatures[at] + [orbit[images[at]][1] for images in swaps]
            self._deferred[kind, element] = self._storage.lists.append(numbers)

    def fill_history_signature(self, history: int) -> None:
        """Find the signatures of a history."""
        assert self._symmetry is not None
        if not self.is_known(a.HISTORY_IMAGE, history, 0):
            signatures = self._symmetry.orbits.signatures(self._interners.histories.items[history])
            self._deferred[a.HISTORY_IMAGE, (0, history)] = self._storage.lists.append(signatures)

    def fill_history_exchange(self, history: int, swap: int) -> None:
        """Tabulate a history's image under an exchange, and the inverse."""
        combinations = self._storage.combinations
        histories = self._interners.histories
        if combinations.get(a.MEMO_EXCHANGE, history, swap) < 0:
            image = histories(tuple(map(self._swaps[swap], histories.items[history])))
            combinations.put(a.MEMO_EXCHANGE, history, swap, image)
            if image != history:
                combinations.put(a.MEMO_EXCHANGE, image, swap, history)

    def _value(self, kind: int, place: int, number: int) -> Any:
        interners = self._interners
        if kind == a.LOCAL_IMAGE:
            return interners.locals[place].items[number]
        if kind == a.CONTENT_IMAGE:
            content = interners.contents[place].items[number]
            return tuple(interners.messages[place].items[m] for m in content)
        return (interners.worlds if kind == a.WORLD_IMAGE else interners.histories).items[number]

    def _image(self, kind: int, named: InternedPermutation, element: Element) -> Element:
        """The image of an element under one generator."""
        interners = self._interners
        places = self._places[named]
        place, number = element
        if kind == a.LOCAL_IMAGE:
            to = places[place]
            return to, interners.locals[to](named(interners.locals[place].items[number]))
        if kind == a.CONTENT_IMAGE:
            n = interners.n
            to = places[place // n] * n + places[place % n]
            return to, self._channels.renamed_content(place, number, to, named)
        values = interners.worlds if kind == a.WORLD_IMAGE else interners.histories
        return 0, values(rename(values.items[number], named.names))


def _exchanges(size: int, swap: list[int], rotation: list[int]) -> Iterator[list[int]]:
    """How the exchanges (0 1), (0 2), (1 2), (0 3) ... of a group permute an orbit."""
    inverse = sorted(range(len(rotation)), key=rotation.__getitem__)
    row: list[list[int]] = []
    for _ in range(1, size):
        # `swap` is (q-1 q). It turns each (p q-1) into (p q), and the rotation turns it into (q q+1).
        row = [*([swap[images[at]] for at in swap] for images in row), swap]
        yield from row
        swap = [rotation[swap[at]] for at in inverse]


def _has_place(kind: int) -> bool:
    """Whether numbers of this kind belong to a process or channel."""
    return kind in (a.LOCAL_IMAGE, a.CONTENT_IMAGE)
