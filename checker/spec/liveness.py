"""Liveness properties, which must hold in every fair execution."""

from collections.abc import Callable, Iterable

from splitbrain.errors import ModelError
from splitbrain.spec.properties import (
    Decorator,
    Fold,
    Property,
    make_property,
    with_parentheses,
)


@with_parentheses
def eventually(*, folds: Iterable[Fold] = (), fields: Iterable[str] | None = None) -> Decorator:
    """Declare a goal that every fair execution reaches (<>P): (views, *histories, messages, world)."""
    return lambda function: make_property("eventually", function, folds=folds, fields=fields)


@with_parentheses
def infinitely_often(
    *, folds: Iterable[Fold] = (), fields: Iterable[str] | None = None
) -> Decorator:
    """Declare a goal that every fair execution reaches again and again ([]<>P)."""
    return lambda function: make_property("infinitely_often", function, folds=folds, fields=fields)


@with_parentheses
def eventually_always(
    *, folds: Iterable[Fold] = (), fields: Iterable[str] | None = None
) -> Decorator:
    """Declare a goal that every fair execution finally keeps (<>[]P)."""
    return lambda function: make_property("eventually_always", function, folds=folds, fields=fields)


def leads_to(
    cause: Property | Callable[..., bool | str],
    *,
    folds: Iterable[Fold] = (),
    fields: Iterable[str] | None = None,
) -> Decorator:
    """Declare a goal that holds in or after every state with the cause, in every fair execution (~>).

    cause: a @reachable() property, or a function of the views. If it never holds, the verdict is
    vacuous.
    """
    if not isinstance(cause, Property):
        if not callable(cause):
            raise ModelError(f"@leads_to takes a function of the views, not {cause!r}")
        cause = make_property("reachable", cause, untitled="The cause holds.")
    about = cause

    def declare(function: Callable[..., bool | str]) -> Property:
        if not callable(function):
            raise ModelError(
                f"{about.name} has @leads_to without its cause: write @leads_to(cause)"
            )
        return make_property("leads_to", function, about, folds, fields=fields)

    return declare
