"""Resolves what kernels find missing in the tables, while the search goes on."""

from collections.abc import Iterable, Sequence
from contextlib import suppress
from typing import Protocol

from splitbrain.errors import CallError, ModelError
from splitbrain.search.api import Counts
from splitbrain.table.encoding.packing import RowLayout
from splitbrain.table.search.buffers import WorkerBuffers
from splitbrain.table.search.clock import SearchClock
from splitbrain.table.search.retries import RetryGuard
from splitbrain.table.tabulate.tables import DEFERRED_KINDS, Miss, SystemTables

#: How many misses are resolved between two checks of the limits.
POLLING = 8


class RowHolder(Protocol):
    """Whatever holds rows, which must follow the layout."""

    def repack(self, old: RowLayout, new: RowLayout) -> None:
        """Move the fields of its rows to where the new layout wants them."""


class MissResolver:
    """Fills in what is missing, and keeps tables and rows fit for what that brings.

    row_holders: all that hold rows. A kind of search adds its own.
    """

    def __init__(
        self,
        tables: SystemTables,
        row_holders: list[RowHolder],
        clock: SearchClock,
        counts: Counts,
        retries: RetryGuard,
    ) -> None:
        self.row_holders = row_holders
        self._tables, self._clock, self._counts, self._retries = tables, clock, counts, retries

    def flush(self) -> None:
        """Make tables and rows fit all that was resolved. To be called before kernels run again."""
        old = self._tables.layout
        if self._tables.flush():
            self.repack(old, self._tables.layout)

    def repack(self, old: RowLayout, new: RowLayout) -> None:
        """Let all rows follow a new layout."""
        for holder in self.row_holders:
            holder.repack(old, new)

    def resolve(self, urgent: Iterable[Miss], ahead: Iterable[Miss] = ()) -> None:
        """Resolve misses.

        ahead: those of states that the search may never expand. The model may fail on these, and a
        limit may come before they are resolved.
        """
        first = dict.fromkeys(urgent)
        self._counts.phase = "filling tables"
        try:
            for miss in first:
                self._tables.resolve(miss)
            for count, miss in enumerate(dict.fromkeys(ahead)):
                if not count % POLLING and self._clock.stop_reason():
                    return
                if miss not in first:
                    try:  # noqa: SIM105 (it costs something only where the model fails)
                        self._tables.resolve(miss)
                    except ModelError:
                        pass
        finally:
            self.flush()
            self._clock.report()
            self._counts.phase = "searching"

    def resolve_all(self, misses: list[Miss], state: int = 0) -> None:
        """Resolve misses without which the search cannot go on. state: the one that has them."""
        self.resolve(misses)
        # There are none where the model failed when it was asked ahead: the state is tried again.
        self._retries.check(state, *(misses[0] if misses else ()))

    def resolve_rest(self, misses: list[Miss], state: int = 0) -> bool:
        """Resolve what tells whether a state is at rest. Returns False where the model fails, for then
        it is not: see `System.at_rest`."""
        try:
            self.resolve_all(misses, state)
        except CallError:
            return False
        return True

    def resolve_deferred(self, workers: Sequence[WorkerBuffers], resolved: set[Miss]) -> None:
        """Resolve what workers have found missing since the last call, while they read the tables: only
        what can wait for `flush`. Then prepare what that leads to.

        resolved: misses that need not be resolved again; these are added.
        """
        for worker in workers:
            for miss in worker.read_misses():
                if miss[0] not in DEFERRED_KINDS or miss in resolved:
                    continue
                # Where the model fails, the search may never come to it.
                with suppress(ModelError):
                    self._tables.resolve(miss)
                    resolved.add(miss)
        self._tables.prefetch()
