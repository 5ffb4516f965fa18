"""Group tables: batched results of the properties that read messages or the world."""

from time import monotonic
from typing import NamedTuple

from splitbrain.errors import ModelError
from splitbrain.search.monitor import Monitor
from splitbrain.spec.properties import Property, Situation
from splitbrain.table.encoding import schema as a
from splitbrain.table.encoding.offsets import history_field, visible_fields
from splitbrain.table.encoding.packing import RowLayout, repack_rows
from splitbrain.table.kernels.groups import copy_results, list_unsaid, move_said
from splitbrain.table.native.buffer import Block
from splitbrain.table.tabulate.sights import footprint_of, is_sample
from splitbrain.table.tabulate.tables import SystemTables

#: The most states scanned in one call.
SPAN = 1 << 12
#: The time limit for speculative property evaluation, in seconds.
LONG = 0.2
#: The most results that are memoised by their views, which bounds the memory of that memo.
MEMO_ENTRIES = 1 << 16


class Question(NamedTuple):
    """A result bit, set if the value of `asked` equals `wanted`, or always if `asked` is None."""

    bit: int
    asked: Property | None
    wanted: bool


class Asking(NamedTuple):
    """A `Question` in a group."""

    bit: int
    prop: Property
    wanted: bool
    footprint: int
    #: Its arguments' indices in (views, messages, world, *history).
    places: tuple[int, ...]


