"""`@tolerates`: the faults under which a model claims that its properties hold."""

from collections.abc import Callable, Iterable, Mapping
from typing import Any, Literal, TypeVar

import attrs

from splitbrain.errors import ModelError
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.shorthands import name_of
from splitbrain.spec.values import Id

M = TypeVar("M", bound=type[Protocol[Any]])

#: Attribute of a model class: its `Tolerance`. No field or method of an author has this name.
TOLERANCE = "__splitbrain_tolerance__"
CRASH_STOP = "crash-stop"
CRASH_RECOVERY = "crash-recovery"
#: The faults that each of the textbook's failure models claims, in place of the usual ones.
FAILURE_MODELS = {CRASH_STOP: ("crashes",), CRASH_RECOVERY: ("crashes", "restarts")}
MaxCrashes = int | Literal["minority", "all-but-one"]


@attrs.frozen
class Tolerance:
    """The arguments of `tolerates`. A deep check validates the names in them."""

    faults: tuple[str, ...] = ()
    limits: Mapping[str, str] = attrs.field(factory=dict)
    properties: tuple[str, ...] = ()
    bounds: Mapping[str, tuple[Any, ...]] = attrs.field(factory=dict)
    voters: tuple[str, ...] | None = None
    #: One of `FAILURE_MODELS`, or "".
    failure_model: str = ""
    max_crashes: MaxCrashes | None = None


def tolerates(
    *faults: str,
    limits: Mapping[str, str] | None = None,
    properties: Iterable[Any] = (),
    bounds: Mapping[str, Iterable[Any]] | None = None,
    voters: Iterable[str | Id] | None = None,
    max_crashes: MaxCrashes | None = None,
) -> Callable[[M], M]:
    """Declare, above `@frozen`, what a model claims to survive in a deep check.

    Without it, a model claims crashes, restarts, partitions, pauses and the faults of its own
    environment. It also claims the loss of unflushed writes if it ever syncs, and lost messages,
    duplicates and false suspicions if its network or detector allows them. A violation beyond the
    claim is a limit, and does not fail the check. A subclass inherits the declaration, unless it
    has its own.

    Args:
        *faults: Further faults that the model claims, such as `"lost_disks"`. `"crash-stop"`
            withdraws the claim to restarts, partitions and pauses, and `"crash-recovery"` that to
            partitions and pauses.
        limits: The reason for each exception to the claim, by its conditions. These are separated
            by commas, and must all be met. A condition is a fault, a comparison such as
            `crashes>1`, `nodes=2` or `mode!=safe`, or a property. If it names properties, the
            limit applies only to those.
        properties: Further properties, or their names, for a deep check to include.
        bounds: The values that a deep check may give to a `bound` or to `nodes`, if the usual ones
            do not suit. With `()`, it keeps its value.
        voters: The roles or processes of which a majority must work for progress, as in
            `("data", "witness")`. With `()`, progress is required under all claimed faults. For a
            shipped property, the default is the most numerous role.
        max_crashes: The most crashes in one run: a number, `"minority"` or `"all-but-one"`. The
            words refer to the `voters` if they are given, and otherwise to all processes. A deep
            check tries this many.

    Returns:
        A decorator for the class of a model.

    Example:
        ```python
        from attrs import frozen

        from splitbrain import deep_check, tolerates
        from splitbrain.models.paxos.model import Paxos

        @tolerates("lost_disks", limits={"unflushed_writes": "The model has no flush."})
        @frozen
        class Overconfident(Paxos):
            pass

        report = deep_check(Overconfident(ballots=1), partitions=0, pauses=0)
        assert report.grades["lost_disks"] == "bug"
        ```
    """
    for fault in faults:
        if not isinstance(fault, str):
            raise ModelError(
                f'tolerates takes the names of faults, not {fault!r}: write @tolerates("pauses")'
            )
    tolerance = Tolerance(
        tuple(fault for fault in faults if fault not in FAILURE_MODELS),
        _limits(limits),
        _names(properties),
        _bounds(bounds),
        _voters(voters),
        _failure_model(faults),
        _max_crashes(max_crashes),
    )

    def declare(cls: M) -> M:
        if not (isinstance(cls, type) and issubclass(cls, Protocol)):
            raise ModelError(f"@tolerates is above {name_of(cls)}: put it above the model's class")
        if TOLERANCE in vars(cls):
            raise ModelError(f"{cls.__name__} has @tolerates twice: combine them")
        setattr(cls, TOLERANCE, tolerance)
        return cls

    return declare


def _failure_model(faults: tuple[str, ...]) -> str:
    named = [name for name in FAILURE_MODELS if name in faults]
    if len(named) > 1:
        raise ModelError(f"tolerates: {CRASH_RECOVERY} includes {CRASH_STOP}: name only one")
    return named[0] if named else ""


def _max_crashes(value: MaxCrashes | None) -> MaxCrashes | None:
    is_count = type(value) is int and value >= 0
    if not (is_count or value in (None, "minority", "all-but-one")):
        raise ModelError(
            f'tolerates: max_crashes is {value!r}: write a whole number, "minority" or "all-but-one"'
        )
    return value


def _limits(limits: Any) -> dict[str, str]:
    if limits is None:
        return {}
    example = 'write limits={"pauses": "the reason"}'
    if not isinstance(limits, Mapping):
        raise ModelError(f"tolerates: limits is {limits!r}: {example}")
    for conditions, reason in limits.items():
        if not (isinstance(conditions, str) and isinstance(reason, str) and reason.strip()):
            raise ModelError(
                f"tolerates: the limit {conditions!r} is not a text with a reason: {example}"
            )
    return dict(limits)


def _names(properties: Any) -> tuple[str, ...]:
    if not _is_collection(properties):
        raise ModelError(f"tolerates: properties is {name_of(properties)!r}: write a tuple, (one,)")
    return tuple(map(name_of, properties))


def _bounds(bounds: Any) -> dict[str, tuple[Any, ...]]:
    if bounds is None:
        return {}
    if not (isinstance(bounds, Mapping) and all(map(_is_collection, bounds.values()))):
        raise ModelError(f'tolerates: bounds is {bounds!r}: write bounds={{"nodes": (3, 5)}}')
    return {name: tuple(values) for name, values in bounds.items()}


def _voters(voters: Any) -> tuple[str, ...] | None:
    if voters is None:
        return None
    if isinstance(voters, Id) or not _is_collection(voters):
        raise ModelError(f'tolerates: voters is {voters!r}: write a tuple, voters=("server",)')
    return tuple(map(str, voters))


def _is_collection(value: Any) -> bool:
    return isinstance(value, Iterable) and not isinstance(value, str)


def declared_tolerance(model: type) -> tuple[type, Tolerance]:
    """The class from which a model has its declaration, and that declaration."""
    for cls in model.__mro__:
        if TOLERANCE in vars(cls):
            return cls, vars(cls)[TOLERANCE]
    return model, Tolerance()
