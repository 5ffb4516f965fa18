"""Unmodified drivers and pools reach the store, and no other server."""

import asyncio
import gc
import socket
import threading
import time
from contextlib import closing, suppress
from importlib.util import find_spec

import pytest

from splitbrain import check
from splitbrain.errors import ModelError
from splitbrain.locks.stores.postgres.connection import PORT, Connection
from splitbrain.locks.stores.postgres.server import Server
from splitbrain.stores import Postgres
from tests.locks.postgres.support import SCHEMA
from tests.locks.support import program, run_alone, violations

pytestmark = [pytest.mark.release, pytest.mark.usefixtures("installed")]
STORES = {"db": Postgres(SCHEMA)}
URL = "postgresql://app:secret@db.invalid/app"
LOCK = "SELECT pg_advisory_lock(1)"
UNLOCK = "SELECT pg_advisory_unlock(1)"


def needs(module):
    """Skip a test without a library that the extra `dev` lacks."""
    return pytest.mark.skipif(not find_spec(module), reason=f"{module} is not installed")


def work(node):
    with node.holding():
        time.sleep(2)


def psycopg2_pool(node, sql):
    from psycopg2.pool import ThreadedConnectionPool

    pool = ThreadedConnectionPool(2, 2, URL)
    with pool.getconn() as connection:
        connection.cursor().execute(sql)
    work(node)


def psycopg_pool(node, sql):
    from psycopg_pool import ConnectionPool

    with ConnectionPool(URL, min_size=2) as pool:
        with pool.connection() as connection:
            connection.execute(sql, prepare=True)
        work(node)


async def psycopg_async_pool(node, sql):
    from psycopg_pool import AsyncConnectionPool

    async with AsyncConnectionPool(URL, min_size=2, open=False) as pool:
        async with pool.connection() as connection:
            await connection.execute(sql)
        work(node)


async def asyncpg_pool(node, sql):
    import asyncpg

    async with (
        asyncpg.create_pool(URL, min_size=2, ssl="require") as pool,
        pool.acquire() as connection,
    ):
        await connection.fetchval(sql)
        work(node)


def sqlalchemy_session(node, sql):
    from sqlalchemy import Column, Integer, MetaData, Table, create_engine, text
    from sqlalchemy.orm import Session

    engine = create_engine(URL.replace(":", "+psycopg:", 1), pool_pre_ping=True)
    Table("lease", MetaData(), Column("id", Integer)).create(engine, checkfirst=True)
    with Session(engine) as session:
        session.execute(text(sql))
        session.commit()
        work(node)


async def sqlalchemy_async(node, sql):
    from sqlalchemy import text
    from sqlalchemy.ext.asyncio import create_async_engine

    engine = create_async_engine(URL.replace(":", "+asyncpg:", 1), pool_pre_ping=True)
    async with engine.begin() as connection:
        await connection.execute(text(sql))
    work(node)


def django_connection(node, sql):
    import django
    from django.conf import settings
    from django.db import connection, transaction

    database = {"ENGINE": "django.db.backends.postgresql", "NAME": "app", "HOST": "db.invalid"}
    settings.configure(DATABASES={"default": database}, INSTALLED_APPS=["django.contrib.postgres"])
    django.setup()
    with transaction.atomic():
        connection.cursor().execute(sql)
    work(node)


@pytest.mark.parametrize(
    "run",
    [
        pytest.param(psycopg2_pool, marks=needs("psycopg2")),
        psycopg_pool,
        psycopg_async_pool,
        asyncpg_pool,
        pytest.param(sqlalchemy_session, marks=needs("sqlalchemy")),
        pytest.param(sqlalchemy_async, marks=needs("sqlalchemy")),
        django_connection,
    ],
)
def test_only_the_lock_of_a_session_outlasts_a_commit(run):
    lasting = program(lambda node: run(node, LOCK), STORES, lost_calls=1)
    assert check(lasting, properties=["exclusive", "taken_over"]).verdict == "holds"
    keeps_connection = run in (psycopg2_pool, asyncpg_pool, django_connection)
    error = violations(lasting).get("no_error")
    assert error is None if keeps_connection else "to its pool" in error
    faulty = program(lambda node: run(node, "SELECT pg_advisory_xact_lock(1)"), STORES)
    assert "exclusive" in violations(faulty)


