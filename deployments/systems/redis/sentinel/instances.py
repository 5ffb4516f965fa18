"""Finds the master and the replicas that a group of sentinels monitors."""

import re
from collections.abc import Sequence

from attrs import frozen

from splitbrain.configuration.cluster import Node
from splitbrain.systems.redis.roles import (
    Address,
    at_address,
    is_service_name,
    master_of,
    ports,
)
from splitbrain.systems.redis.sentinel.monitors import MasterView
from splitbrain.systems.redis.settings import is_placeholder, is_unresolved, named


@frozen
class Instances:
    """The data nodes of one master, as far as the files have them.

    masters: the nodes that may be the master; several if its address does not distinguish them.
    """

    masters: tuple[Node, ...]
    replicas: tuple[Node, ...]

    @property
    def nodes(self) -> tuple[Node, ...]:
        """All of them."""
        return (*self.masters, *self.replicas)


def _may_lead(node: Node, nodes: Sequence[Node]) -> bool:
    """Whether a node may start as a master: a script decides, or it names no other node."""
    address = master_of(node)
    if address is None:
        return True
    return is_unresolved(named(node, "replicaof", "slaveof")[-1]) or node in at_address(
        nodes, address
    )


def monitored_replica(address: Address, nodes: Sequence[Node]) -> Node | None:
    """Return the node at a monitored address, if it starts as a replica of another of these."""
    found = at_address(nodes, address)
    if not found or any(_may_lead(node, nodes) for node in found):
        return None
    upstream = master_of(found[0])
    return found[0] if upstream and at_address(nodes, upstream) else None


def _masters(monitor: MasterView, nodes: Sequence[Node], others: Sequence[Address]) -> list[Node]:
    """Return the nodes that may be the master. `others` are the addresses of other masters."""
    if found := at_address(nodes, monitor.address):
        if leading := [node for node in found if _may_lead(node, nodes)]:
            return leading
        # The sentinels monitor an instance that starts as a replica.
        if (address := master_of(found[0])) and (roots := at_address(nodes, address)):
            return roots
    return _likely_masters(monitor, nodes, others)


def _likely_masters(
    monitor: MasterView, nodes: Sequence[Node], others: Sequence[Address]
) -> list[Node]:
    """Guess by the strongest evidence, as when the address is that of a published port."""
    host, port = monitor.address
    taken = [node for address in others for node in at_address(nodes, address)]
    free = [node for node in nodes if node not in taken and _may_lead(node, nodes)]
    followed = [n for node in nodes if (a := master_of(node)) for n in at_address(nodes, a)]
    pod = monitor.node.workload.hostname
    for evidence in (
        lambda node: pod and node.workload.hostname == pod,
        lambda node: node in followed,
        lambda node: re.search("master|primary", node.workload.name),
        lambda node: not node.image and port in ports(node),
        lambda node: not node.image or not is_service_name(host) or master_of(node),
    ):
        if found := list(filter(evidence, free)):
            return found
    return []


def find_instances(
    monitor: MasterView, nodes: Sequence[Node], others: Sequence[MasterView]
) -> Instances:
    """Select the data nodes of a master. `others` are the other masters of the same files."""
    foreign = [other.address for other in others if other.address != monitor.address]
    masters = _masters(monitor, nodes, foreign)
    masters = [node for node in masters if master_of(node) is None] or masters[:1]
    workloads = {(node.place, node.workload.name) for node in masters}

    def is_sibling(node: Node) -> bool:
        return (node.place, node.workload.name) in workloads

    def follows(node: Node) -> bool:
        address = master_of(node)
        if address is None or node in masters:
            return False
        if address == monitor.address and not is_placeholder(address[0]):
            return True
        if targets := at_address(nodes, address):
            return any(target in masters for target in targets)
        if others:
            return is_sibling(node) or address in monitor.replicas
        return True

    replicas = tuple(filter(follows, nodes))
    masters += [n for n in nodes if is_sibling(n) and n not in masters and master_of(n) is None]
    return Instances(tuple(masters), replicas)
