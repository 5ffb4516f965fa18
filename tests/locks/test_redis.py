"""The Redis store answers as a real redis-server does."""

import shutil
import socket
import subprocess
import tempfile
import time
from random import Random

import pytest

from splitbrain.locks.stores.redis_protocol import COMMANDS
from splitbrain.stores import Redis
from tests.locks.support import run_alone

#: The unit of all durations, in seconds. The real duration of the test is negligible against it.
UNIT = 10_000
TEMPLATES = """
    SET k v, SET k v NX, SET k v NX EX s, SET k v NX PX ms, SET k v XX PX ms, SET k v KEEPTTL,
    SET k v GET, SET k v EX 0, SET k v EX 1.5, SETNX k v, SETEX k s v, PSETEX k ms v, GET k,
    GETDEL k, GETEX k PX ms, MGET k k, MSET k v k v, MSETNX k v k v, APPEND k v, STRLEN k, INCR k,
    INCRBY k 2, DECR k, DECRBY k 2, DEL k, DEL k k, UNLINK k, EXISTS k, TYPE k, RENAME k k,
    KEYS k, EXPIRE k s, EXPIRE k s NX, EXPIRE k s LT, EXPIRE k 0, PEXPIRE k ms, EXPIREAT k 1,
    PEXPIREAT k 1, PERSIST k, TTL k, PTTL k, HSET k f v, HSETNX k f v, HMSET k f v, HGET k f,
    HGETALL k, HKEYS k, HLEN k, HEXISTS k f, HDEL k f, HINCRBY k f 1, LPUSH k v, RPUSH k v,
    RPOP k, LLEN k, LINDEX k 0, LRANGE k 0 -1, LREM k 0 v, LTRIM k 0 0, RPOPLPUSH k k,
    BRPOP k k 0.002, SADD k f, SREM k f, SCARD k, SISMEMBER k f, SMEMBERS k, ZADD k 2 v,
    ZREM k v, ZCARD k, ZCOUNT k 0 2, ZRANK k v, ZSCORE k v, ZRANGE k 0 0, ZRANGEBYSCORE k 0 9,
    ZREMRANGEBYSCORE k 0 1.5, PING, PUBLISH k v, WATCH k, WATCH k k, UNWATCH, EVAL release 1 k v,
    EVAL extend 1 k v ms, EVAL take 1 k v ms, SCAN 0 MATCH k COUNT 99, GETSET k v,
    RENAMENX k k, LPOP k, BLPOP k 0.002, ZADD k NX 1.5 v, HMGET k f
"""
SCRIPTS = {
    "release": "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end",
    "extend": """if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end
        local left = redis.call('pttl', KEYS[1])
        if left < 0 then return false end
        return redis.call('pexpire', KEYS[1], ARGV[2] + left)""",
    "take": "return {redis.call('set', KEYS[1], ARGV[1], 'nx', 'px', ARGV[2]), 7}",
}
#: Lets a unit of time pass on the real server. It expires the keys itself, a millisecond later.
AGE = f"""for _, key in ipairs(redis.call('keys', '*')) do
    local left = redis.call('pttl', key)
    if left >= 0 then redis.call('pexpire', key, math.max(1, left - {UNIT * 1000})) end
end"""


class Connection:
    def __init__(self, connected, protocol):
        self.socket = connected
        self.file = connected.makefile("rb")
        self.call("HELLO", protocol)

    def call(self, *words):
        parts = "".join(f"${len(str(word))}\r\n{word}\r\n" for word in words)
        self.socket.sendall(f"*{len(words)}\r\n{parts}".encode())
        return self.read()

    def read(self):
        line = self.file.readline().decode().strip()
        kind, rest = line[0], line[1:]
        if line in ("_", "$-1", "*-1"):
            return None
        if kind == "$":
            return self.file.read(int(rest) + 2)
        if kind in "*~":
            return [self.read() for _ in range(int(rest))]
        if kind == "%":
            return {self.read(): self.read() for _ in range(int(rest))}
        if kind == ":" and int(rest) > UNIT / 2:
            return float(f"{int(rest):.1e}")
        return "error" if kind == "-" else line


