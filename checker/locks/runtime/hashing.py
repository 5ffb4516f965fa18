"""Repeatable hashes for objects that libraries keep in sets: clients, futures and tasks.

The default hash is an address, so such a set would iterate in another order in each run.
"""

from functools import cache
from typing import Any

from splitbrain.implementation.isolation import current
from splitbrain.locks.runtime.process import Process


def _hash(instance: Any) -> int:
    if not hasattr(instance, "_splitbrain_hash"):
        process = current()
        number = next(process.hashes) if isinstance(process, Process) else id(instance)
        instance._splitbrain_hash = number
    return int(instance._splitbrain_hash)


@cache
def with_repeatable_hash(cls: Any) -> Any:
    """A subclass whose instances are numbered in the order in which they are first hashed."""
    return type(cls)(cls.__name__, (cls,), {"__hash__": _hash, "__module__": cls.__module__})
