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
from splitbrain.catalogue.pool import result_of, submit_all, worker_pool

def work():
    os.write(1, b"started\\n")
    time.sleep(1800)

if __name__ == "__main__":
    multiprocessing.set_start_method(sys.argv[1])
    with worker_pool(2) as pool:
        result_of(submit_all(pool, work, [()] * 9)[0])
"""


@pytest.mark.release
@pytest.mark.parametrize("method", ["fork", "forkserver"])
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


#: Presses Ctrl-C at the first call or return inside the pool's block, then at the second, and so on.
INTERRUPTED_EVERYWHERE = """\
import itertools, multiprocessing, signal, sys, time
import splitbrain.catalogue.pool
from splitbrain.catalogue.pool import result_of, submit_all, worker_pool

def count_down(frame, event, argument):
    global remaining
    if event in ("call", "c_return"):
        remaining -= 1
        if remaining == 0:
            signal.raise_signal(signal.SIGINT)

def finish():
    sys.setprofile(None)
    assert remaining > 0, "the interrupt was lost"
    print(moment)
    sys.exit()

splitbrain.catalogue.pool._TICK_SECONDS = 0.001
multiprocessing.set_start_method("fork")
signal.signal(signal.SIGINT, signal.default_int_handler)
for moment in itertools.count(1):
    remaining = moment
    try:
        with worker_pool(1) as pool:
            # The worker must not inherit the profile function.
            (first,) = submit_all(pool, time.sleep, [(1800,)])
            sys.setprofile(count_down)
            submit_all(pool, time.sleep, [(1800,)])
            result_of(first, finish)
    except KeyboardInterrupt:
        sys.setprofile(None)
"""

HALF_A_RESULT = """\
import multiprocessing, os, time
from splitbrain.catalogue.pool import submit_all, worker_pool

def work():
    # A length without the bytes that it announces.
    os.write(pool._result_queue._writer.fileno(), (100).to_bytes(4))
    os.write(writer, b"sent")
    time.sleep(1800)

multiprocessing.set_start_method("fork")
reader, writer = os.pipe()
try:
    with worker_pool(1) as pool:
        submit_all(pool, work, [()])
        os.read(reader, 4)
        raise KeyboardInterrupt
except KeyboardInterrupt:
    print("ended")
"""

IDLE_WORKER_KILLED = """\
import multiprocessing, os, time
from splitbrain.catalogue.pool import submit_all, worker_pool
from splitbrain.semantics.watchdog import Watchdog

def search():
    with Watchdog() as watchdog:
        os.write(writer, str(os.getpid()).encode())
        while not watchdog.stop_reason():
            time.sleep(0.01)

multiprocessing.set_start_method("fork")
reader, writer = os.pipe()
with worker_pool(2) as pool:
    (future,) = submit_all(pool, search, [()])
    busy_pid = int(os.read(reader, 20))
    busy, idle = sorted(multiprocessing.active_children(), key=lambda each: each.pid != busy_pid)
    idle.kill()
    error = future.exception()
print(type(error).__name__, busy.exitcode)
"""


def output_of(script):
    return subprocess.check_output([sys.executable, "-c", script], text=True, timeout=HUNG)


@pytest.mark.release
def test_ctrl_c_at_any_moment_ends_the_pool():
    assert int(output_of(INTERRUPTED_EVERYWHERE)) > 20


def test_ctrl_c_ends_the_pool_while_a_worker_sends_its_result():
    assert output_of(HALF_A_RESULT) == "ended\n"


def test_the_death_of_an_idle_worker_ends_one_that_searches():
    assert output_of(IDLE_WORKER_KILLED) == f"BrokenProcessPool {-signal.SIGTERM}\n"
