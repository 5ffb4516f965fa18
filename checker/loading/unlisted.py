"""Finds the properties that a user has defined, but that no model lists."""

import ast
import sys
from collections.abc import Iterable, Iterator
from traceback import walk_stack
from types import FrameType, ModuleType
from typing import Any

from splitbrain.loading.source import definition_of, names_in_functions
from splitbrain.spec.ownership import Ownership, defining_modules, listed_properties
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.subject import subject_class


def unlisted(model: type[Protocol], offered: Iterable[Property] = ()) -> dict[str, Property]:
    """Those in the model's classes and modules, by name. offered: further ones that it lists."""
    classes = subject_class(model).written_class(model).__mro__
    listed = _with_preconditions([*offered, *listed_properties(model)])
    found = {}
    for cls in classes:
        for name, prop in _properties_in(cls):
            if prop not in listed:
                found[f"{cls.__name__}.{name}"] = prop
        found.update(_unused_locals(cls))

    modules = _users_modules(classes, listed)
    for module in modules:
        for member in vars(module).values():
            # isinstance would evaluate a lazy object, such as Django's settings.
            if issubclass(type(member), type) and _is_model(member):
                listed |= _with_preconditions(listed_properties(member))
    for module in modules:
        for name, prop in _properties_in(module):
            if prop.is_shipped or prop in listed or prop in found.values():
                continue
            # A function may list it in a model of its own, or pass it to a simulation.
            if name not in names_in_functions(module.__name__):
                found[name] = prop
    return found


def _users_modules(classes: Iterable[type], properties: Iterable[Property]) -> list[ModuleType]:
    """The user's modules that define these classes and properties, wherever they are installed."""
    names = sorted(defining_modules(classes, properties) & sys.modules.keys())
    ownership = Ownership(frozenset(name.partition(".")[0] for name in names))
    return [sys.modules[name] for name in names if ownership.is_users(name)]


def _unused_locals(cls: type) -> Iterator[tuple[str, Property]]:
    """The properties that the running function around a class defines, and never mentions again."""
    frame = _enclosing_frame(cls)
    definition = frame and definition_of(cls.__module__, frame.f_code)
    if frame is None or definition is None:
        return
    variables = [node for node in ast.walk(definition) if isinstance(node, ast.Name)]
    used = {each.id for each in variables if isinstance(each.ctx, ast.Load)}
    for name, value in frame.f_locals.items():
        if issubclass(type(value), Property) and name not in used and not value.is_shipped:
            yield name, value


def _is_model(cls: type) -> bool:
    # The list of a mixin counts only in a model that inherits it.
    return Protocol in cls.__mro__ or hasattr(cls, "__protocol__")


def _properties_in(namespace: object) -> Iterator[tuple[str, Property]]:
    for name, member in vars(namespace).items():
        if type(member) is staticmethod:
            member = member.__func__
        if issubclass(type(member), Property):
            yield name, member


def _with_preconditions(listed: Iterable[Any]) -> set[Property]:
    properties = {prop for prop in listed if isinstance(prop, Property)}
    return properties | {prop.about for prop in properties if prop.about}


def _enclosing_frame(cls: type) -> FrameType | None:
    """The innermost running call of the function that defines a class, or its running module."""
    function = cls.__qualname__.rpartition(".<locals>.")[0] or "<module>"
    for frame, _ in walk_stack(sys._getframe()):
        is_in_module = frame.f_globals.get("__name__") == cls.__module__
        if is_in_module and frame.f_code.co_qualname == function:
            return frame
    return None
