"""Public lock libraries on PostgreSQL. Install one, and run `splitbrain check` on its class."""

import asyncio
import os
import time

from splitbrain import Contenders
from splitbrain.stores import Postgres

URL = "postgresql://app@db.invalid/app"
ENGINE_URL = "postgresql+psycopg2://app@db.invalid/app"
MUTEX_TABLE = """CREATE TABLE mutex_lock (lock_name text UNIQUE, locked int, instance_id text,
    last_heartbeat timestamptz, acquired_at timestamptz)"""
LOCK_TABLE = """CREATE TABLE distributed_lock (resource_name text PRIMARY KEY, lock_owner text,
    last_heartbeat timestamp, created_at timestamp DEFAULT now(), updated_at timestamp DEFAULT now())"""


class SqlalchemyDlock(Contenders):
    """sqlalchemy-dlock 0.9.0."""

    stores = {"db": Postgres()}

    def main(self, node):
        from sqlalchemy import create_engine
        from sqlalchemy_dlock import create_sadlock

        engine = create_engine(ENGINE_URL)
        with engine.connect() as connection, create_sadlock(connection, "job"), node.holding():
            time.sleep(5)


class AsyncpgLock(Contenders):
    """asyncpg-lock 0.0.3."""

    stores = {"db": Postgres()}

    async def main(self, node):
        from asyncpg_lock import AdvisoryLockGuard, connect_func

        async def lead():
            with node.holding():
                await asyncio.Event().wait()

        await AdvisoryLockGuard(connect=connect_func(URL)).run(1, lead)


class Pals(Contenders):
    """PALs 0.4.0."""

    stores = {"db": Postgres()}

    def main(self, node):
        from pals import Locker

        with Locker("app", ENGINE_URL).lock("job"), node.holding():
            time.sleep(5)


class PostgresqlLock(Contenders):
    """postgresql-lock 0.2.2, which needs Python 3.12."""

    stores = {"db": Postgres()}

    def main(self, node):
        import psycopg2
        from postgresql_lock import Lock

        with Lock(psycopg2.connect(URL), "job"), node.holding():
            time.sleep(5)


class PgDlock(Contenders):
    """pg-dlock 0.0.0a2, which needs Python 3.12."""

    stores = {"db": Postgres()}

    def main(self, node):
        from pg_dlock import Locker

        with Locker(URL) as locker, locker.lock("job", scope="transaction"), node.holding():
            time.sleep(5)


class PostgresMutex(Contenders):
    """postgres-mutex 0.1.0, with work that outlasts its lease."""

    stores = {"db": Postgres(MUTEX_TABLE)}

    def main(self, node):
        from postgres_mutex import Mutex

        mutex = Mutex(URL, "job", alert_threshold=20, stale_threshold=30)
        mutex.create_schema()
        with mutex.acquire() as acquired:
            if acquired:
                with node.holding():
                    for _ in range(9):
                        if mutex.held:
                            time.sleep(5)


class DistributedPgLock(Contenders):
    """distributed-pg-lock 0.1.2. It has a global engine, so copy its package beside this file."""

    stores = {"db": Postgres(LOCK_TABLE)}

    def main(self, node):
        os.environ["DB_URL"] = ENGINE_URL
        from distributed_pg_lock import DistributedLockManager

        with DistributedLockManager().get_lock("job") as lock:
            if lock.is_acquired:
                with node.holding():
                    time.sleep(90)
