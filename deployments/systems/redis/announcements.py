"""The addresses that nodes announce, compared with those on which they listen or are published."""

from collections.abc import Iterator, Sequence

from attrs import frozen

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import Diagnostic, Place, Severity
from splitbrain.configuration.facts import Address
from splitbrain.configuration.rules.assumptions import (
    APART,
)
from splitbrain.configuration.rules.causes import DNSRR, finding
from splitbrain.configuration.rules.inputs import (
    require_address,
)
from splitbrain.configuration.rules.quorum import parse_address
from splitbrain.configuration.rules.reachability import are_apart, is_loopback, is_remote_ip
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.settings import Setting
from splitbrain.systems.redis.roles import (
    is_cluster_node,
    is_sentinel,
    is_service_name,
    master_of,
)
from splitbrain.systems.redis.settings import (
    HOSTS,
    MONITOR,
    is_placeholder,
    is_unresolved,
    last,
    named,
    release,
    text_of,
    words,
)

_BUS_OFFSET = 10000


@frozen
class _Listener:
    """A port of a node, and the lines that tell its peers another host or port.

    option: the directive that announces the port.
    """

    node: Node
    port: str
    option: str
    host_line: Setting | None
    port_line: Setting | None

    @property
    def host(self) -> str:
        return self.host_line.text.lower() if self.host_line else ""

    @property
    def announced(self) -> str:
        return self.port_line.text if self.port_line else self.port

    @property
    def place(self) -> Place:
        return (self.port_line or self.host_line or self.node).place

    @property
    def outer(self) -> list[str]:
        """The ports of the host that lead to this one."""
        published = self.node.workload.published or ()
        return sorted(outer for outer, inner in published if inner == self.port)


def findings(cluster: Cluster, servers: Sequence[Node]) -> Iterator[Diagnostic]:
    """Yield the announced addresses that lead to another node, or to none."""
    listeners = [listener for node in servers for listener in _listeners(node)]
    names = {name for node in cluster.servers for name in node.workload.names}
    for listener in listeners:
        if listener.host_line and not is_unresolved(listener.host_line):
            yield from _announced_address_misses_node(listener, names, servers)
        elif not listener.host_line:
            yield from _container_announces_inner_address(listener, names, cluster.servers)
            yield from _replica_hidden_by_virtual_ip(listener.node, servers)
    for node in servers:
        yield from _bus_and_client_ports_swapped(node)
    for command in cluster.nodes:
        if command.fragment == "command":
            for line in named(command, HOSTS):
                members = [node for node in servers if is_cluster_node(node)]
                if members:
                    yield from _created_nodes_never_meet(line, command, members, names)


def announced(node: Node) -> Iterator[Address]:
    """Yield the address that a node tells its peers, if it sets one."""
    line = _line(node, f"{_role(node)}announce-ip")
    if line and not is_unresolved(line):
        port = next((listener.announced for listener in _listeners(node)), "")
        yield Address(line.text.lower(), port, line.place, line.name)


def _role(node: Node) -> str:
    return "sentinel " if is_sentinel(node) else "cluster-" if is_cluster_node(node) else "replica-"


def _line(node: Node, name: str) -> Setting | None:
    line = last(node, name)
    return line if line and line.text not in ("", "0") else None


def _listeners(node: Node) -> Iterator[_Listener]:
    role = _role(node)
    port = text_of(node, "port", "26379" if is_sentinel(node) else "6379")
    # With TLS, the announced port is one of two, by rules that depend on the version.
    if not port.isdecimal() or len(port) > 5 or _line(node, "tls-port"):
        return
    ports = {f"{role}announce-port": port}
    if is_cluster_node(node):
        bus = _line(node, "cluster-port")
        ports["cluster-announce-bus-port"] = bus.text if bus else str(int(port) + _BUS_OFFSET)
    for option, own in ports.items():
        listener = _Listener(
            node, own, option, _line(node, f"{role}announce-ip"), _line(node, option)
        )
        if own.isdecimal() and listener.announced.isdecimal():
            yield listener


def _is_docker_host(host: str, names: set[str]) -> bool:
    return host not in names and (is_remote_ip(host) or host.endswith(".docker.internal"))


@rule(APART)
def _announced_address_misses_node(
    listener: _Listener, names: set[str], servers: Sequence[Node]
) -> Iterator[Diagnostic]:
    """Peers that use the announced address reach another node, or none."""
    host = listener.host
    port = listener.announced
    node = listener.node
    assert listener.host_line
    if host in node.workload.names:
        # A Kubernetes Service may map ports.
        if port != listener.port and node.workload.published is not None:
            message = (
                f"{host} listens on port {listener.port}, but announces {port} at that address"
            )
            yield finding(
                "network/wrong-port", listener.place, message, f"Remove {listener.option}."
            )
    elif host in names and are_apart(servers) and node.workload.private_network:
        message = f"{listener.host_line.name} is {host}, which is the address of another container"
        fix = "Announce this node's own address."
        yield finding("network/wrong-advertised", listener.host_line.place, message, fix)
    elif _is_docker_host(host, names) and node.workload.published and port not in listener.outer:
        message = (
            f"{node.workload.name} announces {host}:{port}, but its port {listener.port} is not"
            f" published as {port}, so the other nodes cannot connect if that is the host's address"
        )
        fix = f"Publish the port, and set {listener.option} to the published one."
        yield finding("network/unpublished-port", listener.place, message, fix, "warning")


