"""Resolves the table misses that kernels report."""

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
    """An owner of rows that must be repacked when the layout changes."""

    def repack(self, old: RowLayout, new: RowLayout) -> None:
        """Convert the rows to a new layout."""


class MissResolver:
    """Fills missing entries, and repacks all `row_holders` if the layout changes."""

    def __init__(
        self,
        tables: SystemTables,
        row_holders: list[RowHolder],
        clock: SearchClock,
        counts: Counts,
        retries: RetryGuard,
    ) -> None:
        self.row_holders = row_holders
        self._tables = tables
        self._clock = clock
        self._counts = counts
        self._retries = retries

    def flush(self) -> None:
        """Write resolved entries and repack if necessary. Required before kernels run again."""
        old = self._tables.layout
        if self._tables.flush():
            self.repack(old, self._tables.layout)

    def repack(self, old: RowLayout, new: RowLayout) -> None:
        for holder in self.row_holders:
            holder.repack(old, new)

    def resolve(self, urgent: Iterable[Miss], ahead: Iterable[Miss] = ()) -> None:
        """Resolve misses. `ahead` is speculative: model errors are ignored, and a limit ends it."""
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
        """Resolve the misses that block this state."""
        self.resolve(misses)
        # The list is empty if a speculative call failed. The state is then retried.
        self._retries.check(state, *(misses[0] if misses else ()))

    def resolve_rest(self, misses: list[Miss], state: int = 0) -> bool:
        """Resolve the misses of a quiescence test. False if the model fails: see `System.at_rest`."""
        try:
            self.resolve_all(misses, state)
        except CallError:
            return False
        return True

    def resolve_deferred(self, workers: Sequence[WorkerBuffers], resolved: set[Miss]) -> None:
        """While kernels run, resolve new misses of DEFERRED_KINDS and add them to `resolved`."""
        for worker in workers:
            for miss in worker.read_misses():
                if miss[0] not in DEFERRED_KINDS or miss in resolved:
                    continue
                # The search may never reach a call that fails.
                with suppress(ModelError):
                    self._tables.resolve(miss)
                    resolved.add(miss)
        self._tables.prefetch()
