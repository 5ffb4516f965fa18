"""Runs real etcd members on the loopback interface."""

import shutil
import socket
import subprocess
import time
from contextlib import ExitStack

from tests.support.processes import HUNG


def free_ports(count):
    with ExitStack() as stack:
        sockets = [
            stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)
        ]
        return [listener.getsockname()[1] for listener in sockets]


class Members:
    """The members 1 to 3, none of which runs yet."""

    def __init__(self, folder):
        urls = [f"http://127.0.0.1:{port}" for port in free_ports(6)]
        self.peer, self.client = dict(enumerate(urls[:3], 1)), dict(enumerate(urls[3:], 1))
        self.folder, self.running = folder, {}

    def start(self, *numbers, listed=(1, 2, 3), flags=()):
        for n in numbers:
            command = [
                "etcd",
                f"--name=n{n}",
                f"--data-dir={self.folder / str(n)}",
                f"--listen-peer-urls={self.peer[n]}",
                f"--initial-advertise-peer-urls={self.peer[n]}",
                f"--listen-client-urls={self.client[n]}",
                f"--advertise-client-urls={self.client[n]}",
                "--initial-cluster=" + ",".join(f"n{m}={self.peer[m]}" for m in listed),
                *flags,
            ]
            with (self.folder / f"{n}.log").open("w") as log:
                self.running[n] = subprocess.Popen(command, stderr=log)

    def kill(self, *numbers, wipe=False):
        for n in numbers:
            self.running[n].kill()
        for n in numbers:
            self.running.pop(n).wait()
            if wipe:
                shutil.rmtree(self.folder / str(n))

    def log(self, n):
        return (self.folder / f"{n}.log").read_text()

    def last_words(self, n):
        self.running[n].wait(HUNG)
        return self.log(n)

    def ask(self, n, *words, attempts=60):
        """The output of etcdctl, or None if it keeps failing."""
        command = ["etcdctl", f"--endpoints={self.client[n]}", "--command-timeout=2s", *words]
        for _ in range(attempts):
            result = subprocess.run(command, capture_output=True, text=True, check=False)
            if not result.returncode:
                return result.stdout.strip()
        return None

    def form(self, flags=()):
        self.start(1, 2, 3, flags=flags)
        assert [self.ask(n, "put", "formed", "yes") for n in (1, 2, 3)] == ["OK"] * 3

    def await_log(self, n, text):
        while text not in self.log(n):
            assert self.running[n].poll() is None, self.log(n)
            time.sleep(0.1)
