"""Skips tests for which this machine lacks the sandbox or a server."""

import pytest

from splitbrain.errors import UsageError
from splitbrain.loading.registry import find_installed
from splitbrain.reproduce.sandbox import check_platform
from splitbrain.reproduce.servers import driver_for, locate


def require(model=None):
    """Skip without the sandbox or the model's server."""
    try:
        check_platform()
    except UsageError as error:
        # A missing program can be installed, but a kernel that refuses namespaces cannot.
        lacks_program = "is not on PATH" in str(error)
        pytest.skip(str(error) if lacks_program else f"not on this machine: {error}")
    if model is None:
        return
    found = find_installed(model)
    try:
        locate(driver_for(found, found.build({})).server)
    except UsageError as error:
        pytest.skip(str(error))
