"""The built-in property of real code: no node panics or raises an exception."""

import re
from functools import cache
from typing import Any

import attrs

from splitbrain.spec.properties import Property

NO_PANIC = "no_panic"


class Panicked:
    """Marks the view of a node that has panicked. The node takes no further input."""

    __slots__ = ()
    id: Any
    panic: str
    panic_details: str


def with_panic(view: Any, panic: str, details: str) -> Any:
    """The last view of a node, with the first line of its panic and the rest as additional fields."""
    fields = {f.alias: getattr(view, f.name) for f in attrs.fields(type(view)) if f.init}
    return _panicked_class(view.__class__)(**fields | {"panic": panic, "panic_details": details})


@cache
def _panicked_class(cls: type) -> type:
    fields = {
        "panic": attrs.field(kw_only=True),
        "panic_details": attrs.field(kw_only=True, repr=False),
    }
    return attrs.make_class(cls.__name__, fields, (cls, Panicked), frozen=True, slots=True)


def panic_group(panic: str) -> str:
    """A name that panics share if they differ only in numbers, other than line numbers."""
    return f"{NO_PANIC} {re.sub(r'0x[0-9a-f]+|(?<![:0-9])[0-9]+', '#', panic)}"


def is_panic_group(name: str) -> bool:
    """Whether this is a result of `panic_group`."""
    return name.startswith(f"{NO_PANIC} ")


def is_panic_name(name: str) -> bool:
    """Whether a report gives this name to a panic: no_panic, no_panic_2 and so on."""
    return bool(re.fullmatch(rf"{NO_PANIC}(_\d+)?", name))


@cache
def no_panic(name: str = NO_PANIC) -> Property:
    """The invariant under this name. The name of a group restricts it to that group."""

    def holds(views: tuple[Any, ...]) -> bool | str:
        for view in views:
            if isinstance(view, Panicked) and (
                not is_panic_group(name) or panic_group(view.panic) == name
            ):
                return f"{getattr(view, 'id', 'a node')} panics: {view.panic}{view.panic_details}"
        return True

    return Property(
        name, "invariant", holds, "The code neither panics nor raises an exception.", ""
    )
