"""A discarded process ends, whatever its heartbeat catches."""

import asyncio
import threading
import time

import pytest

from splitbrain.locks.runtime.calls import Input
from splitbrain.locks.runtime.histories import InputTree, close_processes
from splitbrain.locks.runtime.process import Identity
from splitbrain.locks.runtime.sandbox import sandbox
from splitbrain.spec.real_code.harness import NEWEST_LOCKS

#: A heartbeat gives up after this many errors, so that a failing test ends.
MAX_ERRORS = 1000


def discard(main):
    with sandbox():
        process = InputTree(main, {}, NEWEST_LOCKS).start_unrecorded(Identity("n1"))
        process.step(Input(0))
        close_processes()


async def sleeps():
    await asyncio.sleep(10)


async def waits_with_a_timeout():
    await asyncio.wait_for(asyncio.sleep(10), 20)


async def waits_for_a_group():
    async with asyncio.TaskGroup() as group:
        group.create_task(asyncio.sleep(10))


@pytest.mark.parametrize("has_own_loop", [False, True])
@pytest.mark.parametrize("wait", [sleeps, waits_with_a_timeout, waits_for_a_group])
def test_a_discarded_task_can_still_wait(wait, has_own_loop):
    errors = []

    async def beat():
        for _ in range(MAX_ERRORS):
            try:
                await wait()
            except BaseException as error:
                errors.append(error)

    async def main(node):
        await asyncio.wait([asyncio.create_task(beat())])

    discard((lambda node: asyncio.run(main(node))) if has_own_loop else main)
    assert errors
    assert not any(isinstance(error, RuntimeError) for error in errors)


@pytest.mark.parametrize("caught", [Exception, BaseException])
@pytest.mark.parametrize("is_async", [False, True])
def test_a_heartbeat_ends_although_its_client_is_closed(caught, is_async):
    closed = []
    errors = []
    ended = []

    def use_client():
        if closed:
            raise OSError("the pool is closed")

    def beat():
        try:
            while len(errors) < MAX_ERRORS:
                try:
                    use_client()
                    try:
                        time.sleep(10)
                    finally:
                        use_client()
                except caught as error:
                    errors.append(error)
        finally:
            ended.append(True)

    async def beat_async():
        try:
            while len(errors) < MAX_ERRORS:
                try:
                    use_client()
                    try:
                        await asyncio.sleep(10)
                    finally:
                        use_client()
                except caught as error:
                    errors.append(error)
        finally:
            ended.append(True)

    def main(node):
        threading.Thread(target=beat, daemon=True).start()
        try:
            time.sleep(10)
        finally:
            closed.append(True)

    async def main_async(node):
        try:
            await asyncio.wait([asyncio.create_task(beat_async())])
        finally:
            closed.append(True)

    discard(main_async if is_async else main)
    assert ended
    assert 0 < len(errors) < MAX_ERRORS
