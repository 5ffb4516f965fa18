"""Random small locks, most of them wrong."""

import socket
import threading
import time
from contextlib import suppress
from random import Random

from splitbrain.stores import Plain, Redis
from tests.locks.support import Lease, program

FAULTS = (
    {"late_starts": 1},
    {"races": 2},
    {"crashes": 1, "restarts": 1},
    {"pauses": 1},
    {"pauses": 1},
    {"lost_calls": 1},
    {"slow_calls": 1},
    {"slow_calls": 1},
    {"outages": 1},
    {"failovers": 1},
)
IF_OWNER = "if redis.call('get', 'k') == ARGV[1] then return redis.call({}) end"


class RedisLease:
    """The methods of `Lease` on Redis. It is much faster than redis-py."""

    def __init__(self, host, timeout):
        self.address = (host, 6379)
        self.timeout = timeout

    def _call(self, *words):
        parts = "".join(f"${len(str(word))}\r\n{word}\r\n" for word in words)
        with socket.create_connection(self.address, self.timeout) as connection:
            connection.sendall(f"*{len(words)}\r\n{parts}".encode())
            last = connection.recv(100).split()[-1].decode()
        return None if last == "$-1" else last

    def get(self):
        return self._call("GET", "k")

    def take(self, name, seconds):
        return self._call("SET", "k", name, "NX", "EX", seconds)

    def put(self, name, seconds):
        return self._call("SET", "k", name, "EX", seconds)

    def renew(self, name, seconds):
        return self._call("EVAL", IF_OWNER.format(f"'expire', 'k', {seconds}"), 0, name)

    def delete(self):
        self._call("DEL", "k")

    def release(self, name):
        self._call("EVAL", IF_OWNER.format("'del', 'k'"), 0, name)


def random_program(seed, **bounds):
    """A model with one kind of fault."""
    draw = Random(seed).choice
    uses_redis = draw([True, False])
    lease = draw([2, 3])
    interval = draw([0.5, 0.7, 1])
    work = draw([0.5, 1, 1.5])
    timeout = draw([None, 0.5, 1])
    attempts = draw([1, 4, 100, 100])
    acquisition = draw(["atomic", "atomic", "atomic", "check first", "expire later", "reentrant"])
    renewal = draw(["none", "none", "checked", "ignored", "overwrite", "thread"])
    release = draw(["atomic", "atomic", "check first", "blind", "if in time", "none"])
    deadline = draw(["none", "none", "from request", "from reply"])
    tolerated = draw([(), (OSError,)])
    nodes = draw([2, 3])

    def acquire(db, name):
        if acquisition == "check first":
            return db.get() is None and db.put(name, lease)
        if acquisition == "expire later":
            return db.take(name, 1000) and db.renew(name, lease)
        return db.take(name, lease) or (acquisition == "reentrant" and db.get() == name)

    def keep_renewing(db, name):
        for _ in range(3):
            time.sleep(work / 2)
            with suppress(*tolerated):
                db.renew(name, lease)

    def hold(node, db, asked):
        remaining = {"from request": asked + lease - time.monotonic(), "from reply": lease}
        if renewal == "thread":
            threading.Thread(target=keep_renewing, args=(db, node.name), daemon=True).start()
        with node.holding(remaining.get(deadline)):
            time.sleep(2 * work if renewal == "thread" else work)
            if renewal in ("none", "thread"):
                return
            for _ in range(2):
                with suppress(*tolerated):
                    renew = db.put if renewal == "overwrite" else db.renew
                    if not renew(node.name, lease) and renewal == "checked":
                        return
                time.sleep(work)

    def main(node):
        db = RedisLease(node.db.host, timeout) if uses_redis else node.db(timeout=timeout)
        for _ in range(attempts):
            asked = time.monotonic()
            with suppress(*tolerated):
                if acquire(db, node.name):
                    break
            time.sleep(interval)
        else:
            return
        hold(node, db, asked)
        if release == "atomic":
            db.release(node.name)
        elif (
            release == "blind"
            or (release == "check first" and db.get() == node.name)
            or (release == "if in time" and time.monotonic() < asked + lease)
        ):
            db.delete()

    stores = {"db": Redis() if uses_redis else Plain(Lease(), loses_writes=True)}
    faults = FAULTS[seed % len(FAULTS)]
    return program(main, stores, nodes=nodes, lease=lease, seconds=3 * lease + 1, **faults | bounds)
