"""Finds an attribute `environment` that is hidden by `world()`, or by the order of the bases."""

import ast
from types import FunctionType

from splitbrain.loading.source import reachable
from splitbrain.search.sources import is_shipped
from splitbrain.spec.inspection.locations import class_location
from splitbrain.spec.protocol import Protocol


def hidden_environment(protocol: Protocol) -> str:
    """A remark on such an attribute; "" if there is none."""
    model = type(protocol)
    for mixin in model.__mro__[model.__mro__.index(Protocol) + 1 :]:
        if "environment" in vars(mixin) and protocol.environment is None:
            return (
                f"{class_location(mixin, 'environment')}: {mixin.__name__}.environment has no effect,"
                f" because Protocol precedes it: list {mixin.__name__} first among the bases"
            )
    if protocol.environment is None or protocol.world() == protocol.environment:
        return ""
    owner = next(cls for cls in model.__mro__ if "environment" in vars(cls))
    overriding = [cls for cls in model.__mro__ if "world" in vars(cls) and cls is not Protocol]
    if is_shipped(owner) or not overriding:
        return ""
    if overriding[0] is not owner and issubclass(overriding[0], owner):
        # A subclass replaces the fault model of its parent on purpose.
        return ""
    for cls in overriding:
        names = _names_read(model, vars(cls)["world"])
        if "environment" in names:
            return ""
        if "world" not in names:
            return (
                f"{class_location(owner, 'environment')}: {owner.__name__}.environment has no"
                f" effect, because {cls.__name__}.world() does not read it: remove the attribute,"
                f" or let {model.__name__}.world() build its result from `self.environment`"
            )
    # Each method calls `super().world()`, and the last of those returns the attribute.
    return ""


def _names_read(model: type[Protocol], method: FunctionType) -> set[str]:
    """The attributes that a method and its helpers read. Without source, only its own are known."""
    names = set(method.__code__.co_names) if isinstance(method, FunctionType) else set()
    for _, tree in reachable(model, method):
        names.update(node.attr for node in ast.walk(tree) if isinstance(node, ast.Attribute))
    return names
