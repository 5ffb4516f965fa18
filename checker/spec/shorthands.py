"""Short forms that the API accepts: a decorator without parentheses, and a function for its name."""

from collections.abc import Callable
from functools import wraps
from typing import Any, ParamSpec, Protocol, TypeVar, overload

P = ParamSpec("P")
T_co = TypeVar("T_co", covariant=True)
F_contra = TypeVar("F_contra", contravariant=True)
#: A handler or its name.
Named = str | Callable[..., Any]


class OptionalCall(Protocol[P, F_contra, T_co]):
    """A decorator that can be used with or without arguments."""

    __name__: str

    @overload
    def __call__(self, *args: P.args, **named: P.kwargs) -> Callable[[F_contra], T_co]: ...

    @overload
    def __call__(self, function: F_contra, /) -> T_co: ...


def optional_parentheses[**P, F, T](
    factory: Callable[P, Callable[[F], T]],
) -> OptionalCall[P, F, T]:
    """Make `@factory` mean `@factory()`. The factory must take only keyword arguments."""

    @wraps(factory)
    def decorator(*args: Any, **named: Any) -> Any:
        if args and callable(args[0]):
            return factory(*args[1:], **named)(args[0])
        return factory(*args, **named)

    return decorator


def name_of(named: Any) -> Any:
    """The name of a function, class or property. Anything else is returned as it is."""
    return getattr(named, "__name__", named)
