"""The current, peak and available memory of this process, in bytes, and its processors.

On Linux the figures are read from the kernel's files, because importing psutil takes longer than a
small search.
"""

import os
import sys
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

_STATM = Path("/proc/self/statm")
_MEMINFO = Path("/proc/meminfo")
#: This process's control groups, and the root of their hierarchy.
_MEMBERSHIP = Path("/proc/self/cgroup")
_GROUPS = Path("/sys/fs/cgroup")


def resident(statm: Path = _STATM) -> int:
    """Return the resident memory of this process. statm: the kernel's file, if it exists."""
    with suppress(OSError, ValueError, IndexError):
        return int(statm.read_bytes().split()[1]) * os.sysconf("SC_PAGE_SIZE")
    import psutil

    return psutil.Process().memory_info().rss


def obtainable() -> int:
    """The available memory, reduced to the limits of this process and its container."""
    return max(min([available(), *_address_space(), *group_room()]), 0)


def available(meminfo: Path = _MEMINFO) -> int:
    """The memory available without swapping. meminfo: the kernel's file, if it exists."""
    with suppress(OSError, ValueError, KeyError, IndexError):
        figures = dict(line.split(b":", 1) for line in meminfo.read_bytes().splitlines())
        sizes = {
            name: int(figures[name].split()[0]) << 10 for name in (b"MemTotal", b"MemAvailable")
        }
        # A container may see its host's figures, and then the two are inconsistent.
        if 0 < sizes[b"MemAvailable"] <= sizes[b"MemTotal"]:
            return sizes[b"MemAvailable"]
    import psutil

    return psutil.virtual_memory().available


def group_room(membership: Path = _MEMBERSHIP, groups: Path = _GROUPS) -> Iterator[int]:
    """The remainder of each memory limit on this process's control groups (v1 or v2).

    membership, groups: the kernel's files, if they exist.
    """
    try:
        lines = membership.read_text(encoding="utf-8").splitlines()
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
    """What is left of the limit on this process's address space (`ulimit -v`), if there is one."""
    if sys.platform == "win32":
        return
    import resource

    limit = resource.getrlimit(resource.RLIMIT_AS)[0]
    if limit != resource.RLIM_INFINITY:
        with suppress(OSError, ValueError, IndexError):
            yield limit - int(_STATM.read_bytes().split()[0]) * os.sysconf("SC_PAGE_SIZE")


def peak() -> int:
    """The peak resident memory of this process."""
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
