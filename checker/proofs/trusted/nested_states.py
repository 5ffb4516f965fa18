"""Arbitrary local states and messages, with their nested records, tuples and sets.

Annotations only suggest the shape of a field. Every write is checked against it, and a field that
receives anything else is untracked.
"""

import typing
from itertools import count
from typing import Any, NamedTuple

import attrs
import z3

from splitbrain.proofs.trusted import bags, logic, operators
from splitbrain.proofs.trusted.audit import Audit
from splitbrain.proofs.trusted.logic import BOOL, NODE, Expr, Sort
from splitbrain.proofs.trusted.paths import Context
from splitbrain.proofs.trusted.shapes import (
    ValueShape,
    annotations_of,
    scalar_shape,
    without_none,
)
from splitbrain.proofs.trusted.source import location_of
from splitbrain.proofs.trusted.values import (
    Bag,
    Item,
    OptionalField,
    PlainChoice,
    RecordValue,
    Term,
    Unknown,
    Value,
)
from splitbrain.proofs.trusted.vocabulary import Field, FieldLayout
from splitbrain.spec.values import Id, same

#: Anything nested more deeply is read as an arbitrary value.
MAX_DEPTH = 6
#: Numbers the records or tuples in a set.
INDEX = z3.IntSort()


@attrs.frozen
class RecordShape:
    """The instances of exactly one class."""

    cls: type
    optional: bool


@attrs.frozen
class TupleShape:
    """Tuples of one length."""

    parts: tuple[Shape, ...]
    optional: bool


@attrs.frozen
class SetShape:
    """Frozen sets."""

    element: Shape
    optional: bool


type Shape = ValueShape | RecordShape | TupleShape | SetShape


class Location(NamedTuple):
    """A part of a state: the path to it, and its process and the indices of the sets on that path."""

    path: tuple[str, ...]
    arguments: tuple[Expr, ...]

    def part(self, name: str | int) -> Location:
        """Return the location of a field or an item."""
        return Location((*self.path, str(name)), self.arguments)

    def element(self, index: Expr) -> Location:
        """Return the location of an element of a set."""
        return Location((*self.path, "element"), (*self.arguments, index))

    def value(self, sort: Sort) -> Expr:
        """Return the term for a single value."""
        return self._apply("value", (), sort)

    def is_present(self) -> Expr:
        """Return the formula that a record, tuple or set is not None."""
        return self._apply("present", (), BOOL)

    def contains(self, element: Expr) -> Expr:
        """Return the formula that a set has a single value, or an element with an index."""
        return self._apply("contains", (element,), BOOL)

    def _apply(self, aspect: str, more: tuple[Expr, ...], result: Sort) -> Expr:
        arguments = (*self.arguments, *more)
        name = ".".join((*self.path, aspect))
        return z3.Function(name, *(each.sort() for each in arguments), result)(*arguments)


