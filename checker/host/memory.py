"""The current, peak and available memory of this process, in bytes."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import cache

# The sandbox of a lock replaces `os.getpid`, and a timer may ask for the memory in there.
from os import getpid
from pathlib import Path
from typing import TYPE_CHECKING

from splitbrain.host.undo import UndoScope, on_exit

if TYPE_CHECKING:
    import psutil

#: This process's control groups, and the root of their hierarchy.
_MEMBERSHIP = Path("/proc/self/cgroup")
_GROUPS = Path("/sys/fs/cgroup")
#: The memory that counts as available if the system gives no figure.
ASSUMED = 4 << 30


def resident() -> int:
    """The resident memory of this process, or else its peak."""
    return _usage("rss") or peak()


def _usage(figure: str) -> int:
    """A field of psutil's `memory_info` for this process; 0 if it is unknown."""
    # Without a usable /proc, psutil raises errors of many kinds, some of them on import.
    with suppress(Exception):
        return int(getattr(_process(getpid()).memory_info(), figure))
    return 0


@cache
def _process(pid: int) -> psutil.Process:
    import psutil

    return psutil.Process(pid)


def obtainable() -> int:
    """The available memory, reduced to the limits of this process and its container."""
    return max(min([available() or ASSUMED, *_address_space(), *group_room()]), 0)


def available() -> int:
    """The memory available without swapping; 0 if it is unknown."""
    with suppress(Exception):
        import psutil

        return psutil.virtual_memory().available
    return 0


def group_room(membership: Path = _MEMBERSHIP, groups: Path = _GROUPS) -> Iterator[int]:
    """The remainder of each memory limit on this process's control groups (v1 or v2).

    membership, groups: the kernel's files, if they exist.
    """
    try:
        lines = membership.read_text(encoding="utf-8").splitlines()
    except OSError, ValueError:
        return
    for line in lines:
        controllers, _, own = line.partition(":")[2].partition(":")
        if not controllers:
            root = groups
            limit = "memory.max"
            used = "memory.current"
        elif "memory" in controllers.split(","):
            root = groups / "memory"
            limit = "memory.limit_in_bytes"
            used = "memory.usage_in_bytes"
        else:
            continue
        # A group's limit also applies to its descendants. A container may see its own group as the
        # root.
        parts = [part for part in own.split("/") if part and part != ".."]
        for depth in range(len(parts) + 1):
            group = root.joinpath(*parts[:depth])
            # Without a limit, the file contains "max".
            with suppress(OSError, ValueError):
                most = int((group / limit).read_text(encoding="utf-8"))
                yield most - int((group / used).read_text(encoding="utf-8")) + _cached(group)


def _cached(group: Path) -> int:
    """A group's page cache, which the kernel reclaims under pressure."""
    with suppress(OSError, ValueError):
        figures = dict(
            line.split()
            for line in (group / "memory.stat").read_text(encoding="utf-8").splitlines()
        )
        return int(figures.get("inactive_file", 0)) + int(figures.get("active_file", 0))
    return 0


def _address_space() -> Iterator[int]:
    """The remaining address space of this process under `ulimit -v`, if that is set."""
    with suppress(ImportError, OSError, ValueError):
        import resource

        limit = resource.getrlimit(resource.RLIMIT_AS)[0]
        if limit != resource.RLIM_INFINITY and (size := _usage("vms")):
            yield limit - size


@contextmanager
def growth_limit(extra: int) -> Iterator[None]:
    """Let the address space grow by at most `extra` bytes. Only Linux with /proc enforces this."""
    with UndoScope():
        if size := _usage("vms"):
            with suppress(ImportError, OSError, ValueError):
                import resource

                soft, hard = resource.getrlimit(resource.RLIMIT_AS)
                if soft == resource.RLIM_INFINITY or size + extra < soft:
                    on_exit(_restore_limit, soft, hard)
                    resource.setrlimit(resource.RLIMIT_AS, (size + extra, hard))
        yield


def _restore_limit(soft: int, hard: int) -> None:
    import resource

    # A system that refuses this has refused the lower limit too.
    with suppress(OSError, ValueError):
        resource.setrlimit(resource.RLIMIT_AS, (soft, hard))


def peak() -> int:
    """The peak resident memory of this process; 0 if it is unknown."""
    if sys.platform == "win32":
        return _usage("peak_wset")
    with suppress(ImportError, OSError):
        import resource

        most = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
        return most if sys.platform == "darwin" else most * 1024
    return 0
