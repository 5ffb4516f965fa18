"""Starts an embedded Ray, or connects to a running cluster."""

import logging
import os
import signal
import socket
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from threading import current_thread, main_thread
from typing import Any

from splitbrain.errors import UsageError

#: Seconds to wait for the head node to accept a connection. Ray itself retries for minutes.
CONNECT_TIMEOUT = 10


@contextmanager
def ray_session(address: str, cpus: int) -> Iterator[None]:
    """Connect to Ray. cpus: of an embedded one. Raises UsageError.

    With "auto", a connection that the calling program has made is used and left open.
    """
    with _environment({"RAY_USAGE_STATS_ENABLED": "0"}), ExitStack() as stack:
        import ray

        if not ray.is_initialized():
            if address == "local":
                stack.enter_context(_loopback())
            stack.callback(ray.shutdown)
            _connect(ray, address, cpus)
        elif address != "auto":
            raise UsageError('this program is already connected to Ray: use cluster="auto"')
        yield


def _connect(ray: Any, address: str, cpus: int) -> None:
    options = {"num_cpus": cpus, "include_dashboard": False} if address == "local" else {}
    handler = signal.getsignal(signal.SIGTERM)
    try:
        host, _, port = address.rpartition(":")
        if host:
            socket.create_connection((host.strip("[]"), int(port)), CONNECT_TIMEOUT).close()
        ray.init(address, logging_level=logging.ERROR, log_to_driver=False, **options)
    except (OSError, RuntimeError, ValueError, ray.exceptions.RayError) as error:
        raise UsageError(f"--cluster {address}: cannot connect to Ray: {error}") from error
    finally:
        # Ray's handler would exit without a checkpoint or a report.
        if current_thread() is main_thread():
            signal.signal(signal.SIGTERM, handler)


@contextmanager
def _loopback() -> Iterator[None]:
    """Make an embedded Ray use the loopback address.

    Ray has no option for this: it replaces a loopback address that is passed to `ray.init`. Its child
    processes read the variable, which applies to every system despite its name. This process has
    already copied it to a constant, when Ray was imported.
    """
    from ray._private import ray_constants

    before = ray_constants.ENABLE_RAY_CLUSTER
    ray_constants.ENABLE_RAY_CLUSTER = False
    try:
        with _environment({"RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER": "0"}):
            yield
    finally:
        ray_constants.ENABLE_RAY_CLUSTER = before


@contextmanager
def _environment(variables: Mapping[str, str]) -> Iterator[None]:
    before = {name: os.environ[name] for name in variables if name in os.environ}
    os.environ.update(variables)
    try:
        yield
    finally:
        for name in variables:
            os.environ.pop(name, None)
        os.environ.update(before)