class GroupTables:
    """Results of property groups, cached by input: see splitbrain.table.kernels.groups.

    Kernels find a result by the local states and the world. Many of those give the same views and
    situation, so a second memo with that key saves most calls.

    used: occupied slots.
    """

    def __init__(
        self, tables: SystemTables, monitor: Monitor, questions: list[Question], keep: bool
    ) -> None:
        """keep: record every call for confirmation, instead of a sample."""
        self._tables = tables
        self._monitor = monitor
        self._keep = keep
        self._groups: dict[int, list[Asking]] = {}
        for bit, prop, wanted in questions:
            assert prop is not None
            footprint = footprint_of(prop)
            places = (
                *([] if prop.blind else [0]),
                *(3 + tables.system.folds.index(fold) for fold in prop.folds),
                *(("messages", "world").index(word) + 1 for word in prop.words),
            )
            asking = Asking(bit, prop, wanted, footprint, places)
            self._groups.setdefault(footprint, []).append(asking)
        self._calls = self._asked = 0
        #: Recent results of `_memoised_word`. Views and situations are interned, and keyed by `id()`.
        self._memo: dict[tuple[int, ...], int] = {}
        self._situation_by_world: dict[int, Situation] = {}
        self._situations: dict[Situation, Situation] = {}
        self.used = 0
        self._allocate()

    def _allocate(self, places: int = 1 << 10) -> None:
        """Allocate an empty map, and compute each group's mask for the current layout."""
        tables = self._tables
        n = self._tables.interners.n
        layout = tables.layout
        masks = []
        for footprint in self._groups:
            seen = [footprint & a.SEES_VIEWS] * n
            seen.append(footprint & (a.SEES_VIEWS | a.SEES_WORLD))
            seen.append(footprint & a.SEES_HISTORY)
            seen += [footprint & a.SEES_MESSAGES] * (n * n)
            masks += layout.mask(seen)
        said = Block("int64", places if self._groups else 0, layout.words + 2)
        group_masks = Block.from_values("int64", masks, len(self._groups), layout.words)
        tables.storage.arena.update(said=said, group_masks=group_masks)

    def repack(self, old: RowLayout, new: RowLayout) -> None:
        """Convert the keys to a new layout. Goals are looked up again after the search."""
        arena = self._tables.storage.arena
        said = arena.tables.said
        self._allocate(len(said))
        if not self.used:
            return
        # In pieces, to avoid a third copy of the map.
        for begin in range(0, len(said), SPAN):
            piece = said.part(begin, min(begin + SPAN, len(said)))
            repacked = Block("int64", len(piece), new.words + 2)
            repack_rows(piece, 0, len(piece), old.places, repacked, new.places)
            copy_results(piece, repacked)
            move_said(repacked, arena.tables.said)

    def fill(self, rows: Block, begin: int, end: int, is_open: int) -> None:
        """Tabulate the `is_open` bits for state `begin`, and speculatively for some up to `end`. Model
        errors are raised only for `begin`."""
        if not self._groups:
            return
        end = min(end, begin + SPAN)
        until = monotonic() + LONG
        for group, (footprint, questions) in enumerate(self._groups.items()):
            if footprint & a.SEES_MESSAGES:
                fields = len(self._tables.layout.bits)
                evaluate = self._word
            else:
                # The channels follow the local states, the world and the history.
                fields = visible_fields(self._tables.interners.n)
                evaluate = self._memoised_word
            found = Block("int64", end - begin, 2 + fields)
            self._make_room(end - begin)
            self._calls += 1
            tables = self._tables.storage.arrays
            count = list_unsaid(tables, rows, begin, end, group, 1 + self._calls, found)
            self.used += count
            numbers = found.flat[: count * (2 + fields)].tolist()
            said = tables.said.flat
            width = tables.said.shape[1]
            for at in range(0, len(numbers), 2 + fields):
                self._asked += 1
                try:
                    word = evaluate(questions, numbers[at + 2 : at + 2 + fields], is_open)
                except ModelError:
                    if numbers[at + 1] == begin:
                        raise
                    break
                said[numbers[at] * width + width - 1] = word
                if monotonic() > until:
                    break

    def _make_room(self, more: int) -> None:
        """Keep half of the slots free."""
        said = self._tables.storage.arena.tables.said
        if 2 * (self.used + more) > len(said):
            places = 1 << (2 * (self.used + more)).bit_length()
            larger = Block("int64", places, said.shape[1])
            move_said(said, larger)
            self._tables.storage.arena.update(said=larger)

    def _memoised_word(self, questions: list[Asking], fields: list[int], is_open: int) -> int:
        """`_word` for a group that reads the world, but no messages."""
        footprint = questions[0].footprint
        views = self._tables.sights.views(fields) if footprint & a.SEES_VIEWS else ()
        history = fields[-1] if footprint & a.SEES_HISTORY else 0
        key = (footprint, is_open, id(self._situation(fields[-2])), history, *map(id, views))
        word = self._memo.get(key)
        # The memo must not shrink the sample of calls that confirmation repeats.
        if word is None or is_sample(self._asked):
            if len(self._memo) >= MEMO_ENTRIES:
                self._memo.clear()
            word = self._word(questions, fields, is_open)
            self._memo[key] = word
        return word

    def _word(self, questions: list[Asking], fields: list[int], is_open: int) -> int:
        """The bits of these questions in a state with these fields."""
        # This is a hot path, so only the inputs in the footprint are built.
        interners = self._tables.interners
        word = 0
        n = self._tables.interners.n
        footprint = questions[0].footprint
        seen = (
            self._tables.sights.views(fields) if footprint & a.SEES_VIEWS else (),
            interners.flight(fields) if footprint & a.SEES_MESSAGES else (),
            self._situation(fields[n]) if footprint & a.SEES_WORLD else None,
            *(
                interners.histories.items[fields[history_field(n)]]
                if footprint & a.SEES_HISTORY
                else ()
            ),
        )
        ask = self._monitor.evaluate if self._keep or is_sample(self._asked) else self._monitor.ask
        for bit, prop, wanted, _, places in questions:
            if bit & is_open and (ask(prop, *map(seen.__getitem__, places)) is True) == wanted:
                word |= bit
        return word

    def _situation(self, world: int) -> Situation:
        """The interned situation of a world. Worlds that differ only in their budgets share it."""
        situation = self._situation_by_world.get(world)
        if situation is None:
            situation = self._tables.system.situation_of(self._tables.interners.worlds.items[world])
            situation = self._situations.setdefault(situation, situation)
            self._situation_by_world[world] = situation
        return situation
