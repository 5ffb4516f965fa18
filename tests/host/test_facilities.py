"""Commands on a system that lacks a facility, refuses it, or gives an empty answer."""

import errno
import mmap
import os
import select
import signal
import subprocess
import sys
from importlib import import_module
from importlib.util import find_spec
from pathlib import Path

import pytest

from splitbrain.host import memory, processes, processors
from splitbrain.host.files import locked, sync
from splitbrain.host.pages import LARGE_PAGE
from splitbrain.implementation.drivers.driver import Driver, DriverError
from splitbrain.table.native.buffer import Block
from splitbrain.table.native.cache import compiled
from tests.support.places import ROOT
from tests.support.processes import HUNG, assert_ended

ABSENT, REFUSED = object(), object()
#: Functions and constants of the system, each with its empty answers.
FACILITIES = {
    "os.sched_getaffinity": [set()],
    "os.sched_setaffinity": [],
    "os.cpu_count": [None],
    "os.sysconf": [0],
    "resource.getrlimit": [],
    "resource.setrlimit": [],
    "resource.getrusage": [],
    "signal.setitimer": [],
    "fcntl.flock": [],
    "psutil.Process": [None],
    "psutil.virtual_memory": [None],
}
#: Python has these wherever it has their module, which is then absent as a whole.
OF_MODULES = ("resource", "fcntl", "psutil")


def refuse(*args, **options):
    raise PermissionError(errno.EPERM, "refused")


def alter(monkeypatch, name, answer):
    module = name.partition(".")[0]
    if answer is ABSENT and module in OF_MODULES:
        monkeypatch.setitem(sys.modules, module, None)
    elif answer is ABSENT:
        monkeypatch.delattr(name, raising=False)
    elif find_spec(module):
        function = refuse if answer is REFUSED else lambda *args: answer
        monkeypatch.setattr(name, function, raising=False)


@pytest.fixture(params=["absent", "refused", "empty"])
def bare_system(request, monkeypatch, tmp_path):
    """A system on which every facility fails in the same way."""
    # The process remembers the name of its kernels, which must be the one that a compiler derives.
    compiled()
    # filelock warns if it is first imported without fcntl, which every supported system has.
    import_module("filelock")
    monkeypatch.setattr(memory, "_process", memory._process.__wrapped__)
    for name, empty in FACILITIES.items():
        if name == "os.cpu_count" or (request.param == "empty" and empty):
            alter(monkeypatch, name, empty[0])
        elif request.param != "empty":
            alter(monkeypatch, name, ABSENT if request.param == "absent" else REFUSED)
    for name in ("SIGHUP", "SIGALRM", "SIGPROF", "MADV_HUGEPAGE", "MADV_DONTNEED", "MAP_PRIVATE"):
        if request.param == "absent":
            monkeypatch.delattr(signal if name[0] == "S" else mmap, name, raising=False)
    open_file = Path.open

    def open_kernel_file(path, *args, **options):
        if not path.as_posix().startswith(("/proc/", "/sys/")):
            return open_file(path, *args, **options)
        if request.param == "refused":
            refuse()
        absent = tmp_path / "absent"
        return open_file(
            absent if request.param == "absent" else Path(os.devnull), *args, **options
        )

    monkeypatch.setattr(Path, "open", open_kernel_file)


@pytest.mark.release
def test_a_check_needs_no_facility(bare_system, command, tmp_path):
    check = "check", "two-phase-commit", "--workers", 2
    expected = command.json(*check)
    assert command(*check, "--depth", 4, "--checkpoint", tmp_path / "saved") == 20
    found = command.json(*check, "--resume", tmp_path / "saved")
    assert found["exit_code"] == 0, command.err
    assert (found["verdict"], found["engine"]) == ("holds", "table")
    assert found["distinct"] == expected["distinct"] > 1_000


def test_an_audit_needs_no_facility(bare_system, command):
    assert command("audit", ROOT / "examples/infrastructure", "--list") == 0
    assert all(name in command.out for name in ("logs", "metrics", "search"))


def test_unknown_figures_have_defaults(bare_system):
    assert (memory.obtainable(), processors.cores()) == (memory.ASSUMED, 1)
    assert memory.resident() == memory.peak()
    assert processors.processor() == ()


def test_large_blocks_need_no_advice(bare_system):
    block = Block("int8", 3 * LARGE_PAGE)
    block.flat[-1] = 7
    block.release(0, len(block) - 1)
    assert block.flat[-1] == 7


