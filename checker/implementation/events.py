"""Reads and validates the `@timeout` and `@request` methods of an adapter."""

import inspect
from collections.abc import Callable, Collection
from typing import Any, Literal, NamedTuple

from splitbrain.errors import ModelError
from splitbrain.implementation.locations import definition_site
from splitbrain.implementation.node import Input
from splitbrain.spec.inspection.annotations import signature_of
from splitbrain.spec.protocol import Handler
from splitbrain.spec.signatures import check_signature

Argument = Literal["target", "operation", ""]


class DeclaredEvent(NamedTuple):
    """A timeout or request. `when`, `limit` and `times` are the arguments of its decorator."""

    kind: Literal["timeout", "request"]
    name: str
    when: Callable[..., Any] | None
    limit: Callable[..., Any] | None
    times: int | str | None
    #: The parameter that the method has after `self`, if any.
    argument: Argument
    when_takes_target: bool
    #: The start of an error message about it: "file:line: Class.method".
    error_prefix: str


class Variant(NamedTuple):
    """An event with one value of its argument. The model has a handler for each."""

    event: DeclaredEvent
    #: For example `campaign`, `transfer(n2)` or `put(x)`.
    name: str
    #: The name of the target, or the key of the operation.
    value: str | None
    #: None for an operation, whose input depends on the node's earlier operations.
    input: Input | None


def read_event(adapter: type, handler: Handler, parameters: Collection[str]) -> DeclaredEvent:
    """Describe a decorated method. Raises ModelError for a mistake in it."""
    method = getattr(adapter, handler.name)
    full_name = f"{adapter.__name__}.{handler.name}"
    if not callable(method):
        raise ModelError(
            f"{definition_site(adapter)}: {full_name} is {method!r}, but a base class declares it as"
            " an event: write a method, and disable it with when="
        )
    prefix = f"{definition_site(method)}: {full_name}"
    kind = handler.kind
    if kind != "timeout" and kind != "request":
        raise ModelError(
            f"{prefix}: an implementation has only @timeout and @request methods; messages go to"
            " receive(self, src, message)"
        )
    argument = _argument_of(method)
    expected = f"self, {argument}" if argument else "self"
    check_signature(inspect.getattr_static(adapter, handler.name), full_name, expected)

    for keyword, condition in ("when", handler.when), ("limit", handler.limit):
        if condition is not None and not callable(condition):
            raise ModelError(f"{prefix}: {keyword} is {condition!r}: write a function of (self)")
    when_takes_target = False
    if handler.when is not None:
        when_takes_target = argument == "target" and _takes_target(handler.when, prefix)
        expected = "self, target" if when_takes_target else "self"
        check_signature(handler.when, f"the guard (when) of {full_name}", expected)
    if handler.limit is not None:
        check_signature(handler.limit, f"the limit of {full_name}", "self")
    _check_times(handler.times, parameters, prefix)
    return DeclaredEvent(
        kind=kind,
        name=handler.name,
        when=handler.when,
        limit=handler.limit,
        times=handler.times,
        argument=argument,
        when_takes_target=when_takes_target,
        error_prefix=prefix,
    )


def _required_names(function: Callable[..., Any]) -> list[str]:
    """The parameters without which a function cannot be called."""
    names = []
    for parameter in signature_of(function).parameters.values():
        is_variadic = parameter.kind in (parameter.VAR_POSITIONAL, parameter.VAR_KEYWORD)
        if parameter.default is parameter.empty and not is_variadic:
            names.append(parameter.name)
    return names


def _argument_of(method: Callable[..., Any]) -> Argument:
    # A parameter with a default keeps it, because stored traces name such an event without a value.
    match _required_names(method):
        case [_, "target", *_]:
            return "target"
        case [_, "operation", *_]:
            return "operation"
    return ""


def _takes_target(guard: Callable[..., Any], error_prefix: str) -> bool:
    """Whether a guard has a second parameter that is required, or that is called `target`."""
    try:
        names = list(signature_of(guard).parameters)
    except TypeError, ValueError:
        # Some built-in functions, such as `attrgetter`, have no signature.
        return False
    if "target" not in names:
        return len(_required_names(guard)) == 2
    if names.index("target") != 1:
        raise ModelError(
            f"{error_prefix}: its guard (when) takes ({', '.join(names)}), but arguments are passed"
            " by position: write (self, target)"
        )
    return True


def _check_times(times: Any, parameters: Collection[str], error_prefix: str) -> None:
    is_count = type(times) is int and times >= 0
    is_parameter = isinstance(times, str) and times in parameters
    if not (times is None or is_count or is_parameter):
        raise ModelError(
            f"{error_prefix}: times={times!r} is neither a number nor the name of a parameter"
        )
