"""Addresses that mean the same machine in the files of every host."""

import re
from collections.abc import Iterable

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.rules.quorum import is_local, parse_address

_LITERAL = re.compile(r"[\w.:-]+")


def is_machine(node: Node, host: str) -> bool:
    """Whether a host name is neither the loopback nor a name within a container's own network."""
    if is_local(host) or ".svc" in host:
        return False
    if not node.contained:
        return True
    internal = node.workload.private_network and host in node.workload.names
    return "." in host and not internal


def machine_among(node: Node, addresses: Iterable[str]) -> str:
    """Return the first machine in a node's own addresses or URLs, or "". A placeholder is none."""
    hosts = (parse_address(address)[0] for address in addresses)
    return next((host for host in hosts if _LITERAL.fullmatch(host) and is_machine(node, host)), "")
