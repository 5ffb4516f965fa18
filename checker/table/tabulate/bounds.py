"""Bound tables: which states are beyond the bounds of the model, and which break its assumptions."""

from collections.abc import Sequence
from typing import Any

from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.spec.values import Exact
from splitbrain.table.encoding import schema as a
from splitbrain.table.encoding.storage import Storage
from splitbrain.table.native.buffer import Block
from splitbrain.table.tabulate.projections import Projections
from splitbrain.table.tabulate.sights import Sights, footprint_of, is_sample


class BoundTables:
    """The results of `System.constraints`, evaluated once for each distinct input."""

    def __init__(
        self,
        system: System,
        storage: Storage,
        sights: Sights,
        projections: Projections,
        keep: bool,
    ) -> None:
        """keep: record every call instead of a sample. `projections` must then merge no views."""
        self._system = system
        self._storage = storage
        self._sights = sights
        self._keep = keep
        self._projections = projections
        self._asked = 0
        #: The kernels number the assumptions after the bounds.
        self._groups = [(each, footprint_of(each)) for each in system.constraints]
        storage.arena.update(
            bounds=Block.from_values("int64", map(footprint_of, system.bounds)),
            assumptions=Block.from_values("int64", map(footprint_of, system.assumptions)),
        )

    def fill_bounds(self, fields: Sequence[int]) -> None:
        """Find whether the state with these fields is within the bounds."""
        self._fill_watched(fields, range(len(self._system.bounds)))

    def fill_assumptions(self, fields: Sequence[int]) -> None:
        """Find whether the assumptions are true in the state with these fields."""
        self._fill_watched(fields, range(len(self._system.bounds), len(self._groups)))

    def _fill_watched(self, fields: Sequence[int], groups: range) -> None:
        with self._projections.watched():
            version = None
            while version != self._projections.version:
                version = self._projections.version
                self._fill(fields, groups)

    def _fill(self, fields: Sequence[int], groups: range) -> None:
        sights = self._storage.sights
        views = self._sights.intern_views(fields)
        for group in groups:
            bound, footprint = self._groups[group]
            seen = self._sights.intern(fields, views, footprint)
            within = sights.get(a.SIGHT_BOUND, seen, group)
            if within < 0:
                tuple_ = self._sights.view_tuples[views]
                arguments = tuple(self._sights.arguments(bound, tuple_, fields))
                within = self._evaluate(bound, arguments)
                sights.put(a.SIGHT_BOUND, seen, group, within)
            if not within:
                break

    def _evaluate(self, bound: Property, arguments: tuple[Any, ...]) -> bool:
        if self._keep:
            return self._system.is_within_bound(bound, *arguments)
        within: bool = self._projections.ask(self._system.ask_bound, bound, *arguments)
        self._asked += 1
        if is_sample(self._asked):
            self._system.bound_results[bound][Exact(arguments)] = within
        return within
