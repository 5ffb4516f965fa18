"""One process, from start to end: how long it took, and the most memory that it held."""

import os
import sys
import tempfile
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from resource import struct_rusage
from subprocess import Popen
from time import perf_counter, sleep
from typing import Literal

import psutil
from attrs import frozen

Resource = Literal["time", "memory"]
#: The interval at which the limits are tested.
POLL_SECONDS = 0.05


@frozen
class Limits:
    """What a process and its descendants may use together."""

    cpu_seconds: float
    #: Resident memory. A limit on the address space would also count capacity that is never used.
    memory_bytes: int


@frozen
class Ran:
    """A process that has ended."""

    code: int
    seconds: float
    #: Seconds of processor time, by all its threads: where one thread took less than the seconds that
    #: passed, it had to wait, and the machine was not quiet.
    cpu: float
    #: Resident memory at its peak, in bytes; never less than that of this program when it started it.
    peak: int
    out: str
    err: str
    #: The resource at whose limit it was killed.
    exhausted: Resource | None = None


def run(command: Sequence[str], where: Path, limits: Limits | None = None) -> Ran:
    """Run a command in a directory, alone, and wait for it."""
    # Python keeps its own compiled code too, as it does unless it is told not to.
    env = {name: v for name, v in os.environ.items() if name != "PYTHONDONTWRITEBYTECODE"}
    with tempfile.TemporaryFile() as out, tempfile.TemporaryFile() as err:
        begun = perf_counter()
        process = Popen(command, cwd=where, stdout=out, stderr=err, env=env)
        try:
            status, usage, exhausted = _wait(process.pid, limits)
        except BaseException:
            process.kill()
            process.wait()
            raise
        seconds = perf_counter() - begun
        # It was waited for above, behind the back of the object.
        process.returncode = os.waitstatus_to_exitcode(status)
        # The kernel counts kilobytes, that of macOS bytes.
        peak = usage.ru_maxrss * (1 if sys.platform == "darwin" else 1024)
        out.seek(0)
        err.seek(0)
        texts = [stream.read().decode(errors="replace") for stream in (out, err)]
        cpu = usage.ru_utime + usage.ru_stime
        return Ran(process.returncode, seconds, cpu, peak, texts[0], texts[1], exhausted)


def _wait(pid: int, limits: Limits | None) -> tuple[int, struct_rusage, Resource | None]:
    """The exit status and the usage of a child, and the resource for which it was killed."""
    exhausted = None
    while limits and not exhausted:
        ended, status, usage = os.wait4(pid, os.WNOHANG)
        if ended:
            return status, usage, None
        sleep(POLL_SECONDS)
        exhausted = _enforce(psutil.Process(pid), limits)
    _, status, usage = os.wait4(pid, 0)
    return status, usage, exhausted


def _enforce(root: psutil.Process, limits: Limits) -> Resource | None:
    """Kill a process and its descendants if they exceed a limit."""
    tree = [root, *root.children(recursive=True)]
    cpu_seconds = 0.0
    memory_bytes = 0
    for process in tree:
        with suppress(psutil.NoSuchProcess):
            times = process.cpu_times()
            cpu_seconds += times.user + times.system + times.children_user + times.children_system
            memory_bytes += process.memory_info().rss
    if cpu_seconds <= limits.cpu_seconds and memory_bytes <= limits.memory_bytes:
        return None
    for process in tree:
        with suppress(psutil.NoSuchProcess):
            process.kill()
    return "time" if cpu_seconds > limits.cpu_seconds else "memory"
