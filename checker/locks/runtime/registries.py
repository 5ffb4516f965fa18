"""The global state that an application keeps in libraries, of which each process needs its own.

A library is imported only once, because a search starts thousands of processes.
"""

import sys
import threading
from collections.abc import Callable
from functools import cache
from typing import Any

from splitbrain.locks.runtime.overrides import Overrides


def _local_memory_cache(overrides: Overrides, module: Any) -> None:
    for name in ("_caches", "_expire_info", "_locks"):
        overrides.set(module, name, {})


def _celery(overrides: Overrides, module: Any) -> None:
    """A task is registered by its name, so a process would get the function of an earlier one."""
    state = module._state
    for name in ("_apps", "_on_app_finalizers"):
        overrides.set(state, name, getattr(state, name).copy())
    overrides.set(state, "default_app", state.default_app)
    local = type(state._tls)()
    local.current_app = state._tls.current_app
    overrides.set(state, "_tls", local)


def _django_databases(overrides: Overrides, module: Any) -> None:
    """Django keeps its connections in a variable of the real thread, which all processes share."""
    handler = module.connections
    overrides.copy_attributes(handler)
    # No thread of the process is running yet.
    handler._connections = sys.modules["django.utils.functional"].SimpleLazyObject(threading.local)


def _django_type_ids(overrides: Overrides, module: Any) -> None:
    """Only the first process would send the queries whose results these functions cache."""
    for name in ("get_citext_oids", "get_hstore_oids"):
        overrides.set(module, name, cache(getattr(module, name).__wrapped__))


#: The function that separates each module's state, once the module is imported.
SEPARATORS: dict[str, Callable[[Overrides, Any], None]] = {
    "celery.app": _celery,
    "django.apps": lambda overrides, module: overrides.copy_attributes(module.apps),
    "django.conf": lambda overrides, module: overrides.copy_attributes(module.settings),
    "django.contrib.postgres.signals": _django_type_ids,
    "django.core.cache": lambda overrides, module: overrides.copy_attributes(module.caches),
    "django.core.cache.backends.locmem": _local_memory_cache,
    "django.db": _django_databases,
    "django_redis.pool": lambda overrides, module: overrides.set(
        module.ConnectionFactory, "_pools", {}
    ),
    "prometheus_client": lambda overrides, module: overrides.copy_attributes(module.REGISTRY),
}
