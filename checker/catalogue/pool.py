"""A process pool that leaves no workers behind.

KeyboardInterrupt inside `concurrent.futures` can leave a lock held, and then the pool never shuts down.
So callers use `submit_all`, `result_of` and `first_done`, which defer it.
"""

import multiprocessing
import multiprocessing.util
import os
import signal
import threading
from collections.abc import Callable, Collection, Iterable, Iterator
from concurrent.futures import FIRST_COMPLETED, Future, ProcessPoolExecutor
from concurrent.futures import wait as wait_for_futures
from contextlib import contextmanager, suppress
from multiprocessing.connection import Connection, wait
from typing import Any

from splitbrain.checks.execution import fallback
from splitbrain.errors import UsageError
from splitbrain.host.processors import MOST_WORKERS
from splitbrain.host.signals import deferring_interrupt, deferring_termination
from splitbrain.host.undo import restoring, set_attribute

_TICK_SECONDS = 0.2


@contextmanager
def worker_pool(processes: int) -> Iterator[ProcessPoolExecutor]:
    """An executor whose workers exit when the parent dies, on Ctrl-C, and if the block raises.

    Leaving the block normally waits for the submitted work.
    """
    try:
        stop_reader, stop_writer = multiprocessing.Pipe(duplex=False)
        pool = _new_pool(processes, stop_reader)
    except (OSError, ImportError, NotImplementedError) as error:
        # A container without /dev/shm has no semaphores.
        raise UsageError(
            f"this system cannot run worker processes ({error}): use `audit --jobs 1`,"
            " `regress --jobs 1`, `bless --jobs 1` or `check --workers 1`"
        ) from error
    with stop_reader, stop_writer:
        try:
            yield pool
            pool.shutdown()
        except BaseException:
            # No worker consumes the message, so all of them see it.
            stop_writer.send_bytes(b"stop")
            _close_result_writer(pool)
            pool.shutdown()
            raise


@restoring
def _new_pool(processes: int, stop: Connection) -> ProcessPoolExecutor:
    # The first lock starts the resource tracker.
    _start_with_safe_path()
    shared = stop, multiprocessing.Lock()
    return ProcessPoolExecutor(min(processes, MOST_WORKERS), None, _start_worker, shared)


def _start_with_safe_path() -> None:
    """Keep the working directory off the module path of the processes that multiprocessing starts.

    It runs workers, the fork server and the resource tracker with `python -c`, and has no public way
    to add `-P`. PYTHONSAFEPATH has no effect under `-E`, and would reach a user's driver.
    """
    flags = multiprocessing.util._args_from_interpreter_flags()  # type: ignore[attr-defined]
    set_attribute(multiprocessing.util, "_args_from_interpreter_flags", lambda: [*flags, "-P"])


@restoring
def submit_all[T](
    pool: ProcessPoolExecutor, function: Callable[..., T], calls: Iterable[tuple[Any, ...]]
) -> list[Future[T]]:
    """Submit a function once for each tuple of arguments."""
    # The pool starts its workers on demand.
    _start_with_safe_path()
    with deferring_interrupt():
        return [pool.submit(_run_in_worker, function, arguments) for arguments in calls]


def result_of[T](future: Future[T], tick: Callable[[], None] = lambda: None) -> T:
    """Wait for a result, and call `tick` regularly until then."""
    first_done([future], tick)
    with deferring_interrupt():
        return future.result()


def first_done[T](futures: Collection[Future[T]], tick: Callable[[], None]) -> set[Future[T]]:
    """Wait until some of these have ended, and call `tick` regularly until then."""
    while True:
        with deferring_interrupt():
            if done := wait_for_futures(futures, _TICK_SECONDS, FIRST_COMPLETED).done:
                return done
        tick()


def _close_result_writer(pool: ProcessPoolExecutor) -> None:
    """Keep the executor from waiting for the rest of a result whose worker has died."""
    # The executor has no public way to do this, and drops the queue once it has shut down.
    with suppress(AttributeError):
        pool._result_queue._writer.close()  # type: ignore[attr-defined]


def _run_in_worker[T](function: Callable[..., T], arguments: tuple[Any, ...]) -> T:
    # If one worker dies, the executor terminates the others and waits for them. A search handles
    # that signal, so the worker would live on.
    with deferring_termination():
        return function(*arguments)


def _start_worker(stop: Connection, warning: Any) -> None:
    fallback.warning = warning
    # Ctrl-C reaches the whole process group; only the parent reports it.
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    # A forked worker inherits the handler of the calling program.
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    threading.Thread(target=_exit_with_parent, args=(stop,), daemon=True).start()


def _exit_with_parent(stop: Connection) -> None:
    parent = multiprocessing.parent_process()
    assert parent is not None
    wait([parent.sentinel, stop])
    os._exit(1)
