"""Other processes that a test starts."""

from pathlib import Path
from subprocess import Popen
from time import sleep

#: Seconds after which a process counts as hung. No test should come near this.
HUNG = 900


def wait_for(file: Path, process: Popen[str]) -> None:
    """Wait until the process has made the file, and leave it the processor meanwhile."""
    while not file.exists():
        assert process.poll() is None, process.communicate()
        sleep(0.01)
