"""What the search learns from the steps of one contender."""

import asyncio
import itertools
import logging
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import redis

from splitbrain.locks.runtime.calls import Failure, Input
from splitbrain.locks.runtime.histories import InputTree, close_processes
from splitbrain.locks.runtime.process import Identity
from splitbrain.locks.runtime.sandbox import sandbox
from splitbrain.stores import Redis


def observe(main, steps=1, reply=None):
    """The observations of a contender whose calls all get the same reply."""
    tree = InputTree(main, {"redis": Redis()}, rules=2)
    history = tree.root(Identity("n1"))
    observations = []
    with sandbox():
        while len(observations) < steps and not history.observation.has_ended:
            given = Input(history.observation.next_timer_ms)
            if history.observation.sent:
                given = Input(history.last_input.now_ms, history.observation.sent[0].number, reply)
            history = tree.after(history, given)
            observations.append(history.observation)
        close_processes()
    return observations


def hold(node, seconds):
    with node.holding(seconds):
        time.sleep(9)


async def hold_async(node, seconds):
    with node.holding(seconds):
        await asyncio.sleep(9)


def in_threads(node, durations):
    with node.holding():
        for seconds in durations:
            threading.Thread(target=hold, args=(node, seconds)).start()
        time.sleep(9)


def in_an_older_pool(node, durations):
    pool = ThreadPoolExecutor()
    pool.submit(int).result()
    with node.holding():
        list(pool.map(hold, itertools.repeat(node), durations))


async def in_tasks(node, durations):
    with node.holding(), node.holding():
        await asyncio.gather(*[hold_async(node, seconds) for seconds in durations])


@pytest.mark.parametrize("start", [in_threads, in_an_older_pool, in_tasks])
@pytest.mark.parametrize(("durations", "until_ms"), [([2], 0), ([2, 3], 2000)])
def test_only_sibling_blocks_are_rivals(start, durations, until_ms):
    assert observe(lambda node: start(node, durations))[0].doubly_holds_until_ms == until_ms


def test_a_thread_that_outlives_its_block_is_a_rival_of_the_next():
    def main(node):
        with node.holding():
            threading.Thread(target=hold, args=(node, 5)).start()
        hold(node, None)

    assert [each.doubly_holds_until_ms for each in observe(main, 2)] == [0, 5000]


def test_warnings_are_observed_and_reach_no_handler(caplog):
    runs = itertools.count()

    def main(node):
        logging.info("starting")
        logging.warning("run %d", next(runs))
        logging.error("%d", "no number")
        try:
            raise KeyError("job")
        except KeyError:
            logging.exception("failed")

    lines = [line.partition(" (test_observations.py:")[0] for line in observe(main)[0].logged]
    assert lines == ["run 0", "%d", "failed: KeyError: 'job'"]
    assert caplog.records == []


@pytest.mark.parametrize(
    ("reply", "name", "library"),
    [
        (b":0\r\n", "LockNotOwnedError", "redis"),
        (b"-READONLY replica\r\n", "ReadOnlyError", ""),
        (b":1\r\n", "KeyError", ""),
        (Failure.RESET, "ConnectionError", ""),
        (Failure.TIMEOUT, "TimeoutError", ""),
    ],
)
def test_only_the_exceptions_of_a_lock_name_their_library(reply, name, library):
    def main(node):
        client = redis.from_url(node.redis.url)
        lock = client.lock("job")
        lock.lua_release = lambda **arguments: client.delete("job")
        lock.do_release("token")
        raise KeyError

    (uncaught,) = observe(main, 9, reply)[-1].uncaught
    assert uncaught.text.startswith(name)
    assert uncaught.library == library


def timer_chain(node):
    threading.Timer(1, timer_chain, [node]).start()


def recursion(node):
    time.sleep(1)
    recursion(node)


async def task_chain(node):
    await asyncio.sleep(1)
    await asyncio.create_task(task_chain(node))


async def callback_chain(node):
    asyncio.get_running_loop().call_later(1, lambda: asyncio.create_task(callback_chain(node)))
    await asyncio.Event().wait()


@pytest.mark.parametrize("main", [timer_chain, recursion, task_chain, callback_chain])
def test_code_that_starts_its_successor_repeats_its_sites(main):
    observations = observe(main, 5)
    assert observations[3].path == observations[4].path
