"""Declared locality: which processes a property relates, and which fields of their views it reads.

A declaration is enforced, not trusted. The function receives only the declared data, so its result
holds for all views that agree on that, and engines may cache it under that key. It is still evaluated
on steps that change only undeclared fields, unless it ships with splitbrain: see `skipped_fields`.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import wraps
from inspect import Parameter, Signature, signature
from itertools import combinations
from typing import Any, Literal

from splitbrain.errors import ModelError
from splitbrain.spec.values import Exact

Over = Literal["cluster", "process", "pair"]
#: Names of fields, sorted and including `id`; None for the whole view.
Fields = tuple[str, ...] | None

_ABSENT = object()


class UndeclaredFieldError(Exception):
    """Not an AttributeError, so that `getattr` with a default cannot hide it."""


class Projection:
    """The declared fields of a view. It passes `isinstance` tests for the class of the view."""

    __slots__ = ("__dict__", "_class", "_fields")

    def __init__(self, view: Any, fields: tuple[str, ...]) -> None:
        # Not `type`: the view may itself be a projection, or another proxy.
        self._class: type = view.__class__
        self._fields = fields
        values = self.__dict__
        for name in fields:
            if (value := getattr(view, name, _ABSENT)) is not _ABSENT:
                values[name] = value

    @property  # type: ignore[misc]
    def __class__(self) -> type:
        return self._class

    def __getattr__(self, name: str) -> Any:
        if name in self._fields:
            raise AttributeError(f"{self._class.__name__!r} object has no attribute {name!r}")
        raise UndeclaredFieldError(f"{name!r} is not declared: add it to fields=")

    def __eq__(self, other: object) -> bool:
        if type(other) is Projection:
            return self._class is other._class and vars(self) == vars(other)
        if isinstance(other, self._class):
            raise UndeclaredFieldError(
                "comparing with a whole view reads every field: remove fields="
            )
        return False

    def __hash__(self) -> int:
        # A lookup among whole views would silently find nothing.
        raise UndeclaredFieldError(
            "hashing a view reads every field: use its id, or remove fields="
        )

    def __repr__(self) -> str:
        return f"{self._class.__name__}({', '.join(f'{k}={v!r}' for k, v in vars(self).items())})"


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


def skipped_fields(function: Callable[..., Any], fields: Fields) -> Fields:
    """The fields that a step must change for a step property or history to be evaluated on it.

    Only a shipped declaration is trusted to be complete, because the tests verify it.
    """
    return fields if is_shipped_function(function) else None


def is_shipped_function(function: Callable[..., Any]) -> bool:
    """Whether a function comes with splitbrain."""
    return str(getattr(function, "__module__", "")).startswith("splitbrain.")


def projection_key(view: Any, fields: Fields) -> Exact:
    """A key that two views share if a function with these fields cannot distinguish them."""
    if fields is None:
        return Exact((view,))
    return Exact([view.__class__, *[getattr(view, name, _ABSENT) for name in fields]])


class Representatives:
    """Maps each view to the first one that had the same projection."""

    def __init__(self, fields: Fields) -> None:
        self._fields = fields
        self._first: dict[Exact, Any] = {}
        #: By `id()`: the view, which keeps that id in use, and its representative.
        self._known: dict[int, tuple[Any, Any]] = {}

    def __call__(self, view: Any) -> Any:
        found = self._known.get(id(view))
        if found is None:
            first = self._first.setdefault(projection_key(view, self._fields), view)
            found = self._known[id(view)] = view, first
        return found[1]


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
    function: Callable[..., Any], kind: str, over: Over, fields: Fields, skips: bool = True
) -> Callable[..., Any]:
    """Turn a declared property into a function of all views, as an undeclared one is written.

    skips: whether a step property skips views that have not changed.
    """
    skips = skips and kind == "step"
    compared = skipped_fields(function, fields)
    ends = ("before", "after") if kind == "step" else ("views",)

    @wraps(function)
    def quantified(*args: Any, **named: Any) -> Any:
        args += tuple(named.pop(name) for name in ends[len(args) :]) if named else ()
        results = []
        histories = args[len(ends) :]
        for part in instances(over, args[: len(ends)]):
            if skips and all(_agree(a, b, compared) for a, b in zip(*part, strict=True)):
                continue
            if fields is not None:
                part = tuple(
                    [tuple([Projection(view, fields) for view in views]) for views in part]
                )
            given = part if over == "cluster" else sum(part, ())
            results.append(function(*given, *histories, **named))
            if over == "pair":
                results.append(function(*reversed(given), *histories, **named))
        return combined(results, kind == "reachable")

    # Other properties may be built from this function, so it must show the arguments that it takes.
    declared = list(signature(function).parameters.values())
    views = [
        Parameter(end, Parameter.POSITIONAL_ONLY, annotation=declared[0].annotation) for end in ends
    ]
    rest = declared[2 if over == "pair" else len(ends) :]
    quantified.__signature__ = Signature([*views, *rest])  # type: ignore[attr-defined]
    return quantified


def projected_update(update: Callable[..., Any], fields: tuple[str, ...]) -> Callable[..., Any]:
    """Restrict the update of a history to these fields."""
    compared = skipped_fields(update, fields)

    @wraps(update)
    def projected(seen: Any, before: Any, after: Any) -> Any:
        if before is None:
            return update(seen, None, Projection(after, fields))
        if compared and _agree(before, after, compared):
            return seen
        return update(seen, Projection(before, fields), Projection(after, fields))

    return projected


def _agree(first: Any, second: Any, fields: Fields) -> bool:
    if fields is None and type(first) is Projection:
        fields = first._fields  # One property is calling another.
    return first is second or projection_key(first, fields) == projection_key(second, fields)
