"""Finds the properties that a user has defined, but that no model lists."""

import inspect
import sys
from collections.abc import Iterable, Iterator
from types import ModuleType
from typing import Any

from splitbrain.loading.source import names_in_functions
from splitbrain.search.sources import is_users_module
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.subject import subject_class


def unlisted(model: type[Protocol], offered: Iterable[Property] = ()) -> dict[str, Property]:
    """Those in the model's classes and modules, by name. offered: further ones that it lists."""
    classes = subject_class(model).written_class(model).__mro__
    listed = _with_preconditions([*offered, *_listed_by(model)])
    found = {}
    for cls in classes:
        for name, prop in _properties_in(cls):
            if prop not in listed:
                found[f"{cls.__name__}.{name}"] = prop

    modules = users_modules(classes, listed)
    for module in modules:
        for member in vars(module).values():
            # isinstance would evaluate a lazy object, such as Django's settings.
            if issubclass(type(member), type) and _is_model(member):
                listed |= _with_preconditions(_listed_by(member))
    for module in modules:
        for name, prop in _properties_in(module):
            if prop.is_shipped or prop in listed or prop in found.values():
                continue
            # A function may list it in a model of its own, or pass it to a simulation.
            if name not in names_in_functions(module.__name__):
                found[name] = prop
    return found


def users_modules(classes: Iterable[type], properties: Iterable[Property]) -> list[ModuleType]:
    """The user's modules that define these classes and properties."""
    names = {cls.__module__ for cls in classes}
    for prop in properties:
        names.add(getattr(inspect.unwrap(prop.function), "__module__", None) or "")
    return [sys.modules[name] for name in sorted(names) if is_users_module(name)]


def _is_model(cls: type) -> bool:
    # The list of a mixin counts only in a model that inherits it.
    return Protocol in cls.__mro__ or hasattr(cls, "__protocol__")


def _properties_in(namespace: object) -> Iterator[tuple[str, Property]]:
    for name, member in vars(namespace).items():
        if type(member) is staticmethod:
            member = member.__func__
        if issubclass(type(member), Property):
            yield name, member


def _listed_by(cls: type) -> Iterator[Any]:
    attributes = ["properties"]
    # Only an adapter has the second list.
    if hasattr(cls, "__protocol__"):
        attributes.append("optional_properties")
    for attribute in attributes:
        listed = inspect.getattr_static(cls, attribute, ())
        if isinstance(listed, tuple | list):
            yield from listed


def _with_preconditions(listed: Iterable[Any]) -> set[Property]:
    properties = {prop for prop in listed if isinstance(prop, Property)}
    return properties | {prop.about for prop in properties if prop.about}
