"""Whole programs on the real server, each with a bug and corrected."""

import asyncio
import threading
import time
from contextlib import suppress

import pytest

from splitbrain.stores import Postgres
from tests.locks.support import program, violations

pytestmark = [pytest.mark.release, pytest.mark.usefixtures("installed")]
SCHEMA = """
CREATE TABLE lease (owner text, ends timestamptz);
INSERT INTO lease VALUES (NULL, '-infinity');
"""
STORES = {"db": Postgres(SCHEMA)}
URL = "postgresql://app@db.invalid/app"
LOCK = "SELECT pg_advisory_lock(1)"
UNLOCK = "SELECT pg_advisory_unlock(1)"


def violated(main, **faults):
    return set(violations(program(main, STORES, **faults)))


def is_alive(connection):
    import psycopg

    with suppress(psycopg.Error):
        return bool(connection.execute("SELECT 1"))
    return False


@pytest.mark.parametrize(("stops", "expected"), [(True, set()), (False, {"exclusive"})])
def test_a_finite_job_must_stop_after_a_failed_check(stops, expected):
    def main(node):
        with node.db(autocommit=True) as connection:
            connection.execute(LOCK)
            with node.holding():
                for _ in range(4):
                    if not is_alive(connection) and stops:
                        return
                    time.sleep(5)

    assert violated(main, lost_sessions=1) == expected


@pytest.mark.parametrize(("stops", "expected"), [(True, set()), (False, {"exclusive"})])
def test_a_leader_may_work_for_longer_than_its_heartbeat(stops, expected):
    def beat(connection, lost):
        while is_alive(connection):
            time.sleep(5)
        lost.set()

    def main(node):
        lost = threading.Event()
        with node.db(autocommit=True) as connection:
            connection.execute(LOCK)
            threading.Thread(target=beat, args=(connection, lost), daemon=True).start()
            with node.holding():
                while not (lost.is_set() and stops):
                    time.sleep(60)

    assert violated(main, lost_sessions=1) == expected


async def work(node):
    with node.holding():
        await asyncio.sleep(5)


async def asyncpg_job(node, is_careful):
    import asyncpg

    pool = await asyncpg.create_pool(URL, min_size=1)
    connection = await pool.acquire()
    try:
        await connection.execute(LOCK)
        await work(node)
    finally:
        if is_careful:
            await pool.release(connection)
    await pool.release(connection)


async def psycopg_job(node, is_careful):
    from psycopg_pool import AsyncConnectionPool

    pool = AsyncConnectionPool(URL, min_size=1, open=False, kwargs={"autocommit": True})
    await pool.open()
    async with pool.connection() as connection:
        try:
            await connection.execute(LOCK)
            await work(node)
        finally:
            if is_careful:
                await connection.execute(UNLOCK)
        if not is_careful:
            await connection.execute(UNLOCK)


@pytest.mark.parametrize(
    ("job", "is_careful", "expected"),
    [
        (asyncpg_job, True, set()),
        (asyncpg_job, False, {"taken_over"}),
        (psycopg_job, True, set()),
        (psycopg_job, False, {"taken_over", "no_error"}),
    ],
)
def test_a_cancellation_leaks_a_lock_into_a_pool(job, is_careful, expected):
    async def main(node):
        await job(node, is_careful)

    assert violated(main) == set()
    assert violated(main, cancellations=1) == expected


@pytest.mark.parametrize(
    ("condition", "expected"), [("", {"exclusive"}), ("WHERE owner = %(me)s", set())]
)
def test_only_its_owner_may_release_a_row_with_an_expiry(condition, expected):
    def main(node):
        connection = node.db(autocommit=True)
        take = "UPDATE lease SET owner = %(me)s, ends = now() + '4 s' WHERE ends <= now()"
        while not connection.execute(take, {"me": node.name}).rowcount:
            time.sleep(1)
        with node.holding():
            time.sleep(2)
        connection.execute(f"UPDATE lease SET ends = '-infinity' {condition}", {"me": node.name})

    assert program(main, STORES).calibration.timing.lease_ms == 4000
    assert violated(main, crashes=1) == set()
    assert violated(main, pauses=1) == expected


@pytest.mark.parametrize(("autocommit", "expected"), [(False, set()), (True, {"exclusive"})])
def test_a_row_that_others_skip_is_locked_until_the_commit(autocommit, expected):
    def main(node):
        with node.db(autocommit=autocommit) as connection:
            while not connection.execute("SELECT FROM lease FOR UPDATE SKIP LOCKED").rowcount:
                time.sleep(1)
            with node.holding():
                time.sleep(2)

    assert violated(main, crashes=1) == expected
