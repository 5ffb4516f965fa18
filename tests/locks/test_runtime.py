"""Checked code gets simulated clocks and threads, and cannot leave the simulation."""

import asyncio
import itertools
import os
import queue
import random
import secrets
import socket
import subprocess
import sys
import threading
import time
import timeit
import types
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from datetime import UTC, date, datetime
from time import monotonic

import pytest
from greenlet import GreenletExit, getcurrent, greenlet

from splitbrain.errors import ModelError
from splitbrain.host.signals import Timer
from splitbrain.locks.runtime.process import RunEndedError
from splitbrain.stores import Plain, Redis, SQLite
from tests.locks.support import program, run_alone, violations


def refusal(main, stores=None):
    """The message of the error, which must name a line of this file."""
    with pytest.raises(ModelError, match=r"^test_runtime\.py:[0-9]+") as caught:
        violations(program(main, stores))
    return str(caught.value)


def test_all_clocks_show_simulated_time():
    def main(node):
        start = monotonic()
        time.sleep(86_400 * 40 + 0.25)
        return monotonic() - start, datetime.now(UTC), date.today().month, time.gmtime().tm_yday

    assert run_alone(main) == (3_456_000.25, datetime(2030, 2, 10, 0, 0, 0, 250_001, UTC), 2, 41)


class SavedClocks:
    clock = time.monotonic

    def read(self, first=time.monotonic, *, second=time.monotonic):
        return {self.clock(), first(), second(), timeit.default_timer()}


def test_clocks_in_definitions_are_simulated():
    assert run_alone(lambda node: SavedClocks().read() == {monotonic()})
    assert SavedClocks.read.__defaults__ == (time.monotonic,)


@pytest.mark.parametrize(
    "token",
    [
        lambda: uuid.uuid4(),
        lambda: uuid.uuid1(),
        lambda: secrets.token_hex(),
        lambda: random.random(),
        lambda: random.Random().random(),
        lambda: os.getpid(),
        lambda: socket.gethostname(),
    ],
)
def test_tokens_repeat_for_one_contender_and_differ_between_two(token):
    drawn = []
    violations(program(lambda node: drawn.append(token())))
    assert len(drawn) > len(set(drawn)) == 2


def test_threads_have_their_own_locals_and_exclude_each_other():
    def main(node):
        start = monotonic()
        mutex = threading.RLock()
        local = threading.local()
        results = queue.Queue()

        def work(number):
            local.number = number
            with mutex, mutex:
                time.sleep(2)
            results.put((local.number, monotonic() - start))

        threading.Timer(1, work, [3]).start()
        with ThreadPoolExecutor() as pool:
            list(pool.map(work, [1, 2]))
        return [results.get() for _ in range(3)], threading.Event().wait(5)

    assert run_alone(main) == ([(1, 2), (2, 4), (3, 6)], False)


def test_asyncio_runs_inside_blocking_code():
    async def work(node):
        start = monotonic()
        with suppress(TimeoutError):
            await asyncio.wait_for(asyncio.sleep(9), 1)
        await asyncio.gather(asyncio.to_thread(time.sleep, 2), asyncio.sleep(1))
        client = node.redis(aio=True)
        await client.set("key", "value")
        return monotonic() - start, await client.get("key")

    assert run_alone(lambda node: asyncio.run(work(node)), {"redis": Redis()}) == (3, b"value")


def test_async_code_may_block():
    async def main(node):
        task = asyncio.current_task()
        node.db().get()
        time.sleep(1)
        assert asyncio.current_task() is task
        await asyncio.sleep(1)

    assert violations(program(main, crashes=1)) == {}


def test_sets_of_clients_and_futures_iterate_in_one_order():
    def main(node):
        clients = {node.redis(db=number) for number in range(6)}
        with ThreadPoolExecutor() as pool:
            futures = {pool.submit(client.get_connection_kwargs) for client in clients}
        return [future.result()["db"] for future in futures]

    assert sorted(run_alone(main, {"redis": Redis()})) == list(range(6))


def test_an_assertion_in_a_forgotten_task_is_an_error():
    async def fail():
        raise AssertionError("in the background")

    async def main(node):
        node.task = asyncio.create_task(fail())
        await asyncio.Event().wait()

    assert "in the background" in violations(program(main))["no_error"]


@pytest.fixture
def listener():
    with socket.create_server(("127.0.0.1", 0)) as server:
        yield server


@pytest.mark.parametrize("way", ["create_connection", "socket", "saved class", "asyncio", "import"])
def test_a_real_server_is_never_reached(listener, way, tmp_path, monkeypatch):
    monkeypatch.setattr("splitbrain.locks.runtime.guards.TICK_SECONDS", 0.002)
    address = listener.getsockname()
    saved_class = socket.socket
    (tmp_path / "connects.py").write_text(f"import socket\nsocket.create_connection({address})")
    monkeypatch.syspath_prepend(tmp_path)
    connect = {
        "create_connection": lambda: socket.create_connection(address),
        "socket": lambda: socket.socket().connect(address),
        "saved class": lambda: saved_class().connect(address),
        "asyncio": lambda: asyncio.run(asyncio.open_connection(*address)),
        "import": lambda: __import__("connects"),
    }[way]

    def main(node):
        while True:
            with suppress(Exception):
                connect()

    assert "must not reach a real server" in refusal(main)
    listener.setblocking(False)
    with pytest.raises(BlockingIOError):
        listener.accept()


def test_a_connection_from_before_the_check_carries_nothing(listener):
    with socket.create_connection(listener.getsockname()) as near, listener.accept()[0] as far:
        assert "real connection" in refusal(lambda node: near.sendall(b"during"))
        near.sendall(b"after")
        assert far.recv(100) == b"after"


