"""A process pool that leaves no workers behind."""

import multiprocessing
import os
import signal
import threading
from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from contextlib import contextmanager
from multiprocessing.connection import Connection, wait
from typing import Any

from splitbrain.checks import fallback
from splitbrain.errors import UsageError
from splitbrain.host.processors import MOST_WORKERS


@contextmanager
def worker_pool(processes: int) -> Iterator[ProcessPoolExecutor]:
    """An executor whose workers exit when the parent dies, on Ctrl-C, and if the block raises.

    Leaving the block normally waits for the submitted work.
    """
    try:
        stop_reader, stop_writer = multiprocessing.Pipe(duplex=False)
        shared = stop_reader, multiprocessing.Lock()
        pool = ProcessPoolExecutor(min(processes, MOST_WORKERS), None, _start_worker, shared)
    except (OSError, ImportError, NotImplementedError) as error:
        # A container without /dev/shm has no semaphores.
        raise UsageError(
            f"this system cannot run worker processes ({error}): use --jobs 1"
            " (for `check`, --workers 1)"
        ) from error
    with stop_reader, stop_writer:
        try:
            yield pool
            pool.shutdown()
        except BaseException:
            # No worker consumes the message, so all of them see it.
            stop_writer.send_bytes(b"stop")
            pool.shutdown()
            raise


def _start_worker(stop: Connection, warning: Any) -> None:
    fallback.warning = warning
    # Ctrl-C reaches the whole process group; only the parent reports it.
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    threading.Thread(target=_exit_with_parent, args=(stop,), daemon=True).start()


def _exit_with_parent(stop: Connection) -> None:
    parent = multiprocessing.parent_process()
    assert parent is not None
    wait([parent.sentinel, stop])
    os._exit(1)
