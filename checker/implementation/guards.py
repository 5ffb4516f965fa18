"""Evaluates the `when` and `limit` conditions of an adapter's events."""

from collections.abc import Callable, Coroutine, Iterator
from typing import Any

from splitbrain.implementation.cluster import ClusterSetup
from splitbrain.implementation.events import Variant
from splitbrain.implementation.node import EventStatus
from splitbrain.spec.subject import HEADROOM


def evaluate_guards(setup: ClusterSetup, instance: Any) -> EventStatus:
    """The status of all events of one node. Exceptions of the conditions propagate."""
    enabled = []
    limited = []
    headroom = {}
    for name, variant in setup.variants.items():
        if not _is_enabled(variant, instance):
            continue
        enabled.append(name)
        limit = variant.event.limit
        if limit is None:
            continue
        if _is_true(limit(instance), name):
            headroom[name] = _needed_headroom(setup, limit, instance)
        else:
            limited.append(name)
    return EventStatus(frozenset(enabled), frozenset(limited), headroom)


def _is_enabled(variant: Variant, instance: Any) -> bool:
    event = variant.event
    if event.when is None:
        return True
    if event.when_takes_target:
        return _is_true(event.when(instance, variant.value), variant.name)
    return _is_true(event.when(instance), variant.name)


def _is_true(result: Any, event_name: str) -> bool:
    if type(result) is bool:
        return result
    if callable(result) or isinstance(result, Iterator | Coroutine):
        raise TypeError(
            f"a guard or limit of {event_name} returned a {type(result).__name__}, which is always"
            " true: call it, or use any() or all()"
        )
    return bool(result)


def _needed_headroom(setup: ClusterSetup, limit: Callable[..., Any], instance: Any) -> int:
    """By how much the default bounds must be raised for a limit to hold.

    A hunt raises all bounds, and then keeps most walks within lower ones. A limit is arbitrary code,
    so the only way to learn whether it holds under lower bounds is to call it with them.
    """
    for headroom in range(HEADROOM):
        lowered = {
            name: default + headroom
            for name, default in setup.default_bounds.items()
            if (setup.parameters[name] or 0) > default + headroom
        }
        if not lowered:
            return headroom
        actual = {name: getattr(instance, name) for name in lowered}
        vars(instance).update(lowered)
        try:
            if limit(instance):
                return headroom
        finally:
            vars(instance).update(actual)
    return HEADROOM
