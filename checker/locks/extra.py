"""Imports optional dependencies."""

from importlib import import_module
from typing import Any

from splitbrain.errors import UsageError


def require(module: str, requirement: str = "'splitbrain[locks]'") -> Any:
    """Import a module. If it is missing, raise UsageError with the command that installs it."""
    try:
        return import_module(module)
    except ImportError as error:
        raise UsageError(
            f"checking this lock needs {module} ({error}): run pip install {requirement}"
        ) from error
