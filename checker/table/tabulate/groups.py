"""Group tables: batched results of the properties that read messages or the world."""

from array import array
from collections.abc import Mapping
from time import monotonic
from typing import Any, NamedTuple

from splitbrain.errors import ModelError
from splitbrain.search.monitor import Monitor
from splitbrain.spec.properties import Property
from splitbrain.table.encoding import schema as a
from splitbrain.table.encoding.packing import RowLayout
from splitbrain.table.kernels.groups import list_unsaid, move_said
from splitbrain.table.native.buffer import Block
from splitbrain.table.tabulate.sights import footprint_of, is_sample
from splitbrain.table.tabulate.tables import SystemTables

#: The most states scanned in one call.
SPAN = 1 << 12
#: The time limit for speculative property evaluation, in seconds.
LONG = 0.2


class Question(NamedTuple):
    """A result bit, set if the value of `asked` equals `wanted`, or always if `asked` is None."""

    bit: int
    asked: Property | None
    wanted: bool


class Asking(NamedTuple):
    """A `Question` in a group. places: its arguments' indices in (views, messages, world, *history)."""

    bit: int
    prop: Property
    wanted: bool
    footprint: int
    places: tuple[int, ...]


class GroupTables:
    """Results of property groups, cached by input: see splitbrain.table.kernels.groups.

    used: occupied slots. lasting: whether the results may be saved. They may not if they were cleared
    after a decision, because recomputed words lack the bits of decided properties.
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
        self.lasting = True
        self._clear()

    def _clear(self, places: int = 1 << 10) -> None:
        """Clear the results, and compute each group's mask for the current layout."""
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
        self.used = 0
        said = Block("int64", places if self._groups else 0, layout.words + 2)
        group_masks = Block.from_values("int64", masks, len(self._groups), layout.words)
        tables.storage.arena.update(said=said, group_masks=group_masks)

    def repack(self, old: RowLayout, new: RowLayout) -> None:
        """Discard the results, because their keys depend on the layout."""
        self.lasting &= not self.used or self._monitor.is_fresh
        self._clear(len(self._tables.storage.arena.tables.said))

    def contents(self) -> dict[str, Any]:
        """The map and its counters, for the table cache. Empty unless `lasting`."""
        said = self._tables.storage.arena.tables.said if self.lasting else Block("int64", 0)
        return {"said": said.flat, "said_of": array("q", (len(said), self.used, self._calls))}

    def refill(self, contents: Mapping[str, memoryview]) -> None:
        """Load the bytes that `contents` produced with the same layout."""
        places, used, calls = array("q", bytes(contents["said_of"]))
        if not places:
            return
        self.used = used
        self._calls = calls
        said = Block("int64", places, self._tables.layout.words + 2)
        said.flat.cast("B")[:] = contents["said"]
        self._tables.storage.arena.update(said=said)

    def fill(self, rows: Block, begin: int, end: int, is_open: int) -> None:
        """Tabulate the `is_open` bits for state `begin`, and speculatively for some up to `end`. Model
        errors are raised only for `begin`."""
        if not self._groups:
            return
        end = min(end, begin + SPAN)
        until = monotonic() + LONG
        fields = len(self._tables.layout.bits)
        found = Block("int64", end - begin, 2 + fields)
        for group, questions in enumerate(self._groups.values()):
            self._make_room(end - begin)
            self._calls += 1
            tables = self._tables.storage.arrays
            count = list_unsaid(tables, rows, begin, end, group, 1 + self._calls, found)
            self.used += count
            numbers = found.flat[: count * (2 + fields)].tolist()
            said = tables.said.flat
            width = tables.said.shape[1]
            for at in range(0, len(numbers), 2 + fields):
                try:
                    word = self._word(questions, numbers[at + 2 : at + 2 + fields], is_open)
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
            *(interners.histories.items[fields[n + 1]] if footprint & a.SEES_HISTORY else ()),
        )
        self._asked += 1
        ask = self._monitor.evaluate if self._keep or is_sample(self._asked) else self._monitor.ask
        for bit, prop, wanted, _, places in questions:
            if bit & is_open and (ask(prop, *map(seen.__getitem__, places)) is True) == wanted:
                word |= bit
        return word

    def _situation(self, world: int) -> Any:
        return self._tables.system.situation_of(self._tables.interners.worlds.items[world])