class NestedStates:
    """The states of the processes in one translation."""

    def __init__(self, roles: dict[str, type], layout: FieldLayout, audit: Audit) -> None:
        """roles: the class of the local state for each kind of process."""
        self.roles = roles
        self.layout = layout
        self.up = z3.Function("process.up", NODE, BOOL)
        self._audit = audit
        self._fields: dict[type, dict[str, Shape]] = {}
        #: By the class and the id of the process's term, which the state keeps in use.
        self._states: dict[tuple[type, int], RecordValue] = {}
        self._serial = count()

    def fields(self, cls: type) -> dict[str, Shape]:
        """Return the shapes of the tracked fields of a record."""
        if cls not in self._fields:
            self._audit.check(cls, location_of(cls), pure=True)
            annotations = annotations_of(cls)
            self._fields[cls] = {}
            for name in attrs.fields_dict(cls):
                field = (cls, name)
                shape = _shape_of(annotations.get(name), self.layout.strings.get(field, ("",)))
                if shape is None and not (name == "id" and cls in self.roles.values()):
                    self.layout.untracked.setdefault(field, location_of(cls))
                if shape and field not in self.layout.untracked:
                    self._fields[cls][name] = shape
        return self._fields[cls]

    def stored_parts(self, cls: type, process: Expr) -> dict[str, tuple[Shape, Location]]:
        """Return the tracked fields of a process, other than its id."""
        state = Location((cls.__name__,), (process,))
        fields = self.fields(cls).items()
        return {name: (shape, state.part(name)) for name, shape in fields if name != "id"}

    # -- reading ---------------------------------------------------------------------------

    def state(self, cx: Context, cls: type, process: Expr) -> RecordValue:
        """Return the local state of a process."""
        key = cls, process.get_id()
        if key not in self._states:
            record = self._record(cx, cls, Location((cls.__name__,), (process,)))
            self._states[key] = RecordValue(cls, record.fields | {"id": Term(process, Id)})
        return self._states[key]

    def message(self, cx: Context, cls: type, receiver: Expr) -> RecordValue:
        """Return any message of a class."""
        return self._record(cx, cls, Location(("received", cls.__name__), (receiver,)))

    def _record(self, cx: Context, cls: type, location: Location) -> RecordValue:
        shapes = self.fields(cls)
        fields = {}
        for name in attrs.fields_dict(cls):
            if name in shapes:
                fields[name] = self._read(cx, shapes[name], location.part(name))
            else:
                fields[name] = Unknown(self.layout.untracked.get((cls, name), ""))
        return RecordValue(cls, fields)

    def _read(self, cx: Context, shape: Shape, location: Location) -> Value:
        """Return the value at a location. It never forks."""
        if len(location.path) > MAX_DEPTH:
            return Unknown(cx.location)
        if isinstance(shape, ValueShape):
            return shape.read(cx, location.value(shape.sort))
        value: Value
        if isinstance(shape, RecordShape):
            value = self._record(cx, shape.cls, location)
        elif isinstance(shape, TupleShape):
            parts = enumerate(shape.parts)
            value = tuple(self._read(cx, part, location.part(at)) for at, part in parts)
        else:
            value = Bag(frozenset, (self._elements(cx, shape.element, location),))
        return OptionalField(location.is_present(), value) if shape.optional else value

    def _elements(self, cx: Context, shape: Shape, location: Location) -> Item:
        name = f"element{next(self._serial)}"
        if isinstance(shape, ValueShape):
            element = logic.constant(name, shape.sort)
            is_element = logic.conjunction([shape.constraint(element), location.contains(element)])
            return Item((element,), is_element, shape.read(cx, element))
        index = logic.constant(name, INDEX)
        value = self._read(cx, shape, location.element(index))
        return Item((index,), location.contains(index), value)

    # -- writing ---------------------------------------------------------------------------

    def check_write(self, cx: Context, new: RecordValue, old: RecordValue | None = None) -> None:
        """Untrack each field of a record whose value may not fit.

        old: a record of the same class that was read, whose values therefore fit.
        """
        for name, shape in self.fields(new.cls).items():
            value = new.fields[name]
            is_unchanged = old is not None and value is old.fields[name]
            if not is_unchanged and not self._fits(cx, (new.cls, name), shape, value):
                self.layout.untrack(cx, (new.cls, name), value)

    def _fits(self, cx: Context, field: Field, shape: Shape, value: Value) -> bool:
        if isinstance(shape, ValueShape):
            return self._fits_scalar(cx, field, shape, value)
        if value is None:
            return shape.optional
        if isinstance(value, OptionalField):
            return shape.optional and self._fits(cx, field, shape, value.value)
        if isinstance(shape, RecordShape):
            if not (isinstance(value, RecordValue) and value.cls is shape.cls):
                return False
            self.check_write(cx, value)
            return True
        if isinstance(shape, TupleShape):
            if type(value) is not tuple or len(value) != len(shape.parts):
                return False
            return all(
                self._fits(cx, field, *pair) for pair in zip(shape.parts, value, strict=True)
            )
        if not (isinstance(value, Bag) and value.cls is frozenset):
            return False
        if any(_is_undecided(item.value) for item in value.items):
            # The condition of an item may exclude None, or some of its choices.
            value = bags.transform(cx, value, lambda each: (operators.narrow(cx, each),))
        return all(self._fits(cx, field, shape.element, item.value) for item in value.items)

    def _fits_scalar(self, cx: Context, field: Field, shape: ValueShape, value: Value) -> bool:
        if isinstance(value, PlainChoice) and same(value.values, shape.values):
            return True
        if isinstance(value, Term) and value.cls is shape.cls and value.optional <= shape.optional:
            return True
        options = [value]
        if isinstance(value, Term | PlainChoice):
            options = [each for _, each in cx.explore(lambda: operators.narrow(cx, value))]
        return all(self._is_of_shape(cx, field, shape, each) for each in options)

    def _is_of_shape(self, cx: Context, field: Field, shape: ValueShape, narrowed: Value) -> bool:
        if shape.values:
            if shape.element(narrowed) is not None:
                return True
            if shape.cls is not str or type(narrowed) is not str:
                return False
            self.layout.add_string(field, narrowed)
            return True
        if narrowed is None:
            return shape.optional
        if shape.cls is Id:
            return bags.process_term(cx, narrowed) is not None
        return operators.class_of(narrowed) is shape.cls


def _is_undecided(value: Value) -> bool:
    return isinstance(value, PlainChoice) or (isinstance(value, Term) and value.optional)


def _shape_of(annotation: Any, strings: tuple[str, ...]) -> Shape | None:
    """Return the shape that an annotation suggests, or None if such values are not tracked."""
    if scalar := scalar_shape(annotation, strings):
        return scalar
    cls, optional = without_none(annotation)
    if isinstance(cls, type) and attrs.has(cls):
        return RecordShape(cls, optional)
    shapes = [_shape_of(each, strings) for each in typing.get_args(cls)]
    # Only the field of a record can be an `OptionalField`.
    parts = tuple(s for s in shapes if s and (isinstance(s, ValueShape) or not s.optional))
    if not parts or len(parts) < len(shapes):
        return None
    if typing.get_origin(cls) is frozenset:
        return SetShape(parts[0], optional)
    return TupleShape(parts, optional) if typing.get_origin(cls) is tuple else None
