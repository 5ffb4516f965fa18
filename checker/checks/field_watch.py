"""Finds the fields that an `--invariant` reads, but that kept their first value at every process.

The evidence is the views themselves. A search leaves them in the memoised calls of its system. A hunt
renews its systems and has several processes, so there the invariant hands over its arguments.
"""

from collections.abc import Hashable, Iterable, Sequence
from functools import wraps
from typing import Any

import attrs

from splitbrain.checks.execution.tally import Meter
from splitbrain.checks.execution.task import Task
from splitbrain.checks.read_names import names_read
from splitbrain.loading.expressions import attributes_of, view_attributes
from splitbrain.semantics.shifting import Shifts
from splitbrain.spec.epochs import spread_of
from splitbrain.spec.properties import Property
from splitbrain.spec.values import same


class FieldWatch:
    """Compares each view with the first one of its process."""

    def __init__(self) -> None:
        #: The fields that have changed, or whose changes a reduction may have hidden.
        self.changed = set[str]()
        #: By the name of each invariant, and then by a class of views: the fields that it reads.
        self._read: dict[str, dict[type, set[str]]] = {}
        self._first_views: dict[Hashable, Any] = {}

    def add_view(self, prop: Property, process: Hashable, view: Any) -> None:
        """Take a view on which this invariant is evaluated."""
        by_class = self._read.setdefault(prop.name, {})
        if type(view) not in by_class:
            by_class[type(view)] = _fields_read(prop, view)
        first = self._first_views.setdefault(process, view)
        if first is view:
            return
        for name in set[str]().union(*by_class.values()) - self.changed:
            if not same(_value(first, name), _value(view, name)):
                self.changed.add(name)

    def watching(self, properties: Iterable[Property]) -> tuple[Property, ...]:
        """These properties, with each `--invariant` replaced by one that shows its views here."""
        return tuple(self._watched(prop) if prop.expression else prop for prop in properties)

    def _watched(self, prop: Property) -> Property:
        @wraps(prop.function)
        def watched(views: Sequence[Any]) -> bool | str:
            for position, view in enumerate(views):
                self.add_view(prop, position, view)
            return prop.function(views)

        return attrs.evolve(prop, function=watched)

    def exclude_epochs(self, shifts: Shifts) -> None:
        """A state is stored with its lowest epoch at 0, which hides a rise of all epochs."""
        for view in self._first_views.values():
            self.changed |= {
                name for name in attributes_of(view) if shifts.span(_value(view, name))
            }

    def record(self, meter: Meter) -> None:
        """Add the result to that of the earlier searches of a check."""
        read = dict(meter.earlier.read_fields)
        for name, by_class in self._read.items():
            read[name] = set(read.get(name, ())).union(*by_class.values())
        meter.record(read_fields=read, changed_fields=meter.earlier.changed_fields | self.changed)


def record_unchanged_fields(task: Task) -> None:
    """Examine the views that a search has left in its system."""
    invariants = [prop for prop in task.properties if prop.expression]
    if not invariants:
        return
    model = task.system.model_cache
    watch = FieldWatch()
    for id, views in model.views_by_process().items():
        # A symmetry may store the state of a process under the id of another.
        process = id.kind if task.symmetry else id
        for prop in invariants:
            for view in views:
                watch.add_view(prop, process, view)
    if spread_of(task.system.protocol):
        watch.exclude_epochs(model.shifts)
    watch.record(task.meter)


def _fields_read(prop: Property, view: Any) -> set[str]:
    """Those that the expression names, and those that it reads through methods of the view."""
    cls = type(view)
    names = view_attributes(prop.expression)
    for member in [getattr(cls, name) for name in names if hasattr(cls, name)]:
        names |= names_read(attrs.evolve(prop, function=member), {cls})
    return names.intersection(attributes_of(view)) - {"id"}


def _value(view: Any, name: str) -> Any:
    try:
        return getattr(view, name)
    except Exception:
        # A view of another class lacks the field, and a computed one may fail where it is not read.
        return attrs.NOTHING
