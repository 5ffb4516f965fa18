"""Epoch tables: the span of each field of a state, and its value with lowered epochs."""

from collections.abc import Sequence
from functools import partial
from typing import Any

from splitbrain.semantics.system import System
from splitbrain.table.encoding import schema as a
from splitbrain.table.encoding.offsets import history_field, state_fields, visible_fields
from splitbrain.table.encoding.storage import Storage
from splitbrain.table.kernels.epochs import NO_SPAN
from splitbrain.table.tabulate.channels import ChannelTables
from splitbrain.table.tabulate.interners import Interners


class EpochTables:
    """Fills epoch entries without calling the model."""

    def __init__(
        self, system: System, interners: Interners, storage: Storage, channels: ChannelTables
    ) -> None:
        self._shifts = system.model_cache.shifts
        self._interners = interners
        self._channels = channels
        self._combinations = storage.combinations
        self.is_used = system.spread is not None
        storage.arena.update(spread=-1 if system.spread is None else system.spread)

    def fill_spans(self, fields: Sequence[int]) -> None:
        """Find the span of each field of a state."""
        if self.is_used:
            for f, number in enumerate(fields):
                self.fill_span(f, number)

    def fill_span(self, f: int, number: int) -> None:
        """Find the lowest and highest round in a field."""
        if self._combinations.get(a.MEMO_SPAN, f, number) < 0:
            span = self._shifts.joint_span(self._values(f, number))
            packed = span[0] << a.HALF | span[1] if span else NO_SPAN
            self._combinations.put(a.MEMO_SPAN, f, number, packed)

    def fill_shift(self, f: int, number: int, rounds: int) -> None:
        """Tabulate a field's value with its epochs lowered by `rounds`."""
        interners = self._interners
        n = self._interners.n
        key = rounds * state_fields(n) + f
        if self._combinations.get(a.MEMO_SHIFT, key, number) >= 0:
            return
        lower = partial(self._shifts.shifted, rounds=-rounds)
        lowered = number
        if f < n:
            lowered = interners.locals[f](lower(interners.locals[f].items[number]))
        elif f == history_field(n):
            lowered = interners.histories(tuple(map(lower, interners.histories.items[number])))
        elif f > n:
            lowered = self._channels.renamed_content(
                f - visible_fields(n), number, f - visible_fields(n), lower
            )
        self._combinations.put(a.MEMO_SHIFT, key, number, lowered)

    def _values(self, f: int, number: int) -> Sequence[Any]:
        interners = self._interners
        n = self._interners.n
        if f < n:
            return [interners.locals[f].items[number]]
        if f < visible_fields(n):
            return interners.histories.items[number] if f > n else ()
        messages = interners.messages[f - visible_fields(n)].items
        return [messages[m] for m in interners.contents[f - visible_fields(n)].items[number]]
