"""Catalogued counterexamples, and jobs that the tests run in the sandbox."""

import os
import socket
import sys
from functools import partial
from pathlib import Path
from unittest.mock import patch

from splitbrain.catalogue import catalogue
from splitbrain.loading.registry import find_installed
from splitbrain.reproduce.cluster import Cluster
from splitbrain.reproduce.counterexample import restore
from splitbrain.reproduce.hosts import Hosts, unprivileged
from splitbrain.reproduce.servers import attach, locate
from splitbrain.reproduce.symptoms import lost_write, no_writer
from splitbrain.reproduce.waiting import until, within
from splitbrain.traces.formats.schedule import read

NAMESPACES = ("user", "net", "pid", "mnt")


def bug(name):
    """Return a bug's counterexample and its row."""
    model, _, row = name.partition("/")
    rows = catalogue.read(find_installed(model))
    found = next(bug for bug in rows.bugs if bug.name == row)
    return restore(read(rows.stored_trace(found))), found


def output(hosts, node, script):
    """Run a shell script as a node's server, and return its output."""
    log = hosts.folder(node) / "server.log"
    log.unlink(missing_ok=True)
    hosts.start(node, ["sh", "-c", script])
    until("the script ends", lambda: not hosts.alive(node), 600)
    return log.read_text()


def surroundings(port, emit):
    """Report what a server and the client can see. port: the test's own listener."""
    hosts = Hosts(["a"])
    links = " ".join(f"/proc/self/ns/{name}" for name in NAMESPACES)
    with socket.socket() as connection:
        reached = connection.connect_ex(("127.0.0.1", port)) == 0
    return {
        "namespaces": output(hosts, "a", f"readlink {links}").split(),
        "routes": output(hosts, "a", "ip route; nsenter -t 1 -n ip route").splitlines(),
        "environment": output(hosts, "a", "env") + str(os.environ),
        "folder": hosts.folder("a"),
        "reached": reached,
    }


def faults(emit, loopback=False):
    """Report the router's decisions during a one-way partition, and the effects of other faults."""
    hosts = Hosts(["a", "b"], loopback)

    def forwards(a, b):
        query = f"ip route get {hosts.address[b]} from {hosts.address[a]} iif to-{a}"
        return f"dev to-{b}" in output(hosts, "a", f"nsenter -t 1 -n {query}")

    for links in ([("a", "b")], []):
        hosts.block(links)
        emit((forwards("a", "b"), forwards("b", "a")))
    hosts.start("b", ["sleep", "infinity"])
    (hosts.data("b") / "file").touch()
    hosts.pause(["b"])
    emit((hosts.alive("b"), hosts.running("b")))
    hosts.crash("b")
    emit((hosts.alive("b"), forwards("a", "b"), os.listdir(hosts.data("b"))))
    hosts.wipe("b")
    emit(os.listdir(hosts.data("b")))


def daemon(emit):
    """Report the user of a process that leaves its server's group, and its state after each fault."""
    hosts = Hosts(["a"])
    hosts.start(
        "a", [*unprivileged(), "setsid", "-f", "sh", "-c", "echo $(id -u) $$; exec sleep 900"]
    )
    log = hosts.folder("a") / "server.log"
    user, pid = until("the daemon starts", lambda: log.read_bytes().split(), 600)
    status = Path(f"/proc/{int(pid)}/status")
    emit(int(user))
    for fault, state in (
        (partial(hosts.pause, ["a"]), b"(stopped)"),
        (partial(hosts.pause, []), b"(sleeping)"),
        (partial(hosts.crash, "a"), b"(zombie)"),
    ):
        fault()
        emit(within(60, lambda state=state: state in status.read_bytes()))


def exiting(emit):
    """Wait for the port of a server that exits."""
    hosts = Hosts(["a"])
    hosts.start("a", ["false"])
    hosts.await_port("a", 7000, 600)


_EXCHANGE = """
import socket, sys
if sys.argv[1] == "listen":
    server = socket.create_server(("", 7000))
    while not (data := (peer := server.accept()[0]).recv(5000)):
        pass
else:
    peer = socket.create_connection((sys.argv[1], 7000))
    peer.sendall(bytes(100))
    data = peer.recv(5000)
print("received", flush=True)
peer.sendall(bytes(100))
while peer.recv(5000):
    pass
"""


def one_way(emit):
    """Report which ends of a new TCP connection get a message: with a muted link, and without."""
    hosts = Hosts(["a", "b"])

    def received(node):
        return "received" in (hosts.folder(node) / "server.log").read_text()

    hosts.mute([("b", "a")])
    hosts.move("b")
    hosts.start("b", [sys.executable, "-Sc", _EXCHANGE, "listen"])
    until("b listens", lambda: hosts.listens("b", 7000), 600)
    hosts.start("a", [sys.executable, "-Sc", _EXCHANGE, hosts.address["b"]])
    until("the request arrives", lambda: received("b"), 600)
    emit((hosts.address["b"], within(0.5, lambda: received("a"))))
    hosts.mute([])
    emit(until("the reply arrives", lambda: received("a"), 600))


_SEND_AND_CLOSE = """\
import os, socket, sys, time
with socket.create_connection((sys.argv[1], 7000)) as connection:
    open("connected", "w").close()
    while not os.path.exists("partitioned"):
        time.sleep(0.01)
    connection.sendall(b"late")
while len(open("/proc/net/tcp").readlines()) > 1:
    time.sleep(0.01)
open("discarded", "w").close()
"""
_LISTEN = "import signal, socket; server = socket.create_server(('', 7000)); signal.pause()"


def orphaned(emit):
    """Whether a connection that is closed in a partition is gone well before Linux's 100 s."""
    hosts = Hosts(["a", "b"])
    folder = hosts.folder("a")
    hosts.limit_orphan_retries("a")
    hosts.start("b", [sys.executable, "-Sc", _LISTEN])
    until("b listens", lambda: hosts.listens("b", 7000), 600)
    hosts.start("a", [sys.executable, "-Sc", _SEND_AND_CLOSE, hosts.address["b"]])
    until("a connects", (folder / "connected").exists, 600)
    hosts.block([("a", "b")])
    (folder / "partitioned").touch()
    return within(45, (folder / "discarded").exists)


def without_orphan_retries(setting, emit):
    """Whether a server starts if that setting is at a path that cannot be written."""
    hosts = Hosts(["a"])
    with patch("splitbrain.reproduce.hosts._ORPHAN_RETRIES", setting):
        hosts.limit_orphan_retries("a")
    hosts.start("a", [sys.executable, "-Sc", _LISTEN])
    return within(600, lambda: hosts.listens("a", 7000))


def under_cut(driver, cut, emit):
    """Report an outage or a lost write under a cut, whose pairs number the servers from the leader."""
    attach(driver, locate(driver.server))
    cluster = Cluster(driver)
    cluster.form("n1")
    order = sorted(driver.nodes(), key=lambda node: not driver.leads(node))
    cluster.inject("cut", "", frozenset((order[a], order[b]) for a, b in cut))
    return [no_writer(cluster.client), lost_write(cluster.client)]


def failing(emit):
    raise ValueError("planted")
