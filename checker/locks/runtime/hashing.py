"""Repeatable hashes for strings, and for the clients, futures and tasks that libraries keep in sets.

The default hash of an object is an address, so such a set would iterate in another order in each run.
"""

import os
import sys
from functools import cache
from typing import Any

from splitbrain.implementation.isolation import current
from splitbrain.locks.runtime.packages import is_application_frame
from splitbrain.locks.runtime.process import Process
from splitbrain.locks.runtime.sites import stable_hash

_real_hash = hash


def seeded_hash(value: object, /) -> int:
    """The substitute of `hash`. A key that the application derives from text differs by process."""
    process = current()
    caller = sys._getframe().f_back
    # An object's hash must agree with those that the interpreter computes for dictionaries.
    if not isinstance(process, Process) or not caller or caller.f_code.co_name == "__hash__":
        return _real_hash(value)
    if not is_application_frame(caller):
        return _real_hash(value)
    seed = os.environ.get("PYTHONHASHSEED", "")
    if not seed.isdigit():
        seed = f"{process.identity.name} {process.identity.restarts}"
    return _real_hash(_seeded(value, seed))


def _seeded(value: object, seed: str) -> object:
    if isinstance(value, tuple):
        return tuple(_seeded(each, seed) for each in value)
    if isinstance(value, str | bytes):
        return stable_hash((value, seed))
    return value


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
