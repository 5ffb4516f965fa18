"""Runs Eureka servers under Spring Cloud. They have no leader, so all symptoms are lookups."""

import json
import socket
import sys
from abc import abstractmethod
from collections.abc import Callable, Hashable, Mapping, Sequence
from dataclasses import astuple, replace
from http import HTTPStatus
from time import sleep
from typing import Any, ClassVar

from splitbrain.models.eureka import instance
from splitbrain.models.eureka.instance import APPLICATION, Lease, call
from splitbrain.models.eureka.model import Eureka
from splitbrain.models.eureka.state import Server as Registry
from splitbrain.reproduce import jvm
from splitbrain.reproduce.client import Client
from splitbrain.reproduce.driver import Driver, Expected, P, Server
from splitbrain.reproduce.symptoms import Evidence
from splitbrain.reproduce.waiting import DivergedError, until, within
from splitbrain.semantics.state import Action
from splitbrain.spec.values import ids

INSTANCE, _SHARED_HOST = "instance", "shared"
#: Replaces the 30 seconds between heartbeats, fetches and attempts to copy a registry.
_INTERVAL = 3
_SETTINGS = {
    "spring.application.name": "registry",
    "spring.main.banner-mode": "off",
    "logging.pattern.console": "%d %p %m%n%ex{1}",
    "eureka.dashboard.enabled": False,
    "eureka.client.registry-fetch-interval-seconds": _INTERVAL,
    "eureka.client.eureka-server-connect-timeout-seconds": 1,
    "eureka.client.eureka-server-read-timeout-seconds": 2,
    "eureka.server.registry-sync-retry-wait-ms": 1000 * _INTERVAL,
    "eureka.server.eviction-interval-timer-in-ms": 1000 * _INTERVAL,
    "eureka.server.use-read-only-response-cache": False,
    "eureka.server.peer-node-connect-timeout-ms": 1000,
    "eureka.server.peer-node-read-timeout-ms": 2000,
}


class EurekaServers(Driver[P]):
    """The data nodes are the servers. A key is one version of an instance's data."""

    server = Server(
        programs=("eureka-server",),
        version_pattern=r"eureka-core-(?P<version>\d+(\.\d+)+)\.jar",
        oldest=(2, 0),
        install="run tests/reproduce/eureka/assemble FOLDER in splitbrain's source, which needs"
        " Maven and JDK 17 or later, and add FOLDER/bin to PATH",
        name="Eureka",
    )

    def data_nodes(self) -> list[str]:
        return [str(id) for id in self.model.processes() if id.kind == "server"]

    def profile(self, node: str) -> Hashable:
        return node

    def banner(self, program: str) -> str:
        return jvm.jars(program, "eureka-core-*.jar")

    def version_objection(self) -> str:
        return jvm.missing_jdk()

    @abstractmethod
    def settings(self, node: str) -> Mapping[str, object]:
        """Return a server's host name, peers and modelled settings."""

    def host_names(self, node: str) -> Mapping[str, str]:
        """Return the addresses of the names that a server can resolve."""
        return {socket.gethostname(): self.hosts.address[node], **self.hosts.address}

    def port(self, node: str) -> int:
        """Each server has its own port, so that several can share a host name."""
        return 8761 + self.data_nodes().index(node)

    def endpoint(self, node: str) -> str:
        """Return the address and port of a server."""
        return f"{self.hosts.address[node]}:{self.port(node)}"

    def _launch(self, node: str) -> None:
        folder = self.hosts.folder(node)
        own = {"server.port": self.port(node), "eureka.instance.instance-id": node}
        settings = {**own, **self.settings(node), **_SETTINGS}
        jvm.write_properties(folder / "application.properties", settings)
        names = "".join(f"{address} {name}\n" for name, address in self.host_names(node).items())
        (folder / "hosts").write_text(names, encoding="utf-8")
        options = "-Djdk.net.hosts.file=hosts", f"-Djava.io.tmpdir={folder}"
        self.hosts.start(node, jvm.java(self.program, *options, "EurekaServer"))

    def _openings(self, node: str) -> int:
        """Count how often a server has finished its attempts to copy a registry."""
        logs = self.hosts.folder(node).glob("server.log")
        return sum(log.read_bytes().count(b"Started Eureka Server") for log in logs)

    def _start_servers(self, nodes: Sequence[str]) -> None:
        before = {node: self._openings(node) for node in nodes}
        for node in nodes:
            self._launch(node)
        for node in nodes:
            self.hosts.await_port(node, self.port(node), jvm.STARTUP)
        until(
            "the servers open for traffic",
            lambda: all(
                self._openings(n) > before[n] and self.lookup(n) is not None for n in nodes
            ),
            jvm.STARTUP,
        )

    def start(self, node: str) -> None:
        self._start_servers([node])

    def form(self, leader: str | None) -> None:
        self._start_servers(self.data_nodes())

    def run_instance(self, lease: Lease, servers: Sequence[str]) -> None:
        """Renew a lease from the instance's own host, so that faults affect it."""
        if self.hosts.alive(lease.name):
            self.hosts.crash(lease.name)
        arguments = json.dumps(astuple(lease)), *map(self.endpoint, servers)
        self.hosts.start(lease.name, [sys.executable, "-IS", instance.__file__, *arguments])

    def lookup(self, node: str) -> list[str] | None:
        """Return the keys that a server lists; None if it does not answer."""
        status, body = call(self.endpoint(node), "GET", APPLICATION)
        if status != HTTPStatus.OK:
            return [] if status == HTTPStatus.NOT_FOUND else None
        return sorted(i["metadata"]["key"] for i in json.loads(body)["application"]["instance"])

    def listings(self) -> dict[str, list[str]]:
        """Look up each running server. Raises DivergedError, so that silence is no symptom."""

        def answers() -> list[dict[str, list[str]]]:
            nodes = [*filter(self.hosts.running, self.data_nodes())]
            found = {node: keys for node in nodes if (keys := self.lookup(node)) is not None}
            return [found] if len(found) == len(nodes) else []

        return until("every running server answers a lookup", answers, self.patience)[0]

    def leads(self, node: str) -> bool:
        return False

    def write(self, node: str, key: str) -> bool:
        raise NotImplementedError("only the model's instances register")

    def stores(self, node: str, key: str) -> bool | None:
        keys = self.lookup(node)
        return None if keys is None else key in keys


