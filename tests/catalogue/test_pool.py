"""No worker outlives its pool."""

import os
import signal
import subprocess
import sys

import pytest

from splitbrain.catalogue.pool import worker_pool
from tests.support.processes import HUNG

PARENT = """\
import multiprocessing, os, sys, time
from splitbrain.catalogue.pool import worker_pool

def work():
    os.write(1, b"started\\n")
    time.sleep(1800)

if __name__ == "__main__":
    multiprocessing.set_start_method(sys.argv[1])
    with worker_pool(2) as pool:
        [pool.submit(work) for _ in range(9)][0].result()
"""


@pytest.mark.sampled(1)
@pytest.mark.parametrize("method", ["fork", pytest.param("forkserver", marks=pytest.mark.slow)])
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGKILL, signal.SIGINT])
def test_workers_exit_with_their_parent(number, method, tmp_path):
    (tmp_path / "parent.py").write_text(PARENT)
    parent = subprocess.Popen(
        [sys.executable, tmp_path / "parent.py", method],
        stdout=subprocess.PIPE,
        # A shell starts background jobs with SIGINT ignored.
        preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
    )
    assert [parent.stdout.readline() for _ in range(2)] == [b"started\n"] * 2
    parent.send_signal(number)
    # The pipe stays open for as long as any worker lives.
    assert parent.communicate(timeout=HUNG)[0] == b""


def test_normal_exit_waits_for_the_work():
    with worker_pool(1) as pool:
        future = pool.submit(os.getpid)
    assert future.result(timeout=0) != os.getpid()
