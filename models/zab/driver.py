"""Runs ZooKeeper servers for `splitbrain reproduce`."""

import logging
import socket
from collections.abc import Callable, Hashable, Sequence
from pathlib import Path
from typing import Any, ClassVar

from splitbrain.models.zab import server as state
from splitbrain.models.zab.layout import numbers
from splitbrain.models.zab.model import Zab
from splitbrain.models.zab.quorums import read_weights
from splitbrain.reproduce.driver import Driver, Expected, Server
from splitbrain.reproduce.symptoms import lost_write, no_writer, two_writers
from splitbrain.reproduce.waiting import until
from splitbrain.semantics.state import Action

PORT, TIMEOUT = 2181, 3
_DEBIAN_JARS = "/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar"
_JAVA = ("java", "-Xmx64m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData")
_SETTINGS = {
    "clientPort": PORT,
    "tickTime": 500,
    "initLimit": 10,
    "syncLimit": 6,
    "cnxTimeout": 1000,
    "fastleader.maxNotificationInterval": 1000,
    # Opening a global session is a transaction, so a probe would change who wins an election.
    "localSessionsEnabled": "true",
    "preAllocSize": 64,
    "admin.enableServer": "false",
}


class ZooKeeperDriver(Driver[Zab]):
    """Each server has its own zoo.cfg and myid. Keys are znodes."""

    server = Server(
        programs=("zkServer.sh", "/usr/share/zookeeper/bin/zkServer.sh"),
        version_pattern=r"(?P<name>ZooKeeper), version (?P<version>\d+(\.\d+)+)",
        oldest=(3, 6),
        install="apt-get install zookeeper",
        clients=("kazoo",),
        version_arguments=("version",),
    )
    parameters = frozenset(
        {"nodes", "observers", "groups", "weights", "server_lists", "myids", "first_leader"}
        | {"start", "history", "epochs", "epoch_first"}
    )
    symptoms: ClassVar = {
        "committed_is_never_lost": lost_write,
        "acknowledged_writes_survive": lost_write,
        "one_leader_can_commit": two_writers,
        "no_lasting_split_brain": two_writers,
        "writes_can_resume": no_writer,
        "writes_resume_after_restart": no_writer,
        "ensemble_forms": no_writer,
    }
    requests: ClassVar = {"client_request": "write"}

    def data_nodes(self) -> list[str]:
        return [str(id) for id in self.model.processes() if not self.model.wrong_id(id)]

    def replicas(self, leader: str) -> list[str]:
        ids = self.model.processes()
        return sorted(map(str, self.model.electorate(ids[self.nodes().index(leader)], ids)))

    def expected(self, local: state.Server) -> Expected:
        return Expected(local.established, frozenset(local.log))

    def profile(self, node: str) -> Hashable:
        return node[0] if self.model.layout().is_plain else node

    def objection(self, actions: Sequence[Action]) -> str:
        return "start=uneven needs prepared logs" if self.model.start == "uneven" else ""

    def myid(self, node: str) -> int:
        """Return a server's id, or 0 if it does not run. Observers come after the voters."""
        position = self.nodes().index(node) + 1
        return dict(enumerate(numbers(self.model.myids, "myids"), 1)).get(position, position)

    def membership(self, node: str) -> dict[str, object]:
        """Return the server, group and weight settings of one zoo.cfg."""
        observes, rules = node[0] == state.OBSERVER, self.model.layout().rules
        rule = rules[-1 if observes else self.nodes().index(node)]
        settings: dict[str, object] = {"peerType": "observer"} if observes else {}
        for number, peer in enumerate(self.nodes(), 1):
            role = ":observer" if peer[0] == state.OBSERVER else ""
            if role or number in rule.voters:
                settings[f"server.{number}"] = f"{self.hosts.address[peer]}:2888:3888{role}"
        if rule.weights or "," in rule.groups:
            settings |= {f"group.{n}": group for n, group in enumerate(rule.groups.split(","), 1)}
            settings |= {f"weight.{n}": weight for n, weight in read_weights(rule.weights).items()}
        return settings

    def start(self, node: str) -> None:
        if not self.myid(node):
            return
        hosts, config = self.hosts, self.hosts.folder(node) / "zoo.cfg"
        settings = {**_SETTINGS, "dataDir": hosts.data(node), **self.membership(node)}
        config.write_text(
            "".join(f"{name}={value}\n" for name, value in settings.items()), encoding="utf-8"
        )
        (hosts.data(node) / "myid").write_text(f"{self.myid(node)}\n", encoding="utf-8")
        # zkServer.sh would apply the installed configuration, so it only locates the jars.
        lib = Path(self.program).resolve().parent.parent / "lib"
        jars = f"{lib}/*" if any(lib.glob("zookeeper*.jar")) else _DEBIAN_JARS
        main = "org.apache.zookeeper.server.quorum.QuorumPeerMain"
        hosts.start(node, [*_JAVA, "-cp", jars, main, str(config)])
        until(f"{node} starts", lambda: not hosts.alive(node) or self._status(node))

    def form(self, leader: str | None) -> None:
        if leader:
            # It starts first, and its later epoch beats any server id.
            (folder := self.hosts.data(leader) / "version-2").mkdir()
            for name in ("acceptedEpoch", "currentEpoch"):
                (folder / name).write_text("1", encoding="utf-8")
        for node in sorted(self.nodes(), key=lambda node: (node == leader, node), reverse=True):
            self.start(node)
        if leader:
            until(f"{leader} leads", lambda: self.leads(leader))

    def _status(self, node: str) -> str:
        """Send `srvr`. Kazoo sends it only within a session, which needs a quorum."""
        try:
            with socket.create_connection((self.hosts.address[node], PORT), TIMEOUT) as connection:
                connection.sendall(b"srvr")
                return connection.makefile().read()
        except OSError:
            return ""

    def leads(self, node: str) -> bool:
        return not {"Mode: leader", "Mode: standalone"}.isdisjoint(self._status(node).splitlines())

    def _call(self, node: str, request: Callable[[Any], Any]) -> bool | None:
        """Whether an asynchronous request has a result; None if it fails."""
        from kazoo.client import KazooClient
        from kazoo.exceptions import KazooException, NodeExistsError
        from kazoo.handlers.threading import KazooTimeoutError

        if "Mode: " not in self._status(node):
            return None
        silent = logging.Logger("kazoo", logging.CRITICAL)
        client = KazooClient(f"{self.hosts.address[node]}:{PORT}", TIMEOUT, logger=silent)
        try:
            client.start(TIMEOUT)
            return request(client).get(timeout=TIMEOUT) is not None
        except NodeExistsError:
            return True  # A retry. This error is a transaction too, so a quorum has logged it.
        except KazooException, KazooTimeoutError:
            return None
        finally:
            client.stop()
            client.close()

    def write(self, node: str, key: str) -> bool:
        return bool(self._call(node, lambda client: client.create_async(f"/{key}")))

    def stores(self, node: str, key: str) -> bool | None:
        return self._call(node, lambda client: client.exists_async(f"/{key}"))


DRIVER = ZooKeeperDriver