def persists(
    driver: EurekaServers[Any], wrong: Callable[[dict[str, list[str]]], bool], seconds: float
) -> Evidence:
    """The servers' listings are wrong in every lookup during this time."""
    seen = []

    def correct() -> bool:
        sleep(1)
        seen.append(driver.listings())
        return not wrong(seen[-1])

    ended = within(seconds, correct)
    text = "; ".join(f"{n} lists {', '.join(keys) or 'nothing'}" for n, keys in seen[-1].items())
    return Evidence(not ended, text if ended else f"{text}, still after {seconds:g} s")


def _driver(client: Client) -> "EurekaDriver":
    assert isinstance(client.driver, EurekaDriver)
    return client.driver


def _differ(listings: Mapping[str, list[str]]) -> bool:
    return len({*map(tuple, listings.values())}) > 1


def different_listings(client: Client) -> Evidence:
    """Two servers keep giving different answers."""
    return persists(_driver(client), _differ, client.driver.settle)


def no_convergence(client: Client) -> Evidence:
    """After healing, the servers do not all list the same version of the instance."""
    driver = _driver(client)
    for end_fault in (driver.hosts.block, driver.hosts.mute, driver.hosts.pause):
        end_fault(())
    return persists(driver, lambda found: _differ(found) or [] in found.values(), driver.patience)


def missing_registration(client: Client) -> Evidence:
    """A server that the instance reaches does not list it."""
    driver = _driver(client)
    reached = [node for node in client.running() if driver.hosts.connected(node, INSTANCE)]
    return persists(driver, lambda found: [] in map(found.get, reached), driver.patience)


def evicted_instance(client: Client) -> Evidence:
    """A server stops listing the running instance, although it has not restarted."""
    driver = _driver(client)

    def evicting() -> list[str]:
        sleep(1)
        return [n for n, keys in driver.listings().items() if n in driver.has_listed and not keys]

    if nodes := within(driver.expiry(), evicting):
        return Evidence(True, f"{nodes[0]} no longer lists the running instance")
    return Evidence(False, f"no server evicts the instance within {driver.expiry():g} s")