@rule(APART)
def _container_announces_inner_address(
    listener: _Listener, names: set[str], servers: Sequence[Node]
) -> Iterator[Diagnostic]:
    """A container meets its peers through the host, but announces its own address."""
    node = listener.node
    if node.workload.published is None or is_cluster_node(node):
        return
    monitored = [tuple(words(line)[1:3]) for line in named(node, MONITOR)]
    host, port = (*next(iter(monitored), master_of(node) or ()), "", "")[:2]
    through_host = any(port in dict(other.workload.published or ()) for other in servers)
    if not _is_docker_host(host, names):
        return
    if is_sentinel(node):
        scopes = {other.workload.scope for other in servers if is_sentinel(other)}
        broken = len(scopes) > 1
        option = "sentinel announce-ip and announce-port"
    else:
        broken = through_host and listener.announced not in listener.outer
        option = "replica-announce-ip and replica-announce-port"
    if broken:
        message = (
            "this container reaches its master through port mapping, so the sentinels discover it"
            " at an address that does not lead back to it"
        )
        fix = f"Set {option}, or use host networking."
        yield finding("network/container-address", node.place, message, fix, "warning")


@rule(APART)
def _replica_hidden_by_virtual_ip(node: Node, servers: Sequence[Node]) -> Iterator[Diagnostic]:
    """The sentinels learn the load balancer's address in place of the replica's."""
    host = (master_of(node) or ("",))[0]
    balanced = any(other.workload.virtual_ip and host in other.workload.names for other in servers)
    if balanced and not host.startswith("tasks."):
        message = (
            "in a Swarm, the master sees this replica at the load balancer's address, so the"
            " sentinels cannot reach or promote it"
        )
        fix = f"{DNSRR} Or set replica-announce-ip to the container's address."
        yield finding("network/source-address", node.place, message, fix, "warning")


@rule(APART)
def _bus_and_client_ports_swapped(node: Node) -> Iterator[Diagnostic]:
    """Peers speak the bus protocol to the client port, or the reverse."""
    port = text_of(node, "tls-port" if _line(node, "tls-port") else "port", "6379")
    if not (is_cluster_node(node) and port.isdecimal() and len(port) <= 5):
        return
    bus = text_of(node, "cluster-port", "0").lstrip("0") or str(int(port) + _BUS_OFFSET)
    swapped = {"port": bus, "tls-port": bus, "bus-port": port}
    for name, other in swapped.items():
        line = _line(node, f"cluster-announce-{name}")
        if line and line.text == other and not node.workload.published:
            message = f"{line.name} is {other}, which confuses the client port with the bus port"
            fix = f"Announce {port} for clients and {bus} for the cluster bus."
            yield finding("network/wrong-advertised", line.place, message, fix, "warning")
            return


@rule(APART)
def _created_nodes_never_meet(
    line: Setting, command: Node, members: Sequence[Node], names: set[str]
) -> Iterator[Diagnostic]:
    """The addresses that `--cluster create` passes to CLUSTER MEET lead to no peer."""
    addresses = [parse_address(word.lower()) for word in words(line) if not is_placeholder(word)]
    hosts = [host for host, _ in addresses]
    together = command.workload.scope == members[0].workload.scope
    severity: Severity = "error" if together else "warning"
    if hosts and all(map(is_loopback, hosts)) and are_apart(members):
        message = "the cluster is created from loopback addresses, at which each node meets itself"
        yield finding(
            "network/loopback-peer", line.place, message, "Use the containers' addresses.", severity
        )
    if any(map(is_service_name, hosts)) and all(release(node) < (7, 0, 5) for node in members):
        message = "before redis-cli 7.0.5, --cluster create passes host names that nodes reject"
        yield finding(
            "network/name-not-resolved", line.place, message, "Use IP addresses.", "warning"
        )
    for node in members:
        listeners = list(_listeners(node))
        if not listeners:
            continue
        client, *buses = listeners
        mapped = any(_is_docker_host(h, names) and str(p) in client.outer for h, p in addresses)
        for bus in buses:
            if bus.outer or not mapped:
                continue
            message = (
                "the nodes meet at the host's address, but their cluster bus ports (the port plus"
                " 10000) are not published, so they wait forever to join"
            )
            fix = f"Publish port {bus.port}."
            yield finding("network/unpublished-port", bus.node.place, message, fix, severity)
    require_address(command, line)
