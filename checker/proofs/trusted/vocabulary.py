"""The symbols of the global state, and the conversion between them and the interpreter's values.

A field of a local state is a function of the process, or a relation if it is a frozenset. A class
of messages is a relation over sender, destination and fields. Annotations only suggest the shape of
a field. Every write is checked against it, and a field that receives anything else is untracked.
"""

import re
import typing
from collections.abc import Callable, Iterable
from typing import Any

import attrs
import z3

from splitbrain.proofs.trusted import bags, logic, operators
from splitbrain.proofs.trusted.logic import BOOL, NODE, Expr
from splitbrain.proofs.trusted.paths import Context
from splitbrain.proofs.trusted.refusal import RefusedError
from splitbrain.proofs.trusted.shapes import (
    PROCESS,
    TRUTH,
    ValueShape,
    annotations_of,
    extended_shape,
    scalar_shape,
)
from splitbrain.proofs.trusted.source import location_of
from splitbrain.proofs.trusted.values import (
    Arithmetic,
    Bag,
    Item,
    PlainChoice,
    RecordValue,
    Term,
    Unknown,
    Value,
)
from splitbrain.spec.values import Id, same, volatile_fields

#: A field of a state or message, as its class and name.
Field = tuple[type, str]
_MAX_PASSES = 20
#: Stands for all fields in an extended translation, whose strings are of one sort.
_ALL_FIELDS: Field = (object, "")


@attrs.frozen(eq=False)
class Symbol:
    """A function of the global state."""

    name: str
    arguments: tuple[ValueShape, ...]
    #: None for a relation.
    result: ValueShape | None
    #: The kinds of process that its first argument can be, if it belongs to a process.
    kinds: tuple[str, ...]
    function: Any
    parameters: tuple[Expr, ...]

    def __call__(self, *arguments: Expr) -> Expr:
        """Apply the function."""
        return self.function(*arguments)

    def elements(self, cx: Context, *owner: Expr) -> Bag:
        """Return the set of the last arguments for which a relation holds."""
        shape = self.arguments[-1]
        element = cx.variable(shape.sort)
        return Bag(frozenset, (Item((element,), self(*owner, element), shape.read(cx, element)),))

    def typing(self) -> Expr:
        """Return the axiom that it only has values of its shapes."""
        applied = self(*self.parameters)
        if self.result is not None:
            body = self.result.constraint(applied)
        else:
            body = logic.conjunction(map(ValueShape.constraint, self.arguments, self.parameters))
            body = body if body.eq(logic.TRUE) else z3.Implies(applied, body)
        return body if body.eq(logic.TRUE) else logic.forall(self.parameters, body)


@attrs.define
class FieldLayout:
    """Facts about the fields from earlier translations. A change requires a new translation."""

    #: The fields that hold arbitrary values, each with the location that caused it.
    untracked: dict[Field, str] = attrs.Factory(dict)
    #: The values that have been written to each field of type `str`.
    strings: dict[Field, tuple[str, ...]] = attrs.Factory(dict)
    changed: bool = False

    def add_string(self, field: Field, value: str) -> None:
        """Record that a field can hold this string."""
        self.strings[field] = tuple(dict.fromkeys([*self.strings.get(field, ("",)), value]))
        self.changed = True

    def untrack(self, cx: Context, field: Field, value: Value) -> None:
        """Record that a field receives a value which does not fit its annotation."""
        origin = value.origin if isinstance(value, Unknown) else ""
        self.untracked.setdefault(field, origin or cx.location)
        self.changed = True


def settled[T](model_class: type, translate: Callable[[FieldLayout], T | None]) -> T:
    """Repeat a translation, which returns None if it has changed the layout. Raises RefusedError."""
    layout = FieldLayout()
    for _ in range(_MAX_PASSES):
        layout.changed = False
        translation = translate(layout)
        if translation is not None:
            return translation
    raise RefusedError(location_of(model_class), "a field of type str has too many values")


