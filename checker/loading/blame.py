"""Gives a location to an error in a model that was raised without one.

Many checks, such as those of an `Environment`, do not know which model they serve. Their callers do,
so the location comes from the traceback.
"""

import re
from collections.abc import Iterator, Sequence
from inspect import getattr_static
from itertools import takewhile
from traceback import walk_tb
from types import FrameType
from typing import Any

from splitbrain.errors import ModelError, is_engine
from splitbrain.loading.entry_points import entry_points
from splitbrain.loading.registry import USER_FILE_PREFIX
from splitbrain.spec.inspection.locations import class_location, has_location
from splitbrain.spec.ownership import ownership_of
from splitbrain.spec.protocol import Protocol

#: The frames of a traceback with their lines, innermost first.
Frames = Sequence[tuple[FrameType, int]]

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
    models = _model_classes(frames)
    if location := _location_in_model(frames, models):
        return f"{location}: {message}"
    if models:
        return f"{class_location(models[0], _named_member(models[0], message))}: {message}"
    return message


def blamed(error: BaseException) -> str:
    """The file and line in a model that caused an error, skipping libraries; "" for our own code."""
    frames = [*reversed([*walk_tb(error.__traceback__)])]
    below_engine = takewhile(lambda each: not is_engine(_module_of(each[0])), frames)
    return _location_in_model([*below_engine], _model_classes(frames))


def _location_in_model(frames: Frames, models: Sequence[type]) -> str:
    """The innermost line of a model or of its helpers; "" if no model is running."""
    ownership = ownership_of(*models)
    # The user's other code, such as a plug-in that reads settings, is no model.
    packages = [*ownership.packages]
    for entry in entry_points().values():
        packages.append(entry.module.rpartition(".")[0] or entry.module)
    prefixes = (USER_FILE_PREFIX, *(f"{package}." for package in packages))
    helper = ""
    for frame, line in frames:
        location = f"{frame.f_code.co_filename}:{line}"
        if f"{_module_of(frame)}.".startswith(prefixes):
            return helper or location
        # attrs generates methods without a file.
        has_source = frame.f_code.co_filename.endswith(".py")
        if not helper and has_source and ownership.is_users(_module_of(frame)):
            helper = location
    return ""


def _module_of(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__"))


def _model_classes(frames: Frames) -> list[type]:
    """Those that the variables of these frames refer to, innermost first."""
    values = (value for frame, _ in frames for value in frame.f_locals.values())
    return [*dict.fromkeys(filter(None, map(_model_class, values)))]


def _frames(error: BaseException) -> Iterator[tuple[FrameType, int]]:
    """Yield the frames of an error and its causes, innermost first."""
    if error.__cause__:
        yield from _frames(error.__cause__)
    yield from reversed([*walk_tb(error.__traceback__)])


def _model_class(value: Any) -> type | None:
    """Return the class of a model or adapter, given the class, an instance, or a plan or system."""
    # A stand-in for real code may raise for any attribute that it lacks.
    if is_engine(type(value).__module__) and getattr_static(value, "protocol", None) is not None:
        value = getattr(value, "protocol", value)
    # isinstance would evaluate a lazy object, such as Django's settings.
    cls = value if issubclass(type(value), type) else type(value)
    is_model = issubclass(cls, Protocol) or hasattr(cls, "__protocol__")
    return cls if is_model and not is_engine(cls.__module__) else None


def _named_member(cls: type, message: str) -> str:
    if match := re.search(rf"\b{re.escape(cls.__name__)}\.(\w+)", message):
        return match[1]
    return next((name for name, words in _DECLARATIONS.items() if re.search(words, message)), "")
