"""Detects calls to clocks and random numbers, whose effect two calls may not reveal."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from types import FrameType
from typing import Any

from splitbrain.errors import is_engine
from splitbrain.host.undo import UndoScope, pause_garbage_collection, set_profile

#: Nondeterministic functions of the standard library, by module and name.
CLOCKS = {
    f"time.{name}{unit}"
    for name in ("time", "monotonic", "perf_counter", "process_time", "thread_time")
    for unit in ("", "_ns")
} | {"datetime.datetime.now", "datetime.datetime.utcnow", "datetime.date.today"}
RANDOM = {"posix.urandom", "nt.urandom"}


@contextmanager
def noticed() -> Iterator[set[str]]:
    """Collect the nondeterministic calls in this block; none if a profiler is active."""
    found: set[str] = set()

    def look(frame: FrameType, event: str, function: Any) -> None:
        if event == "c_call" and (what := _chance(function)):
            caller = str(frame.f_globals.get("__name__"))
            # Logging reads the clock.
            if not is_engine(caller) and caller != "logging":
                found.add(what)

    if sys.getprofile() is not None:
        yield found
        return
    with UndoScope():
        # The garbage collector calls code outside the model: finalizers and callbacks.
        pause_garbage_collection()
        set_profile(look)
        yield found


def _chance(function: Any) -> str:
    """The source of nondeterminism in a built-in function, or ""."""
    owner = getattr(function, "__self__", None)
    module = getattr(function, "__module__", None) or getattr(owner, "__module__", None)
    name = f"{module}.{getattr(function, '__qualname__', '')}"
    if name in CLOCKS:
        return f"reads a clock ({name})"
    # A generator that the function creates from a seed is deterministic.
    common = sys.modules.get("random")
    if name in RANDOM or (common and owner is common.random.__self__):
        return "draws random numbers"
    return ""
