"""A connection that returns to its pool with a session's lock is an error."""

import asyncio
import time
from functools import partial

import pytest

from splitbrain.stores import Postgres
from tests.locks.support import program, violations

pytestmark = pytest.mark.usefixtures("installed")
STORES = {"db": Postgres()}
URL = "postgresql://app@db.invalid/app"
LOCK = "SELECT pg_advisory_lock(1)"
UNLOCK = "SELECT pg_advisory_unlock_all()"


def psycopg_pool(sql, kind="ConnectionPool", min_size=1, **options):
    import psycopg_pool

    cls = getattr(psycopg_pool, kind)
    with cls(URL, min_size=min_size, kwargs={"autocommit": True}, **options) as pool:
        with pool.connection() as connection:
            connection.execute(sql)
        time.sleep(1)


async def psycopg_async_pool(sql):
    from psycopg_pool import AsyncConnectionPool

    async with AsyncConnectionPool(URL, min_size=1, open=False) as pool:
        async with pool.connection() as connection:
            await connection.execute(sql)
        await asyncio.sleep(1)


def psycopg2_pool(sql, kind="ThreadedConnectionPool", **options):
    import psycopg2.pool

    pool = getattr(psycopg2.pool, kind)(1, 5, URL)
    connection = pool.getconn()
    connection.cursor().execute(sql)
    pool.putconn(connection, **options)
    time.sleep(1)


async def asyncpg_pool(sql, **options):
    import asyncpg

    async with asyncpg.create_pool(URL, min_size=1, **options) as pool:
        await pool.execute(sql)
        await asyncio.sleep(1)


def sqlalchemy_pool(sql, kind="QueuePool", on_checkin=None):
    from sqlalchemy import create_engine, event, pool

    engine = create_engine(URL.replace(":", "+psycopg:", 1), poolclass=getattr(pool, kind))
    if on_checkin:
        event.listen(engine, "checkin", on_checkin)
    with engine.connect() as connection:
        connection.exec_driver_sql(sql)
    time.sleep(1)


async def sqlalchemy_async_pool(sql):
    from sqlalchemy.ext.asyncio import create_async_engine

    engine = create_async_engine(URL.replace(":", "+asyncpg:", 1))
    async with engine.connect() as connection:
        await connection.exec_driver_sql(sql)
    await asyncio.sleep(1)


def django_pool(sql, pool):
    import django
    from django.conf import settings
    from django.db import connection

    database = {"ENGINE": "django.db.backends.postgresql", "NAME": "app", "HOST": "db.invalid"}
    settings.configure(DATABASES={"default": database | {"OPTIONS": {"pool": pool}}})
    django.setup()
    # Django keeps its pools in a class attribute, which all processes would share.
    connection._connection_pools = {}
    connection.cursor().execute(sql)
    connection.close()
    time.sleep(1)


def unlock(connection, *details):
    connection.execute(UNLOCK)


def error(run, sql):
    return violations(program(lambda node: run(sql), STORES)).get("no_error", "")


@pytest.mark.release
@pytest.mark.parametrize(
    ("package", "run"),
    [
        ("psycopg_pool", psycopg_pool),
        ("psycopg_pool", psycopg_async_pool),
        ("psycopg2", psycopg2_pool),
        ("psycopg2", partial(psycopg2_pool, kind="SimpleConnectionPool")),
        ("asyncpg", partial(asyncpg_pool, reset=lambda connection: asyncio.sleep(0))),
        ("sqlalchemy", sqlalchemy_pool),
        ("sqlalchemy", sqlalchemy_async_pool),
        ("django", partial(django_pool, pool={"min_size": 1})),
    ],
)
def test_only_a_lock_that_the_session_keeps_is_reported(package, run):
    pytest.importorskip(package)
    assert "n1.1 to its pool with advisory lock 1 (test_pools.py:" in error(run, LOCK)
    assert not error(run, "SELECT pg_advisory_xact_lock(1)")
    assert not error(run, f"{LOCK}, pg_advisory_unlock(1)")


@pytest.mark.release
@pytest.mark.parametrize(
    ("package", "run"),
    [
        ("psycopg_pool", partial(psycopg_pool, reset=unlock)),
        ("psycopg_pool", partial(psycopg_pool, kind="NullConnectionPool", min_size=0)),
        ("psycopg2", partial(psycopg2_pool, close=True)),
        ("asyncpg", asyncpg_pool),
        ("sqlalchemy", partial(sqlalchemy_pool, kind="NullPool")),
        ("sqlalchemy", partial(sqlalchemy_pool, on_checkin=unlock)),
        ("django", partial(django_pool, pool=False)),
    ],
)
def test_a_pool_may_reset_or_close_the_connection(package, run):
    pytest.importorskip(package)
    assert not error(run, LOCK)


@pytest.mark.release
def test_the_lock_is_reported_although_main_returns_at_once():
    def run(sql):
        from psycopg_pool import ConnectionPool

        with ConnectionPool(URL, min_size=1) as pool, pool.connection() as connection:
            connection.execute(sql)

    assert "to its pool" in error(run, LOCK)
