"""Threads that run kernels in parallel."""

from collections.abc import Callable, Sequence
from itertools import pairwise
from queue import SimpleQueue
from threading import Thread
from typing import Any

from splitbrain.host.processors import apart


def split(begin: int, end: int, count: int) -> list[tuple[int, int]]:
    """Split [begin, end) into `count` nearly equal ranges."""
    bounds = [begin + (end - begin) * share // count for share in range(count + 1)]
    return list(pairwise(bounds))


class WorkerPool:
    """A thread pool on plain queues, which dispatch short calls four times as fast as an executor."""

    def __init__(self, workers: int) -> None:
        """workers: the number of threads, including the calling one."""
        self.workers = workers
        self.start()

    def start(self) -> None:
        """Start the threads, also after `close`."""
        self._calls: list[SimpleQueue[Any]] = [SimpleQueue() for _ in range(self.workers - 1)]
        self._results: list[SimpleQueue[Any]] = [SimpleQueue() for _ in range(self.workers - 1)]
        self._threads: list[int] = []
        try:
            for calls, results in zip(self._calls, self._results, strict=True):
                thread = Thread(target=_serve, args=(calls, results), daemon=True)
                thread.start()
                self._threads.append(thread.native_id or 0)
        except RuntimeError as error:
            # The thread's stack could not be allocated.
            self.close()
            raise MemoryError(str(error)) from error

    def run(self, function: Callable[..., Any], calls: Sequence[tuple[Any, ...]]) -> list[Any]:
        """Make the calls, the first of them in this thread, and wait for all. Returns their results."""
        return self._run(function, calls[1:], lambda: function(*calls[0]))

    def run_beside(
        self,
        function: Callable[..., Any],
        calls: Sequence[tuple[Any, ...]],
        here: Callable[[], Any],
    ) -> list[Any]:
        """Make the calls in other threads while `here` runs in this one, and wait for all. Returns the
        results, that of `here` first."""
        started = SimpleQueue[None]()

        def start(*arguments: Any) -> Any:
            started.put(None)
            return function(*arguments)

        def run_here() -> Any:
            # A thread needs the interpreter's lock to start, which `here` may keep for milliseconds.
            for _ in calls:
                started.get()
            return here()

        return self._run(start, calls, run_here)

    def _run(
        self,
        function: Callable[..., Any],
        calls: Sequence[tuple[Any, ...]],
        here: Callable[[], Any],
    ) -> list[Any]:
        if not calls:
            return [here()]
        with apart(self._threads):
            for queue, call in zip(self._calls, calls, strict=False):
                queue.put((function, call))
            try:
                first = here()
            finally:
                rest = [queue.get() for queue in self._results[: len(calls)]]
        for result in rest:
            if isinstance(result, Exception):
                raise result
        return [first, *rest]

    def close(self) -> None:
        """Stop the threads."""
        for queue in self._calls:
            queue.put(None)


def _serve(calls: SimpleQueue[Any], results: SimpleQueue[Any]) -> None:
    """Run calls until None arrives, and queue each result or exception."""
    while order := calls.get():
        function, call = order
        try:
            results.put(function(*call))
        except Exception as error:
            results.put(error)
