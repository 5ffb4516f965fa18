"""The limits on a driver's output, on caches, and on the depth of values."""

import json
import os
import sys
import tempfile
import threading
from contextlib import closing

import pytest

from splitbrain import Implementation, Subprocess, check, request
from splitbrain.implementation import caches
from splitbrain.implementation.drivers import driver, stderr_log
from splitbrain.implementation.drivers.driver import Driver, DriverError, ExitError
from splitbrain.implementation.view_data.conversion import MAX_DEPTH
from splitbrain.properties.views.leaders import LeaderView
from splitbrain.spec.objects import SequentialObject
from splitbrain.traces.render import render
from tests.support.processes import HUNG

#: A driver that runs each request as Python code, and then replies.
INTERPRETER = """
import os, sys
for line in sys.stdin:
    exec(line)
    os.write(1, b"done\\n")
"""
COMMAND = (sys.executable, "-S", "-c", INTERPRETER)


@pytest.fixture(autouse=True)
def small_limits(monkeypatch):
    monkeypatch.setattr(stderr_log, "MAX_REQUEST_BYTES", 50_000)
    monkeypatch.setattr(stderr_log, "MAX_OLD_BYTES", 10_000)
    monkeypatch.setattr(driver, "MAX_REPLY_BYTES", 50_000)
    monkeypatch.setattr(driver, "POLL_SECONDS", 0.01)


@pytest.fixture
def running(tmp_path):
    with closing(Driver(COMMAND, tmp_path)) as started:
        yield started


@pytest.mark.parametrize(("descriptor", "message"), [(1, "in one reply"), (2, "to stderr")])
def test_endless_output_is_refused(running, descriptor, message):
    with pytest.raises(DriverError, match=f"wrote more than .* MiB {message}"):
        running.ask(b"while True: os.write(%d, b'x' * 1000)" % descriptor, HUNG)


def test_stderr_is_limited_even_if_the_system_refuses_a_thread(tmp_path, monkeypatch):
    def refuse(thread):
        raise RuntimeError("can't start new thread")

    monkeypatch.setattr(threading.Thread, "start", refuse)
    with closing(Driver(COMMAND, tmp_path)) as running, pytest.raises(DriverError, match="stderr"):
        running.ask(b"os.write(2, b'x' * 60_000); sys.stdin.read()", HUNG)


def test_stderr_is_limited_between_requests(monkeypatch):
    monkeypatch.setattr(stderr_log, "WATCH_SECONDS", 0.001)
    discarded = threading.Event()
    with closing(stderr_log.StderrLog()) as log:
        monkeypatch.setattr(log, "_keep_only_excerpt", discarded.set)
        log.file.write(b"x" * 60_000)
        assert discarded.wait(HUNG)
        assert log.has_overflowed


def test_a_long_log_is_discarded_without_hiding_a_later_panic(running):
    for _ in range(20):
        assert running.ask(rb"os.write(2, b'panic: recovered\n' * 500)", HUNG) == b"done\n"
        assert os.fstat(running._log.file.fileno()).st_size <= 10_000
    with pytest.raises(ExitError):
        running.ask(b"sys.exit('panic: fatal')", HUNG)
    assert running.panic("^panic: ") == "panic: fatal"
    assert running.stderr().endswith("panic: recovered\npanic: fatal")


def test_a_missing_temporary_folder_is_an_error(tmp_path, monkeypatch):
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path / "absent"))
    with pytest.raises(DriverError, match="temporary file"):
        Driver(COMMAND, tmp_path)


def test_a_driver_that_is_one_reply_ahead_is_found_late_in_a_search(running, monkeypatch):
    monkeypatch.setattr(driver, "STRAY_OUTPUT_FIRST_REQUESTS", 0)
    monkeypatch.setattr(running, "_read", lambda seconds: b"done\n")
    with pytest.raises(DriverError, match="without a request"):
        for _ in range(driver.STRAY_OUTPUT_PERIOD):
            running.ask(b"pass", HUNG)


@pytest.mark.parametrize(("size_bytes", "max_entries"), [(0, 40), (1_000, 8)])
def test_a_cache_is_bounded_by_the_size_of_its_entries(monkeypatch, size_bytes, max_entries):
    monkeypatch.setattr(caches, "CAPACITY_BYTES", 40 * caches.ENTRY_OVERHEAD_BYTES)
    cache = caches.BoundedCache()
    lengths = []
    for key in range(3 * max_entries):
        cache.store(key, "value", size_bytes)
        lengths.append(len(cache))
    assert lengths == 3 * list(range(1, max_entries + 1))


class Constant(SequentialObject):
    reads = ("read",)

    def read(self, state):
        return state, state


NESTING_DRIVER = """
import json, sys
for line in sys.stdin:
    request = json.loads(line)
    depth = request["parameters"]["depth"]
    answer = ""
    if "operation" in request["inputs"][-1]:
        answer = '{"id": "n1.1", "result": %s}' % ("[" * depth + "1" + "]" * depth)
    print('{"view": {}, "answers": [%s]}' % answer, flush=True)
"""


class NestingDriver(Subprocess):
    depth: int = 0
    command = (sys.executable, "-S", "-c", NESTING_DRIVER)
    view_class = LeaderView
    clients = Constant()

    @request()
    def read(self, operation): ...


class NestingObject(Implementation):
    depth: int = 0
    clients = Constant()

    @request()
    def read(self, operation):
        result = 1
        for _ in range(self.depth):
            result = [result]
        self.answer(operation["id"], result)

    def view(self):
        return LeaderView(id=self.id)


def read_once(adapter, depth):
    return check(adapter.model(nodes=1, depth=depth), search="random", requests=1, walks=10)


@pytest.mark.parametrize("adapter", [NestingDriver, NestingObject])
@pytest.mark.parametrize("depth", [MAX_DEPTH + 1, 20_000])
def test_a_result_that_is_too_deep_is_an_error(adapter, depth):
    report = read_once(adapter, depth).report
    assert report.exit_code == 75
    assert report.exploration.failure.place.startswith(f"{__file__}:")
    assert "is nested" in report.exploration.failure.message


def test_a_result_at_the_limit_is_judged_and_exported(tmp_path):
    trace = read_once(NestingDriver, MAX_DEPTH).traces["linearizable"]
    for suffix in "trace", "svg", "jsonl":
        render(trace, tmp_path / f"run.{suffix}")
    last_line = json.loads((tmp_path / "run.jsonl").read_text().splitlines()[-1])
    assert str(last_line["answers"][0]["result"]).count("[") == MAX_DEPTH
