"""A correct lock holds in each style, and each harmful mutant of it is a bug at the least bounds."""

import asyncio
import time
from contextlib import closing
from random import Random

import pytest
import redis.asyncio

from splitbrain.checks.grades import Grade
from splitbrain.stores import Redis
from tests.locks.support import SMALLEST, program
from tests.tiers.markers import marked

IF_OWNER = "if redis.call('get', 'job') == ARGV[1] then return redis.call({}) end"
#: The property that each mutant violates.
MUTANTS = {
    "none": None,
    "no expiry": "taken_over",
    "separate expiry": "taken_over",
    "release without owner check": "exclusive",
    "renewal without owner check": "exclusive",
    "no renewal": "exclusive",
    "separate test and set": "exclusive",
    "separate test and delete": "exclusive",
}


def mutant(style, mutation):
    """The lock is a generator of commands and sleeps, which each style runs in its own way."""
    random = Random(f"{style} {mutation}")
    lease = random.choice([4, 10, 60, 3600])
    interval = lease / random.choice([3, 4, 50])
    round_seconds = lease * random.choice([0.55, 0.7])
    timeout = lease / 8
    # A stale holder must outlast its grace period, and without a renewal its lease.
    rounds = {"renewal without owner check": 3, "no renewal": 2, "none": 2}.get(mutation, 1)

    def acquire(name):
        if mutation == "separate test and set":
            return not (yield "GET", "job") and (yield "SET", "job", name, "EX", lease)
        if mutation == "separate expiry":
            return (yield "SETNX", "job", name) and (yield "EXPIRE", "job", lease)
        expiry = () if mutation == "no expiry" else ("EX", lease)
        return (yield "SET", "job", name, "NX", *expiry)

    def renew(name):
        if mutation == "no renewal":
            return True
        if mutation == "renewal without owner check":
            return (yield "EXPIRE", "job", lease)
        return (yield "EVAL", IF_OWNER.format(f"'expire', 'job', {lease}"), 0, name)

    def release(name):
        if mutation == "release without owner check":
            yield "DEL", "job"
        elif mutation != "separate test and delete":
            yield "EVAL", IF_OWNER.format("'del', 'job'"), 0, name
        elif (yield "GET", "job") == name.encode():
            yield "DEL", "job"

    def job(node):
        while not (yield from acquire(node.name)):
            if style == "try once":
                return
            yield interval
        with node.holding():
            yield round_seconds
            for _ in range(rounds - 1):
                if not (yield from renew(node.name)):
                    return
                yield round_seconds
        yield from release(node.name)

    def resumed(steps, reply):
        try:
            return steps.send(reply)
        except StopIteration:
            return None

    def blocking(node):
        client = redis.from_url(node.db.url, socket_timeout=timeout)
        reply = None
        with closing(job(node)) as steps:
            while step := resumed(steps, reply):
                reply = client.execute_command(*step) if type(step) is tuple else time.sleep(step)

    async def asynchronous(node):
        client = redis.asyncio.from_url(node.db.url, socket_timeout=timeout)
        reply = None
        with closing(job(node)) as steps:
            while step := resumed(steps, reply):
                reply = await (
                    client.execute_command(*step) if type(step) is tuple else asyncio.sleep(step)
                )

    return program(asynchronous if style == "async" else blocking, {"db": Redis()}, nodes=3)


@pytest.mark.release
@pytest.mark.parametrize("mutation", MUTANTS)
@pytest.mark.parametrize(
    "style", marked(["blocking", "async", "try once"], soak=["async", "try once"])
)
def test_each_harmful_mutant_is_reported(style, mutation):
    table = mutant(style, mutation).check_faults(**SMALLEST)
    if mutation == "none":
        table.assert_holds()
    else:
        assert MUTANTS[mutation] in [name for _, name, _ in table.graded(Grade.BUG)]
