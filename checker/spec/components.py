"""Shared components: stores, leases and other parts of a cluster that are not nodes.

Handlers of several processes read and write one in a single step, because the real one is linearizable.
A component has its own local state and `Id`, and never crashes. A handler takes it by name:

    @shared()
    def lock(self, id: Id) -> Lock: ...

    @timeout()
    def acquire(self, s: Client, lock: Lock) -> Outcomes:
        return Outcome(evolve(s, holds=True), lock=evolve(lock, holder=s.id))
"""

from collections.abc import Callable
from functools import cache
from typing import Any, NamedTuple, TypeVar, overload

from splitbrain.errors import ModelError
from splitbrain.spec.inspection.annotations import signature_of
from splitbrain.spec.roles import method_of
from splitbrain.spec.values import Id

_MARK = "__splitbrain_component__"
#: Names that are reserved for other arguments of handlers and of `Outcome`.
_TAKEN = ["s", "msg", "src", "peer", "replies", "t", "state", "sends", "note", "sync", "others"]
F = TypeVar("F", bound=Callable[..., Any])


class Component(NamedTuple):
    """A shared component."""

    name: str
    #: Whether a partition can separate nodes from it.
    cut: bool


class Share(NamedTuple):
    """A component that a handler takes."""

    name: str
    #: Whether the event requires it to be reachable.
    needed: bool


@overload
def shared(cut: bool = True) -> Callable[[F], F]: ...


@overload
def shared[F: Callable[..., Any]](method: F, /) -> F: ...


def shared(cut: bool | Callable[..., Any] = True) -> Callable[..., Any]:
    """Declare a shared component, such as a store that handlers read and write in one step.

    The method takes `(self, id)`, and returns the initial state or a tuple of alternatives. A
    handler takes the component as its last argument, under the method's name. Its event is disabled
    while the process cannot reach the component. With a default, as in `lock: Lock | None = None`,
    the event stays enabled and the handler receives `None`.

    Args:
        cut: Whether a partition can separate processes from the component.

    Returns:
        A decorator for a method of the model.
    """

    if callable(cut):
        return shared()(cut)  # The decorator has no parentheses.

    def decorate(function: F) -> F:
        setattr(function, _MARK, Component(function.__name__, cut))
        return function

    return decorate


def components(protocol: type) -> tuple[Component, ...]:
    """The shared components of a protocol, those of a base class first."""
    return _components(protocol)


@cache
def _components(protocol: type) -> tuple[Component, ...]:
    # Cached, because this scans every member of every base class.
    found: dict[str, Component] = {}
    for cls in reversed(protocol.__mro__):
        for name, member in vars(cls).items():
            component = getattr(member, _MARK, None)
            if component is not None:
                found[name] = component
    for name in found:
        if name in _TAKEN:
            raise ModelError(
                f"{protocol.__name__}.{name}: this name is reserved for another handler argument"
            )
    return tuple(found.values())


def parted(protocol: type) -> tuple[Id, ...]:
    """The components that a partition can separate from nodes."""
    return tuple(Id(component.name, 0) for component in components(protocol) if component.cut)


def shares_of(protocol: type, name: str) -> tuple[Share, ...]:
    """The components that a method names in its signature, in that order."""
    names = {component.name for component in components(protocol)}
    if not names:
        return ()
    method = method_of(protocol, name)
    taken = signature_of(method).parameters.values()
    return tuple(
        Share(each.name, each.default is each.empty) for each in taken if each.name in names
    )
