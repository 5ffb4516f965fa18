"""Adjusts shipped properties to code that has no disk or no terms."""

from collections.abc import Callable
from functools import wraps
from typing import Any

import attrs

from splitbrain.semantics.environment import Budget
from splitbrain.semantics.shares import process_share
from splitbrain.spec.properties import Property

#: These compare a crashed node's disk with its last memory, because a restart would go back to it.
_ACROSS_CRASHES = ("terms_never_fall", "ballots_never_fall")
#: How `election_safety` ends its explanation if the views have no term.
_WITHOUT_TERM = " in term None"
_ADVICE = (
    ", and report no term. Without terms, check one_leader if two leaders must never overlap, and"
    " otherwise only recovers"
)


def adjusted(prop: Property, budget: Budget) -> Property:
    """The form in which a property is checked on real code with these faults."""
    # The engine does not import the library of properties.
    if prop.is_shipped and prop.name in _ACROSS_CRASHES:
        return _without_dead_nodes(prop, budget)
    return with_advice_on_terms(prop)


def with_term_advice(reason: str) -> str:
    """An explanation, with the properties that apply if it lacks a term."""
    if reason.endswith(f" both lead{_WITHOUT_TERM}"):
        return reason.removesuffix(_WITHOUT_TERM) + _ADVICE
    return reason


def with_advice_on_terms(prop: Property) -> Property:
    """The property with the same verdicts, and explanations from `with_term_advice`."""
    if not (prop.is_shipped and prop.name == "election_safety"):
        return prop

    def advising(views: Any) -> bool | str:
        result = prop.function(views)
        return with_term_advice(result) if isinstance(result, str) else result

    return _with_function(prop, advising, prop.fields)


def _without_dead_nodes(prop: Property, budget: Budget) -> Property:
    all_may_return = budget.rollouts or (isinstance(budget.restarts, int) and budget.restarts)
    if all_may_return or not budget.crashes:
        return prop

    def is_dead(view: Any) -> bool:
        return not getattr(view, "up", True) and process_share(budget.restarts, view.id) is None

    def of_living_nodes(before: Any, after: Any) -> bool | str:
        kept = [old if is_dead(new) else new for old, new in zip(before, after, strict=True)]
        return prop.function(before, kept)

    assert prop.fields
    living = _with_function(prop, of_living_nodes, tuple(sorted({*prop.fields, "up"})))
    sentence = (
        f"{prop.sentence} A node that cannot restart in this scope is exempt once it crashes."
    )
    return attrs.evolve(living, sentence=sentence)


def _with_function(
    prop: Property, function: Callable[..., bool | str], fields: tuple[str, ...] | None
) -> Property:
    wrapper = wraps(prop.function)(function)
    return attrs.evolve(prop, function=wrapper, fields=fields, decorated=(wrapper, fields))
