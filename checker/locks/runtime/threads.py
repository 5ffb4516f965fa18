"""Substitutes for `threading`. Event, Condition, RLock, Semaphore and Queue are built on `Lock`."""

import threading
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from greenlet import getcurrent

from splitbrain.implementation.isolation import current
from splitbrain.locks.rules import WORK_OUTLASTS_MAIN
from splitbrain.locks.runtime.claims import inside_current_blocks
from splitbrain.locks.runtime.process import Process

_real_submit = ThreadPoolExecutor.submit


class Lock:
    """A mutex whose waiters let simulated time pass."""

    def __init__(self) -> None:
        self._is_locked = False

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        process = current()
        if self._is_locked and blocking and isinstance(process, Process):
            process.mark_path()
            process.wait(lambda: not self._is_locked, None if timeout < 0 else timeout)
        if self._is_locked:
            return False
        self._is_locked = True
        return True

    def release(self) -> None:
        if not self._is_locked:
            raise RuntimeError("release unlocked lock")
        self._is_locked = False

    def locked(self) -> bool:
        return self._is_locked

    __enter__ = acquire

    def __exit__(self, *error: object) -> None:
        self.release()

    def _at_fork_reinit(self) -> None:
        self._is_locked = False


def start(process: Process, thread: Any) -> None:
    """`Thread.start`."""
    if thread.ident is not None:
        raise RuntimeError("threads can only be started once")
    # Python ends the workers of a pool at exit, so only their jobs keep the process alive.
    is_worker = getattr(thread._target, "__module__", "") == "concurrent.futures.thread"
    strand = process.spawn(inside_current_blocks(thread.run), thread.daemon or is_worker)
    strand.thread = thread

    def join(timeout: float | None = None) -> None:
        if getcurrent() is strand:
            raise RuntimeError("cannot join current thread")
        if current() is process and not strand.dead:
            process.wait(lambda: strand.dead, timeout)

    # These stay valid outside the sandbox, where concurrent.futures joins its workers at exit.
    thread.join = join
    thread.is_alive = lambda: not strand.dead
    thread._ident = strand.ident


def submit(process: Process, pool: Any, function: Any, /, *args: Any, **keywords: Any) -> Any:
    """`ThreadPoolExecutor.submit`. The worker may be older than the block that gives it work."""
    future = _real_submit(pool, inside_current_blocks(function), *args, **keywords)

    def end_job(done: object) -> None:
        process.pool_job_count -= 1

    if WORK_OUTLASTS_MAIN.is_in(process.rules):
        process.pool_job_count += 1
        future.add_done_callback(end_job)
    return future


def get_ident(process: Process) -> int:
    """`threading.get_ident`. As on real machines, different processes may use the same numbers."""
    return getattr(getcurrent(), "ident", 0)


def current_thread(process: Process) -> threading.Thread:
    """`threading.current_thread`."""
    strand = process.strand
    if strand.thread is None:
        thread: Any = threading.Thread(name="MainThread", daemon=False)
        thread._ident = strand.ident
        thread.is_alive = lambda: not strand.dead
        strand.thread = thread
    assert strand.thread is not None
    return strand.thread
