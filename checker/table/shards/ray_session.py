"""Starts an embedded Ray, or connects to a running cluster."""

import logging
import os
import signal
import socket
import sysconfig
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from threading import current_thread, main_thread
from typing import Any

from splitbrain.errors import UsageError
from splitbrain.host.undo import UndoScope, on_exit, restoring, set_attribute

#: Seconds to wait for the head node to accept a connection. Ray itself retries for minutes.
CONNECT_TIMEOUT = 10


@contextmanager
def ray_session(address: str, cpus: int) -> Iterator[None]:
    """Connect to Ray.

    Raises UsageError.

    With "auto", a connection that the calling program has made is used and left open.

    Args:
        cpus: Of an embedded one.
    """
    with UndoScope(), ExitStack() as stack:
        _set_variable("RAY_USAGE_STATS_ENABLED", "0")
        import ray

        if not ray.is_initialized():
            if address == "local":
                _use_loopback()
            stack.callback(ray.shutdown)
            _connect(ray, address, cpus)
        elif address != "auto":
            raise UsageError('this program is already connected to Ray: use cluster="auto"')
        yield


@restoring
def _connect(ray: Any, address: str, cpus: int) -> None:
    options = {"num_cpus": cpus, "include_dashboard": False} if address == "local" else {}
    if current_thread() is main_thread():
        # Ray's handler would exit without a checkpoint or a report.
        on_exit(signal.signal, signal.SIGTERM, signal.getsignal(signal.SIGTERM))
    try:
        # Ray puts the working directory first on the module path of its workers.
        on_exit(os.chdir, os.getcwd())
        os.chdir(sysconfig.get_path("stdlib"))
        host, _, port = address.rpartition(":")
        if host:
            socket.create_connection((host.strip("[]"), int(port)), CONNECT_TIMEOUT).close()
        ray.init(address, logging_level=logging.ERROR, log_to_driver=False, **options)
    except (OSError, RuntimeError, ValueError, ray.exceptions.RayError) as error:
        raise UsageError(f"--cluster {address}: cannot connect to Ray: {error}") from error


def _use_loopback() -> None:
    """Make an embedded Ray use the loopback address.

    Ray has no option for this: it replaces a loopback address that is passed to `ray.init`. Its child
    processes read the variable, which applies to every system despite its name. This process has
    already copied it to a constant, when Ray was imported.
    """
    from ray._private import ray_constants

    set_attribute(ray_constants, "ENABLE_RAY_CLUSTER", False)
    _set_variable("RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER", "0")


def _set_variable(name: str, value: str) -> None:
    if name in os.environ:
        on_exit(os.environ.update, {name: os.environ[name]})
    else:
        on_exit(os.environ.pop, name, None)
    os.environ[name] = value
