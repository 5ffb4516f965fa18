"""Refuses `durable()` in the annotation of a field, where it has no effect."""

import ast
import sys
from annotationlib import ForwardRef
from collections.abc import Iterator, Mapping
from contextlib import suppress
from functools import cache
from typing import Any

from splitbrain.errors import ModelError, is_engine
from splitbrain.spec.inspection.annotations import own_annotations, parts_of
from splitbrain.spec.inspection.locations import class_location
from splitbrain.spec.values import DURABLE, durable, is_dataclass, is_record, volatile_fields


@cache
def check_durable_annotations(cls: type) -> None:
    """Raise ModelError for the first of the `misplaced_durables`."""
    for name, text in misplaced_durables(cls):
        raise ModelError(f"{class_location(cls, name)}: {text}")


def misplaced_durables(cls: type) -> Iterator[tuple[str, str]]:
    """The name and error of each volatile field that its annotation calls durable."""
    if is_engine(cls.__module__) or not is_record(cls):
        return
    for field in volatile_fields(cls):
        owner = next((base for base in cls.__mro__ if field.name in own_annotations(base)), cls)
        module = getattr(sys.modules.get(owner.__module__), "__dict__", {})
        if mentions_durable(field.type, module):
            path = f"{cls.__name__}.{field.name}"
            yield field.name, durable_problem(path, in_dataclass=is_dataclass(cls))


def durable_problem(path: str, *, in_dataclass: bool) -> str:
    """The message for a field such as `Node.term` whose annotation calls it durable."""
    default = "dataclasses.field(default=0, metadata=DURABLE)" if in_dataclass else "durable(0)"
    return (
        f"durable has no effect in the annotation of {path}, so a crash would reset the field:"
        f" write it as the default, as in `term: int = {default}`"
    )


def mentions_durable(annotation: Any, names: Mapping[str, Any]) -> bool:
    """Whether an annotation has `durable`, `DURABLE`, or a field that was made with either.

    Args:
        names: The globals for the parts of it that are still text.
    """
    # Only the whole can be code in a string. An inner string may belong to a Literal.
    parts = [
        *(_named_in(annotation, names) if isinstance(annotation, str) else parts_of(annotation))
    ]
    for reference in [part for part in parts if isinstance(part, ForwardRef)]:
        parts += _named_in(reference.__forward_arg__, names)
    return any(map(_is_durable_marker, parts))


def _is_durable_marker(value: Any) -> bool:
    metadata = getattr(value, "metadata", value)
    return value is durable or (isinstance(metadata, Mapping) and DURABLE.keys() <= metadata.keys())


def _named_in(text: str, names: Mapping[str, Any]) -> Iterator[Any]:
    """Looks up each name separately, because some may be local or exist only for type checkers."""
    scope = {"durable": durable, "DURABLE": DURABLE, **names}
    with suppress(SyntaxError):
        for node in ast.walk(ast.parse(text, mode="eval")):
            if isinstance(node, ast.Name | ast.Attribute):
                with suppress(Exception):
                    yield from parts_of(eval(ast.unparse(node), scope))
