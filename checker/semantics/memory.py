"""How much memory this process holds, has held, and may still take, in bytes, and its processors.

Where the kernel says so in a file, as on Linux, it is read there: to load psutil takes longer than many
a search.
"""

import os
import sys
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

_STATM = Path("/proc/self/statm")
_MEMINFO = Path("/proc/meminfo")
#: Which control groups this process belongs to, and where all of them are.
_MEMBERSHIP = Path("/proc/self/cgroup")
_GROUPS = Path("/sys/fs/cgroup")


def resident(statm: Path = _STATM) -> int:
    """Return the memory that this process holds. statm: where the kernel says so, if it does."""
    with suppress(OSError, ValueError, IndexError):
        return int(statm.read_bytes().split()[1]) * os.sysconf("SC_PAGE_SIZE")
    import psutil

    return psutil.Process().memory_info().rss


def obtainable() -> int:
    """What this process may take: what is available, or less where it or its container has a limit."""
    return max(min(available(), *_address_space(), *group_room()), 0)


def available(meminfo: Path = _MEMINFO) -> int:
    """What may be taken before the system swaps. meminfo: where the kernel says so, if it does."""
    with suppress(OSError, ValueError, KeyError, IndexError):
        figures = dict(line.split(b":", 1) for line in meminfo.read_bytes().splitlines())
        sizes = {
            name: int(figures[name].split()[0]) << 10 for name in (b"MemTotal", b"MemAvailable")
        }
        # In a container that is told the figures of its host, the two do not belong together.
        if 0 < sizes[b"MemAvailable"] <= sizes[b"MemTotal"]:
            return sizes[b"MemAvailable"]
    import psutil

    return psutil.virtual_memory().available


def group_room(membership: Path = _MEMBERSHIP, groups: Path = _GROUPS) -> Iterator[int]:
    """What is left of each limit on the control groups of this process, as a container has them.

    membership, groups: where the kernel tells of them, if it does; both versions of groups are read.
    """
    try:
        lines = membership.read_text().splitlines()
    except (OSError, ValueError):
        return
    for line in lines:
        _, controllers, own = line.split(":", 2)
        if not controllers:
            root, limit, used = groups, "memory.max", "memory.current"
        elif "memory" in controllers.split(","):
            root, limit, used = groups / "memory", "memory.limit_in_bytes", "memory.usage_in_bytes"
        else:
            continue
        # The limit of a group holds for those in it. A container may see its own group as the root.
        parts = [part for part in own.split("/") if part and part != ".."]
        for depth in range(len(parts) + 1):
            group = root.joinpath(*parts[:depth])
            # Without a limit, "max" stands there.
            with suppress(OSError, ValueError):
                most = int((group / limit).read_text())
                yield most - int((group / used).read_text()) + _cached(group)


def _cached(group: Path) -> int:
    """What a group holds of files, which the kernel drops when memory is wanted."""
    with suppress(OSError, ValueError):
        figures = dict(line.split() for line in (group / "memory.stat").read_text().splitlines())
        return int(figures.get("inactive_file", 0)) + int(figures.get("active_file", 0))
    return 0


def _address_space() -> Iterator[int]:
    """What is left of the limit on this process's address space (`ulimit -v`), if there is one."""
    if sys.platform == "win32":
        return
    import resource

    limit = resource.getrlimit(resource.RLIMIT_AS)[0]
    if limit != resource.RLIM_INFINITY:
        with suppress(OSError, ValueError, IndexError):
            yield limit - int(_STATM.read_bytes().split()[0]) * os.sysconf("SC_PAGE_SIZE")


def peak() -> int:
    """The most that this process has held."""
    # Windows alone has no getrusage; psutil knows its peak.
    if sys.platform == "win32":
        import psutil

        return int(psutil.Process().memory_info().peak_wset)
    import resource

    most = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    return most if sys.platform == "darwin" else most * 1024


def cores() -> int:
    """How many cores this process may use."""
    try:
        return len(os.sched_getaffinity(0))
    except AttributeError:  # not on every system
        return os.cpu_count() or 1