def test_a_client_that_outlives_its_run_does_not_look_up_its_host():
    host = run_alone(lambda node: node.db.host)
    with pytest.raises(RunEndedError):
        sys.audit("socket.getaddrinfo", host, 6379, 0, 0, 0)


def test_a_native_driver_is_refused(monkeypatch):
    calls = []
    driver = types.ModuleType("psycopg2")
    driver._connect = lambda: calls.append("connect")
    # The sandbox looks for drivers after an import, and another test may have imported the real one.
    monkeypatch.delitem(sys.modules, "psycopg2", raising=False)
    monkeypatch.setitem(sys.modules, "psycopg2", driver)
    assert "real connection" in refusal(lambda node: driver._connect())
    assert calls == []


@pytest.mark.parametrize("run", [os.system, lambda command: subprocess.run(command, shell=True)])
def test_a_child_process_is_refused(run, tmp_path):
    assert "child process" in refusal(lambda node: run(f"echo > {tmp_path / 'ran'}"))
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize("clock", [time.monotonic, time.time_ns, datetime.now])
def test_a_saved_clock_is_an_error(clock):
    def main(node):
        node.db().get()
        clock()

    assert "uses the real clock" in refusal(main)


@pytest.mark.parametrize(
    "body", [lambda node: None, lambda node: time.sleep(0), lambda node: node.db().get()]
)
def test_an_endless_loop_is_an_error(body, monkeypatch):
    monkeypatch.setattr("splitbrain.locks.runtime.guards.STEP_SECONDS", 0.1)
    monkeypatch.setattr("splitbrain.locks.runtime.guards.TICK_SECONDS", 0.02)

    def main(node):
        while True:
            body(node)

    assert "endless loop" in refusal(main)


@pytest.mark.release
@pytest.mark.skipif(
    sys.platform == "win32", reason="not on this machine: a signal does not interrupt a lock"
)
def test_blocking_on_a_real_lock_is_an_error(monkeypatch):
    monkeypatch.setattr("splitbrain.locks.runtime.guards.BLOCKED_SECONDS", 1)
    with (real := threading.Lock()):
        assert "blocks on a real lock" in refusal(lambda node: real.acquire())


@pytest.mark.release
def test_an_enclosing_timer_continues_after_a_check():
    ticks = []
    with Timer("wall", ticks.append) as timer:
        timer.start(0.01, 0.01)
        run_alone(lambda node: None)
        ticks.clear()
        for _ in range(3000):
            if not ticks:
                time.sleep(0.01)
    assert ticks


def test_global_state_is_an_error():
    counter = itertools.count()
    assert "not deterministic" in refusal(lambda node: node.db().put(next(counter), 1))


@pytest.mark.parametrize(
    ("main", "words"),
    [
        (lambda node: node.redis().pubsub().subscribe("x"), "sends SUBSCRIBE"),
        (lambda node: node.redis().eval("redis.pcall('spop', 'x')", 0), "SPOP from a script"),
        (lambda node: node.db().execute("BEGIN"), "SQL transaction"),
        (lambda node: node.db().execute(lambda: 0), "cannot be pickled"),
    ],
)
def test_an_unsupported_request_is_an_error(main, words):
    assert words in refusal(main, {"redis": Redis(), "db": Plain(SQLite(""))})


@pytest.mark.parametrize(
    "use",
    [lambda: socket.socket().recvfrom(1), lambda: asyncio.new_event_loop().add_reader(0, print)],
)
def test_the_code_cannot_catch_an_unsupported_feature(use):
    def main(node):
        with suppress(Exception):
            use()

    assert "socket" in refusal(main)


def test_all_patches_are_undone_after_an_error(tmp_path, monkeypatch):
    libraries = tmp_path / "site-packages"
    libraries.mkdir()
    (libraries / "imported_late.py").write_text("from time import time")
    monkeypatch.syspath_prepend(libraries)
    owners = (time, os, random, socket, socket.socket, threading, threading.Thread, datetime, sys)
    before = [dict(vars(owner)) for owner in owners]

    def main(node):
        assert __import__("imported_late").time() == time.time()
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        _ = program(main).calibration
    assert [dict(vars(owner)) for owner in owners] == before
    assert sys.modules.pop("imported_late").time is time.time


def test_an_error_in_the_greenlet_of_a_discarded_task_is_no_result():
    async def main(node):
        # SQLAlchemy runs a task's synchronous code in this way.
        def synchronous_code():
            getcurrent().parent.switch()
            raise RuntimeError("the clean-up has failed")

        helper = greenlet(synchronous_code)
        helper.switch()
        try:
            while not await node.db(aio=True).take(node.name, 3):
                await asyncio.sleep(1)
            with node.holding():
                await asyncio.sleep(1)
        except GreenletExit:
            helper.switch()

    assert violations(program(main)) == {}


def spinning_thread(node):
    while True:
        time.sleep(0)


async def spinning_task(node):
    while True:
        await asyncio.sleep(0)


@pytest.mark.parametrize("main", [spinning_thread, spinning_task])
def test_a_loop_that_only_yields_is_reported_at_its_line(main, monkeypatch):
    monkeypatch.setattr("splitbrain.locks.runtime.process.MAX_SWITCHES", 50)
    line = main.__code__.co_firstlineno + 2
    assert f":{line}: n1 is in an endless loop in which no time passes" in refusal(main)


def test_a_thread_that_refuses_to_end_does_not_block_the_check():
    def persist():
        while True:
            with suppress(GreenletExit):
                time.sleep(1)

    assert run_alone(lambda node: threading.Thread(target=persist, daemon=True).start()) is None
