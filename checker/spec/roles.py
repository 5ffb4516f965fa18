"""Roles: `def vote(self, s: Sentinel)` applies only to nodes whose local state is a `Sentinel`."""

import inspect
from functools import cache
from types import UnionType
from typing import Any, TypeVar, Union, get_args, get_origin

from splitbrain.errors import ModelError
from splitbrain.spec.inspection.annotations import signature_of, unaliased
from splitbrain.spec.values import has_fields

#: Classes of local states; () means all.
Roles = tuple[type, ...]


def roles_of(protocol: type, name: str, place: int = 0) -> Roles:
    """The roles of a method. Raises ModelError for an invalid annotation.

    place: the index of the local state argument. An override without an annotation inherits its roles.
    """
    for cls in protocol.__mro__:
        if name in vars(cls):
            found = _annotated(cls, name, place)
            if found is not None:
                return found
    return ()


def belongs(state: type, roles: Roles) -> bool:
    """Whether a process with local states of this class has one of these roles."""
    return not roles or issubclass(state, roles)


def overlap(roles: Roles, others: Roles) -> bool:
    """Whether a node can belong to both sets of roles."""
    return not (roles and others) or any(
        issubclass(a, b) or issubclass(b, a) for a in roles for b in others
    )


def named(roles: Roles) -> str:
    """The roles in annotation syntax."""
    return " or ".join(role.__name__ for role in roles) or "any"


def method_of(cls: type, name: str) -> Any:
    """The bound method of this name. Other attributes are returned unchanged."""
    found = inspect.getattr_static(cls, name)
    return found.__get__(object(), cls) if hasattr(type(found), "__get__") else found


@cache
def _annotated(cls: type, name: str, place: int) -> Roles | None:
    """The roles in the annotation of a method's state, or None without an annotation."""
    method = method_of(cls, name)
    try:
        taken = tuple(signature_of(method).parameters.values())
    except TypeError, ValueError:
        return None  # `check_signatures` reports this.
    if place >= len(taken) or taken[place].annotation is inspect.Parameter.empty:
        return None
    state = taken[place]
    function = inspect.unwrap(method)
    names = {**getattr(function, "__globals__", {}), cls.__name__: cls}
    found = _classes(state.annotation, names)
    if found is None:
        code = function.__code__
        raise ModelError(
            f"{code.co_filename}:{code.co_firstlineno}: {cls.__name__}.{name} is for nodes"
            f" whose {state.name} is a {_text(state.annotation)}: name the class of a local state"
            " that is defined when the file is loaded (a frozen attrs class or dataclass),"
            " several (Sentinel | Server), or Any"
        )
    return found


def _classes(annotation: Any, names: dict[str, Any]) -> Roles | None:
    """The classes that an annotation names, () for all, or None if it is invalid."""
    if isinstance(annotation, str):
        try:
            annotation = eval(annotation, names)
        except Exception:
            return None
    annotation = unaliased(annotation)
    if annotation is Any or annotation is object:
        return ()
    if isinstance(annotation, TypeVar):
        if annotation.__constraints__:
            return _union(annotation.__constraints__, names)
        return () if annotation.__bound__ is None else _classes(annotation.__bound__, names)
    if get_origin(annotation) in (Union, UnionType):
        return _union(get_args(annotation), names)
    cls = get_origin(annotation) or getattr(annotation, "__forward_arg__", annotation)
    if isinstance(cls, str):
        return _classes(cls, names)
    return (cls,) if isinstance(cls, type) and has_fields(cls) else None


def _union(annotations: tuple[Any, ...], names: dict[str, Any]) -> Roles | None:
    found: Roles = ()
    for annotation in annotations:
        classes = _classes(annotation, names)
        if not classes:
            return classes
        found += classes
    return tuple(dict.fromkeys(found))


def _text(annotation: Any) -> str:
    annotation = getattr(annotation, "__forward_arg__", annotation)
    return getattr(annotation, "__name__", None) or str(annotation)