class Vocabulary:
    """The symbols of one translation."""

    def __init__(
        self,
        roles: dict[str, type],
        messages: Iterable[type],
        layout: FieldLayout,
        write_back: bool,
        *,
        is_extended: bool = False,
    ) -> None:
        """roles: the class of the local state for each kind of process."""
        self.roles = roles
        self.layout = layout
        self._is_extended = is_extended
        #: The shape of all strings in an extended translation.
        self.text = ValueShape(str, values=(*layout.strings.get(_ALL_FIELDS, ("",)), None))
        self.symbols: dict[str, Symbol] = {}
        #: The symbols of the tracked fields of each class of state, in memory and on disk.
        self.memory: dict[type, dict[str, Symbol]] = {}
        self.disk: dict[type, dict[str, Symbol]] = {}
        #: The relation of each class of message, and its tracked fields.
        self.sent: dict[type, Symbol] = {}
        self.payload: dict[type, dict[str, ValueShape]] = {}
        self.up = self.declare("process.up", (PROCESS,), TRUTH, tuple(roles))
        for cls in dict.fromkeys(roles.values()):
            self._declare_state(cls, write_back)
        for cls in messages:
            shapes = self._shapes(cls).items()
            self.payload[cls] = {name: shape for name, (shape, is_set) in shapes if not is_set}
            arguments = (PROCESS, PROCESS, *self.payload[cls].values())
            self.sent[cls] = self.declare(f"sent.{cls.__name__}", arguments, None, (), cls)

    def declare(
        self,
        name: str,
        arguments: tuple[ValueShape, ...],
        result: ValueShape | None,
        kinds: tuple[str, ...],
        origin: type | None = None,
    ) -> Symbol:
        """Add a symbol. Its name has a dot, unlike those of the logic itself."""
        if name in self.symbols or not re.fullmatch(r"[\w.]+", name, re.ASCII):
            raise RefusedError(
                location_of(origin), f"{name} is not a unique name in ASCII: rename it"
            )
        sorts = [shape.sort for shape in arguments]
        function = z3.Function(name, *sorts, result.sort if result else BOOL)
        parameters = tuple(logic.constant(f"arg{at}", sort) for at, sort in enumerate(sorts))
        self.symbols[name] = Symbol(name, arguments, result, kinds, function, parameters)
        return self.symbols[name]

    def _declare_state(self, cls: type, write_back: bool) -> None:
        kinds = tuple(kind for kind, role in self.roles.items() if role is cls)
        volatile = {field.name for field in volatile_fields(cls)}
        self.memory[cls] = {}
        self.disk[cls] = {}
        for name, (shape, is_set) in self._shapes(cls).items():
            arguments, result = ((PROCESS, shape), None) if is_set else ((PROCESS,), shape)
            if name != "id":
                label = f"{cls.__name__}.{name}"
                self.memory[cls][name] = self.declare(label, arguments, result, kinds, cls)
            if name != "id" and write_back and name not in volatile:
                label = f"{cls.__name__}.disk.{name}"
                self.disk[cls][name] = self.declare(label, arguments, result, kinds, cls)

    def _shapes(self, cls: type) -> dict[str, tuple[ValueShape, bool]]:
        """Return the shape of each tracked field, and whether the field is a set of such values."""
        annotations = annotations_of(cls)
        shapes = {}
        for field in attrs.fields(cls):
            key = (cls, field.name)
            annotation = annotations.get(field.name)
            is_set = typing.get_origin(annotation) is frozenset
            annotation = typing.get_args(annotation)[0] if is_set else annotation
            if self._is_extended:
                shape = extended_shape(annotation, self.text)
            else:
                shape = scalar_shape(annotation, self.layout.strings.get(key, ("",)))
            if is_set and shape and shape.parts and shape.optional:
                shape = None
            if shape is None and field.name != "id":
                self.layout.untracked.setdefault(key, location_of(cls))
            if shape and key not in self.layout.untracked:
                shapes[field.name] = shape, is_set
        return shapes

    # -- reading ---------------------------------------------------------------------------

    def state(self, cx: Context, cls: type, process: Expr, from_disk: bool = False) -> RecordValue:
        """Return the local state of a process.

        Args:
            from_disk: Take its durable fields from the disk.
        """
        fields = self._arbitrary_fields(cls) | {"id": Term(process, Id)}
        field_symbols = self.memory[cls] | (self.disk[cls] if from_disk else {})
        for name, symbol in field_symbols.items():
            if symbol.result is not None:
                fields[name] = symbol.result.read(cx, symbol(process))
            else:
                fields[name] = symbol.elements(cx, process)
        return RecordValue(cls, fields)

    def message(self, cx: Context, cls: type, terms: Iterable[Expr]) -> RecordValue:
        """Return the message whose tracked fields are these terms."""
        pairs = zip(self.payload[cls].items(), terms, strict=True)
        tracked = {name: shape.read(cx, term) for (name, shape), term in pairs}
        return RecordValue(cls, self._arbitrary_fields(cls) | tracked)

    def _arbitrary_fields(self, cls: type) -> dict[str, Value]:
        return {
            field.name: Unknown(self.layout.untracked.get((cls, field.name), ""))
            for field in attrs.fields(cls)
        }

    # -- writing ---------------------------------------------------------------------------

    def content(self, cx: Context, field: Field, symbol: Symbol, value: Value) -> Expr:
        """Return the value of a field as a term, or as a formula over the last parameter."""
        if symbol.result is not None:
            return self.term(cx, field, symbol.result, value)
        if not (isinstance(value, Bag) and value.cls is frozenset and value.exact):
            self.layout.untrack(cx, field, value)
            return logic.FALSE
        shape = symbol.arguments[-1]
        element = symbol.parameters[-1]
        # Conversion must be deterministic here, so computed numbers are not supported.
        terms = bags.transform(cx, value, lambda v: (Term(self.term(cx, field, shape, v), object),))
        if not terms.exact:
            self.layout.untrack(cx, field, value)
        return bags.any_item(terms, lambda term: term.expr == element)

    def term(self, cx: Context, field: Field, shape: ValueShape, value: Value) -> Expr:
        """Return a value as a term. If it does not fit, change the layout and return any term."""
        if isinstance(value, PlainChoice) and same(value.values, shape.values):
            return value.expr
        has_class = isinstance(value, Term) and value.cls is shape.cls
        if has_class and (shape.optional or not value.optional):
            return value.expr
        value = operators.narrow(cx, value)
        if shape.parts and type(value) is tuple and len(value) == len(shape.parts):
            pairs = zip(shape.parts, value, strict=True)
            return logic.tuple_of([self.term(cx, field, part, each) for part, each in pairs])
        term = shape.element(value) if shape.values else _scalar_term(cx, shape, value)
        if term is not None:
            return term
        if shape.cls is str and type(value) is str:
            self.layout.add_string(_ALL_FIELDS if self._is_extended else field, value)
        else:
            self.layout.untrack(cx, field, value)
        return logic.constant("discarded", shape.sort)


def _scalar_term(cx: Context, shape: ValueShape, value: Value) -> Expr | None:
    """Return the term for a narrowed value, or None if it is not of this shape."""
    if value is None:
        return logic.none_of(shape.sort) if shape.optional else None
    if shape.parts or operators.class_of(value) is not shape.cls:
        return None
    if shape.sort == NODE:
        return bags.process_term(cx, value)
    if isinstance(value, Arithmetic):
        if value.counted:
            return None
        number = cx.arbitrary(logic.NUMBER)
        cx.assume(z3.And(number != logic.NO_NUMBER, logic.rank(number) == value.expr))
        return number
    if isinstance(value, Term):
        return value.expr
    return logic.boolean(value) if shape.cls is bool else cx.number(value)
