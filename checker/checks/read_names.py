"""Finds the attributes that a property may read, without running it."""

from collections.abc import Iterator
from contextlib import suppress
from functools import partial
from types import CodeType, FunctionType, MethodType
from typing import Any

from splitbrain.spec.ownership import ownership_of
from splitbrain.spec.properties import Property


def names_read(prop: Property, view_classes: set[type]) -> set[str]:
    """The attributes in the code of a property, of its histories and of all that they call.

    Running them instead would show only what they read in some states.
    """
    ownership = ownership_of(*view_classes, properties=[prop])
    names = set[str]()
    waiting: list[Any] = [prop.function, *(fold.update for fold in prop.folds)]
    seen = set[FunctionType]()
    for value in waiting:
        if isinstance(value, partial):
            waiting += [value.func, *value.args]
        elif isinstance(value, property):
            waiting.append(value.fget)
        elif isinstance(value, MethodType):
            waiting.append(value.__func__)
        elif isinstance(value, FunctionType) and value not in seen:
            seen.add(value)
            for cell in value.__closure__ or ():
                with suppress(ValueError):
                    waiting.append(cell.cell_contents)
            # The names in a wrapper or in a library are not those of views.
            if ownership.is_model_code(value.__globals__.get("__name__", "")):
                used = [*_names_in(value.__code__)]
                names.update(used)
                waiting += map(value.__globals__.get, used)
                waiting += [getattr(cls, name, None) for cls in view_classes for name in used]
    return names


def _names_in(code: CodeType) -> Iterator[str]:
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _names_in(constant)
