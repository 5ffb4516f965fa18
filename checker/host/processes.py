"""Child processes that do not outlive this one."""

import os
import signal
import sys
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from subprocess import DEVNULL, PIPE, Popen
from typing import Any

#: Leads a process group, and kills it when our end of a pipe closes. That happens however this
#: process ends, also by SIGKILL.
_GUARD = ("/bin/sh", "-c", "read line; kill -s KILL 0")


def python_command() -> list[str]:
    """Start this Python, without the working directory on its module path."""
    # If this process ignores PYTHONPATH, an empty or relative entry must not reach its child either.
    ignoring = ["-E"] if sys.flags.ignore_environment else []
    return [sys.executable, "-P", *ignoring]


@contextmanager
def child(
    command: Sequence[str], folder: Path | None = None, **streams: Any
) -> Iterator[Popen[bytes]]:
    """Run a program in a folder, out of reach of Ctrl-C and with unbuffered pipes. Raises OSError.

    It is killed, with all that it has started, on leaving the block or when this process dies.
    """
    with ExitStack() as stack:
        process = _start(stack, command, folder, streams)
        stack.callback(process.kill)
        yield process


if sys.platform == "win32":
    import ctypes
    from ctypes.wintypes import HANDLE
    from subprocess import CREATE_NEW_PROCESS_GROUP

    def _start(
        stack: ExitStack, command: Sequence[str], folder: Path | None, streams: dict[str, Any]
    ) -> Popen[bytes]:
        # Windows looks for a relative program in our directory, not in the child's.
        if folder and os.path.dirname(command[0]):
            command = [str(folder / command[0]), *command[1:]]
        process = Popen(command, 0, cwd=folder, creationflags=CREATE_NEW_PROCESS_GROUP, **streams)
        stack.enter_context(process)
        # A job object kills its processes when its last handle closes. If the system refuses one of
        # these calls, only the program itself is killed.
        kernel = ctypes.WinDLL("kernel32")
        kernel.CreateJobObjectW.restype = HANDLE
        job = HANDLE(kernel.CreateJobObjectW(None, None))
        stack.callback(kernel.CloseHandle, job)
        # JOBOBJECT_EXTENDED_LIMIT_INFORMATION, whose LimitFlags are JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE.
        limits = (ctypes.c_uint32 * 36)(0, 0, 0, 0, 0x2000)
        kernel.SetInformationJobObject(job, 9, limits, ctypes.sizeof(limits))
        kernel.AssignProcessToJobObject(job, HANDLE(process._handle))  # type: ignore[attr-defined]
        return process

else:

    def _start(
        stack: ExitStack, command: Sequence[str], folder: Path | None, streams: dict[str, Any]
    ) -> Popen[bytes]:
        group = 0
        # Without a shell, the program leads its own group, and survives if this process is killed.
        with suppress(OSError):
            guard = Popen(_GUARD, stdin=PIPE, stdout=DEVNULL, stderr=DEVNULL, process_group=0)
            group = stack.enter_context(guard).pid
            stack.callback(guard.kill)
        process = stack.enter_context(Popen(command, 0, cwd=folder, process_group=group, **streams))
        stack.callback(_kill_group, group or process.pid)
        return process

    def _kill_group(group: int) -> None:
        # macOS refuses to signal a group of zombies.
        with suppress(ProcessLookupError, PermissionError):
            os.killpg(group, signal.SIGKILL)


def is_alive(process: int) -> bool:
    """Whether a process with this id may exist. Linux without /proc may deny it wrongly."""
    import psutil

    with suppress(OSError, OverflowError):
        return psutil.pid_exists(process)
    return True
