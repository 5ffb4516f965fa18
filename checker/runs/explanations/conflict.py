"""Finds the fields and the changes that decide a property, by evaluating it on edited views.

No handler is called. The edited views need not be reachable, so the result explains a verdict and
never affects one.
"""

from collections import defaultdict
from collections.abc import Callable, Container, Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import pairwise
from types import MethodType
from typing import Any, NamedTuple

import attrs

from splitbrain.search.monitor import Monitor
from splitbrain.search.runs import Run
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.spec.values import same

#: The number of views that all evaluations for one run may build.
MOST_VIEWS = 60_000
#: The number of other values that are tried in one cell.
MOST_VALUES = 6
#: Crashing or removing a process ends most conflicts, and explains none.
STATUS_FIELDS = ("up", "member")

#: The index of a view, and the name of a field.
Cell = tuple[int, str]


class CellChange(NamedTuple):
    """A step gives a cell a new value."""

    step: int
    cell: Cell
    value: Any


class _EditedView:
    """A view with some values replaced. It records the names of the fields that are read.

    Args:
        derived: The computed attributes that are computed again, from the replaced values.
    """

    def __init__(
        self, view: Any, values: Mapping[str, Any], read: set[str], derived: Container[str] = ()
    ) -> None:
        self.__view = view
        self.__derived = derived
        self.__values = values
        self.__read = read

    @property  # type: ignore[misc]
    def __class__(self) -> type:
        return type(self.__view)

    def __getattr__(self, name: str) -> Any:
        if name in self.__values:
            return self.__values[name]
        if name in self.__derived and (getter := _getter(self.__view, name)):
            return getter(self)
        value = getattr(self.__view, name)
        if isinstance(value, MethodType) and value.__self__ is self.__view:
            return MethodType(value.__func__, self)
        if not callable(value) and not name.startswith("__"):
            self.__read.add(name)
        return value

    def __eq__(self, other: object) -> bool:
        return self.__class__ is other.__class__ and _values(self) == _values(other)

    def __hash__(self) -> int:
        return hash(_values(self))

    def __repr__(self) -> str:
        return repr(self.__view)


def watched(record: Any, read: set[str]) -> Any:
    """A stand-in for a record, which adds the name of each field that is read to the set."""
    return _EditedView(record, {}, read)


def _getter(view: Any, name: str) -> Callable[[Any], Any] | None:
    """The function of a computed attribute; None for any other name."""
    attribute = getattr(type(view), name, None)
    return attribute.fget if isinstance(attribute, property) else None


def _derived_fields(read: set[str], views: Sequence[Any]) -> dict[str, set[str]]:
    """The computed attributes that depend on another field that is read, with all that they read.

    Such an attribute cannot change on its own, so it holds no part of a conflict.
    """
    inputs: dict[str, set[str]] = defaultdict(set)
    for view in views:
        for name in read:
            if getter := _getter(view, name):
                with suppress(Exception):
                    getter(watched(view, inputs[name]))
    values = read - {"id", *STATUS_FIELDS}
    return {name: fields for name, fields in inputs.items() if fields & values}


def _has_field(view: Any, name: str) -> bool:
    try:
        return not callable(getattr(view, name))
    except Exception:
        return False


def _values(view: Any) -> tuple[Any, ...]:
    return tuple(getattr(view, name) for name in attrs.fields_dict(view.__class__))


def _declared_fields(prop: Property, views: Sequence[Any]) -> set[str]:
    """The fields that a property and its histories declare, and that some view has."""
    return {
        name
        for fields in (prop.fields, *(fold.fields for fold in prop.folds))
        for name in fields or ()
        if any(_has_field(view, name) for view in views)
    }


def _table_fields(read: set[str], views: Sequence[Any]) -> list[str]:
    """The read fields that a table shows: in the order of the views, with computed ones last."""
    declared = [name for view in views for name in attrs.fields_dict(type(view))]
    return [
        name
        for name in dict.fromkeys([*declared, *sorted(read)])
        if name in read and name not in ("id", "panic_details")
    ]


