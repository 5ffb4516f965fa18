"""Runs one attempt on a CPU clock, so that the load of the machine does not change its result.

The argument and the output are JSON. The interpreter may be that of another installation.
"""

import gc
import json
import os
import subprocess
import sys
import time
from contextlib import suppress
from importlib import import_module
from time import monotonic as wall_clock
from time import process_time
from typing import Any

import psutil

from benchmarks.tools import ROOT

#: Listing the child processes is too slow for each reading of the clock.
REFRESH_SECONDS = 0.5


class CpuClock:
    """The CPU seconds of this process and its drivers, including those that have ended."""

    def __init__(self) -> None:
        self._driver_seconds = 0.0
        self._refreshed_at = 0.0
        self._seconds = 0.0

    def __call__(self) -> float:
        # The checker profiles a model to see whether it reads a clock. If the watchdog's timer fired
        # then, the model would be blamed for the calls below.
        if sys.getprofile():
            return self._seconds
        if wall_clock() - self._refreshed_at >= REFRESH_SECONDS:
            self._refreshed_at = wall_clock()
            ended = os.times()
            seconds = ended.children_user + ended.children_system
            for child in psutil.Process().children(recursive=True):
                with suppress(psutil.NoSuchProcess):
                    times = child.cpu_times()
                    seconds += times.user + times.system
            self._driver_seconds = max(self._driver_seconds, seconds)
        self._seconds = process_time() + self._driver_seconds
        return self._seconds


def launch(job: dict[str, Any], python: str) -> dict[str, Any]:
    """The result of an attempt in a new process."""
    command = [python, "-m", "benchmarks.recall.launcher", json.dumps(job)]
    ran = subprocess.run(command, cwd=ROOT, check=True, capture_output=True, text=True)
    result: dict[str, Any] = json.loads(ran.stdout)
    return result


def main() -> None:
    """Replace the clock before the checker imports it, and run the attempt."""
    time.monotonic = CpuClock()
    # A deadlocked driver uses no CPU, so its timeout needs the real clock.
    vars(import_module("splitbrain.implementation.drivers.driver"))["monotonic"] = wall_clock
    # The command `splitbrain` has the same thresholds.
    gc.set_threshold(100_000, 20, 100)
    from benchmarks.recall.attempts import hunt_fault, hunt_unmodified

    job = json.loads(sys.argv[1])
    attempt = hunt_fault if "name" in job else hunt_unmodified
    print(json.dumps(attempt(**job)))


if __name__ == "__main__":
    main()
