"""Skips tests for which this machine lacks the sandbox or a server."""

import os

import pytest

from splitbrain.errors import UsageError
from splitbrain.loading.registry import find_installed
from splitbrain.reproduce.sandbox import check_platform
from splitbrain.reproduce.servers import driver_for, locate


def require(model=None):
    """Skip without the sandbox or the model's server; fail if SPLITBRAIN_SERVERS=required."""
    try:
        if model is None:
            check_platform()
        else:
            found = find_installed(model)
            locate(driver_for(found, found.build({})).server)
    except UsageError as error:
        (pytest.fail if os.environ.get("SPLITBRAIN_SERVERS") == "required" else pytest.skip)(
            str(error)
        )
