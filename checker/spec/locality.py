"""Declared locality: which processes a property relates, and which fields of their views it reads.

`over=` is part of a property's meaning. `fields=` is a hint, which
`splitbrain.semantics.calls.merged_views` tests on every call. Only a shipped step property or history
skips the steps that keep its fields.
"""

import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import wraps
from inspect import Parameter, Signature
from itertools import combinations
from types import FrameType
from typing import Any, Literal

from splitbrain.errors import ModelError
from splitbrain.spec.inspection.annotations import signature_of
from splitbrain.spec.values import Exact

Over = Literal["cluster", "process", "pair"]
#: Names of fields, sorted and including `id`; None for the whole view.
Fields = tuple[str, ...] | None

_ABSENT = object()


def declared_fields(fields: Iterable[str] | None) -> Fields:
    """Validate and normalise the argument `fields` of a decorator."""
    if fields is None:
        return None
    names = tuple(fields)
    if isinstance(fields, str) or not all(isinstance(name, str) for name in names):
        raise ModelError(
            f'fields={fields!r} is not a list of names: write fields=["term", "leads"]'
        )
    return tuple(sorted({"id", *names}))


def is_shipped_declaration(function: Callable[..., Any]) -> bool:
    """Whether a module of splitbrain is decorating its own function.

    `__module__` does not show this: a user may wrap a shipped function, or give it other fields.
    """
    namespace = getattr(function, "__globals__", {})
    if not namespace.get("__name__", "").startswith("splitbrain."):
        return False
    frame: FrameType | None = sys._getframe(1)
    while frame and frame.f_globals is not namespace:
        frame = frame.f_back
    return frame is not None


def is_shipped_function(function: Callable[..., Any]) -> bool:
    """Whether a function comes with splitbrain."""
    return str(getattr(function, "__module__", "")).startswith("splitbrain.")


def projection_key(view: Any, fields: Fields) -> Exact:
    """A key that two views share if a function with these fields cannot distinguish them."""
    if fields is None:
        return Exact((view,))
    return Exact([view.__class__, *[getattr(view, name, _ABSENT) for name in fields]])


def instances(over: Over, clusters: Sequence[Sequence[Any]]) -> Iterator[tuple[Any, ...]]:
    """Split the views of a state, or of both ends of a step, into the smallest clusters on which a
    property can be evaluated."""
    if over == "cluster":
        return iter([tuple(map(tuple, clusters))])
    size = 2 if over == "pair" else 1
    return zip(*(combinations(views, size) for views in clusters), strict=True)


def combined(results: Sequence[Any], exists: bool) -> Any:
    """The result for a cluster from those for its parts. An invalid result takes precedence."""
    for result in results:
        if result.__class__ is not bool and not (result and isinstance(result, str)):
            return result
    return True in results if exists else next((r for r in results if r is not True), True)


def whole_cluster(
    function: Callable[..., Any], kind: str, over: Over, triggers: Fields, skips: bool = True
) -> Callable[..., Any]:
    """Turn a declared property into a function of all views, as an undeclared one is written.

    skips: whether a step property skips views that agree on `triggers`.
    """
    skips = skips and kind == "step"
    ends = ("before", "after") if kind == "step" else ("views",)

    @wraps(function)
    def quantified(*args: Any, **named: Any) -> Any:
        args += tuple(named.pop(name) for name in ends[len(args) :]) if named else ()
        results = []
        histories = args[len(ends) :]
        for part in instances(over, args[: len(ends)]):
            if skips and all(_agree(a, b, triggers) for a, b in zip(*part, strict=True)):
                continue
            given = part if over == "cluster" else sum(part, ())
            results.append(function(*given, *histories, **named))
            if over == "pair":
                results.append(function(*reversed(given), *histories, **named))
        return combined(results, kind == "reachable")

    # Other properties may be built from this function, so it must show the arguments that it takes.
    declared = list(signature_of(function).parameters.values())
    views = [
        Parameter(end, Parameter.POSITIONAL_ONLY, annotation=declared[0].annotation) for end in ends
    ]
    rest = declared[2 if over == "pair" else len(ends) :]
    quantified.__signature__ = Signature([*views, *rest])  # type: ignore[attr-defined]
    return quantified


def triggered_update(update: Callable[..., Any], triggers: Fields) -> Callable[..., Any]:
    """Restrict the update of a history to the steps that change one of these fields."""

    @wraps(update)
    def triggered(seen: Any, before: Any, after: Any) -> Any:
        if before is not None and _agree(before, after, triggers):
            return seen
        return update(seen, before, after)

    return triggered


def _agree(first: Any, second: Any, fields: Fields) -> bool:
    return first is second or projection_key(first, fields) == projection_key(second, fields)