@pytest.mark.parametrize("answer", [ABSENT, REFUSED])
def test_the_profiler_names_the_missing_signal(monkeypatch, command, answer):
    alter(monkeypatch, "signal.setitimer", answer)
    assert command("check", "paxos", "--profile") == 2
    assert "SIGPROF, which this platform lacks" in command.err


def test_a_system_without_semaphores_names_the_remedy(monkeypatch, command):
    monkeypatch.setattr("multiprocessing.Lock", refuse)
    assert command("regress", "--model", "paxos", "--jobs", 2) == 2
    assert "`regress --jobs 1`" in command.err


@pytest.mark.parametrize("text", ["", "\n", "no colons\n", "0::\n"])
def test_an_unreadable_list_of_groups_is_no_limit(tmp_path, text):
    (tmp_path / "own").write_text(text)
    assert list(memory.group_room(tmp_path / "own", tmp_path)) == []


def test_a_lock_excludes_others_until_it_is_released(tmp_path):
    with locked(tmp_path), pytest.raises(BlockingIOError), locked(tmp_path):
        pass
    with locked(tmp_path):
        pass


HOLDER = """
import sys
from pathlib import Path
from splitbrain.host.files import locked
with locked(Path(sys.argv[1])):
    print(flush=True)
    sys.stdin.read()
"""


def test_the_lock_of_a_killed_process_is_released(tmp_path):
    command = [sys.executable, "-c", HOLDER, tmp_path]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        holder.stdout.readline()
        with pytest.raises(BlockingIOError), locked(tmp_path):
            pass
        holder.kill()
    with locked(tmp_path):
        assert not processes.is_alive(holder.pid)


@pytest.mark.parametrize("code", [errno.ENOLCK, errno.ENOSYS, errno.ENOTSUP, errno.EPERM])
def test_a_file_system_without_locks_is_used_unlocked(monkeypatch, tmp_path, code):
    def fail(*args):
        raise OSError(code, "no locks")

    monkeypatch.setattr(pytest.importorskip("fcntl"), "flock", fail)
    with locked(tmp_path), locked(tmp_path):
        assert not os.listdir(tmp_path)


def test_a_process_counts_as_alive_if_the_system_gives_no_answer(monkeypatch):
    processes.is_alive(10**30)
    alter(monkeypatch, "psutil.pid_exists", REFUSED)
    assert processes.is_alive(1)


def test_only_an_unsupported_sync_is_ignored(monkeypatch):
    def fail(descriptor):
        raise OSError(descriptor, "failed")

    monkeypatch.setitem(sys.modules, "fcntl", None)
    monkeypatch.setattr(os, "fsync", fail)
    sync(errno.EINVAL)
    with pytest.raises(OSError, match="failed"):
        sync(errno.EIO)


def test_macos_flushes_the_cache_of_the_drive(monkeypatch):
    fcntl, calls = pytest.importorskip("fcntl"), []
    monkeypatch.setattr(fcntl, "F_FULLFSYNC", 51, raising=False)
    monkeypatch.setattr(fcntl, "fcntl", lambda *args: calls.append(args))
    sync(99)
    assert calls == [(99, 51)]


@pytest.mark.smoke
@pytest.mark.parametrize("lacking", ["nothing", "poll", "shell"])
def test_a_driver_needs_neither_poll_nor_a_shell(monkeypatch, tmp_path, lacking):
    if lacking == "poll":
        monkeypatch.delattr(select, "poll", raising=False)
    elif lacking == "shell":
        monkeypatch.setattr(processes, "_GUARD", (str(tmp_path / "absent"),))
    driver = Driver([sys.executable, "-S", "-c", ECHO], tmp_path)
    try:
        # It is larger than any pipe's buffer.
        assert driver.ask(b"a" * 300_000, HUNG) == b"A" * 300_000 + b"\n"
        with pytest.raises(DriverError, match="exited with code 1"):
            driver.ask(b"exit", HUNG)
        assert driver.stderr() == "as asked"
    finally:
        driver.close()
    assert_ended(tmp_path / "pids")


#: Starts a process that never ends, and answers each line in upper case.
ECHO = """
import subprocess, sys
from subprocess import DEVNULL
idle = [sys.executable, "-S", "-c", "import time; time.sleep(3600)"]
child = subprocess.Popen(idle, stdin=DEVNULL, stdout=DEVNULL, stderr=DEVNULL)
with open("pids", "w") as file:
    file.write(str(child.pid))
for line in sys.stdin.buffer:
    if line == b"exit\\n":
        sys.exit("as asked")
    sys.stdout.buffer.write(line.upper())
    sys.stdout.flush()
"""
