"""Lets a frozen dataclass serve as a value, by describing its fields to attrs.

After `adopt`, `attrs.has`, `fields`, `asdict` and `evolve` work on the class, so no other module needs
to know about dataclasses. `values.py` adopts a class when it first sees an instance.
"""

import dataclasses
from collections.abc import Iterator
from functools import cache, cached_property
from inspect import getattr_static
from types import MemberDescriptorType
from typing import Any

import attrs

from splitbrain.spec.inspection.annotations import signature_of

_ATTRS_FIELD = (
    "uses durable() or attrs.field() in a dataclass: write dataclasses.field(default=...), with"
    " metadata=splitbrain.DURABLE for a durable field"
)


def objections(cls: Any) -> Iterator[tuple[str, str]]:
    """Yield the reasons why a dataclass is no value, each after the member at fault or ""."""
    title = cls.__name__
    options = cls.__dataclass_params__
    if not options.frozen:
        yield "", f"{title} is mutable: write @dataclass(frozen=True)"
    if not options.eq:
        yield "", f"{title} is compared by identity: remove eq=False"
    if any("__attrs_props__" in vars(base) for base in cls.__mro__):
        yield "", f"{title} extends an attrs class: write @attrs.frozen in place of @dataclass"
    elif not options.init or not _has_generated_constructor(cls):
        yield "", f"{title} has a constructor of its own: make that a function or a classmethod"
    else:
        for name, problem in _member_problems(cls):
            yield name, f"{title}.{name} {problem}"


def _has_generated_constructor(cls: Any) -> bool:
    code = getattr(cls.__init__, "__code__", None)
    is_generated = code is not None and code.co_qualname.startswith("__create_fn__")
    return is_generated and cls.__new__ is object.__new__


def _member_problems(cls: Any) -> Iterator[tuple[str, str]]:
    fields = {field.name: field for field in dataclasses.fields(cls)}
    for name, field in fields.items():
        member = getattr_static(cls, name, None)
        if not field.init:
            yield name, "has init=False: make it an ordinary field, or a @property"
        elif type(field.default) is type(attrs.field()):
            yield name, _ATTRS_FIELD
        elif hasattr(member, "__get__") and not isinstance(member, MemberDescriptorType | _Default):
            yield name, "is both a field and a descriptor: rename one of them"
    for name in [*signature_of(cls.__init__).parameters][1:]:
        if name not in fields:
            yield name, "is an InitVar, which no state stores: make it an ordinary field"
    for base in cls.__mro__:
        for name, member in vars(base).items():
            if isinstance(member, cached_property):
                yield name, "is stored outside the fields: write @property"
            elif isinstance(member, MemberDescriptorType) and name not in fields:
                yield name, "is a slot, but not a field: declare it as a field"


def adopt(cls: Any) -> None:
    """Make a dataclass without `objections` look like an attrs class."""
    cls.__attrs_attrs__ = _Attributes()
    for field in dataclasses.fields(cls):
        member = getattr_static(cls, field.name, dataclasses.MISSING)
        if member is not dataclasses.MISSING and not hasattr(member, "__get__"):
            setattr(cls, field.name, _Default(field.name, member))


class _Attributes:
    """The fields as attrs lists them. A tuple would give a subclass only those of its base."""

    def __get__(self, instance: object, owner: type) -> Any:
        return _attributes(owner)


@cache
def _attributes(cls: Any) -> Any:
    declared = {}
    for field in dataclasses.fields(cls):
        default: Any = attrs.NOTHING
        if field.default is not dataclasses.MISSING:
            default = field.default
        elif field.default_factory is not dataclasses.MISSING:
            default = attrs.Factory(field.default_factory)
        declared[field.name] = attrs.field(
            default=default,
            init=field.init,
            eq=field.compare,
            metadata=field.metadata,
            kw_only=field.kw_only is True,
            alias=field.name,
        )
    twin = attrs.make_class(cls.__name__, declared)
    types = {field.name: field.type for field in dataclasses.fields(cls)}
    return tuple(field.evolve(type=types[field.name]) for field in attrs.fields(twin))


class _Default:
    """A default that only the class shows.

    The engines withhold fields from a property to learn which ones it reads. Python would answer such
    a read with the default, which a dataclass leaves in the class.
    """

    def __init__(self, name: str, value: Any) -> None:
        self._name = name
        self._value = value

    def __get__(self, instance: object, owner: type) -> Any:
        if instance is not None:
            raise AttributeError(self._name)
        return self._value
