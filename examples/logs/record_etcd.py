"""Runs three etcd servers on loopback, forces elections, and saves their raft log lines.

    python record_etcd.py FOLDER ELECTIONS

Each election is forced by pausing the leader until another server leads. Needs `etcd` on the PATH.
"""

import json
import re
import signal
import socket
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

NAMES = ("e1", "e2", "e3")
ELECTION_WAIT_SECONDS = 120


def free_urls(count):
    with ExitStack() as stack:
        sockets = [
            stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)
        ]
        return [f"http://127.0.0.1:{each.getsockname()[1]}" for each in sockets]


def wait_for_leader(servers, logs, above):
    """The first leader of a term above this one that all running servers know, and its term."""
    deadline = time.monotonic() + ELECTION_WAIT_SECONDS
    while time.monotonic() < deadline:
        for name, server in servers.items():
            if server.poll() is not None:
                raise SystemExit(f"{name} has ended with code {server.returncode}")
        texts = {name: log.read_text(encoding="utf-8") for name, log in logs.items()}
        for name, text in texts.items():
            for term in map(int, re.findall(r"became leader at term (\d+)", text)):
                known = re.compile(rf"leader .*at term {term}\b")
                if term > above and all(map(known.search, texts.values())):
                    return name, term
        time.sleep(0.02)
    raise SystemExit("no leader was elected")


def record(folder, elections):
    urls = free_urls(6)
    peers, clients = dict(zip(NAMES, urls, strict=False)), dict(zip(NAMES, urls[3:], strict=True))
    with tempfile.TemporaryDirectory() as work, ExitStack() as stack:
        logs, servers = {name: Path(work, f"{name}.log") for name in NAMES}, {}
        for name in NAMES:
            options = {
                "name": name,
                "data-dir": Path(work, name),
                "listen-peer-urls": peers[name],
                "initial-advertise-peer-urls": peers[name],
                "listen-client-urls": clients[name],
                "advertise-client-urls": clients[name],
                "initial-cluster": ",".join(f"{n}={url}" for n, url in peers.items()),
                "heartbeat-interval": 50,
                "election-timeout": 500,
                "logger": "zap",
            }
            command = ["etcd", *(f"--{key}={value}" for key, value in options.items())]
            log = stack.enter_context(logs[name].open("w", encoding="utf-8"))
            servers[name] = stack.enter_context(subprocess.Popen(command, stderr=log))
            stack.callback(servers[name].kill)
        leader, term = wait_for_leader(servers, logs, 0)
        for _ in range(elections - 1):
            servers[leader].send_signal(signal.SIGSTOP)
            wait_for_leader(
                servers, {name: log for name, log in logs.items() if name != leader}, term
            )
            servers[leader].send_signal(signal.SIGCONT)
            leader, term = wait_for_leader(servers, logs, term)
        for server in servers.values():
            server.kill()
            server.wait()
        for name, path in logs.items():
            lines = [
                line
                for line in path.read_text(encoding="utf-8").splitlines(True)
                if line.endswith("}\n")
            ]
            kept = [line for line in lines if "raft/" in json.loads(line).get("caller", "")]
            Path(folder, f"{name}.log").write_text("".join(kept), encoding="utf-8")


if __name__ == "__main__":
    record(sys.argv[1], int(sys.argv[2]))
