"""Stops checked code that leaves the simulation, or never waits.

The guards prevent accidents. They are no defence against hostile code.
"""

import gc
import sys
import threading
import weakref
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache, partial
from time import process_time
from traceback import walk_stack
from types import FrameType
from typing import Any

from greenlet import getcurrent

from splitbrain.host.threads import THREAD_EVENTS
from splitbrain.host.undo import (
    UndoScope,
    set_profile,
)
from splitbrain.implementation.isolation import current
from splitbrain.locks.runtime.process import Process, RunEndedError
from splitbrain.locks.runtime.routes import STORE_DOMAIN, routed_ports
from splitbrain.locks.runtime.sockets import USE_A_STORE
from splitbrain.locks.runtime.strands import Strand

#: The CPU time after which one step counts as an endless loop.
STEP_SECONDS = 5.0
#: The elapsed time after which one step counts as blocked.
BLOCKED_SECONDS = 30.0
TICK_SECONDS = 0.25

_SOCKET_EVENTS = ("connect", "getaddrinfo", "gethostbyaddr", "gethostbyname", "sendmsg", "sendto")
_PROCESS_EVENTS = (
    "os.exec", "os.fork", "os.forkpty", "os.posix_spawn", "os.spawn", "os.startfile", "os.system",
    "subprocess.Popen", "_winapi.CreateProcess",
)  # fmt: skip
REAL_CONNECTION = f"uses a real connection: {USE_A_STORE}"
CHILD_PROCESS = "starts a child process, which cannot be checked: use a thread, or mock the call"
#: The problem that each of Python's audit events shows.
_REFUSED_EVENTS = {
    **{f"socket.{name}": REAL_CONNECTION for name in _SOCKET_EVENTS},
    **dict.fromkeys(_PROCESS_EVENTS, CHILD_PROCESS),
    **dict.fromkeys(("os.kill", "os.killpg"), "sends a real signal: to stop, call os._exit"),
    **dict.fromkeys(
        THREAD_EVENTS,
        "starts a real thread: start a threading.Thread from main instead",
    ),
}
_CLOCK_FUNCTIONS = frozenset(
    ["time", "monotonic", "perf_counter", "clock_gettime", "sleep", "now", "utcnow"]
)


class _Collection(threading.local):
    """Whether this thread is collecting garbage."""

    is_running = False

    def __call__(self, phase: str, details: object) -> None:
        self.is_running = phase == "start"


_collection = _Collection()


@cache
def install_audit_hook() -> None:
    """Python cannot remove an audit hook. Outside a run, this one refuses only leftover clients."""
    # The hook outlives the globals of this module when Python exits.
    sys.addaudithook(partial(_audit, _REFUSED_EVENTS))
    gc.callbacks.append(_collection)


def _audit(refused: dict[str, str], event: str, arguments: tuple[Any, ...]) -> None:
    if event in refused or (event == "sqlite3.connect" and arguments[0] != ":memory:"):
        process = current()
        if isinstance(process, Process):
            raise process.reject(refused.get(event, REAL_CONNECTION))
        if event == "socket.getaddrinfo" and _is_leftover_client(*arguments[:2]):
            raise RunEndedError
        is_connect = event == "socket.connect" and isinstance(arguments[1], tuple)
        if is_connect and _is_leftover_client(*arguments[1][:2]):
            raise RunEndedError


def _is_leftover_client(host: object, port: object = None) -> bool:
    """Whether a connection may be that of a discarded process, as when `__del__` releases a lock."""
    if str(host).endswith(STORE_DOMAIN):
        return True
    # A real address must stay usable for other code, such as the user's next test.
    if str(port) not in routed_ports:
        return False
    frames = [frame for frame, _ in walk_stack(sys._getframe())]
    return _collection.is_running or any(map(_is_finaliser, frames))


def _is_finaliser(frame: FrameType) -> bool:
    code = frame.f_code
    if code.co_name == "__del__" or code is weakref.finalize.__call__.__code__:
        return True
    # It may have another name, as after `__del__ = release`.
    instance = frame.f_locals.get(code.co_varnames[0]) if code.co_argcount else None
    method = getattr(type(instance), "__del__", None)
    return getattr(method, "__code__", None) is code


class StepWatch:
    """A timer's handler that refuses a step which takes too long."""

    def __init__(self) -> None:
        self._step: tuple[Process, int, int] | None = None
        self._first_cpu_seconds = 0.0
        self._ticks = 0

    def __call__(self, frame: FrameType | None) -> None:
        process = current()
        if not isinstance(process, Process):
            return
        # Python disables profiling during a hook. Stopping a thread there would leave it disabled.
        if any(
            each.f_code in (_audit.__code__, _on_call.__code__) for each, _ in walk_stack(frame)
        ):
            return
        # Importing a large library is slow, but it is progress.
        step = (process, process.step_count, len(sys.modules))
        if step != self._step:
            self._step = step
            self._first_cpu_seconds = process_time()
            self._ticks = 0
        self._ticks += 1
        # Between its threads, the process is already raising the refusal, or is being closed.
        ignores_refusal = process.refusal and isinstance(getcurrent(), Strand)
        if ignores_refusal or process_time() - self._first_cpu_seconds > STEP_SECONDS:
            self._step = None
            process.refuse("is in an endless loop: time passes only while it sleeps or waits")
        if self._ticks * TICK_SECONDS > BLOCKED_SECONDS:
            self._step = None
            process.refuse("blocks on a real lock, file or clock: create locks inside main")


@contextmanager
def detecting_real_clocks() -> Iterator[None]:
    """Reject a step that calls a clock through a reference which the sandbox cannot replace."""
    with UndoScope():
        set_profile(_on_call)
        yield


def _on_call(frame: FrameType, event: str, function: Any) -> None:
    if event != "c_call" or function.__name__.removesuffix("_ns") not in _CLOCK_FUNCTIONS:
        return
    owner = getattr(function.__self__, "__name__", "")
    process = current()
    is_checker = frame.f_globals.get("__name__", "").startswith("splitbrain.")
    if owner in ("time", "datetime") and isinstance(process, Process) and not is_checker:
        name = f"{owner}.{function.__name__}"
        process.reject(
            f"uses the real clock, through a reference to {name} that was saved before main"
            f" started: call {name} directly, or pass it from main"
        )
