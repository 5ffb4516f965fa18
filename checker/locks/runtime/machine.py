"""The machine of a process: its host name and environment and, with a Kubernetes store, its pod."""

import builtins
import inspect
import io
import os
import platform
import socket
import sys
import uuid
from collections.abc import Callable
from functools import partial
from importlib import import_module
from pathlib import PurePath
from typing import Any

from splitbrain.locks.runtime.hashing import seeded_hash
from splitbrain.locks.runtime.process import Process
from splitbrain.locks.runtime.routes import host_of
from splitbrain.locks.runtime.sockets import USE_A_STORE
from splitbrain.spec.inspection.annotations import signature_of

_KUBERNETES_PACKAGES = ("kubernetes", "kubernetes.aio", "kubernetes_asyncio")
#: The other loaders, such as `new_client_from_config`, call these.
_LOADERS = (
    "load_config",
    "load_incluster_config",
    "load_kube_config",
    "load_kube_config_from_dict",
)
_ACCOUNT_FOLDER = "/run/secrets/kubernetes.io/serviceaccount"
_ACCOUNT_FILES = {f"{_ACCOUNT_FOLDER}/namespace": "default", f"{_ACCOUNT_FOLDER}/token": "token"}
_UNAME = platform.uname()


def boot(process: Process) -> None:
    """Give a running process its own environment, hash seed and import path."""
    variables = dict(vars(os.environ)["_data"])
    process.override(os.environ, "_data", variables)
    if os.supports_bytes_environ:
        process.override(os.environb, "_data", variables)
    os.environ["HOSTNAME"] = process.identity.name
    os.environ["POD_NAME"] = process.identity.name
    # The checker's own seed says nothing about the deployment.
    os.environ.pop("PYTHONHASHSEED", None)
    process.override(builtins, "hash", seeded_hash)
    if servers := _api_servers(process):
        os.environ["KUBERNETES_SERVICE_HOST"] = host_of(servers[0])
        os.environ["KUBERNETES_SERVICE_PORT"] = "443"
    process.override(sys, "path", [*sys.path, process.sites.folder])


def functions() -> dict[Any, Callable[..., Any]]:
    """The substitute of each function, for the modules that are imported by now."""
    substitutes: dict[Any, Callable[..., Any]] = {
        open: partial(_open, open),
        os.stat: partial(_stat, os.stat),
        os.putenv: lambda process, name, value: None,
        os.unsetenv: lambda process, name: None,
        platform.uname: lambda process: platform.uname_result(*uname(process)),
        socket.gethostbyname: _address,
    }
    if oid_from := getattr(sys.modules.get("kombu.common"), "oid_from", None):
        substitutes[oid_from] = _oid
    for package in _KUBERNETES_PACKAGES:
        for name in _LOADERS:
            if loader := getattr(sys.modules.get(f"{package}.config"), name, None):
                load = _load_async if inspect.iscoroutinefunction(loader) else _load
                substitutes[loader] = partial(load, package, loader)
    return substitutes


def uname(process: Process) -> tuple[str, str, str, str, str]:
    """The system, host name, release, version and architecture of a contender."""
    return _UNAME.system, process.identity.name, _UNAME.release, _UNAME.version, _UNAME.machine


def _address(process: Process, host: str) -> str:
    if host != process.identity.name:
        process.refuse(f"looks up {host}: {USE_A_STORE}")
    # This network is reserved for documentation.
    return f"192.0.2.{host.removeprefix('n')}"


def _oid(process: Process, instance: object, threads: bool = True) -> str:
    """Celery's `app.oid`, a common token, without the memory address that differs between runs."""
    thread = process.strand.ident if threads else 0
    return str(uuid.uuid5(uuid.NAMESPACE_OID, f"{process.identity} {thread}"))


def _api_servers(process: Process) -> list[str]:
    return [name for name, store in process.stores.items() if "kubernetes" in store.client_packages]


def _load(package: str, loader: Any, process: Process, /, *args: Any, **options: Any) -> None:
    servers = _api_servers(process)
    if len(servers) != 1:
        process.refuse(
            f"calls {loader.__name__}, but has {len(servers)} Kubernetes stores: declare exactly one"
        )
    client = import_module(f"{package}.client")
    arguments = signature_of(loader).bind(*args, **options).arguments | options
    configuration = arguments.get("client_configuration")
    if configuration is None:
        configuration = client.Configuration()
        process.override(client.Configuration, "_default", configuration)
        process.override(client.ApiClient, "_default", None)
    configuration.host = f"http://{host_of(servers[0])}"
    configuration.proxy = None


async def _load_async(*args: Any, **options: Any) -> None:
    _load(*args, **options)


def _pod_path(process: Process, file: object) -> str:
    """The normal form of a path, or "" unless the process is in a pod."""
    if isinstance(file, str | PurePath) and _api_servers(process):
        return PurePath(file).as_posix().removeprefix("/var")
    return ""


def _open(
    real: Any, process: Process, /, file: Any, mode: str = "r", *args: Any, **options: Any
) -> Any:
    text = _ACCOUNT_FILES.get(_pod_path(process, file))
    if text is None:
        return real(file, mode, *args, **options)
    return io.BytesIO(text.encode()) if "b" in mode else io.StringIO(text)


def _stat(real: Any, process: Process, /, path: Any, **options: Any) -> Any:
    # Code only asks whether these exist, so any file and folder can stand for them.
    pod_path = _pod_path(process, path)
    if pod_path in _ACCOUNT_FILES:
        return real(__file__)
    if pod_path in (_ACCOUNT_FOLDER, os.path.dirname(_ACCOUNT_FOLDER)):
        return real(os.path.dirname(__file__))
    return real(path, **options)