@pytest.mark.parametrize("driver", ["asyncpg", "psycopg"])
def test_a_client_timeout_cancels_the_wait(driver):
    module = pytest.importorskip(driver)

    async def connect():
        if driver == "asyncpg":
            return await module.connect(URL)
        return await module.AsyncConnection.connect(URL, autocommit=True)

    async def attempts():
        holder = await connect()
        waiter = await connect()
        await holder.execute(LOCK)
        start = time.time()
        with suppress(TimeoutError):
            await asyncio.wait_for(waiter.execute(LOCK), 3)
        await waiter.execute("SELECT 1")
        await holder.execute(f"{UNLOCK}; {LOCK}")
        return round(time.time() - start)

    assert run_alone(lambda node: asyncio.run(attempts()), STORES) == 3


@needs("psycopg2")
def test_threads_share_a_connection_of_psycopg2():
    import psycopg2

    def query(node):
        connection = psycopg2.connect(URL, options="-c lock_timeout=3s")
        threading.Thread(target=connection.commit).start()
        cursor = connection.cursor()
        cursor.execute("SELECT current_setting('lock_timeout'), repeat(%s, 2)", [300_000 * "x"])
        return cursor.fetchone()

    assert run_alone(query, STORES) == ("3s", 600_000 * "x")


@pytest.mark.parametrize(
    ("sql", "expected"),
    [
        ("INSERT INTO log SELECT 1 WHERE NOT EXISTS (TABLE log)", {"exclusive"}),
        ("UPDATE lease SET n = 1 WHERE id IN (SELECT id FROM lease WHERE n = 0)", {"exclusive"}),
        ("UPDATE lease SET n = 1 WHERE n = 0", set()),
        ("INSERT INTO lease VALUES (3) ON CONFLICT DO NOTHING", set()),
    ],
)
def test_two_single_statements_can_overlap(sql, expected):
    def main(node):
        if node.db(autocommit=True).execute(sql).rowcount:
            work(node)

    assert set(violations(program(main, STORES, races=1))) == expected


def test_later_transactions_are_no_attempts_to_get_the_lock():
    def main(node):
        with node.db() as connection:
            connection.execute(LOCK)
            work(node)
        time.sleep(1)
        with node.db() as connection:
            connection.execute("TABLE lease")
        threading.Event().wait()

    assert violations(program(main, STORES)) == {}


@needs("sqlalchemy")
@pytest.mark.parametrize("run", [sqlalchemy_session, sqlalchemy_async])
def test_a_trace_has_no_opening_queries(run):
    model = program(lambda node: run(node, "SELECT 'no lock'"), STORES)
    with pytest.raises(AssertionError, match="no lock") as failure:
        check(model).assert_holds()
    assert "version()" not in str(failure.value)


def test_a_dropped_connection_releases_its_lock():
    def main(node):
        node.db().execute(LOCK)
        work(node)

    assert "exclusive" in violations(program(main, STORES))


def test_a_lock_that_depends_on_the_garbage_collector_is_an_error():
    def main(node):
        cycle = [node.db().execute(LOCK)]
        cycle.append(cycle)
        del cycle
        work(node)

    with pytest.raises(ModelError, match="garbage collector"):
        violations(program(main, STORES))


@pytest.mark.parametrize("sql", ["LISTEN jobs", "SELECT pg_sleep(1)"])
@pytest.mark.parametrize(
    "run",
    [
        pytest.param(psycopg2_pool, marks=needs("psycopg2")),
        psycopg_pool,
        asyncpg_pool,
        pytest.param(sqlalchemy_async, marks=needs("sqlalchemy")),
    ],
)
def test_the_code_cannot_catch_a_refusal(run, sql):
    def main(node):
        with suppress(Exception):
            asyncio.run(run(node, sql))

    with pytest.raises(ModelError, match=r"test_drivers.py:\d+: .*(LISTEN|pg_sleep)"):
        violations(program(main, STORES))


@pytest.mark.parametrize(("timeout", "grade"), [(0, "limit"), (3000, "holds")])
def test_a_server_timeout_frees_the_lock_of_a_paused_holder(timeout, grade):
    def main(node):
        with node.db(autocommit=True, options=f"-c idle_session_timeout={timeout}") as connection:
            connection.execute(LOCK)
            work(node)

    table = program(main, STORES).check_faults(repeats=1)
    table.assert_holds()
    assert table.rows["pause"].cells["taken_over"].grade == grade


@pytest.fixture(scope="module")
def second_server():
    with closing(Server()) as server:
        yield server


def session_count(server, database):
    # A session is counted when it ends, at the latest.
    sql = f"SELECT sessions + numbackends FROM pg_stat_database WHERE datname = '{database}'"
    return int(server.admin.query(sql)[0])


def count_leases(module, url):
    """The rows of a table that only the store has, as a contender sees them."""
    sql = "SELECT count(*) FROM lease"

    async def count():
        if module.__name__ == "asyncpg":
            return await (await module.connect(url)).fetchval(sql)
        cursor = module.connect(url).cursor()
        cursor.execute(sql)
        return cursor.fetchone()[0]

    return run_alone(lambda node: asyncio.run(count()), STORES)


