"""A running cluster, to which faults and requests are applied."""

from collections.abc import Iterable
from itertools import permutations
from typing import Any

from splitbrain.reproduce.client import Client
from splitbrain.reproduce.driver import BASE_KEY, Driver
from splitbrain.reproduce.hosts import Link
from splitbrain.reproduce.waiting import until, within

GRACE_SECONDS = 30


class Cluster:
    """Keeps the faults of the model apart from those that are added to steer the servers."""

    def __init__(self, driver: Driver[Any]) -> None:
        self.driver = driver
        self.hosts = driver.hosts
        self.client = Client(driver)
        self.held: frozenset[Link] = frozenset()
        self.idle: frozenset[str] = frozenset()
        self._blocked: frozenset[Link] = frozenset()
        self._muted: set[Link] = set()
        #: Healed links from paused servers, whose kernels would still send buffered data.
        self._stale: frozenset[Link] = frozenset()
        self._terminating: set[str] = set()

    def form(self, leader: str | None) -> None:
        """Start the servers. If the model starts with a leader, write and replicate the base key."""
        driver = self.driver
        client = self.client
        driver.form(leader)
        if leader is None:
            return

        def seed() -> str | None:
            leaders = sorted(client.leaders(), key=lambda node: node != leader)
            return next((node for node in leaders if driver.accepts(node, BASE_KEY)), None)

        first = until("a leader accepts the first write", seed)
        client.acknowledged.append(BASE_KEY)
        until(
            "the first write is replicated",
            lambda: all(driver.stores(n, BASE_KEY) for n in client.running(driver.replicas(first))),
        )
        driver.checkpoint()

    def restrain(self, held: Iterable[Link] = (), idle: Iterable[str] = ()) -> None:
        """Replace the added faults: blocked links and isolated nodes."""
        self.held = frozenset(held)
        self.idle = frozenset(idle)
        cut_off = (link for link in permutations(self.hosts.address, 2) if self.idle & {*link})
        self._stale = frozenset(link for link in self._stale if link[0] in self.hosts.paused)
        one_way = {(a, b) for a, b in self._blocked if (b, a) not in self._blocked}
        if one_way != self._muted:
            self.hosts.mute(one_way)
            self._muted = one_way
        self.hosts.block((self._blocked - one_way).union(self.held, self._stale, cut_off))

    def inject(self, kind: str, node: str, links: frozenset[Link]) -> str:
        """Apply a fault, a repair or a step of a rollout, and describe it. Raises DivergedError."""
        if kind in ("restart", "disk-lost") and self.hosts.alive(node):
            return f"skipped: {node} is running"
        match kind:
            case "crash":
                self.hosts.crash(node)
            case "terminate":
                self._terminating.add(node)
                self.driver.terminate(node)
            case "stop":
                self._stop(node)
            case "ready":
                until(f"{node} is ready", lambda: self.driver.ready(node), 2 * self.driver.patience)
            case "restart":
                self._terminating.discard(node)
                self.driver.start(node)
            case "disk-lost":
                self.hosts.wipe(node)
            case "cut":
                self._blocked |= self.driver.links(links)
            case "heal":
                self._stale = self._stale | self._blocked
                self._blocked = frozenset()
            case "pause":
                self.hosts.pause(self.hosts.paused | {node})
            case "resume":
                self.hosts.pause(self.hosts.paused - {node})
        self.restrain(self.held, self.idle)
        return _DESCRIPTIONS[kind].format(node)

    def _stop(self, node: str) -> None:
        """Stop a server as Kubernetes does: its hook, SIGTERM, and SIGKILL after the grace period."""
        if node not in self._terminating:
            self.driver.terminate(node)
        self.driver.stop(node)
        within(GRACE_SECONDS, lambda: not self.hosts.alive(node))
        self.hosts.crash(node)


_DESCRIPTIONS = {
    "crash": "killed {}",
    "terminate": "asked {} to stop",
    "stop": "stopped {}",
    "ready": "{} is ready",
    "restart": "started {}",
    "disk-lost": "deleted the data of {}",
    "cut": "dropping packets across the partition",
    "heal": "removed the partition",
    "pause": "paused {}",
    "resume": "resumed {}",
}
