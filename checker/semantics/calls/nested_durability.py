"""Refuses `durable()` inside a field of a local state. A crash keeps or resets whole fields."""

from collections.abc import Collection
from functools import cache
from typing import Any

import attrs

from splitbrain.errors import ModelError
from splitbrain.spec.inspection.locations import class_location
from splitbrain.spec.values import DURABLE, held, is_record, volatile_fields


@cache
def durable_names(cls: Any) -> tuple[str, ...]:
    """The fields of a class that are declared durable."""
    fields = attrs.fields(cls) if is_record(cls) else ()
    return tuple(field.name for field in fields if DURABLE.keys() <= field.metadata.keys())


def check_nested_durability(local: Any, suspects: Collection[type]) -> None:
    """Raise ModelError if a crash would contradict the declarations of a record in a local state.

    suspects: the classes with durable fields that are not those of local states.
    """
    cls = local.__class__
    for field in attrs.fields(cls):
        path = f"{cls.__name__}.{field.name}"
        for record, _, _ in held(getattr(local, field.name)):
            inner = record.__class__
            if inner not in suspects:
                continue
            name = durable_names(inner)[0]
            if field in volatile_fields(cls):
                effect = f"resets all of {path}"
            elif field.init and volatile_fields(inner):
                effect = f"keeps all of {path}, also {volatile_fields(inner)[0].name}"
            else:
                continue
            raise ModelError(
                f"{class_location(inner, name)}: durable() has no effect on {inner.__name__}.{name},"
                f" because a crash {effect}: use durable() only on the fields of {cls.__name__},"
                " and keep durable and volatile data in separate fields"
            )
