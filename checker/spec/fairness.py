"""Fairness conditions over several handlers or processes."""

from collections.abc import Callable, Iterable
from typing import Any

import attrs

from splitbrain.errors import ModelError
from splitbrain.spec.shorthands import name_of
from splitbrain.spec.values import Id


@attrs.frozen
class Condition:
    """A fairness condition. Empty `handlers` and `processes=None` each mean all."""

    is_strong: bool
    handlers: tuple[str, ...]
    processes: frozenset[Id] | None


def weak(*handlers: str | Callable[..., Any], processes: Iterable[Id] | None = None) -> Condition:
    """Assume weak fairness for a group of steps (`WF` in TLA+).

    If some step of the group is always enabled, steps of the group are taken infinitely often.

    Args:
        *handlers: The handlers, as methods or names. The default is all that are fair by default.
        processes: The processes whose steps count. The default is all.

    Returns:
        A condition for `Protocol.fairness`.
    """
    return _condition(False, handlers, processes)


def strong(*handlers: str | Callable[..., Any], processes: Iterable[Id] | None = None) -> Condition:
    """Assume strong fairness for a group of steps (`SF` in TLA+).

    If some step of the group is enabled infinitely often, steps of the group are taken infinitely
    often.

    Args:
        *handlers: The handlers, as methods or names. The default is all that are fair by default.
        processes: The processes whose steps count. The default is all.

    Returns:
        A condition for `Protocol.fairness`.
    """
    return _condition(True, handlers, processes)


def _condition(is_strong: bool, handlers: Iterable[Any], processes: Any) -> Condition:
    names = tuple(str(name_of(handler)) for handler in handlers)
    if processes is None:
        return Condition(is_strong, names, None)
    chosen: frozenset[Any] = frozenset(
        [processes] if isinstance(processes, Id | str) else processes
    )
    if not all(isinstance(id, Id) for id in chosen):
        raise ModelError(
            f"processes={processes!r}: give ids from self.processes(), not their names"
        )
    return Condition(is_strong, names, chosen)
