"""Finds the classes and fields of local states, views and messages that cannot hold values."""

import ast
import dataclasses
import sys
from collections import deque
from collections.abc import Iterable, Iterator
from typing import Any, get_origin

import attrs

from splitbrain.errors import is_engine
from splitbrain.loading.findings import LintFinding, finding_at, finding_in
from splitbrain.loading.source import own_nodes, returned, tree_of, value_of
from splitbrain.spec.components import components
from splitbrain.spec.dataclass_values import objections
from splitbrain.spec.frozen_dict import FrozenDict
from splitbrain.spec.inspection.annotations import own_annotations, parts_of
from splitbrain.spec.misplaced_durability import misplaced_durables
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.values import field_problem, has_fields, is_dataclass, is_value_class, remedy

_MUTABLE = (list, dict, set, deque, bytearray)
_LITERALS: dict[type, type] = {
    ast.List: list, ast.ListComp: list, ast.Set: set, ast.SetComp: set, ast.Dict: dict,
    ast.DictComp: dict,
}  # fmt: skip


def value_errors(
    protocol: type[Protocol], messages: Iterable[type], handlers: Iterable[Any]
) -> Iterator[LintFinding]:
    """The errors in the classes of a model's values, and in those that their fields name."""
    starts = ["initial", "boot", *(component.name for component in components(protocol))]
    states = [cls for name in starts for cls in _returned_classes(protocol, name)]
    for cls in states:
        if has_fields(cls) and not hasattr(cls, "id") and "id" not in _held_classes(cls):
            text = f"the local state {cls.__name__} has no id: add the field `id: Id`"
            yield finding_in(cls, "", "value", text)
    classes = [*dict.fromkeys([*states, *_returned_classes(protocol, "view"), *messages])]
    for cls in classes:
        if is_engine(cls.__module__):
            continue
        yield from _class_errors(cls)
        for name, held in _held_classes(cls).items():
            for inner in held:
                if issubclass(inner, _MUTABLE) and not _may_convert(cls, name):
                    yield finding_in(cls, name, "value", field_problem(cls.__name__, name, inner))
                elif has_fields(inner) and inner not in classes:
                    classes.append(inner)
    for method in (protocol.initial, *handlers):
        yield from _mutable_arguments(protocol, method, classes)


def _mutable_arguments(
    protocol: type[Protocol], method: Any, classes: list[type]
) -> Iterator[LintFinding]:
    """Literals such as that of `evolve(s, votes={s.id})`."""
    tree = tree_of(method)
    for call in own_nodes(tree) if tree else ():
        if not isinstance(call, ast.Call):
            continue
        callee = value_of(protocol, method, call.func)
        given = {keyword.arg: keyword.value for keyword in call.keywords}
        if callee in classes:
            given.update(zip(getattr(callee, "__match_args__", ()), call.args, strict=False))
        elif callee not in (attrs.evolve, dataclasses.replace):
            continue
        for name, argument in given.items():
            cls = _LITERALS.get(type(argument))
            if cls and name and _is_stored_as_given(name, classes):
                text = f"the field {name} gets a {cls.__name__}: {remedy(cls)}"
                yield finding_at(method, argument, "value", text)


def _is_stored_as_given(name: str, classes: list[type]) -> bool:
    owners = [cls for cls in classes if name in _held_classes(cls)]
    return bool(owners) and not any(_may_convert(cls, name) for cls in owners)


def _may_convert(cls: type, name: str) -> bool:
    if hasattr(cls, "__post_init__") or hasattr(cls, "__attrs_post_init__"):
        return True
    field = attrs.fields_dict(cls).get(name) if attrs.has(cls) else None
    return field is not None and field.converter is not None


def _returned_classes(protocol: type[Protocol], name: str) -> Iterator[type]:
    method = getattr(protocol, name)
    tree = tree_of(method)
    for result in returned(tree) if tree else ():
        for each in getattr(result, "elts", [getattr(result, "elt", result)]):
            callee = value_of(protocol, method, each.func) if isinstance(each, ast.Call) else None
            if isinstance(callee, type):
                yield callee


def _class_errors(cls: type) -> Iterator[LintFinding]:
    if is_value_class(cls):
        for member, text in misplaced_durables(cls):
            yield finding_in(cls, member, "value", text)
    elif is_dataclass(cls):
        for member, text in objections(cls):
            yield finding_in(cls, member, "value", text)
    else:
        text = f"{cls.__name__} cannot be part of a state: decorate it with @attrs.frozen"
        if attrs.has(cls):
            text += " (and without eq=False)"
        yield finding_in(cls, "", "value", text)


def _held_classes(cls: Any) -> dict[str, list[type]]:
    """For each field, the classes that its annotation and default name."""
    held = {}
    for name, annotation, default in _declarations(cls):
        named = [*_named_classes(annotation, cls)]
        factory = getattr(default, "factory", type(default))
        if isinstance(factory, type) and issubclass(factory, _MUTABLE):
            named.append(factory)
        elif factory in (tuple, frozenset, FrozenDict):
            # Python does not enforce an annotation such as `log: list = ()`.
            named = named[1:]
        held[name] = named
    return held


def _declarations(cls: Any) -> Iterator[tuple[str, Any, Any]]:
    """The name, annotation and default of each field."""
    if is_dataclass(cls):
        for field in dataclasses.fields(cls):
            if field.default_factory is dataclasses.MISSING:
                yield field.name, field.type, field.default
            else:
                yield field.name, field.type, attrs.Factory(field.default_factory)
    elif attrs.has(cls):
        for attribute in attrs.fields(cls):
            yield attribute.name, attribute.type, attribute.default
    else:
        for name, annotation in own_annotations(cls).items():
            yield name, annotation, getattr(cls, "_field_defaults", {}).get(name)


def _named_classes(annotation: Any, owner: type) -> Iterator[type]:
    if isinstance(annotation, str):
        try:
            annotation = eval(annotation, vars(sys.modules[owner.__module__]))
        except Exception:
            return  # The annotation may use names that exist only for type checkers.
    for part in parts_of(annotation):
        if isinstance(cls := get_origin(part) or part, type):
            yield cls