class Conflict:
    """The part of a run's views that violates a property, or reaches a goal."""

    def __init__(self, system: System, prop: Property, run: Run) -> None:
        self._prop = prop
        self._left = MOST_VIEWS
        self.views = [system.views(state) for _, state in run]
        self.last = len(run) - 1
        # A step property sees the histories, messages and faults before its step.
        self._seen = self.last - 1 if prop.kind == "step" else self.last
        action = run[-1][0]
        state = run[self._seen][1]
        named = {
            "messages": state.flight,
            "world": system.situation(state),
            "action": action and action.event,
        }
        self._named = [named[word] for word in prop.words]
        self._function = Monitor(system, (), system.folds).function_of(prop)
        # A declared field belongs in the table even if an earlier one has decided the result.
        self._read = _declared_fields(prop, self.views[-1])
        #: The changes that `needed_changes` has found to give the result by themselves.
        self._sufficient: list[CellChange] = []
        self._final_histories = [state.history[system.folds.index(fold)] for fold in prop.folds]
        watchers = {id(v): watched(v, self._read) for views in self.views for v in views}
        self._result = self._evaluate([[watchers[id(v)] for v in views] for views in self.views])
        self.reason = self._result if isinstance(self._result, str) else ""
        self._derived = _derived_fields(self._read, [v for views in self.views for v in views])
        self._read = self._read.union(*self._derived.values()) - self._derived.keys()
        #: The fields that the property and its histories read, in the order of their declaration.
        self.fields = _table_fields(self._read, self.views[-1])
        self.cells = [
            (index, name)
            for name in self.fields
            for index, view in enumerate(self.views[-1])
            if hasattr(view, name)
        ]
        self.changes = [
            CellChange(step, cell, self.value(step, cell))
            for step in range(1, len(run))
            for cell in self.cells
            if not same(self.value(step - 1, cell), self.value(step, cell))
        ]

    def value(self, step: int, cell: Cell) -> Any:
        """The value of a cell after a step."""
        return getattr(self.views[step][cell[0]], cell[1], None)

    def needed_changes(self) -> list[CellChange]:
        """Changes that suffice for the result, and of which none can be left out."""
        kept = self.changes
        if not self._prop.folds:
            latest = {(change.cell, change.step > self._seen): change for change in kept}
            kept = sorted(latest.values(), key=lambda change: change.step)
        if not self._decides(self._result) or self._result_of(kept) != self._result:
            return []
        # Later changes go first, so a fact is attributed to the process that established it.
        for size in (2**power for power in reversed(range(len(kept).bit_length()))):
            for start in reversed(range(0, len(kept), size)):
                fewer = kept[:start] + kept[start + size :]
                if self._result_of(fewer) == self._result:
                    kept = fewer
        self._sufficient = kept
        # Some changes only supply a number for the explanation.
        needed = [
            change
            for change in kept
            if not self._decides(self._result_of([each for each in kept if each is not change]))
        ]
        return (needed or kept) if self._left > 0 else []

    def suffices(self, change: CellChange, value: Any, *, keeps_reason: bool = False) -> bool:
        """Whether the result stays if one of the needed changes writes another value."""
        edited = [c._replace(value=value) if c is change else c for c in self._sufficient]
        return self._stays(self._result_of(edited), keeps_reason=keeps_reason)

    def history_suffices(self, index: int, value: Any, *, keeps_reason: bool = False) -> bool:
        """Whether the result stays if one history of the property has another final value."""
        histories = [*self._final_histories]
        histories[index] = value
        return self._stays(self._evaluate(self.views[-2:], histories), keeps_reason=keeps_reason)

    def _stays(self, result: bool | str | None, *, keeps_reason: bool) -> bool:
        return self._decides(result) and (not keeps_reason or result == self._result)

    def repairs(self, views: Sequence[int]) -> Iterator[Cell]:
        """Each final cell of these views in which another value can reverse the result."""
        if not self._decides(self._result):
            return
        for cell in self.cells:
            if cell[0] not in views or (cell[1] in STATUS_FIELDS and self.value(self.last, cell)):
                continue
            for value in self._other_values(cell):
                if self._reverses(self._result_with(cell, value)):
                    yield cell
                    break

    def deciding_entry(self, cell: Cell) -> int | None:
        """The index at which a final log must change to reverse the result; None if none is found.

        As much of the log as possible is kept, and the rest is taken from another log.
        """
        log = self.value(self.last, cell) or ()
        peers = [self.value(self.last, peer) for peer in self.cells if peer[1] == cell[1]]
        replaced = []
        removed = []
        for other in dict.fromkeys([*peers, *self._other_values(cell), self.value(0, cell), ()]):
            if other is None:
                continue
            for index in range(len(log), -1, -1):
                is_same = log[index : index + 1] == other[index : index + 1]
                if not is_same and self._is_repair(cell, log[:index] + other[index:]):
                    if index < len(other):
                        replaced.append(index)
                    else:
                        removed.append(index)
                    break
        # Removing an entry on which the logs agree can also end a conflict, as for Log Matching.
        return min(replaced or removed, default=None)

    def _is_repair(self, cell: Cell, value: Any) -> bool:
        if self._reverses(self._result_with(cell, value)):
            return True
        # A third process or a history may keep up the conflict, so try again without other changes.
        own = [change for change in self._sufficient if change.cell == cell]
        if not own or not same(own[-1].value, self.value(self.last, cell)):
            return False
        edited = [c._replace(value=value) if c is own[-1] else c for c in self._sufficient]
        return self._reverses(self._result_of(edited))

    def _reverses(self, result: bool | str | None) -> bool:
        return result is not None and not self._decides(result)

    def _other_values(self, cell: Cell) -> list[Any]:
        """The latest values of this field in any process."""
        found = [self.value(self.last, cell)]
        peers = [other for other in self.cells if other[1] == cell[1]]
        for step in range(self.last, -1, -1):
            for value in (self.value(step, peer) for peer in peers):
                if len(found) <= MOST_VALUES and not any(same(value, each) for each in found):
                    found.append(value)
        return [True] if found[0] is False else found[1:]

    def _decides(self, result: bool | str | None) -> bool:
        return result is not None and (result is True) == (self._prop.kind == "reachable")

    def _result_of(self, changes: Sequence[CellChange]) -> bool | str | None:
        """The result of a run that makes only these changes; None if it is unknown."""
        if self._left <= 0:
            return None
        self._left -= len(changes) + len(self.views[0])
        values = [self._initial(index) for index in range(len(self.views[0]))]
        states = [[*map(self._edited, self.views[0], values)]]
        by_step: dict[int, list[CellChange]] = defaultdict(list, {self.last: []})
        for change in changes:
            by_step[change.step].append(change)
        for step in sorted(by_step):
            states.append([*states[-1]])
            for _, (index, name), value in by_step[step]:
                values[index] = values[index] | {name: value}
                states[-1][index] = self._edited(self.views[step][index], values[index])
        return self._evaluate(states)

    def _result_with(self, cell: Cell, value: Any) -> bool | str | None:
        """The result with another final value in one cell, and the same histories."""
        views = [*self.views[-1]]
        views[cell[0]] = self._edited(views[cell[0]], {cell[1]: value})
        if self._prop.histories > len(self._prop.folds):
            return self._evaluate([*self.views[:-1], views])
        return self._evaluate([*self.views[-2:-1], views], self._final_histories)

    def _initial(self, index: int) -> dict[str, Any]:
        return {cell[1]: self.value(0, cell) for cell in self.cells if cell[0] == index}

    def _evaluate(
        self, states: Sequence[Sequence[Any]], histories: Sequence[Any] | None = None
    ) -> bool | str | None:
        prop = self._prop
        try:
            if histories is None:
                histories = [*self._histories(states[:-1] if prop.kind == "step" else states)]
            views = map(tuple, states[len(states) - prop.views :])
            later = self._histories(states) if prop.histories > len(prop.folds) else ()
            return self._function(*views, *histories, *later, *self._named)
        except Exception:
            # A property may reject an impossible combination of values in any way.
            return None

    def _histories(self, states: Sequence[Sequence[Any]]) -> Iterator[Any]:
        for fold in self._prop.folds:
            seen = fold.initial
            for before, after in pairwise([[None] * len(states[0]), *states]):
                for old, new in zip(before, after, strict=True):
                    if old is not new:
                        seen = fold.update(seen, old, new)
            yield seen

    def _edited(self, view: Any, values: Mapping[str, Any]) -> Any:
        return _EditedView(view, values, set(), self._derived)
