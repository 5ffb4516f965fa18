"""The Redis store answers as a real redis-server does."""

import shutil
import socket
import subprocess
import tempfile
import time
from random import Random
from types import SimpleNamespace

import pytest

from splitbrain.locks.stores.redis_protocol import COMMANDS, digest_of, encode
from splitbrain.stores import Redis
from tests.locks.support import program, run_alone, violations
from tests.tiers.markers import marked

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
DIGEST = digest_of(b"return 1").decode()
EDGE_COMMANDS = f"""
    EVALSHA {DIGEST} 0, MULTI, EVALSHA {DIGEST} 0, SET a 1, EXEC, MULTI, SET a, DEL a, EXEC, GET a,
    SET a 2 NX XX, SET a 2 NX GET, SET a 2 EX 9 PX 9, SET a 2 EX 9 KEEPTTL, SET a 2 PX -1,
    SET a 2 PX 10.0, SETEX a 0 2, PSETEX a 0 2, EXPIRE a 1.5, EXPIRE a 90000 GT, EXPIRE a 90000 XX,
    EXPIRE a 9 NX XX, TTL a, SET a 2 PXAT 1, GET a, SET a 2 EXAT 0, SET a 2 EX 90000, INCR a, TTL a,
    GETEX a PERSIST, TTL a, GETEX a EX 0, GET a, PEXPIRE a -1, GET a, BLPOP a -1, SET a 1
"""
EDGE_SCRIPTS = """return 1
    return misspelled == nil
    token = 1
    local function f() return 1 end return f()
    print(1)
    return (
    return redis.replicate_commands()
    return redis.sha1hex('a')
    return type(redis.pcall('lpop', 'a').err)
    return redis.pcall('get', 'none') == false
    return type(select(2, pcall(redis.call, 'lpop', 'a')))
    return {pcall(tonumber, '1')}
    return redis.call('set', 'a', 1).ok
    return redis.call('set', 'a', nil)
    return redis.call('pexpire', 'a', 1.5)
    return redis.call('blpop', 'none', 0)
    return redis.call('watch', 'a')
    return {1.9, true, false, 'a', nil, 2}
    return cjson.decode(redis.call('get', 'none'))
    return cjson.decode('{')
    return cjson.decode('{"a": [7]}').a[1]
    return cjson.encode({1893456000000001, 1.5, 'a/1', {}})
    return tostring(1893456000000001)
    redis.call('set', 'a', 7) error('late')
    return redis.call('get', 'a')"""
EDGE_CASES = [
    *[command.split() for command in EDGE_COMMANDS.split(",")],
    *[["EVAL", script, 0] for script in EDGE_SCRIPTS.splitlines()],
    ["EVALSHA", DIGEST.upper(), 0],
]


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


@pytest.mark.soak
@pytest.mark.parametrize("seed", marked(range(200), ci=range(3), release=range(3, 40)))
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


def test_edge_cases_get_the_replies_of_a_real_server(server_path):
    def replies(connected):
        connection = Connection(connected, 2)
        return [(words, connection.call(*words)) for words in EDGE_CASES]

    def simulated(node):
        return replies(socket.create_connection((node.redis.host, 6379)))

    with socket.socket(socket.AF_UNIX) as real:
        real.connect(server_path)
        Connection(real, 2).call("FLUSHALL")
        Connection(real, 2).call("SCRIPT", "FLUSH")
        expected = replies(real)
    actual = run_alone(simulated, {"redis": Redis()})
    differences = [own for own, other in zip(actual, expected, strict=True) if own != other]
    # Both abort this transaction at EXEC, but a real server also reports the arity at once.
    assert differences == [(["SET", "a"], "+QUEUED")]


def test_the_comparison_covers_every_command():
    compared = {template.split()[0].encode() for template in TEMPLATES.split(",")}
    compared |= {command[0].encode() for command in EDGE_CASES}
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


class Server:
    """The store without a search."""

    def __init__(self):
        self.store = Redis()
        self.data = self.store.initial
        self.processes = []

    def connect(self, rules=2):
        identity = SimpleNamespace(name=len(self.processes), restarts=0)
        process = SimpleNamespace(identity=identity, session_data={}, now_ms=0, rules=rules)
        self.processes.append(process)
        session = self.store.session(process, "redis")

        def call(*words):
            (request,) = session.feed(encode([str(word).encode() for word in words], 2))
            if isinstance(request, bytes):
                return request
            self.data, reply, _ = self.store.serve(self.data, request, process.now_ms)
            return reply

        return call

    def fail_over(self, now_ms):
        self.data = self.store.expire(self.store.promoted(self.data, now_ms), now_ms)
        for process in self.processes:
            process.now_ms = now_ms


def test_each_failover_empties_the_script_cache_until_some_client_reloads():
    server = Server()
    first = server.connect()
    second = server.connect()
    first("SCRIPT", "LOAD", "return 1")
    assert first("EVALSHA", DIGEST, 0) == b":1\r\n"
    assert server.data == server.store.initial
    for now_ms in (1, 2):
        server.fail_over(now_ms)
        assert first("EVALSHA", DIGEST, 0).startswith(b"-NOSCRIPT")
        second("EVAL", "return 1", 0)
        assert first("EVALSHA", DIGEST, 0) == b":1\r\n"


@pytest.mark.parametrize("style", ["evalsha", "script", "pipeline"])
def test_only_a_bare_evalsha_fails_after_a_failover(style):
    def main(node):
        if node.name != "n1":
            return
        client = node.redis()
        script = client.register_script("return 1")
        client.script_load("return 1")
        time.sleep(1)
        client.set("key", 1)
        try:
            if style == "evalsha":
                client.evalsha(DIGEST, 0)
            elif style == "script":
                script()
            else:
                script(client=client.pipeline()).execute()
        except Exception as error:
            raise AssertionError(error) from error

    found = violations(program(main, {"redis": Redis()}, lease=1, seconds=2), failovers=1)
    if style == "evalsha":
        assert "No matching script" in found["no_error"]
    else:
        assert found == {}


def test_a_transaction_does_not_outlive_the_server_that_watched_its_keys():
    server = Server()
    call = server.connect()
    call("WATCH", "a")
    server.fail_over(1)
    for reply in (b"*-1\r\n", b"*0\r\n"):
        call("WATCH", "b", "b")
        call("MULTI")
        assert call("EXEC") == reply


def test_a_rejection_names_its_cause():
    server = Server()
    store = server.store
    call = server.connect()
    reply = call("EVAL", "return tokn", 0)
    assert store.is_rejection(reply)
    assert (
        store.reply_text(reply)
        == "ERR Script attempted to access nonexistent global variable 'tokn'"
    )
    call("MULTI")
    call("SET", "a", "\r\n-ERR")
    call("EXPIRE", "a", 1.5)
    assert store.is_rejection(call("EXEC"))
    for words in (["GET", "a"], ["RENAME", "b", "c"], ["EVALSHA", DIGEST, 0]):
        assert not store.is_rejection(call(*words))


def test_an_old_trace_keeps_its_lua():
    assert Server().connect(rules=1)("EVAL", "return tokn == nil", 0) == b":1\r\n"