def random_commands(seed):
    """Pairs of a connection's index and a command. None lets a unit of time pass."""
    draw = Random(seed).choice
    values = {"k": "ab", "v": "1xy", "s": [UNIT, 2 * UNIT], "ms": [1000 * UNIT, 2000 * UNIT]}
    values |= {name: [script] for name, script in SCRIPTS.items()}
    templates = [template.split() for template in TEMPLATES.split(",")]

    def command(choices):
        return [draw(values.get(word, [word])) for word in draw(choices)]

    for _ in range(100):
        index = draw([0, 1])
        kind = draw(range(10))
        if kind == 0:
            # Ageing a key would count as a change for its watchers.
            yield from [(0, ["UNWATCH"]), (1, ["UNWATCH"]), (0, None)]
        elif kind == 1:
            yield index, command([["WATCH", "k"]])
            yield 1 - index, command(templates)
            queued = command([each for each in templates if each[0] != "WATCH"])
            for words in (["MULTI"], queued, [draw(["EXEC", "EXEC", "DISCARD"])]):
                yield index, words
        else:
            yield index, command(templates)


def transcript(seed, connections, let_time_pass):
    return [
        (index, words, connections[index].call(*words) if words else let_time_pass())
        for index, words in random_commands(seed)
    ]


@pytest.fixture(scope="module")
def server_path():
    if not shutil.which("redis-server"):
        pytest.skip("redis-server is not installed")
    with tempfile.TemporaryDirectory() as folder:
        path = f"{folder}/socket"
        command = ["redis-server", "--port", "0", "--unixsocket", path, "--save", "", "--hz", "500"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, cwd=folder) as server:
            try:
                assert any(b"ready to accept" in line.lower() for line in server.stdout)
                yield path
            finally:
                server.terminate()


@pytest.mark.sampled(2, extended=4)
@pytest.mark.parametrize("seed", range(200))
def test_random_commands_get_the_replies_of_a_real_server(seed, server_path):
    protocol = 2 + seed % 2

    def simulated(node):
        sockets = [socket.create_connection((node.redis.host, 6379)) for _ in range(2)]
        connections = [Connection(each, protocol) for each in sockets]
        return transcript(seed, connections, lambda: time.sleep(UNIT))

    def age():
        real[0].call("EVAL", AGE, 0)
        time.sleep(0.003)
        real[0].call("EXISTS", "a", "b")

    with socket.socket(socket.AF_UNIX) as first, socket.socket(socket.AF_UNIX) as second:
        first.connect(server_path)
        second.connect(server_path)
        real = [Connection(first, protocol), Connection(second, protocol)]
        real[0].call("FLUSHALL")
        expected = transcript(seed, real, age)
    actual = run_alone(simulated, {"redis": Redis()})
    for number, reply in enumerate(expected):
        assert actual[number] == reply, expected[max(0, number - 4) : number]


def test_the_comparison_covers_every_command():
    compared = {template.split()[0].encode() for template in TEMPLATES.split(",")}
    assert COMMANDS - compared == {b"TIME"}


def test_times_are_exact():
    def main(node):
        client = node.redis()
        client.set("key", 1, px=1500)
        remaining = []
        for seconds in (0.1, 0.333, 1.066, 0.001):
            time.sleep(seconds)
            remaining.append(client.pttl("key"))
        return remaining, client.time()[0] == int(time.time())

    assert run_alone(main, {"redis": Redis()}) == ([1400, 1067, 1, -2], True)


def test_servers_and_databases_are_separate():
    def main(node):
        node.a(db=1).set("key", 1)
        return [client.get("key") for client in (node.a(db=1), node.a(), node.b(db=1))]

    assert run_alone(main, {"a": Redis(), "b": Redis()}) == [b"1", None, None]
