"""The state in the output of etcd, Redis and ZooKeeper servers that these tests start on loopback.

Each scenario yields a name and the output. `test_present_state.py` has the expected state of each,
and checks the copies in `incidents/`. ZooKeeper's jars are Debian's, or those of CLASSPATH.
"""

import os
import shutil
import signal
import socket
from contextlib import ExitStack, suppress
from pathlib import Path

import pytest

from tests.systems.etcd.etcd_servers import Members, free_ports
from tests.systems.live_servers import cli, kill, run, start, until
from tests.systems.replies import STATES, state_of

pytestmark = pytest.mark.release
JARS = os.environ.get("CLASSPATH", "/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar")


def etcd(folder, stack):
    members = Members(folder)
    stack.callback(lambda: members.kill(*members.running))

    def ask(numbers, *words):
        endpoints = ",".join(members.client[n] for n in numbers)
        return run("etcdctl", f"--endpoints={endpoints}", "--command-timeout=2s", *words)

    def everything(form, asked=(1, 2, 3)):
        lists = "".join(ask([n], "member", "list", "-w", form) for n in asked)
        return lists + ask((1, 2, 3), "endpoint", "status", "-w", form)

    members.form()
    yield "etcd-healthy-lists", everything("simple")
    yield "etcd-healthy-mixed", ask([1], "member", "list") + everything("json", ())
    members.kill(1, 2)
    until(lambda: "no leader" in ask([3], "endpoint", "status"))
    yield "etcd-lone-survivor", everything("table", [3])
    members.start(1, 2)
    members.kill(1, 2, 3, wipe=True)
    members.start(1, listed=(1,))
    members.start(2, 3)
    assert members.ask(1, "put", "a", "1") == members.ask(2, "put", "a", "2") == "OK"
    for form in ("table", "json", "fields"):
        yield f"etcd-two-clusters-{form}", everything(form, [2])
    yield "etcd-lists-differ", ask([1], "member", "list") + ask([2], "member", "list")


def redis(folder, stack, port, *options):
    (folder / str(port)).mkdir(exist_ok=True)
    place = ("--bind", "127.0.0.1", "--port", port, "--dir", folder / str(port), "--save", "")
    process = start(stack, "redis-server", *place, "--repl-diskless-sync-delay", 0, *options)
    until(lambda: "PONG" in cli(port, "ping"))
    return process


def replication(ports):
    return "".join(
        f"$ redis-cli -p {p} info replication\n{cli(p, 'info', 'replication')}" for p in ports
    )


def sentinel(folder, stack):
    *ports, watcher = free_ports(4)
    old, new, stale = ports
    master = redis(folder, stack, old)
    others = [redis(folder, stack, port, "--replicaof", "127.0.0.1", old) for port in ports[1:]]
    until(lambda: replication(ports).count("link_status:up") == 2)
    lines = (
        f"bind 127.0.0.1\nport {watcher}\ndir {folder}\nsentinel monitor shop 127.0.0.1 {old} 1\n"
        "sentinel down-after-milliseconds shop 1000\n"
    )
    (folder / "sentinel.conf").write_text(lines, encoding="utf-8")
    watching = start(stack, "redis-server", folder / "sentinel.conf", "--sentinel")

    def view():
        return cli(watcher, "sentinel", "masters") + cli(watcher, "sentinel", "replicas", "shop")

    until(lambda: view().count("master-link-status\nok") == 2)
    yield "redis-healthy-info", replication([*ports, old])
    yield "redis-healthy-sentinel", view() + replication(ports)
    cli(stale, "config", "set", "masterauth", "wrong")
    cli(stale, "client", "kill", "type", "master")
    until(lambda: any(f"master-link-down-time\n{n}000\n" in view() for n in range(14, 999)))
    yield "redis-stale-replica", view()
    master.send_signal(signal.SIGSTOP)
    until(lambda: str(new) in cli(watcher, "sentinel", "get-master-addr-by-name", "shop"))
    kill(watching)
    master.send_signal(signal.SIGCONT)
    assert cli(old, "set", "a", 1).strip() == cli(new, "set", "a", 2).strip() == "OK"
    assert cli(old, "get", "a") != cli(new, "get", "a")
    yield "redis-split-brain", replication(ports)
    yield "redis-split-brain-bare", "".join(cli(port, "info") for port in (old, new))
    kill(master)
    redis(folder, stack, old)
    yield "redis-restarted-empty", replication([old, new])
    kill(others[0])
    cli(old, "replicaof", "127.0.0.1", new)
    yield "redis-only-replicas", replication([old, stale])


