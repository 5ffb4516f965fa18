"""The kinds of values that one term of the solver can hold, and the annotations that suggest them."""

import typing
from enum import Enum, Flag
from types import NoneType, UnionType
from typing import Any, Literal

import attrs
import z3

from splitbrain.proofs.trusted import logic
from splitbrain.proofs.trusted.logic import Expr, Sort
from splitbrain.proofs.trusted.paths import Context
from splitbrain.proofs.trusted.values import SORTS, PlainChoice, Term, Value
from splitbrain.spec.values import Id, same


@attrs.frozen
class ValueShape:
    """The values of an argument or result: those of `cls`, or exactly the listed `values`.

    parts: the shapes of the items, if it is a tuple.
    """

    cls: type
    optional: bool = False
    values: tuple[Any, ...] = ()
    parts: tuple[ValueShape, ...] = ()

    @property
    def sort(self) -> Sort:
        """The sort of the solver."""
        if self.parts:
            return logic.tuple_sort(tuple(part.sort for part in self.parts))
        return logic.finite_sort(len(self.values))[0] if self.values else SORTS[self.cls]

    def read(self, cx: Context, expr: Expr) -> Value:
        """Return the interpreter's value for a term. Only an optional tuple forks."""
        if self.values:
            return PlainChoice(expr, self.values)
        if not self.parts:
            return Term(expr, self.cls, self.optional)
        if self.optional and cx.branch(expr == logic.none_of(self.sort)):
            return None
        return tuple(part.read(cx, logic.part_of(expr, at)) for at, part in enumerate(self.parts))

    def element(self, value: Any) -> Expr | None:
        """Return the constant for one of the listed values, or None for another value."""
        found = [at for at, option in enumerate(self.values) if same(option, value)]
        return logic.finite_sort(len(self.values))[1][found[0]] if found else None

    def constraint(self, expr: Expr) -> Expr:
        """Return the formula that a term of the right sort is one of the values."""
        if self.parts:
            is_none = expr == logic.none_of(self.sort)
            parts = [part.constraint(logic.part_of(expr, at)) for at, part in enumerate(self.parts)]
            return z3.If(is_none, logic.boolean(self.optional), logic.conjunction(parts))
        if self.values or self.optional or self.cls is bool:
            return logic.TRUE
        return expr != logic.none_of(self.sort)


PROCESS = ValueShape(Id)
TRUTH = ValueShape(bool)
INTEGER = ValueShape(int)


def annotations_of(cls: type) -> dict[str, Any]:
    """Return the annotation of each field of a record."""
    try:
        return typing.get_type_hints(cls)
    except NameError, TypeError:
        return {field.name: field.type for field in attrs.fields(cls)}


def without_none(annotation: Any) -> tuple[Any, bool]:
    """Split `X | None` into X and True. X is None for a union of several other types."""
    options = [annotation]
    if typing.get_origin(annotation) in (UnionType, typing.Union):
        options = list(typing.get_args(annotation))
    others = [each for each in options if each is not NoneType]
    return others[0] if len(others) == 1 else None, NoneType in options


def scalar_shape(annotation: Any, strings: tuple[str, ...]) -> ValueShape | None:
    """Return the shape that an annotation suggests, or None if it is no tracked single value."""
    cls, optional = without_none(annotation)
    none = (None,) if optional else ()
    if typing.get_origin(cls) is Literal:
        values = typing.get_args(cls)
        if all(type(each) is str for each in values) or all(type(each) is int for each in values):
            return ValueShape(object, values=(*values, *none))
        return None
    if not isinstance(cls, type):
        return None
    if cls is str:
        return ValueShape(str, values=(*strings, *none))
    if cls is bool and optional:
        return ValueShape(object, values=(False, True, None))
    if issubclass(cls, Enum) and not issubclass(cls, Flag) and len(cls):
        return ValueShape(object, values=(*cls, *none))
    return ValueShape(cls, optional) if cls in SORTS else None


def extended_shape(annotation: Any, text: ValueShape) -> ValueShape | None:
    """Like `scalar_shape`, but also for tuples of such values. All strings have the shape `text`."""
    cls, optional = without_none(annotation)
    if cls is str:
        return text
    if typing.get_origin(cls) is not tuple:
        return scalar_shape(annotation, ())
    shapes = [extended_shape(each, text) for each in typing.get_args(cls)]
    parts = tuple(shape for shape in shapes if shape and not shape.parts)
    if not parts or len(parts) < len(shapes):
        return None
    return ValueShape(tuple, optional, parts=parts)
