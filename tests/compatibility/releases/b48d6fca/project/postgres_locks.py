"""Locks on PostgreSQL."""

import asyncio
import threading
import time

from splitbrain import Contenders
from splitbrain.stores import Postgres

URL = "postgresql://app@db.invalid/shop"


class RowLock(Contenders):
    """Correct."""

    stores = {"db": Postgres("CREATE TABLE jobs (id int); INSERT INTO jobs VALUES (1)")}

    def main(self, node):
        with node.db() as db:
            db.execute("SELECT id FROM jobs FOR UPDATE")
            with node.holding():
                time.sleep(2)


class KeepsConnection(Contenders):
    """Correct. The connection returns to the pool after the unlock."""

    stores = {"db": Postgres()}
    connections = 1

    def main(self, node):
        from psycopg_pool import ConnectionPool

        options = {"autocommit": True}
        with ConnectionPool(URL, min_size=self.connections, max_size=4, kwargs=options) as pool:
            pool.wait()
            self.job(node, pool)
            threading.Event().wait()

    def job(self, node, pool):
        with pool.connection() as db:
            db.execute("SELECT pg_advisory_lock(1)")
            with node.holding():
                time.sleep(2)
            db.execute("SELECT pg_advisory_unlock(1)")


class ColdPool(KeepsConnection):
    """The connection returns with its lock, to a pool that has no other."""

    def job(self, node, pool):
        with pool.connection() as db:
            db.execute("SELECT pg_advisory_lock(1)")
        with node.holding():
            time.sleep(2)
        with pool.connection() as db:
            db.execute("SELECT pg_advisory_unlock(1)")


class WarmPool(ColdPool):
    """The unlock goes to another connection."""

    connections = 2


class ResettingPool(Contenders):
    """The pool frees the lock before the work starts."""

    stores = {"db": Postgres()}

    async def main(self, node):
        import asyncpg

        async with asyncpg.create_pool(URL, min_size=1) as pool:
            await pool.execute("SELECT pg_advisory_lock(1)")
            with node.holding():
                await asyncio.sleep(2)


class NoFinally(Contenders):
    """A cancellation leaves the session open."""

    stores = {"db": Postgres()}

    async def main(self, node):
        import asyncpg

        db = await asyncpg.connect(URL)
        await db.execute("SELECT pg_advisory_lock(1)")
        with node.holding():
            await asyncio.sleep(2)
        await db.close()
