"""A client of the staged cluster, which remembers what was acknowledged."""

from collections.abc import Iterable
from itertools import count
from typing import Any

from splitbrain.reproduce.driver import Driver


class Client:
    """reads: for each read, the node and the acknowledged keys that it missed (None: no answer)."""

    def __init__(self, driver: Driver[Any]) -> None:
        self.driver = driver
        self.acknowledged: list[str] = []
        self.reads: list[tuple[str, list[str] | None]] = []
        self._probes = count(1)

    def running(self, nodes: Iterable[str] | None = None) -> list[str]:
        """Return the running nodes among these, or among the data nodes."""
        nodes = self.driver.data_nodes() if nodes is None else nodes
        return list(filter(self.driver.hosts.running, nodes))

    def leaders(self) -> list[str]:
        """Return the nodes that claim to lead."""
        return list(filter(self.driver.leads, self.running()))

    def writers(self) -> dict[str, str]:
        """Write a new key to each leader, and return the accepted keys by node."""
        probes = {node: f"probe{next(self._probes)}" for node in self.leaders()}
        return {node: key for node, key in probes.items() if self.driver.accepts(node, key)}

    def write(self, node: str, key: str) -> bool:
        """Write a key; return whether it was acknowledged."""
        if acknowledged := self.driver.write(node, key):
            self.acknowledged.append(key)
        return acknowledged

    def read(self, node: str) -> list[str] | None:
        """Read every acknowledged key, and return those that were not found."""
        found = {key: self.driver.read(node, key) for key in self.acknowledged}
        missed = [key for key in found if found[key] is False]
        self.reads.append((node, None if None in found.values() and not missed else missed))
        return self.reads[-1][1]
