"""Decides which properties of a model are checked unless others are named."""

from typing import Any

from splitbrain.spec.protocol import Protocol


def default_properties(protocol: Protocol) -> tuple[Any, ...]:
    """The result of `promises`, and the listed properties that its author could not have chosen."""
    chosen = tuple(protocol.promises())
    listed = protocol.properties
    known = _known_to_author(protocol)
    if listed == known:
        return chosen
    if any(prop in listed for prop in chosen):
        # The subclass has extended the list of its base, in which the optional ones stay optional.
        listed = tuple(prop for prop in listed if prop not in known)
    return (*chosen, *(prop for prop in listed if prop not in chosen))


def _known_to_author(protocol: Protocol) -> Any:
    """The value of `properties` in the class that has chosen the default ones."""
    classes = type(protocol).__mro__
    author = next(index for index, cls in enumerate(classes) if _chooses(cls))
    # A mixin need not have the attribute.
    known = next(vars(cls)["properties"] for cls in classes[author:] if "properties" in vars(cls))
    return known.__get__(protocol) if hasattr(known, "__get__") else known


def _chooses(cls: type) -> bool:
    # A shipped model keeps its defaults, also if it shares `promises` with another.
    return "promises" in vars(cls) or cls.__module__.startswith("splitbrain.models.")
