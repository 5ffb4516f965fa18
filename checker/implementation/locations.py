"""Finds the file and line in the user's code that an error should name."""

import inspect
import os
import traceback
from functools import cache
from pathlib import Path
from typing import Any

_CHECKER_FOLDER = os.path.dirname(os.path.dirname(__file__)) + os.sep
_STANDARD_LIBRARY_FOLDER = os.path.dirname(os.__file__)


@cache
def definition_site(definition: Any) -> str:
    """The file and line of a class or function; only its name if it has no source."""
    try:
        definition = inspect.unwrap(definition)
        _, line = inspect.getsourcelines(definition)
        return f"{inspect.getfile(definition)}:{line}"
    except OSError, TypeError:
        return str(getattr(definition, "__qualname__", definition))


def raise_site(error: BaseException) -> str:
    """The file and line of the innermost frame outside splitbrain and the standard library, or ""."""
    for frame in reversed(traceback.extract_tb(error.__traceback__)):
        # Generated code has a file name such as "<string>".
        if frame.filename.startswith((_CHECKER_FOLDER, "<")):
            continue
        if os.path.dirname(frame.filename) != _STANDARD_LIBRARY_FOLDER:
            return f"{frame.filename}:{frame.lineno}"
    return ""


def member_folder(adapter: type, name: str) -> Path:
    """The folder of the file that sets a member; the current one in an interactive session."""
    owner = next(cls for cls in adapter.__mro__ if name in vars(cls))
    file = getattr(inspect.getmodule(owner), "__file__", None)
    if file is None:
        return Path.cwd()
    return Path(file).absolute().parent
