"""The timeouts and requests of an adapter: their arguments, and their roles in recovery."""

import inspect
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from splitbrain.errors import ModelError, did_you_mean
from splitbrain.implementation.clients import arguments_of
from splitbrain.spec.objects import SequentialObject
from splitbrain.spec.protocol import Handler
from splitbrain.spec.recovery import WAIVABLE_STAGES, Recovery
from splitbrain.spec.signatures import check_signature, takes_model


class Variant(NamedTuple):
    """An event with one value of its argument.

    name: as in `transfer(n2)`. takes: "target", "operation" or "". value: the target, or the key.
    """

    event: Handler
    name: str
    takes: str = ""
    value: str | None = None


def declared(adapter: Any, name: str, cls: type) -> Any:
    """The declaration under a name, or None. An adapter may use the name for something else."""
    value = getattr(adapter, name, None)
    if isinstance(value, type) and issubclass(value, cls):
        raise ModelError(f"{adapter.__name__}.{name} is a class: write {name} = {value.__name__}()")
    return value if isinstance(value, cls) else None


def variants(adapter: Any, events: Iterable[Handler], nodes: Iterable[str]) -> Iterator[Variant]:
    """Each event once for each target or key."""
    for event in events:
        takes = _argument(adapter, event)
        values = [*(nodes if takes == "target" else adapter.clients.keys if takes else ())]
        yield from (Variant(event, f"{event.name}({value})", takes, value) for value in values)
        if not values:
            yield Variant(event, event.name, takes)


def _argument(adapter: Any, event: Handler) -> str:
    parameters = [*inspect.signature(getattr(adapter, event.name)).parameters.values()][1:2]
    names = (p.name for p in parameters if p.default is p.empty)
    return next((name for name in names if name in ("target", "operation")), "")


def check_events(
    adapter: Any, events: Sequence[Handler], types: Mapping[str, Any], where: str
) -> None:
    """Raise ModelError for a mistake in the events, or in the declarations that refer to them."""
    for event in events:
        name, times = f"{adapter.__name__}.{event.name}", event.times
        if event.kind not in ("timeout", "request"):
            raise ModelError(
                f"{where}.{event.name}: an implementation has only @timeout and @request methods;"
                " messages go to receive(self, src, message)"
            )
        takes = _argument(adapter, event)
        taken = f"self, {takes}" if takes else "self"
        check_signature(inspect.getattr_static(adapter, event.name), name, taken)
        for what, condition in ("guard (when)", event.when), ("limit", event.limit):
            if condition is not None:
                has_target = takes == "target" and what != "limit" and takes_model(condition)
                check_signature(condition, f"the {what} of {name}", taken if has_target else "self")
        is_count = type(times) is int and times >= 0
        if not (times is None or is_count or (isinstance(times, str) and times in types)):
            raise ModelError(
                f"{where}.{event.name}: times={times!r} is neither a number nor the name of a parameter"
            )
    for name, cls in ("recovery", Recovery), ("clients", SequentialObject):
        others = [other for other, value in vars(adapter).items() if isinstance(value, cls)]
        if not declared(adapter, name, cls) and others:
            raise ModelError(f"{where}.{others[0]} is not used: name it {name}")
    _check_operations(adapter, events, where)
    if recovery := declared(adapter, "recovery", Recovery):
        _check_recovery(recovery, events, f"{where}.recovery")


def _check_operations(adapter: Any, events: Sequence[Handler], where: str) -> None:
    service = declared(adapter, "clients", SequentialObject)
    operations = [event for event in events if _argument(adapter, event) == "operation"]
    if service and not operations:
        raise ModelError(
            f"{where} declares clients, but no operation: add a @request method (self, operation) with"
            f" the name of an operation of {type(service).__name__}"
        )
    for event in operations:
        if not service or event.kind != "request":
            raise ModelError(
                f"{where}.{event.name} takes an operation: make it a @request, and declare the object,"
                " as in clients = KeyValue()"
            )
        name = f"{type(service).__name__}.{event.name}"
        if not callable(getattr(service, event.name, None)):
            raise ModelError(
                f"{where}.{event.name}: there is no operation {name}"
                f"{did_you_mean(event.name, dir(service))}"
            )
        for argument in sorted(
            {*arguments_of(getattr(service, event.name))} - {"value", "expected"}
        ):
            raise ModelError(
                f"{where}: {name} takes `{argument}`, but only `value` and `expected` are generated"
            )


def _check_recovery(recovery: Recovery, events: Sequence[Handler], where: str) -> None:
    requests = [name for name in (recovery.write, recovery.read) if name]
    for kind, names in ("timeout", [*recovery.periodic, *recovery.election]), ("request", requests):
        known = [event.name for event in events if event.kind == kind]
        for name in (name for name in names if name not in known):
            raise ModelError(
                f"{where}: {name!r} is not the name of a @{kind} method{did_you_mean(str(name), known)}"
            )
    for stage in recovery.waive:
        if stage not in WAIVABLE_STAGES:
            raise ModelError(f"{where}: cannot waive {stage!r}: use {', '.join(WAIVABLE_STAGES)}")
    if type(recovery.rounds) is not int or recovery.rounds < 1:
        raise ModelError(f"{where}: rounds={recovery.rounds!r} is not a positive integer")