class EurekaDriver(EurekaServers[Eureka]):
    """A sticky instance renews by itself. Any other sends only the requests of the trace."""

    parameters = frozenset(
        {"timestamps", "sticky", "peers", "peers_found", "enable_self_preservation", "preserving"}
        | {"max_threads_for_peer_replication", "sync_when_timestamp_differs"}
        | {"registry_sync_retries", "above_threshold", "reconnects", "advances_after_404"}
    )
    symptoms: ClassVar = {
        "quiet_registries_agree": different_listings,
        "live_instances_spread": different_listings,
        "registries_converge": no_convergence,
        "lookups_can_succeed": missing_registration,
        "live_instances_stay": evicted_instance,
    }
    requests: ClassVar = dict.fromkeys(("register", "renew", "cancel"), "command")
    patience = 30

    def __init__(self, model: Eureka) -> None:
        super().__init__(model)
        self._registries = {str(id): Registry(id) for id in ids("server", model.nodes)}
        preserves = any(map(model.preserves, self._registries.values()))
        # Renewals are counted per minute, whatever their interval. A shorter lease would expire
        # before self-preservation can start.
        self.lease = Lease(INSTANCE, 0, _INTERVAL, 60 if preserves else 3 * _INTERVAL)
        if not model.sticks():
            self.lease = Lease(INSTANCE, 0, 30, 90)
        #: The servers that have listed the instance since they started.
        self.has_listed: set[str] = set()

    # -- the model -------------------------------------------------------------------------

    def expected(self, local: Any) -> Expected:
        if not (isinstance(local, Registry) and local.entry):
            return Expected(False)
        return Expected(False, frozenset({replace(self.lease, version=local.entry.data).key}))

    def expiry(self) -> float:
        """Return the seconds until an eviction. Eureka adds the duration of a lease twice."""
        return 2 * self.lease.duration + 4 * _INTERVAL

    def duration(self, before: Any, after: Any) -> float:
        if not isinstance(before, Registry):
            return 0
        if before.entry and not after.entry and self.model.evicts(before):
            return self.expiry()
        return 2 * _INTERVAL if len(after.queues) < len(before.queues) else 0

    def quiescence(self, kind: str) -> float:
        evicts = any(map(self.model.evicts, self._registries.values()))
        return self.expiry() + self.settle if evicts else self.settle

    def objection(self, actions: Sequence[Action]) -> str:
        faults = ("crash", "pause", "terminate", "stop")
        if any(str(a.process) == INSTANCE and a.kind in faults for a in actions):
            return "the instance cannot fail; give the faults to the role server"
        if self.model.above_threshold and not self.model.registry_sync_retries:
            return "above_threshold needs the heartbeats of servers that register themselves"
        return ""

    # -- the servers -----------------------------------------------------------------------

    def _peers(self, node: str) -> list[str]:
        return [*map(str, self.model.peers_of(self._registries[node]))] or [node]

    def host_names(self, node: str) -> Mapping[str, str]:
        # The URL of the first peer works, although it has the server's own host name.
        return {**super().host_names(node), _SHARED_HOST: self.hosts.address[self._peers(node)[0]]}

    def settings(self, node: str) -> Mapping[str, object]:
        model = self.model
        name = {n: n if model.peers_found else _SHARED_HOST for n in self.data_nodes()}
        urls = (f"http://{name[peer]}:{self.port(peer)}/eureka/" for peer in self._peers(node))
        # With a longer expected interval, each server's own heartbeats count as ten instances.
        expected = self.lease.interval * (10 if model.above_threshold else 1)
        server = {
            "enable-self-preservation": model.preserves(self._registries[node]),
            "expected-client-renewal-interval-seconds": expected,
            "max-threads-for-peer-replication": model.max_threads_for_peer_replication,
            "sync-when-timestamp-differs": model.sync_when_timestamp_differs,
        }
        if model.registry_sync_retries:  # Otherwise Spring Cloud derives 0.
            server["registry-sync-retries"] = model.registry_sync_retries
        return {
            "eureka.instance.hostname": name[node],
            "eureka.instance.lease-renewal-interval-in-seconds": self.lease.interval,
            "eureka.client.service-url.defaultZone": ",".join(urls),
            "eureka.client.register-with-eureka": model.registry_sync_retries > 0,
            **{f"eureka.server.{setting}": value for setting, value in server.items()},
        }

    def start(self, node: str) -> None:
        self.has_listed.discard(node)
        super().start(node)

    def lookup(self, node: str) -> list[str] | None:
        if keys := super().lookup(node):
            self.has_listed.add(node)
        return keys

    def _send(self, request: str, server: str) -> str:
        if request == "register":
            self.lease.version += 1
        send = getattr(self.lease, request)
        status = until(f"{server} answers", lambda: send(self.endpoint(server)), self.patience)
        if request == "register" and status != HTTPStatus.NO_CONTENT:
            raise DivergedError(f"{server} rejects the registration with status {status}")
        if self.model.sticks():
            self.run_instance(self.lease, sorted(self.data_nodes(), key=lambda n: n != server))
        self.lookup(server)
        return f"{server} answers {status}"

    def command(self, node: str, action: Action) -> str:
        return self._send(action.name, str(action.peer))

    def start_writers(self) -> list[str]:
        for _ in range(self.model.timestamps):
            self._send("register", self.data_nodes()[0])
        sleep(2 * _INTERVAL)
        self.listings()
        return [self.lease.key]


DRIVER = EurekaDriver
