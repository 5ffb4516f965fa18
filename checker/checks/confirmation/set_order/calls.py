"""The calls that a search has made to a model, in a form that a copy of the model can repeat."""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from typing import Any

import attrs

from splitbrain.errors import ModelError
from splitbrain.search.determinism import behaviour, holds, place_of
from splitbrain.search.monitor import Monitor
from splitbrain.semantics.calls.invoke import place
from splitbrain.semantics.calls.memoised_call import MemoisedCall
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.values import order_key, same

#: Calls of each function that are repeated in every order. The others are repeated in one.
CALLS_IN_ALL_ORDERS = 256
#: Calls of a function that cannot see an order. They only show whether the copy is faithful.
CALLS_WITHOUT_ORDER = 4
#: The most differing calls that are examined.
MAX_SUSPECT_CALLS = 64

#: A key of `named_calls`, or an index of `conditions`.
Function = str | int
#: A function, its arguments and its result. Plain tuples are pickled faster than named ones.
Call = tuple[Function, Sequence[Any], Any]
#: For each call whose result differs, by its index, a form of the result that no order changes.
Differences = dict[int, str]


def given_parameters(model: Protocol) -> dict[str, Any]:
    """The arguments that build a model again. A copy computes the defaults in its own set order."""
    fields = [field for field in attrs.fields(type(model)) if field.init]
    given = {field.alias: getattr(model, field.name) for field in fields}
    for field in fields:
        others = {name: value for name, value in given.items() if name != field.alias}
        if given[field.alias] is field.default:
            given = others
        elif field.converter or hasattr(field.default, "factory"):
            # The model may reject this default in combination with the other values.
            with suppress(Exception):
                if same(getattr(type(model)(**others), field.name), given[field.alias]):
                    given = others
    return given


def conditions(system: System, properties: Sequence[Property]) -> list[Property]:
    """The bounds, properties and vacuity conditions that a search evaluates."""
    return [*properties, *(prop.about for prop in properties if prop.about), *system.constraints]


def named_calls(system: System) -> dict[str, MemoisedCall]:
    """The memoised functions of a system, under names that are the same in every copy."""
    named = {}
    seen = Counter[str]()
    for call in system.model_cache.all_calls():
        seen[call.what] += 1
        named[f"{call.what} {seen[call.what]}"] = call
    return named


def sampled_calls(
    system: System, monitor: Monitor, blind: Collection[Function] = ()
) -> tuple[list[Call], list[Call]]:
    """The calls to repeat in every order, and those to divide among the orders."""
    shared: list[Call] = []
    dealt: list[Call] = []
    for calls in _calls(system, monitor, blind):
        stride = len(calls) // CALLS_IN_ALL_ORDERS + 1
        shared += calls[::stride]
        dealt += (call for at, call in enumerate(calls) if at % stride)
    return shared, dealt


def _calls(system: System, monitor: Monitor, blind: Collection[Function]) -> Iterator[list[Call]]:
    def sample(function: Function, items: list[Any]) -> list[Any]:
        most = CALLS_WITHOUT_ORDER if function in blind else MemoisedCall.SAMPLES
        stride = len(items) // (most + 1) + 1
        return items[::stride]

    for name, memoised in named_calls(system).items():
        made = sample(name, [*memoised.results.values(), *memoised.sampled])
        yield [(name, call[:-1], call[-1]) for call in made]
    known = conditions(system, monitor.properties)
    evaluated: dict[Property, Any] = {**system.bound_results, **monitor.values}
    for prop, values in evaluated.items():
        # The bound on the spread of epochs is not one of the model's functions.
        if prop.function.__module__ != System.__module__:
            at = known.index(prop)
            yield [(at, tuple(args), v is True) for args, v in sample(at, [*values.items()])]


def repeat(
    system: System, properties: Sequence[Property], calls: Iterable[tuple[int, Call]]
) -> Differences:
    """Repeat numbered calls on a copy of their system."""
    monitor = Monitor(system, properties, system.folds)
    functions = named_calls(system)
    known = conditions(system, properties)
    differences = {}
    for at, (function, args, expected) in calls:
        try:
            if isinstance(function, int):
                result = holds(system, monitor, known[function], *args)
            else:
                result = functions[function].compute(*args)
            # Most results are equal as they are, and `behaviour` hashes every part of them.
            if result != expected and behaviour(system, result) != behaviour(system, expected):
                differences[at] = repr(order_key(behaviour(system, result)))
        except Exception as error:
            differences[at] = type(error).__name__
    return differences


def blame_order(
    system: System, monitor: Monitor, suspects: Sequence[Call], results: Sequence[Differences]
) -> None:
    """Raise ModelError if the orders disagree on a suspect. If they agree, the copy is unfaithful."""
    for at, call in enumerate(suspects):
        distinct = {found.get(at) for found in results}
        if None in distinct or len(distinct) > 1:
            location, _, name = place_of_call(system, monitor, call).rpartition(": ")
            raise ModelError(
                f"{location or name}: the result depends on the order in which Python iterates"
                f" over a set, which is not defined. In {name.rstrip(',')}, or in what it"
                " uses, write sorted(...), break ties in the key of min() and max(), or return"
                f" one outcome for each choice\n  called with {', '.join(map(str, call[1]))}"
            )


def place_of_call(system: System, monitor: Monitor, call: Call) -> str:
    """File, line and name of the function."""
    function, args, _ = call
    if isinstance(function, int):
        return place(conditions(system, monitor.properties)[function].function)
    return place_of(system, named_calls(system)[function], args)
