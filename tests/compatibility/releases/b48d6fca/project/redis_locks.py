"""Locks on Redis. Unless a class says so, it leaves its intent and its deadlines to be detected."""

import random
import threading
import time

import redis

from splitbrain import Contenders
from splitbrain.stores import Redis

RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end"


def connect(node):
    return redis.from_url(node.redis.url, socket_timeout=1, decode_responses=True)


def work(node, seconds=2):
    with node.holding():
        time.sleep(seconds)


class TriesOnce(Contenders):
    """Correct. A loser returns."""

    stores = {"redis": Redis()}

    def main(self, node):
        r = connect(node)
        if r.set("job", node.name, nx=True, ex=4):
            work(node)
            r.eval(RELEASE, 1, "job", node.name)


class Waits(TriesOnce):
    """Correct. Calls have no timeout, so a slow reply can use up the lease."""

    def main(self, node):
        r = redis.from_url(node.redis.url, socket_timeout=None)
        while not r.set("job", node.name, nx=True, ex=4):
            time.sleep(1)
        work(node)
        r.eval(RELEASE, 1, "job", node.name)


class Migration(TriesOnce):
    """Correct. The work runs once."""

    lease_seconds = 4

    def main(self, node):
        r = connect(node)
        while not r.get("done"):
            if r.set("job", node.name, nx=True, ex=self.lease_seconds):
                if not r.get("done"):
                    work(node)
                    r.set("done", 1)
                r.eval(RELEASE, 1, "job", node.name)
                return
            time.sleep(1)


class MigrationWithoutLease(Migration):
    """A crash orphans the lock before the work is done."""

    lease_seconds = None


class KeepsTheKey(TriesOnce):
    """The key stays after the work, so nobody works again."""

    def main(self, node):
        r = connect(node)
        if r.set("job", node.name, nx=True, ex=4):
            work(node)
            r.set("job", "finished")


class DeclaredOnce(KeepsTheKey):
    """Correct, because that is intended."""

    runs_once = True


class Jitter(TriesOnce):
    """Two contenders can both see that the key is absent."""

    def main(self, node):
        r = connect(node)
        r.ping()
        time.sleep(random.uniform(0, 3))
        if not r.exists("job"):
            r.set("job", node.name, ex=30)
            work(node, 5)
            r.eval(RELEASE, 1, "job", node.name)


class ExpiresLater(TriesOnce):
    """The expiry is a second call, and the release assumes that the key is still there."""

    def main(self, node):
        r = connect(node)
        while not r.setnx("job", node.name):
            time.sleep(1)
        r.expire("job", 4)
        work(node)
        assert r.delete("job"), "the key is gone"


class LoserServes(TriesOnce):
    """A loser keeps running, and looks like a waiter."""

    def main(self, node):
        super().main(node)
        threading.Event().wait()


class Backoff(TriesOnce):
    """A waiter doubles its sleep, and so misses the detected takeover time."""

    def main(self, node):
        r = connect(node)
        delay = 1
        while True:
            try:
                if r.set("job", node.name, nx=True, ex=10):
                    break
            except redis.RedisError:
                pass
            time.sleep(delay)
            delay = min(60, 2 * delay)
        work(node)
        r.eval(RELEASE, 1, "job", node.name)
