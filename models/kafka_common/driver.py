"""Starts and queries Kafka servers in KRaft mode, for the drivers of the Kafka models.

A producer or admin client would follow the cluster's metadata to the current leader. The drivers
must ask one server, so they send kafka-python's requests over their own connections.
"""

import shutil
import socket
from abc import abstractmethod
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from splitbrain.reproduce.driver import Driver, P, Server
from splitbrain.reproduce.hosts import Hosts
from splitbrain.reproduce.sandbox import search_path
from splitbrain.reproduce.waiting import DivergedError, until

BROKER_PORT, CONTROLLER_PORT = 9092, 9093
CLUSTER_ID = "c3BsaXRicmFpbi1rYWZrYQ"
#: Seconds for a JVM to start on a busy machine.
STARTUP = 180
_JAVA = (
    *("java", "-Xmx192m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData"),
    # Log4j's simple logger needs no configuration file, and starts faster.
    "-Dlog4j2.loggerContextFactory=org.apache.logging.log4j.simple.SimpleLoggerContextFactory",
    "-Dorg.apache.logging.log4j.simplelog.level=INFO",
    "-Dorg.apache.logging.log4j.simplelog.showdatetime=true",
)
_SETTINGS = {
    "controller.listener.names": "CONTROLLER",
    "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
    "num.network.threads": 1,
    "num.io.threads": 2,
    "background.threads": 2,
    "socket.connection.setup.timeout.ms": 1000,
    "socket.connection.setup.timeout.max.ms": 1000,
}


def libraries(program: str) -> Path:
    """Return the folder of a distribution's jars, given one of its scripts."""
    return Path(program).resolve().parent.parent / "libs"


def java(program: str, main: str, *arguments: object) -> list[str]:
    """Return the command that runs a class of the distribution.

    Kafka's own scripts would reserve a 1 GB heap and write logs into the distribution.
    """
    return [*_JAVA, "-cp", f"{libraries(program)}/*", main, *map(str, arguments)]


def call(hosts: Hosts, node: str, port: int, request: Any, seconds: float = 3) -> Any:
    """Return a server's response, or None if there is none in time."""
    from kafka.protocol.parser import KafkaProtocol

    if not hosts.running(node):
        return None
    protocol = KafkaProtocol(client_id="splitbrain")
    protocol.send_request(request)
    with suppress(OSError), socket.create_connection((hosts.address[node], port), seconds) as peer:
        peer.sendall(protocol.send_bytes())
        while data := peer.recv(1 << 16):
            for _, response in protocol.receive_bytes(data):
                return response
    return None


class KafkaServers(Driver[P]):
    """A node.id is the number in the name of the process, or 0 if it has none."""

    server = Server(
        programs=("kafka-server-start.sh",),
        version_pattern=r"kafka_2\.\d+-(?P<version>\d+(\.\d+)+)\.jar",
        oldest=(4, 0),
        install="unpack a release from kafka.apache.org and add its bin folder to PATH",
        clients=("kafka",),
        name="Kafka",
    )
    patience = 30
    settle = 8

    def banner(self, program: str) -> str:
        jars = sorted(jar.name for jar in libraries(program).glob("kafka_*.jar"))
        return " ".join(jars) or f"no server jar in {libraries(program)}"

    def version_objection(self) -> str:
        found = shutil.which("java", path=search_path())
        return "" if found else "it needs Java 17 or later on PATH"

    def quiescence(self, kind: str) -> float:
        # Only after a partition or a pause must connections time out first.
        return {"disk-lost": 0, "crash": 5, "restart": 4}.get(kind, self.settle)

    def id(self, node: str) -> int:
        """Return a node's node.id."""
        return self.model.processes()[self.nodes().index(node)].number

    def voters(self, *nodes: str) -> str:
        """Return the value of controller.quorum.voters."""
        return ",".join(f"{self.id(n)}@{self.hosts.address[n]}:{CONTROLLER_PORT}" for n in nodes)

    @abstractmethod
    def settings(self, node: str) -> Mapping[str, object]:
        """Return a node's roles, listeners, voters and timeouts."""

    def configure(self, node: str) -> Path:
        """Write a node's server.properties."""
        own = {"node.id": self.id(node), "log.dirs": self.hosts.data(node)}
        file = self.hosts.folder(node) / "server.properties"
        _write_properties(file, {**_SETTINGS, **own, **self.settings(node)})
        return file

    def format(self, node: str, *options: str) -> None:
        """Format a controller's storage with Kafka's own tool, which also sets feature levels."""
        arguments = "format", "--cluster-id", CLUSTER_ID, "--config", self.configure(node)
        self.hosts.start(node, java(self.program, "kafka.tools.StorageTool", *arguments, *options))
        until(f"{node} is formatted", lambda: not self.hosts.alive(node), STARTUP)
        if not (self.hosts.data(node) / "meta.properties").exists():
            raise DivergedError(f"{node} cannot be formatted: {self.hosts.exits()[node]}")

    def launch(self, node: str) -> None:
        """Start a server. An empty directory first gets its identity, which takes no JVM."""
        if not (identity := self.hosts.data(node) / "meta.properties").exists():
            _write_properties(
                identity, {"version": 1, "cluster.id": CLUSTER_ID, "node.id": self.id(node)}
            )
        self.hosts.start(node, java(self.program, "kafka.Kafka", self.configure(node)))

    def await_port(self, node: str, port: int) -> None:
        """Wait until a server listens. One that exits must not pass for an outage."""
        self.hosts.await_port(node, port, STARTUP)

    def records(self, node: str, partition: str) -> Iterator[bytes]:
        """Yield the values in a server's log. A fetch would end at the high watermark."""
        from kafka.record import MemoryRecords

        for segment in sorted((self.hosts.data(node) / partition).glob("*.log")):
            with suppress(FileNotFoundError):
                batches = MemoryRecords(segment.read_bytes())
                while batch := batches.next_batch():
                    yield from (bytes(record.value or b"") for record in batch)


def _write_properties(file: Path, settings: Mapping[str, object]) -> None:
    file.write_text(
        "".join(f"{name}={value}\n" for name, value in settings.items()), encoding="utf-8"
    )
