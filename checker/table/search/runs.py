"""Reconstructs the run that led to a stored state."""

from collections.abc import Callable, Sequence
from typing import Any

from splitbrain.search.reductions.symmetry import Symmetry
from splitbrain.search.runs import Run, trace_back
from splitbrain.semantics.system import System
from splitbrain.table.search.state_store import StateStore
from splitbrain.table.tabulate.tables import SystemTables


class RunFinder:
    def __init__(
        self, system: System, symmetry: Symmetry | None, tables: SystemTables, store: StateStore
    ) -> None:
        self._successors = system.successors
        self.key = symmetry.key if symmetry else lambda state: state
        self._tables = tables
        self._store = store
        #: Returns the rows on the path to a state, if the store does not hold its ancestors.
        self.lineage: Callable[[int], list[list[int]]] | None = None

    def run_to(
        self,
        at: int,
        beyond: Any = None,
        breaks: Callable[[Any, Any, Any], bool] | None = None,
    ) -> Run:
        """The run to state `at`, and optionally to its successor `beyond`. See `trace_back`."""
        store = self._store
        decode = self._tables.decode
        row: Callable[[int], list[int]] = store.rows.row
        parents: Sequence[int] = store.parents.flat
        if self.lineage:
            rows = self.lineage(at)
            row = rows.__getitem__
            parents = range(-1, len(rows))
            at = len(rows) - 1
        return trace_back(
            self._successors, self.key, lambda at: decode(row(at)), parents, at, beyond, breaks
        )
