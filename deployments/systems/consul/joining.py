"""Whether the files show that the servers of a datacenter join each other."""

import re
from collections.abc import Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.rules.quorum import is_local
from splitbrain.configuration.rules.reachability import is_remote_ip
from splitbrain.configuration.settings import Platform
from splitbrain.systems.consul.servers import addresses, are_addressed, joins

_LITERAL = re.compile(r"[\w.:-]+")


def are_joined(servers: Sequence[Node], size: int) -> bool:
    """Whether the joins can connect these servers, and the others of `size` that share their files."""
    if size > len(servers):
        # Hosts that share a file also share its joins, so one address can connect them all.
        return any(not is_local(host) for node in servers for host in joins(node))
    pools = [{node} for node in servers]
    for node in servers:
        linked = {node, *(x for x in servers if any(_names(host, x) for host in joins(node)))}
        merged = {member for pool in pools if pool & linked for member in pool}
        pools = [merged, *(pool for pool in pools if not pool & linked)]
    return sum(_reach(host, servers) for node in servers for host in joins(node)) >= len(pools) - 1


def finds_own_replicas(host: str, node: Node) -> bool:
    """Whether a join leads only to a server's own service, or to the pods of its workload."""
    workload = node.workload
    if workload.platform is not Platform.KUBERNETES:
        return _names(host, node)
    first = re.sub(r"^([\w-]+-)\d+(?=\.|$)", r"\g<1>0", host)
    return host.startswith("provider=k8s") or _names(first, node)


def _names(host: str, node: Node) -> bool:
    """Whether a host is a server's name, possibly with the prefix or domain of its deployment."""
    workload = node.workload
    if workload.default_bridge and not is_remote_ip(host):
        return False
    names = workload.names | {*filter(is_remote_ip, addresses(node))}
    # Only Consul's own DNS resolves a node name, so it counts where it may be the host's name.
    names = names if workload.private_network else addresses(node)
    pod = re.sub(r"(?<=\.svc)\..*", "", host)
    name = re.escape(workload.name.lower())
    project = rf"[\w-]+(?:_{name}|[-_]{name}[-_]\d+)"  # Swarm's service, or Compose's container
    prefixed = workload.platform is Platform.COMPOSE and re.fullmatch(
        rf"(?:tasks\.)?{project}", host
    )
    return host in names or pod in names or bool(prefixed)


def _reach(host: str, servers: Sequence[Node]) -> int:
    """Return how many servers a host may stand for, if it is the name of none."""
    if any(_names(host, node) for node in servers):
        return 0
    if not _LITERAL.fullmatch(host):
        return len(servers)  # a cloud auto-join query, or a value that is computed at run time
    # Containers have only the names that the files give them.
    if all(node.workload.private_network for node in servers):
        return 0
    if is_local(host):
        return 0 if are_addressed(servers) or _are_machines(servers) else len(servers)
    if is_remote_ip(host):
        return not all(any(map(is_remote_ip, addresses(node))) for node in servers)
    return len(servers)


def _are_machines(servers: Sequence[Node]) -> bool:
    """Whether the deployment gives each server its own machine."""
    names = {node.workload.name for node in servers if node.workload.aliases}
    return len(names) == len(servers)
