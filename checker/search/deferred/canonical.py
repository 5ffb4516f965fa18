"""Canonical forms of numbered states, by the method of `splitbrain.search.reductions.orbits`."""

from collections.abc import Callable
from functools import cache, partial
from operator import itemgetter
from struct import Struct
from typing import Any

from splitbrain.search.deferred.cells import Cells, Key, Leg, bits
from splitbrain.search.memo import Memo
from splitbrain.search.reductions.permutation import InternedPermutation
from splitbrain.search.reductions.symmetry import Symmetry
from splitbrain.spec.values import rename

Table = Memo[int, int]
#: Pairs of members that exchange their names, in this order.
Path = tuple[tuple[int, int], ...]
#: The signatures of all members share one integer, with this many bits each.
SIGNATURE_BITS = 64


class Canonical:
    """Maps all renamings of a state to one of them."""

    def __init__(self, cells: Cells, symmetry: Symmetry) -> None:
        self._cells = cells
        self._symmetry = symmetry
        #: How often it has renamed a state.
        self.exchanges = 0
        #: For each member: its process index, its group, and its index in the group.
        self._members = [
            (cells.system.ids.index(id), group, at)
            for group, ids in enumerate(symmetry.groups)
            for at, id in enumerate(ids)
        ]
        self._groups = [group for _, group, _ in self._members]
        self._signatures = Struct(f"<{len(self._members)}Q")
        self._signed_local = self._signed(cells.locals.__getitem__)
        self._signed_message = self._signed(cells.messages.__getitem__)
        self._signed_world = self._signed(lambda world: cells.worlds[world].situation)
        self._signed_history = self._signed(cells.histories.__getitem__)
        self._signed_cell = Table(self._sign_cell)
        self._generator = cache(self._make_generator)
        self._exchange = cache(self._make_exchange)
        self._tables = Memo[tuple[int, int], tuple[Table, Table, Table]](self._make_tables)

    def __call__(self, state: Key) -> tuple[Key, Path]:
        """The least renaming in which each group is sorted by signature, and the path to it."""
        *cells, world, history = self._cells.layout.unpack(state)
        total = self._signed_world[world] + self._signed_history[history]
        total += sum(map(self._signed_cell.__getitem__, cells))
        signatures = self._signatures.unpack(total.to_bytes(self._signatures.size, "little"))
        ranks = [*zip(self._groups, signatures, strict=True)]
        path: Path = ()
        for p, rank in enumerate(sorted(ranks)):
            if ranks[p] != rank:
                q = ranks.index(rank, p)
                state = self.exchanged(state, p, q)
                ranks[p], ranks[q] = ranks[q], ranks[p]
                path += ((p, q),)
        if len(set(ranks)) == len(ranks):
            return state, path
        ties = [p for p in range(len(ranks) - 1) if ranks[p] == ranks[p + 1]]
        paths = {state: path}
        waiting = [state]
        for state in waiting:
            for p in ties:
                if (image := self.exchanged(state, p, p + 1)) not in paths:
                    paths[image] = (*paths[state], (p, p + 1))
                    waiting.append(image)
        return min(paths.items())

    def exchanged_leg(self, leg: Leg, p: int, q: int) -> Leg:
        """A leg after two members have exchanged their names."""
        a = self._members[p][0]
        b = self._members[q][0]
        images = self._tables[p, q][0]
        cells = self._cells.cells
        # A cell is only a pair of numbers, so it can carry the messages too.
        sent = cells[images[cells.number((cells[leg.cell][0], leg.sent))]][1]
        return Leg({a: b, b: a}.get(leg.process, leg.process), images[leg.cell], sent)

    def exchanged(self, state: Key, p: int, q: int) -> Key:
        """A state after two members have exchanged their names."""
        self.exchanges += 1
        cells, worlds, histories = self._tables[p, q]
        layout = self._cells.layout
        *numbers, world, history = layout.unpack(state)
        a = self._members[p][0]
        b = self._members[q][0]
        numbers[a], numbers[b] = numbers[b], numbers[a]
        return layout.pack(*itemgetter(*numbers)(cells), worlds[world], histories[history])

    def _signed(self, value: Callable[[int], Any]) -> Table:
        signatures = self._symmetry.orbits.signatures
        return Table(
            lambda x: sum(s << SIGNATURE_BITS * p for p, s in enumerate(signatures(value(x))))
        )

    def _sign_cell(self, cell: int) -> int:
        local, inbox = self._cells.cells[cell]
        return self._signed_local[local] + sum(map(self._signed_message.__getitem__, bits(inbox)))

    def _make_tables(self, pair: tuple[int, int]) -> tuple[Table, Table, Table]:
        _, group, p = self._members[pair[0]]
        _, _, q = self._members[pair[1]]
        locals_, messages, worlds, histories = (
            self._exchange(kind, group, p, q) for kind in ("local", "message", "world", "history")
        )

        inboxes = Table(lambda inbox: sum([1 << messages[m] for m in bits(inbox)]))

        def cell(number: int) -> int:
            local, inbox = self._cells.cells[number]
            renamed = inboxes[inbox]
            return self._cells.cells.number((locals_[local], renamed))

        return Table(cell), worlds, histories

    def _make_exchange(self, kind: str, group: int, p: int, q: int) -> Table:
        """An exchange is composed of the generators, because only they rename values."""
        swap, rotation = (self._generator(kind, by) for by in self._symmetry.generators[group])
        exchange = partial(self._exchange, kind, group)
        if q == 1:
            return swap
        if p < q - 1:
            word = [exchange(q - 1, q), exchange(p, q - 1), exchange(q - 1, q)]
        else:
            size = len(self._symmetry.groups[group])
            word = [*[rotation] * (size - 1), exchange(p - 1, p), rotation]

        def image(number: int) -> int:
            for table in word:
                number = table[number]
            return number

        return Table(image)

    def _make_generator(self, kind: str, by: InternedPermutation) -> Table:
        cells = self._cells
        images: dict[str, Callable[[int], int]] = {
            "local": lambda x: cells.locals.number(by(cells.locals[x])),
            "message": lambda x: cells.mask([by(cells.messages[x])]).bit_length() - 1,
            "world": lambda x: cells.worlds.number(rename(cells.worlds[x], by.names)),
            "history": lambda x: cells.histories.number(tuple(map(by, cells.histories[x]))),
        }
        return Table(images[kind])
