"""Faulty variants of Multi-Paxos leases. Each breaks one rule; `bugs.toml` has the sources."""

from collections.abc import Iterable

from attrs import frozen

from splitbrain import Id
from splitbrain.models.multi_paxos_leases.model import MultiPaxosLeases, Reader


@frozen
class ChoosesByMajority(MultiPaxosLeases):
    """A majority is enough to choose a command; others still hold leases for the previous version."""

    def suffice(self, s: Reader, acceptors: frozenset[Id]) -> bool:
        return 2 * len(acceptors) > self.nodes


@frozen
class ElectsWithinLease(MultiPaxosLeases):
    """An election can finish before the leases of absent replicas expire."""

    def leases_are_over(self, quorum: frozenset[Id], up: Iterable[Id]) -> bool:
        return True
