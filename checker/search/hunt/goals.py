"""A `@reachable` property as evidence that a hunt has exercised the code."""

from collections.abc import Collection, Iterable

import attrs

from splitbrain.spec.properties import Property


def with_goals(properties: Iterable[Property], names: Collection[str]) -> list[Property]:
    """Turn each named goal into the precondition of an invariant that is always true.

    Walks then record that they have met it, without a witness to confirm and shorten.
    """
    return [_as_precondition(prop) if prop.name in names else prop for prop in properties]


def _as_precondition(goal: Property) -> Property:
    return attrs.evolve(goal, kind="invariant", function=_always, about=goal)


def _always(*arguments: object) -> bool:
    return True
