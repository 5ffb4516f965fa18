"""Keeps the fields that a subclass of a model has added to its local state."""

from collections.abc import Sequence
from typing import Any

import attrs


def rebuilt[T](state: T, new: T) -> T:
    """`new` in the class of `state`, from which it takes the fields that its own class lacks.

    A handler of a shipped model uses this where `evolve` would have to reset many fields.
    """
    base: Any = type(new)
    if base is type(state):
        return new
    values = {field.alias: getattr(new, field.name) for field in attrs.fields(base) if field.init}
    return attrs.evolve(state, **values)  # type: ignore[misc]


def extended(new: Any, starts: Sequence[Any]) -> tuple[Any, ...]:
    """`new` with the added fields of each state in which its process may start.

    It is unchanged unless it has a base class of all of them.
    """
    base = type(new)
    if attrs.has(base) and all(base in type(start).__mro__[1:] for start in starts):
        return tuple(rebuilt(start, new) for start in starts)
    return (new,)
