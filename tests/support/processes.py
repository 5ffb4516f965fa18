"""Other processes that a test starts."""

from contextlib import suppress
from pathlib import Path
from subprocess import Popen
from time import monotonic, sleep

import psutil

#: Seconds after which a process counts as hung. No test should come near this.
HUNG = 900


def wait_for(file: Path, process: Popen[str]) -> None:
    """Wait until the process has made the file, and leave it the processor meanwhile."""
    while not file.exists():
        assert process.poll() is None, process.communicate()
        sleep(0.01)


def assert_ended(file: Path) -> None:
    """Every process in the file ends. Those that are not our children end a moment after a signal."""
    deadline = monotonic() + HUNG
    for pid in map(int, file.read_text().split()):
        with suppress(psutil.NoSuchProcess):
            while psutil.Process(pid).status() != psutil.STATUS_ZOMBIE:
                assert monotonic() < deadline
                sleep(0.01)
