"""Calls the class or function that makes the specification of a refinement.

A model that arrived in a parameter such as `may_fall` would count as true, and weaken the
specification without an error.
"""

import inspect
from collections.abc import Callable
from typing import Any

from splitbrain.errors import ModelError
from splitbrain.spec.inspection.annotations import signature_of
from splitbrain.spec.protocol import Protocol


def model_parameter(factory: Callable[..., Any]) -> inspect.Parameter | None:
    """Return the parameter that receives the model, if any. Raises ModelError if that is ambiguous."""
    title = getattr(factory, "__name__", type(factory).__name__)
    advice = f"pass an instance, {title}(...), or name the parameter for the model `model`"
    parameters = [
        parameter
        for parameter in signature_of(factory).parameters.values()
        if parameter.kind is not parameter.VAR_KEYWORD
    ]
    required = [p for p in parameters if p.default is p.empty and p.kind is not p.VAR_POSITIONAL]
    if len(required) > 1:
        names = " and ".join(parameter.name for parameter in required)
        raise ModelError(f"refines: {title} needs {names}, but gets only the model: {advice}")
    if required:
        return required[0]
    optional = [p for p in parameters if p.default is None or isinstance(p.default, Protocol)]
    for parameter in optional:
        if parameter.name == "model":
            return parameter
    if not parameters:
        return None
    first = parameters[0]
    if first in optional:
        raise ModelError(
            f"refines: it is unclear whether {title}({first}) takes the model: {advice}"
        )
    return first if first.kind is first.VAR_POSITIONAL else None


def make_specification(factory: Callable[..., Any], model: Any) -> Any:
    """Call a factory, with the model if it takes one."""
    parameter = model_parameter(factory)
    if parameter is None:
        return factory()
    if parameter.name != "model":
        model = _GuardedModel(model, parameter.name)
    is_first = parameter.name == next(iter(signature_of(factory).parameters))
    if is_first and parameter.kind is not parameter.KEYWORD_ONLY:
        return factory(model)
    return factory(**{parameter.name: model})


class _GuardedModel:
    """A model that raises TypeError if it is used as a flag, or compared with ordinary data."""

    def __init__(self, model: Any, parameter: str) -> None:
        self.__model = model
        self.__misuse = (
            f"the specification got the model as `{parameter}`, but uses it as a value: pass an"
            " instance of the specification to refines, or name the parameter `model`"
        )

    @property  # type: ignore[misc]
    def __class__(self) -> type:
        return type(self.__model)

    def __getattr__(self, name: str) -> Any:
        return getattr(self.__model, name)

    def __bool__(self) -> bool:
        raise TypeError(self.__misuse)

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, Protocol):
            raise TypeError(self.__misuse)
        return bool(self.__model == other)

    def __hash__(self) -> int:
        return hash(self.__model)
