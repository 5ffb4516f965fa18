"""Gives each process its own connections in a pool of redis-py that was built outside it."""

import asyncio
import sys
import threading
from collections.abc import Callable
from functools import partial
from typing import Any

from splitbrain.locks.rules import SEPARATE_MACHINES
from splitbrain.locks.runtime import threads
from splitbrain.locks.runtime.process import Process

_MODULES = ("redis.connection", "redis.asyncio.connection")
_SimulatedRLock = vars(threading)["_PyRLock"]
#: The constructor of a new mutex, by the type of the shared one.
_MUTEXES: dict[type, Callable[[], object]] = {
    type(threading.Lock()): threads.Lock,
    type(threading.RLock()): _SimulatedRLock,
    **{cls: cls for cls in (threads.Lock, _SimulatedRLock, asyncio.Lock, asyncio.Condition)},
}


def methods() -> dict[tuple[type, str], Callable[..., Any]]:
    """The substitutes for the pools that are imported by now."""
    substitutes: dict[tuple[type, str], Callable[..., Any]] = {}
    for module in _MODULES:
        for name in ("ConnectionPool", "BlockingConnectionPool"):
            if cls := getattr(sys.modules.get(module), name, None):
                substitutes[cls, "__init__"] = partial(_init, cls.__init__)
                substitutes[cls, "get_connection"] = partial(_get_connection, cls.get_connection)
    return substitutes


def _init(real: Any, process: Process, pool: Any, /, *args: Any, **options: Any) -> None:
    pool._splitbrain_process = process
    real(pool, *args, **options)


def _get_connection(real: Any, process: Process, pool: Any, /, *args: Any, **options: Any) -> Any:
    if (
        SEPARATE_MACHINES.is_in(process.rules)
        and vars(pool).get("_splitbrain_process") is not process
    ):
        process.overrides.copy_attributes(pool)
        pool._splitbrain_process = process
        for name, value in vars(pool).items():
            if type(value) in _MUTEXES:
                setattr(pool, name, _MUTEXES[type(value)]())
        pool.reset()
    return real(pool, *args, **options)
