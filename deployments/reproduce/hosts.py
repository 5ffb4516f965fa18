"""Simulated machines: a network namespace, a folder and a server process for each node.

The sandbox's own namespace routes between them, so a partition is a set of routing rules. The client
runs on that router and is never partitioned.
"""

import os
import shlex
import shutil
import signal
import socket
import subprocess
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path

from splitbrain.errors import UsageError
from splitbrain.reproduce.waiting import DivergedError, until

Link = tuple[str, str]
#: TEST-NET-1 (RFC 5737), which no real network routes.
_SUBNET = "192.0.2"
#: Counts as local for a server, but is routed between the namespaces like any other subnet.
_LOOPBACK_SUBNET = "127.0.2"
_LOCALNET = "/proc/sys/net/ipv4/conf/all/route_localnet"
_ORPHAN_RETRIES = "/proc/sys/net/ipv4/tcp_orphan_retries"
#: Covered by a private tmpfs, which the kernel frees with the sandbox.
_ROOT = Path("/dev/shm")
MAX_NODES = 32
#: A routing table whose MTU passes TCP's handshakes and acknowledgements, but no message.
_MUTED = 100
_ACKNOWLEDGEMENT_BYTES = 68


def _run(
    *command: str,
    script: str = "",
    need: str = "tmpfs, veth and policy routing in a user namespace",
) -> None:
    done = subprocess.run(
        command, input=script, text=True, capture_output=True, check=False, encoding="utf-8"
    )
    if done.returncode:
        raise UsageError(
            f"cannot set up the sandbox: {command[0]}: {done.stderr.strip()}; the kernel must"
            f" support {need}"
        )


def _ip(lines: Iterable[str], prefix: Sequence[str] = ()) -> None:
    _run(*prefix, "ip", "-batch", "-", script="".join(f"{line}\n" for line in lines))


def unprivileged(*options: str) -> list[str]:
    """Return the prefix of a command that refuses to run as root. Raises UsageError.

    options: further namespaces, as arguments of `unshare`.
    """
    prefix = ["unshare", "--user", "--map-user=65534", "--map-group=65534", *options]
    _run(*prefix, "true", need="nested user namespaces, and util-linux must be 2.36 or later")
    return prefix


