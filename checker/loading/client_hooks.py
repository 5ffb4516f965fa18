"""Lets native database clients raise an audit event before they connect, as Python's sockets do.

Like an audit hook, the wrappers stay: a thread that a module has started can connect at any later time.
"""

import inspect
import sys
from collections.abc import Sequence
from functools import partial, wraps
from importlib.machinery import ModuleSpec
from types import ModuleType
from typing import Any

from splitbrain.host.clients import NATIVE_CLIENTS
from splitbrain.host.methods import set_method
from splitbrain.loading.source_import import find_later_spec

#: Its argument is the name of the client's package.
NATIVE_CONNECT = "splitbrain.native_connect"
_ENTRY_POINTS = {
    **NATIVE_CLIENTS,
    "psycopg2": ("_connect",),
    "psycopg.pq": ("PGconn.connect", "PGconn.connect_start", "PGconn.ping"),
}


def install_client_hooks() -> None:
    """Wrap the clients that are imported by now, and each other one at its import."""
    if _FINDER not in sys.meta_path:
        sys.meta_path.insert(0, _FINDER)
    _wrap_clients()


def _wrap_clients() -> None:
    for module_name, paths in _ENTRY_POINTS.items():
        module = sys.modules.get(module_name)
        for path in paths:
            class_name, _, name = path.rpartition(".")
            owner = getattr(module, class_name, None) if class_name else module
            _wrap(owner, name, module_name.partition(".")[0])


def _wrap(owner: Any, name: str, package: str) -> None:
    real = getattr(owner, name, None)
    if real is None or hasattr(real, "_splitbrain_audits"):
        return
    if isinstance(real, type):
        # A function in its place could not be extended.
        _wrap(real, "__init__", package)
        return
    is_class_method = isinstance(owner, type) and name != "__init__"
    if is_class_method:
        descriptor = inspect.getattr_static(owner, name)
        real = getattr(descriptor, "__func__", descriptor)

    @wraps(real)
    def audited(*args: Any, **options: Any) -> Any:
        sys.audit(NATIVE_CONNECT, package)
        return real(*args, **options)

    vars(audited)["_splitbrain_audits"] = True
    if isinstance(owner, type):
        set_method(owner, name, classmethod(audited) if is_class_method else audited)
    else:
        setattr(owner, name, audited)


class _ClientFinder:
    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        if name not in _ENTRY_POINTS:
            return None
        spec = find_later_spec(self, name, path, target)
        loader: Any = spec.loader if spec else None
        if hasattr(loader, "exec_module"):
            loader.exec_module = partial(_execute_and_wrap, loader.exec_module)
        return spec


def _execute_and_wrap(execute: Any, module: ModuleType) -> None:
    execute(module)
    _wrap_clients()


_FINDER = _ClientFinder()
