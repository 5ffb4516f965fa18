"""`python -m benchmarks.critical_path ARGUMENTS`: a command's time if every worker had its own core.

It runs `splitbrain ARGUMENTS`, and reads only CPU clocks. The critical path is all CPU time, less what
each parallel phase saves. The last line of output is JSON, with both times in seconds.
"""

import json
import resource
import sys
from collections.abc import Callable, Sequence
from threading import current_thread, main_thread
from time import process_time, thread_time
from typing import Any
from unittest.mock import patch

from splitbrain.cli import main as cli
from splitbrain.table.native.kernel import Kernel
from splitbrain.table.search.workers import WorkerPool

#: The assumed delay until sleeping cores begin a phase.
WAKE_SECONDS = 50e-6


def saving(seconds: Sequence[float], *, is_balanced: bool, serial_seconds: float = 0.0) -> float:
    """What a phase gains by running in parallel, given the CPU time of each worker.

    is_balanced: the workers claim blocks, so that only the lack of cores makes their shares unequal.
    serial_seconds: the part that only the main thread can do.
    """
    longest = max(sum(seconds) / len(seconds), serial_seconds) if is_balanced else max(seconds)
    return sum(seconds) - longest - WAKE_SECONDS


class _Meter:
    def __init__(self) -> None:
        self.saved_seconds = 0.0
        # These two describe the current phase.
        self._main_kernel_seconds = 0.0
        self._is_balanced = False

    def call_kernel(self, call: Callable[..., Any], kernel: Kernel, *arguments: Any) -> Any:
        if "taken" in kernel.parameters or any(hasattr(each, "taken") for each in arguments):
            self._is_balanced = True
        begun = thread_time()
        result = call(kernel, *arguments)
        if current_thread() is main_thread():
            self._main_kernel_seconds += thread_time() - begun
        return result

    def run_phase(
        self, run: Callable[..., Any], pool: WorkerPool, function: Any, calls: Any, here: Any
    ) -> Any:
        if not calls:
            return run(pool, function, calls, here)
        self._main_kernel_seconds = 0.0
        self._is_balanced = False
        others: list[float] = []
        own: list[float] = []
        results = run(pool, _timed(function, others), calls, _timed(here, own))
        python_seconds = own[0] - self._main_kernel_seconds
        self.saved_seconds += saving(
            own + others, is_balanced=self._is_balanced, serial_seconds=python_seconds
        )
        return results

    def audit(self, event: str, *arguments: Any) -> None:
        """Other processes count as one more phase, although they overlap the search."""
        if event == "splitbrain.processes":
            self.saved_seconds += saving(arguments[1], is_balanced=False)

    def finish(self, code: int) -> None:
        children = resource.getrusage(resource.RUSAGE_CHILDREN)
        cpu = process_time() + children.ru_utime + children.ru_stime
        print(json.dumps({"cpu": cpu, "path": cpu - self.saved_seconds}))
        sys.exit(code)


def _timed(function: Callable[..., Any], seconds: list[float]) -> Callable[..., Any]:
    def call(*arguments: Any) -> Any:
        begun = thread_time()
        result = function(*arguments)
        seconds.append(thread_time() - begun)
        return result

    return call


def main() -> None:
    meter = _Meter()
    call = Kernel.__call__
    run = WorkerPool._run
    with (
        patch.object(Kernel, "__call__", lambda *given: meter.call_kernel(call, *given)),
        patch.object(WorkerPool, "_run", lambda *given: meter.run_phase(run, *given)),
        # An audit hook would also run for each `id()`, and slow the check down.
        patch.object(sys, "audit", meter.audit),
        patch.object(cli, "exit_quickly", meter.finish),
    ):
        cli.main()


if __name__ == "__main__":
    main()