class Hosts:
    """The machines of one cluster. Only process 1 of a network without routes may create them.

    loopback: take their addresses from 127.0.0.0/8.
    """

    def __init__(self, nodes: Sequence[str], loopback: bool = False) -> None:
        if os.getpid() != 1 or Path("/proc/net/route").read_text(encoding="utf-8").splitlines()[1:]:
            raise RuntimeError("servers may only be started inside the sandbox")
        self._loopback = loopback
        self._subnet = _LOOPBACK_SUBNET if loopback else _SUBNET
        self._router = f"{self._subnet}.1"
        self.address = {node: f"{self._subnet}.{number}" for number, node in enumerate(nodes, 11)}
        self.paused: set[str] = set()
        self._blocked: frozenset[Link] = frozenset()
        self._muted: frozenset[Link] = frozenset()
        self._unused = iter(range(11 + len(nodes), 255))
        self._namespaces: dict[str, subprocess.Popen[bytes]] = {}
        self._servers: dict[str, subprocess.Popen[bytes]] = {}
        _run("mount", "-n", "-t", "tmpfs", "splitbrain", str(_ROOT))
        # Reverse-path filtering would make a one-way partition symmetric.
        settings = {"ip_forward": "1", "conf/all/rp_filter": "0", "conf/default/rp_filter": "0"}
        for name, value in settings.items():
            Path("/proc/sys/net/ipv4", name).write_text(value, encoding="utf-8")
        self._configure("lo", self._router)
        self.block([(nodes[0], nodes[0])])  # Fail now if the kernel has no policy routing.
        self.block([])
        for node in nodes:
            self.data(node).mkdir(mode=0o700, parents=True)
            self._connect(node)

    def folder(self, node: str) -> Path:
        """Return the server's working directory, for its configuration and log."""
        return _ROOT / node

    def data(self, node: str) -> Path:
        """Return the directory that a lost disk empties."""
        return self.folder(node) / "data"

    def node_at(self, address: str) -> str | None:
        """Return the node with this IP address."""
        return next((node for node, own in self.address.items() if own == address), None)

    def _enter(self, node: str) -> list[str]:
        return ["nsenter", "--target", str(self._namespaces[node].pid), "--net"]

    def _configure(self, device: str, address: str, prefix: Sequence[str] = ()) -> None:
        """Give a new network namespace its address."""
        lines = ["link set lo up", f"link set {device} up"]
        if self._loopback:
            _run(*prefix, "sh", "-c", f"echo 1 > {_LOCALNET}")
            lines += ["address delete 127.0.0.1/8 dev lo", "address add 127.0.0.1/32 dev lo"]
        _ip([*lines, f"address add {address}/32 dev {device} scope global"], prefix)

    def _connect(self, node: str) -> None:
        command = ["unshare", "--net", "sh", "-c", "echo; read _"]
        holder = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert holder.stdout
        holder.stdout.readline()
        self._namespaces[node] = holder
        address = self.address[node]
        link = f"to-{node}"
        pair = f"link add name {link} type veth peer name eth0 netns {holder.pid}"
        narrow = f"route add {address} dev {link} table {_MUTED} mtu lock {_ACKNOWLEDGEMENT_BYTES}"
        route = f"route add {address} dev {link} src {self._router}"
        _ip([pair, f"link set {link} up", route, narrow])
        self._configure("eth0", address, self._enter(node))
        _ip(
            [f"route add {self._subnet}.0/24 via {self._router} dev eth0 onlink"], self._enter(node)
        )

    def limit_orphan_retries(self, node: str) -> None:
        """Discard the undelivered data of a closed connection after seconds instead of minutes.

        This lasts until a crash. It has no effect if the kernel lacks or refuses the setting.
        """
        with suppress(UsageError):
            _run(*self._enter(node), "sh", "-c", f"echo 1 > {_ORPHAN_RETRIES}")

    def start(
        self, node: str, command: Sequence[str], env: Mapping[str, str] | None = None
    ) -> None:
        """Start a server in the foreground. It inherits no variable except PATH."""
        folder = self.folder(node)
        variables = {"PATH": os.environ["PATH"], "HOME": str(folder), "TMPDIR": str(folder)}
        (folder / "command.txt").write_text(shlex.join(command) + "\n", encoding="utf-8")
        with (folder / "server.log").open("ab") as log:
            self._servers[node] = subprocess.Popen(
                [*self._enter(node), *command],
                cwd=folder,
                env={**variables, **(env or {})},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    def alive(self, node: str) -> bool:
        """Whether the server's process exists."""
        return node in self._servers and self._servers[node].poll() is None

    def running(self, node: str) -> bool:
        """Whether the server is alive and not paused."""
        return self.alive(node) and node not in self.paused

    def listens(self, node: str, port: int) -> bool:
        """Whether a TCP port accepts connections."""
        with socket.socket() as connection:
            connection.settimeout(1)
            return connection.connect_ex((self.address[node], port)) == 0

    def await_port(self, node: str, port: int, seconds: float) -> None:
        """Wait until a server listens. Raises DivergedError, so that an exit is not an outage."""
        until(f"{node} starts", lambda: not self.alive(node) or self.listens(node, port), seconds)
        if not self.alive(node):
            raise DivergedError(f"{node} does not start")

    def _processes(self, node: str) -> set[int]:
        """Return the processes of a machine, including those that left the server's group."""
        holder = self._namespaces[node].pid
        found = set()
        namespace = os.readlink(f"/proc/{holder}/ns/net")
        for pid in filter(str.isdigit, os.listdir("/proc")):
            with suppress(OSError):  # It has exited.
                if os.readlink(f"/proc/{pid}/ns/net") == namespace:
                    found.add(int(pid))
        return found - {holder}

    def _signal(self, node: str, number: signal.Signals) -> None:
        """Signal every process of a machine, also one that is forked meanwhile."""
        # A server that has just been started may not have entered its namespace yet.
        pids = {self._servers[node].pid} if self.alive(node) else set()
        done: set[int] = set()
        while pids := (pids | self._processes(node)) - done:
            for pid in pids:
                with suppress(ProcessLookupError):
                    os.kill(pid, number)
            done |= pids

    def terminate(self, node: str) -> None:
        """Send SIGTERM, and do not wait."""
        if self.alive(node):
            os.killpg(self._servers[node].pid, signal.SIGTERM)

    def move(self, node: str) -> None:
        """Give a stopped node an address that no node has had, as a new pod gets."""
        blocked = self._blocked
        muted = self._muted
        self.block([])
        self.mute([])
        self.address[node] = f"{self._subnet}.{next(self._unused)}"
        self.crash(node)
        self.block(blocked)
        self.mute(muted)

    def crash(self, node: str) -> None:
        """Kill the server and replace its network stack, which would still send buffered data."""
        self._signal(node, signal.SIGKILL)
        if server := self._servers.pop(node, None):
            server.wait()
        until(f"the processes of {node} exit", lambda: not self._processes(node))
        self.paused.discard(node)
        _ip([f"link delete to-{node}"])
        self._namespaces[node].communicate()
        self._connect(node)

    def wipe(self, node: str) -> None:
        """Empty the data directory."""
        shutil.rmtree(self.data(node))
        self.data(node).mkdir(mode=0o700)

    def pause(self, nodes: Iterable[str]) -> None:
        """Stop exactly these servers, and resume all others."""
        before = self.paused
        self.paused = set(nodes)
        for node in before ^ self.paused:
            self._signal(node, signal.SIGCONT if node in before else signal.SIGSTOP)

    def block(self, links: Iterable[Link]) -> None:
        """Silently drop the packets of exactly these (source, destination) pairs."""
        before = self._blocked
        self._blocked = frozenset(links)
        self._change_rules(before, self._blocked, "priority 100 blackhole")

    def mute(self, links: Iterable[Link]) -> None:
        """Silently drop the data of exactly these pairs, so that TCP still works the other way."""
        before = self._muted
        self._muted = frozenset(links)
        if bool(before) != bool(self._muted):
            # The router's "fragmentation needed" would make the sender split its packets.
            _ip([f"rule {'delete' if before else 'add'} iif lo ipproto 1 priority 50 blackhole"])
        self._change_rules(before, self._muted, f"priority 200 table {_MUTED}")

    def _change_rules(self, before: frozenset[Link], after: frozenset[Link], rule: str) -> None:
        changes = {"add": after - before, "delete": before - after}
        if before != after:
            _ip(
                f"rule {verb} from {self.address[a]} to {self.address[b]} {rule}"
                for verb, pairs in changes.items()
                for a, b in pairs
            )

    def connected(self, a: str, b: str) -> bool:
        """Whether packets pass between two nodes in both directions."""
        return (self._blocked | self._muted).isdisjoint({(a, b), (b, a)})

    def exits(self) -> dict[str, str]:
        """Return the last log line of each server that has exited by itself."""
        logs = {n: self.folder(n) / "server.log" for n in self._servers if not self.alive(n)}
        return {
            node: log.read_text(errors="replace", encoding="utf-8").strip().rpartition("\n")[2]
            for node, log in logs.items()
        }

    def files(self) -> dict[str, bytes]:
        """Return the configurations and logs by relative path."""
        self.pause(self.address)
        paths = (path for path in sorted(_ROOT.glob("*/*")) if path.is_file())
        return {str(path.relative_to(_ROOT)): path.read_bytes() for path in paths}
