"""Runs Elasticsearch for `splitbrain reproduce`. A key is an index template, and so cluster state."""

import json
import re
import shutil
from abc import abstractmethod
from collections.abc import Hashable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any, ClassVar

from splitbrain.models.elasticsearch.model import Elasticsearch
from splitbrain.models.elasticsearch.node import Node
from splitbrain.reproduce.driver import Driver, Expected, P, Server
from splitbrain.reproduce.hosts import unprivileged
from splitbrain.reproduce.symptoms import lost_write, no_writer, not_rejoined, two_writers
from splitbrain.reproduce.waiting import until

HTTP_PORT = 9200
_STARTUP_SECONDS = 180
_TRANSPORT_MODULE = "modules/transport-netty4"
_JAVA_OPTIONS = (
    *("-Xms256m", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"),
    *("-Des.distribution.type=zip", "-Des.distribution.flavor=oss", "-Des.bundled_jdk=false"),
    "-Dlog4j2.disable.jmx=true",
)
_SETTINGS = {
    "node.store.allow_mmap": False,
    "bootstrap.system_call_filter": False,
    "cluster.routing.allocation.disk.threshold_enabled": False,
    # Otherwise a node without a master keeps its HTTP port closed for 30 s.
    "discovery.initial_state_timeout": "0s",
}
_LOGGING = """\
appender.console.type = Console
appender.console.name = console
appender.console.layout.type = PatternLayout
appender.console.layout.pattern = %d{ISO8601} %-5p %c{1} [%node_name] %m%n
rootLogger.level = info
rootLogger.appenderRef.console.ref = console
"""
#: The symptoms of the properties that both generations have.
SYMPTOMS = {
    "no_lasting_split_brain": two_writers,
    "leadership_recovers": no_writer,
    "a_master_is_available": no_writer,
    "a_master_returns": no_writer,
    "the_cluster_forms": no_writer,
    "all_members_rejoin": not_rejoined,
}


def _home(program: str) -> Path:
    return Path(program).resolve().parents[1]


def _jars(program: str) -> str:
    return " ".join(sorted(jar.name for jar in _home(program).glob("lib/elasticsearch-[0-9]*.jar")))


def _is_major(major: int, program: str) -> bool:
    return bool(re.match(rf"elasticsearch-{major}\.", _jars(program)))


def release(major: int, minor: int, patch: int) -> Server:
    """Describe the servers of one major version, from this minor version on."""
    version = f"{major}.{minor}.{patch}"
    artifact = f"org.elasticsearch.distribution.integ-test-zip:elasticsearch:{version}:zip"
    return Server(
        programs=("elasticsearch", "/usr/share/elasticsearch/bin/elasticsearch"),
        version_pattern=r"elasticsearch-(?P<version>\d+(\.\d+)+)\.jar",
        oldest=(major, minor),
        install=(
            f"unpack release {version}, and add its bin folder and Java 17 to PATH; Maven can fetch"
            f" the release: mvn dependency:unpack -Dartifact={artifact} -DoutputDirectory=."
        ),
        clients=("urllib3",),
        name="Elasticsearch",
        loopback=True,  # Other addresses enforce the bootstrap checks of a production host.
        prefers=partial(_is_major, major),
    )


class ElasticsearchServers(Driver[P]):
    """Each node gets a home of its own with only the transport module, so no plug-in is loaded."""

    requests: ClassVar = {"client_update": "write"}
    gates = ("started", "rejoined")
    starts_on_demand = True
    settle = 15

    def banner(self, program: str) -> str:
        return _jars(program) or f"no server jar in {_home(program) / 'lib'}"

    def java(self) -> str | None:
        """Return the release's own Java, or that on PATH."""
        return shutil.which(_home(self.program) / "jdk/bin/java") or shutil.which("java")

    def version_objection(self) -> str:
        major = self.server.oldest[0]
        if self.version[0] != major:
            return f"this model needs version {major}; {self.server.install}"
        if not (_home(self.program) / _TRANSPORT_MODULE).is_dir():
            return f"it lacks {_TRANSPORT_MODULE}; {self.server.install}"
        return "" if self.java() else "it needs Java 17 on PATH"

    @abstractmethod
    def discovery(self, node: str) -> Mapping[str, object]:
        """Return a node's seed hosts, election settings and timeouts."""

    def launch(self, node: str, discovery: Mapping[str, object]) -> None:
        """Start a server, and do not wait."""
        folder, source = self.hosts.folder(node), _home(self.program)
        home = folder / "home"
        if not home.exists():
            shutil.copytree(source / _TRANSPORT_MODULE, home / _TRANSPORT_MODULE)
            for name in ("config", "plugins"):
                (home / name).mkdir()
            (home / "config/log4j2.properties").write_text(_LOGGING, encoding="utf-8")
        own = {"node.name": node, "network.host": self.hosts.address[node]}
        settings = {**own, "path.data": str(self.hosts.data(node)), **_SETTINGS, **discovery}
        text = "".join(f"{name}: {json.dumps(value)}\n" for name, value in settings.items())
        for place in (folder, home / "config"):
            (place / "elasticsearch.yml").write_text(text, encoding="utf-8")
        paths = {"es.path.home": home, "es.path.conf": home / "config", "java.io.tmpdir": home}
        command = [
            *(*unprivileged(), str(self.java()), *_JAVA_OPTIONS),
            *(f"-D{name}={path}" for name, path in paths.items()),
            *("-cp", f"{source}/lib/*", "org.elasticsearch.bootstrap.Elasticsearch"),
        ]
        self.hosts.start(node, command, {"LIBFFI_TMPDIR": str(home)})

    def start(self, node: str) -> None:
        self.launch(node, self.discovery(node))
        self.hosts.await_port(node, HTTP_PORT, _STARTUP_SECONDS)

    def join(self, nodes: Sequence[str], **changes: object) -> None:
        """Start these nodes together, and wait until they have a master."""
        for node in nodes:
            self.launch(node, {**self.discovery(node), **changes})
        for node in nodes:
            self.hosts.await_port(node, HTTP_PORT, _STARTUP_SECONDS)
        for node in nodes:
            until(f"{node} has a master", partial(self.follows, node))

    def call(self, node: str, method: str, path: str, body: object = None) -> Any:
        """Return the reply to a request, or None after an error."""
        import urllib3

        if not self.hosts.running(node):
            return None
        url = f"http://{self.hosts.address[node]}:{HTTP_PORT}/{path}"
        try:
            with urllib3.PoolManager(retries=False, timeout=8) as pool:
                response = pool.request(method, url, json=body)
        except urllib3.exceptions.HTTPError:
            return None
        return response.json() if response.status == 200 else None

    def state(self, node: str, metrics: str) -> Any:
        """Return a part of the cluster state that the node has applied, or None."""
        return self.call(node, "GET", f"_cluster/state/{metrics}?local=true")

    def follows(self, node: str) -> str | None:
        state = self.state(node, "master_node,nodes")
        master = state and state["nodes"].get(state["master_node"])
        return master["name"] if master else None

    def leads(self, node: str) -> bool:
        return self.follows(node) == node

    def ready(self, node: str) -> bool:
        return self.follows(node) is not None

    def write(self, node: str, key: str) -> bool:
        reply = self.call(
            node, "PUT", f"_template/{key}?master_timeout=3s", {"index_patterns": [key]}
        )
        return bool(reply and reply["acknowledged"])

    def stores(self, node: str, key: str) -> bool | None:
        state = self.state(node, "metadata")
        return key in state["metadata"]["templates"] if state else None


class ZenDriver(ElasticsearchServers[Elasticsearch[Node]]):
    """Node ids are random, so any node can win an election between equal states."""

    server = release(6, 8, 23)
    parameters = frozenset(
        {"minimum_master_nodes", "minimums", "gateway", "established", "rounds", "updated"}
    )
    symptoms: ClassVar = {
        **SYMPTOMS,
        "masters_do_not_diverge": two_writers,
        "acknowledged_updates_survive": lost_write,
        "majority_updates_survive": lost_write,
        "replicated_updates_survive": lost_write,
    }
    timeouts: ClassVar[Mapping[str, object]] = {
        "discovery.zen.fd.ping_timeout": "1s",
        "discovery.zen.publish_timeout": "2s",
        "discovery.zen.commit_timeout": "2s",
        "discovery.zen.join_timeout": "4s",
        "transport.connect_timeout": "1s",
    }

    def expected(self, local: Node) -> Expected:
        follows = str(local.master) if local.master and not local.leads else None
        # A master holds an update from the moment that it publishes it.
        newest = local.publishing.cluster if local.publishing else local.cluster
        return Expected(local.leads, newest.updates, follows)

    def duration(self, before: Node, after: Node) -> float:
        """A master that still lists a lost node contacts it after a heal, so it must first drop it."""
        return self.settle if after.leads and before.cluster.nodes - after.cluster.nodes else 0

    def minimum(self, node: str) -> int:
        """Return a node's minimum_master_nodes."""
        model = self.model
        return model.on(
            model.boot(model.processes()[self.nodes().index(node)])
        ).minimum_master_nodes

    def profile(self, node: str) -> Hashable:
        return self.minimum(node)

    def discovery(self, node: str) -> Mapping[str, object]:
        settings = {"discovery.zen.ping.unicast.hosts": [*self.hosts.address.values()]}
        minimum = {"discovery.zen.minimum_master_nodes": self.minimum(node)}
        return {**settings, **(minimum if self.minimum(node) > 0 else {}), **self.timeouts}

    def launch(self, node: str, discovery: Mapping[str, object]) -> None:
        # TCP would outlast the shortened timeouts, and deliver a dropped node's pings after a heal.
        self.hosts.limit_orphan_retries(node)
        super().launch(node, discovery)

    def start(self, node: str) -> None:
        if not self.model.gateway:
            self.hosts.wipe(node)
        super().start(node)

    def form(self, leader: str | None) -> None:
        if leader is None:
            return
        # Nodes without a quorum that start together might each elect themselves.
        first = [leader] if self.minimum(leader) < 2 else []
        self.join(first)
        self.join([node for node in self.nodes() if node not in first])


DRIVER = ZenDriver
