"""Gives a location to an error in a model that was raised without one.

Many checks, such as those of an `Environment`, do not know which model they serve. Their callers do,
so the location comes from the traceback.
"""

import re
from collections.abc import Iterator
from traceback import walk_tb
from types import FrameType

from splitbrain.errors import ModelError, is_engine
from splitbrain.loading.registry import is_model_module
from splitbrain.spec.locations import class_location, has_location
from splitbrain.spec.protocol import Protocol

#: The declarations that a message may name without their class, with the words that name them.
_DECLARATIONS = {
    "properties": r"\bpropert(y|ies)\b",
    "environment": r"\benvironment\b",
    "recovery": r"^recovery:",
}


def located_message(error: ModelError) -> str:
    """Return the message of an error, beginning with a file and line if a model is involved."""
    message = str(error)
    if has_location(message):
        return message
    frames = [*_frames(error)]
    for frame, line in frames:
        if is_model_module(str(frame.f_globals.get("__name__"))):
            return f"{frame.f_code.co_filename}:{line}: {message}"
    for frame, _ in frames:
        for value in frame.f_locals.values():
            if cls := _model_class(value):
                return f"{class_location(cls, _named_member(cls, message))}: {message}"
    return message


def _frames(error: BaseException) -> Iterator[tuple[FrameType, int]]:
    """Yield the frames of an error and its causes, innermost first."""
    if error.__cause__:
        yield from _frames(error.__cause__)
    yield from reversed([*walk_tb(error.__traceback__)])


def _model_class(value: object) -> type | None:
    """Return the class of a model or adapter, given the class, an instance, or a plan or system."""
    if is_engine(type(value).__module__):
        value = getattr(value, "protocol", value)
    cls = value if isinstance(value, type) else type(value)
    is_model = issubclass(cls, Protocol) or hasattr(cls, "__protocol__")
    return cls if is_model and not is_engine(cls.__module__) else None


def _named_member(cls: type, message: str) -> str:
    if match := re.search(rf"\b{re.escape(cls.__name__)}\.(\w+)", message):
        return match[1]
    return next((name for name, words in _DECLARATIONS.items() if re.search(words, message)), "")