def redis_cluster(folder, stack):
    numbers = free_ports(8)
    ports, options = numbers[:4], ("--cluster-enabled", "yes", "--cluster-node-timeout", 2000)
    servers = [
        redis(folder, stack, port, *options, "--cluster-port", bus)
        for port, bus in zip(ports, numbers[4:], strict=True)
    ]

    def nodes(*asked):
        return "".join(cli(port, "cluster", "nodes") for port in asked)

    yield "cluster-never-created", nodes(ports[0]) + cli(ports[0], "cluster", "info")
    for port, bus in zip(ports[1:], numbers[5:], strict=True):
        cli(ports[0], "cluster", "meet", "127.0.0.1", port, bus)
    for port, slots in zip(ports, ((0, 5460), (5461, 10922), (10923, 16383)), strict=False):
        cli(port, "cluster", "addslotsrange", *slots)
    until(
        lambda: (
            "OK" in cli(ports[3], "cluster", "replicate", cli(ports[0], "cluster", "myid").strip())
        )
    )
    until(lambda: nodes(*ports).count("slave") == 4 and nodes(*ports).count("0-5460") == 4)
    until(lambda: all("cluster_state:ok" in cli(port, "cluster", "info") for port in ports))
    yield "cluster-healthy-views", nodes(*ports) + replication(ports)
    kill(servers[2])
    until(lambda: "master,fail " in nodes(ports[0]))
    yield "cluster-no-replica", nodes(ports[0])
    # The old master's view is taken last thing before it is cut off.
    before = nodes(ports[0])
    servers[0].send_signal(signal.SIGSTOP)
    cli(ports[3], "cluster", "failover", "takeover")
    yield "cluster-two-owners", before + nodes(ports[3])


def zookeeper(folder, stack):
    ports = free_ports(9)
    listed = [f"server.{n + 1}=127.0.0.1:{ports[3 + n]}:{ports[6 + n]}" for n in range(3)]

    def server(n, members):
        (data := folder / f"{n}-{len(members)}").mkdir()
        (data / "myid").write_text(str(n + 1), encoding="utf-8")
        lines = (
            *(f"dataDir={data}", f"clientPort={ports[n]}", "clientPortAddress=127.0.0.1"),
            *("tickTime=2000", "initLimit=30", "syncLimit=10", "4lw.commands.whitelist=*"),
            *("admin.enableServer=false", *members),
        )
        (data / "zoo.cfg").write_text("\n".join(lines), encoding="utf-8")
        main = "org.apache.zookeeper.server.quorum.QuorumPeerMain"
        return start(
            stack, "java", "-Xmx64m", "-XX:TieredStopAtLevel=1", "-cp", JARS, main, data / "zoo.cfg"
        )

    def send(port, word):
        with suppress(OSError), socket.create_connection(("127.0.0.1", port), 10) as connection:
            connection.sendall(word.encode())
            return connection.makefile(encoding="utf-8").read()
        return ""

    def ask(*words):
        return "".join(send(port, word) for port in ports[:3] for word in words)

    servers = [server(n, listed) for n in range(3)]
    until(lambda: ask("srvr").count("Mode: ") == 3 and "synced_followers\t2" in ask("mntr"))
    yield "zookeeper-healthy-words", ask("conf", "srvr", "stat", "mntr")
    kill(servers[0])
    server(0, ())
    until(lambda: ask("srvr").count("Mode: ") == 3 and "Mode: leader" in ask("srvr"))
    yield "zookeeper-standalone-srvr", ask("srvr")
    yield "zookeeper-standalone-conf", ask("conf", "mntr")
    kill(servers[1])
    until(lambda: "not currently serving" in send(ports[2], "srvr"))
    yield "zookeeper-lone-survivor", send(ports[2], "srvr")


def needs(*programs, jar=""):
    absent = not all(map(shutil.which, programs)) or not Path(jar).exists()
    return pytest.mark.skipif(absent, reason=f"needs {' and '.join(programs)} {jar}")


@pytest.mark.parametrize(
    "scenario",
    [
        pytest.param(etcd, marks=needs("etcd", "etcdctl")),
        pytest.param(sentinel, marks=needs("redis-server", "redis-cli")),
        pytest.param(redis_cluster, marks=needs("redis-server", "redis-cli")),
        pytest.param(zookeeper, marks=needs("java", jar=JARS.split(":")[0])),
    ],
)
def test_the_state_of_real_servers(scenario, tmp_path):
    with ExitStack() as stack:
        outputs = dict(scenario(tmp_path, stack))
    for name, text in outputs.items():
        (file := tmp_path / f"{name}.txt").write_text(text, encoding="utf-8")
        assert state_of(file) == STATES[name], name
