"""The processors that this process may use."""

import os
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from functools import cache
from pathlib import Path

#: The most processes in a pool. Windows can wait for only 63 handles, and the pool needs two.
MOST_WORKERS = 61 if os.name == "nt" else 1 << 16
#: The quickest safe way for a process without threads to start a pool.
START_METHOD = "fork" if sys.platform == "linux" else "spawn"


def cores() -> int:
    """How many cores this process may use."""
    return len(_allowed()) or os.cpu_count() or 1


def _allowed() -> set[int]:
    """The affinity of this thread; empty if it is unknown."""
    with suppress(AttributeError, OSError):
        return os.sched_getaffinity(0)
    return set()


def processor(cpuinfo: Path = Path("/proc/cpuinfo")) -> tuple[str, ...]:
    """The model and features of an x86 processor under Linux; otherwise empty."""
    with suppress(OSError, ValueError, AttributeError), cpuinfo.open("rb", buffering=0) as file:
        # The first processor stands for all, and its entry is shorter than a page.
        first, whole, _ = file.read(4096).decode().partition("\n\n")
        lines = (line.partition(":") for line in first.splitlines())
        fields = {key.strip(): value.strip() for key, _, value in lines}
        # Only x86 lists all of its features here. An emulator shows those of its host.
        if whole and "flags" in fields and os.uname().machine == "x86_64":
            kinds = ("vendor_id", "cpu family", "model", "model name", "stepping", "flags")
            return tuple(fields.get(kind, "") for kind in kinds)
    return ()


@contextmanager
def apart(threads: Sequence[int]) -> Iterator[None]:
    """Hold the calling thread on its processor, and divide the others among these native threads.

    Threads that wake each other thousands of times a second look like a producer and its consumer, and
    a scheduler may keep both on one processor although another is idle.

    The caller's affinity is restored on leaving. This is only a hint: it does nothing outside Linux,
    with too few processors, or if the system refuses.
    """
    allowed = _allowed() if threads else set()
    if len(allowed) <= len(threads):
        yield
        return
    try:
        with suppress(OSError, AttributeError):
            if (current := _current_processor()()) in allowed:
                os.sched_setaffinity(0, {current})
                others = sorted(allowed - {current})
                for at, thread in enumerate(threads):
                    os.sched_setaffinity(thread, others[at :: len(threads)])
        yield
    finally:
        with suppress(OSError):
            os.sched_setaffinity(0, allowed)


@cache
def _current_processor() -> Callable[[], int]:
    import ctypes

    return ctypes.PyDLL(None).sched_getcpu
