"""Two services that take a PostgreSQL advisory lock, and return its connection to a pool.

pip install 'psycopg[binary,pool]' asyncpg
splitbrain check examples/advisory_lock.py:Job
splitbrain check examples/advisory_lock.py:AsyncJob

The lock belongs to the connection. To correct either, keep one connection until the work is done.
"""

import asyncio
import threading
import time

from splitbrain import Contenders
from splitbrain.stores import Postgres

URL = "postgresql://app@db.invalid/shop"


class Job(Contenders):
    """The pool unlocks on another connection, so nobody else gets the lock."""

    stores = {"db": Postgres()}

    def main(self, node):
        from psycopg_pool import ConnectionPool

        with ConnectionPool(URL, min_size=2, kwargs={"autocommit": True}) as pool:
            pool.wait()
            with pool.connection() as connection:
                connection.execute("SELECT pg_advisory_lock(1)")
            with node.holding():
                time.sleep(5)
            with pool.connection() as connection:
                connection.execute("SELECT pg_advisory_unlock(1)")
            # The service keeps running.
            threading.Event().wait()


class AsyncJob(Contenders):
    """This pool resets a connection when it returns, so the work runs without the lock."""

    stores = {"db": Postgres()}

    async def main(self, node):
        import asyncpg

        async with asyncpg.create_pool(URL, min_size=1) as pool:
            await pool.execute("SELECT pg_advisory_lock(1)")
            with node.holding():
                await asyncio.sleep(5)
            await pool.execute("SELECT pg_advisory_unlock(1)")