@pytest.fixture
def elsewhere(second_server, monkeypatch):
    """The socket folder of a second server, to which the test must not connect."""
    monkeypatch.setenv("PGPORT", str(PORT))
    before = session_count(second_server, "template1")
    yield str(second_server.folder)
    gc.collect()
    assert session_count(second_server, "template1") == before


@pytest.mark.parametrize("driver", ["asyncpg", "psycopg", "psycopg2"])
@pytest.mark.parametrize("source", ["url", "variables", "service"])
def test_no_address_leads_to_another_server(driver, source, elsewhere, monkeypatch, tmp_path):
    module = pytest.importorskip(driver)
    services = tmp_path / "services"
    services.write_text(f"[other]\nhost={elsewhere}\n", encoding="utf-8")
    monkeypatch.setenv("PGSERVICEFILE", str(services))
    monkeypatch.setenv("PGHOST", elsewhere)
    suffix = {
        "url": f"?host={elsewhere}&port={PORT}",
        "variables": "",
        "service": "?service=other",
    }[source]
    assert count_leases(module, f"postgresql://postgres@/template1{suffix}") == 2


@pytest.mark.parametrize("driver", ["asyncpg", "psycopg", "psycopg2"])
@pytest.mark.parametrize("source", ["url", "hostaddr", "variables"])
def test_no_address_leads_to_a_tcp_port(driver, source, monkeypatch):
    module = pytest.importorskip(driver)
    if driver == "asyncpg" and source == "hostaddr":
        pytest.skip("not applicable: asyncpg has no such option")
    with socket.create_server(("127.0.0.1", 0)) as listener:
        host, port = listener.getsockname()
        monkeypatch.setenv("PGHOST", host)
        monkeypatch.setenv("PGHOSTADDR", host)
        monkeypatch.setenv("PGPORT", str(port))
        url = {
            "url": f"postgresql://app@{host}:{port}/app",
            "hostaddr": f"postgresql://app@/app?hostaddr={host}&port={port}",
            "variables": "postgresql://app@/app",
        }[source]
        assert count_leases(module, url) == 2
        listener.setblocking(False)
        with pytest.raises(BlockingIOError):
            listener.accept()


def test_the_second_server_counts_a_real_connection(second_server):
    settings = (("user", "postgres"), ("database", "postgres"))
    before = session_count(second_server, "postgres")
    with closing(Connection(second_server.folder, settings)):
        assert session_count(second_server, "postgres") > before


@needs("psycopg2")
def test_the_class_of_psycopg2_reaches_no_other_server(elsewhere):
    import psycopg2

    address = f"host={elsewhere} port={PORT} user=postgres dbname=template1"
    failure = violations(program(lambda node: psycopg2.extensions.connection(address), STORES))
    assert "splitbrain allows" in failure["no_error"]


def test_libpq_itself_reaches_no_other_server(elsewhere):
    import psycopg

    address = f"host={elsewhere} port={PORT} user=postgres dbname=template1"
    with pytest.raises(ModelError, match=r"PGconn\.connect"):
        violations(program(lambda node: psycopg.pq.PGconn.connect(address.encode()), STORES))
    with pytest.raises(ModelError, match="real connection"):
        violations(program(lambda node: psycopg.connect(address)))


def test_a_finaliser_reaches_no_other_server(elsewhere):
    import psycopg

    class Guard:
        def __del__(self):
            psycopg.connect(host=elsewhere, port=PORT, user="postgres", dbname="template1")

    def main(node):
        guard = Guard()
        guard.cycle = guard
        work(node)

    assert "exclusive" in violations(program(main, STORES))


@pytest.mark.parametrize("driver", ["psycopg", "psycopg2"])
def test_an_earlier_connection_is_refused_and_works_after_the_check(driver, second_server):
    module = pytest.importorskip(driver)
    with closing(
        module.connect(host=str(second_server.folder), port=PORT, user="postgres")
    ) as connection:
        cursor = connection.cursor()
        with pytest.raises(ModelError, match="real connection"):
            violations(program(lambda node: cursor.execute(LOCK), STORES))
        cursor.execute(UNLOCK)
        assert cursor.fetchone() == (False,)


def test_an_unlock_on_another_connection_is_found_although_main_returns():
    def main(node):
        with node.db() as first, node.db() as second:
            first.execute(LOCK)
            work(node)
            second.execute(UNLOCK)

    assert "n1.2 cannot release advisory lock 1" in violations(program(main, STORES))["no_error"]
