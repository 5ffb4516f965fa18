"""Reads from the annotations of a view how its data is to be converted."""

import builtins
import re
import sys
import typing
from annotationlib import Format, call_evaluate_function, get_annotations
from collections import ChainMap, defaultdict
from collections.abc import Iterable, Mapping, MutableSequence, Set
from contextlib import suppress
from enum import Enum
from functools import cache
from types import NoneType, UnionType
from typing import (
    Annotated,
    Any,
    Final,
    ForwardRef,
    Literal,
    NamedTuple,
    NewType,
    TypeAliasType,
    TypeVar,
    Union,
    cast,
    get_args,
    get_origin,
)

import attrs

from splitbrain.spec.frozen_dict import FrozenDict
from splitbrain.spec.inspection.annotations import own_annotations
from splitbrain.spec.values import Id

#: The first of these that an annotation derives from decides the conversion.
_KINDS = (Id, Enum, bool, int, float, str, bytes, Mapping, Set, MutableSequence, tuple, Iterable)
#: A recursive alias, such as one for JSON, is followed this far.
_MAX_DEPTH = 6


class AnnotationShape(NamedTuple):
    """An annotation without `None` and aliases."""

    #: One of `_KINDS`, or `object` if the annotation says nothing useful.
    kind: Any = object
    cls: Any = object
    #: The shapes of a mapping's keys and values, of a tuple's positions, or of all items.
    items: tuple[AnnotationShape, ...] = ()

    def item(self, index: int) -> AnnotationShape:
        """The shape of the part at this position."""
        if self.kind is Any:
            return self
        if len(self.items) == 1:
            return self.items[0]
        return self.items[index] if index < len(self.items) else UNDECLARED

    def mentions(self, kind: type) -> bool:
        """Whether it or one of its parts is of this kind."""
        return self.kind is kind or any(item.mentions(kind) for item in self.items)


UNDECLARED = AnnotationShape()
#: The undeclared values of a declared mapping, in which lists, floats and mappings stay what they are.
AS_GIVEN = AnnotationShape(Any)


class FieldType(NamedTuple):
    """The facts about a field's annotation that decide its conversion."""

    shape: AnnotationShape
    #: Whether the name of a node becomes its `Id`, anywhere in the field.
    has_ids: bool
    has_converter: bool = False


@cache
def field_types(cls: Any) -> dict[str, FieldType]:
    """The fields of a record, a named tuple or a `TypedDict`, by the arguments of its constructor."""
    if not attrs.has(cls):
        names = getattr(cls, "_fields", own_annotations(cls))
        return {name: _field_type(cls, name, None) for name in names}
    types = {}
    for field in attrs.fields(cls):
        field_type = _field_type(cls, field.name, field.type)
        types[field.alias] = field_type._replace(has_converter=field.converter is not None)
    return types


def _field_type(cls: type, name: str, annotation: Any) -> FieldType:
    owners = [base for base in cls.__mro__ if name in own_annotations(base)]
    owner = owners[0] if owners else cls
    module = sys.modules.get(owner.__module__, builtins)
    # An annotation may use names that exist only for type checkers, or inside a function.
    usual = defaultdict[str, Any](lambda: Any, Id=Id, FrozenDict=FrozenDict)
    nested = {key: each for key, each in vars(owner).items() if isinstance(each, type)}
    parameters = {each.__name__: each for each in owner.__type_params__}
    local = _enums_beside(owner) | parameters | nested
    names = ChainMap(local, vars(module), vars(builtins), vars(typing), usual)
    if owners:
        annotation = _annotation_of(owner, name)
    shape = _shape(annotation, names, 0)
    text = f"{annotation} {_resolved(annotation, names)}"
    return FieldType(shape, shape.mentions(Id) or re.search(r"\bId\b", text) is not None)


def _annotation_of(owner: type, name: str) -> Any:
    try:
        return get_annotations(owner)[name]
    except NameError:
        return get_annotations(owner, format=Format.STRING)[name]


def _enums_beside(cls: type) -> dict[str, Any]:
    """The enums of the function that defines a class, from its latest call."""
    function, marker, _ = cls.__qualname__.rpartition(".<locals>.")
    enums: list[type] = [Enum] if marker else []
    for each in enums:
        enums += each.__subclasses__()
    return {
        each.__name__: each
        for each in enums
        if (each.__module__, each.__qualname__)
        == (cls.__module__, function + marker + each.__name__)
    }


def _resolved(annotation: Any, names: Mapping[str, Any]) -> Any:
    if isinstance(annotation, ForwardRef):
        annotation = annotation.__forward_arg__
    if isinstance(annotation, str):
        try:
            return eval(annotation, {}, names)
        except Exception:
            # Its outer class is still of use.
            return names[annotation.partition("[")[0]]
    return annotation


def _aliased(alias: TypeAliasType, arguments: list[Any], names: Mapping[str, Any]) -> Any:
    """The value of a `type` statement for these arguments."""
    if not arguments:
        with suppress(NameError):
            return alias.__value__
    source = call_evaluate_function(alias.evaluate_value, Format.STRING)
    parameters = [each.__name__ for each in alias.__type_params__]
    bound = dict(zip(parameters, arguments, strict=False))
    module = sys.modules.get(str(alias.__module__), builtins)
    return _resolved(source, ChainMap(bound, vars(module), cast(Any, names)))


def _shape(annotation: Any, names: Mapping[str, Any], depth: int) -> AnnotationShape:
    if depth > _MAX_DEPTH:
        return UNDECLARED
    annotation = _resolved(annotation, names)
    if isinstance(annotation, NewType):
        return _shape(annotation.__supertype__, names, depth + 1)
    if isinstance(annotation, TypeVar):
        return _shape(annotation.__bound__, names, depth + 1)
    cls = get_origin(annotation) or annotation
    arguments = [each for each in get_args(annotation) if each is not Ellipsis]
    if isinstance(cls, TypeAliasType):
        return _shape(_aliased(cls, arguments, names), names, depth + 1)
    if cls in (Annotated, Final) and arguments:
        return _shape(arguments[0], names, depth + 1)
    if cls is Literal and all(isinstance(each, Enum | None) for each in arguments):
        cls, arguments = Union, [*map(type, arguments)]
    if cls in (Union, UnionType):
        shapes = {_shape(each, names, depth + 1) for each in arguments if each is not NoneType}
        if AnnotationShape(float, float) in shapes:
            return AnnotationShape(float, float)
        return shapes.pop() if len(shapes) == 1 else UNDECLARED
    for kind in _KINDS:
        if isinstance(cls, type) and issubclass(cls, kind):
            return AnnotationShape(
                kind, cls, tuple(_shape(each, names, depth + 1) for each in arguments)
            )
    return AnnotationShape(cls=cls) if isinstance(cls, type) and attrs.has(cls) else UNDECLARED
