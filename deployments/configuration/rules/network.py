"""Rules about what every model assumes: the servers of a group reach each other."""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from itertools import combinations

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.facts import Address, Facts
from splitbrain.configuration.rules.assumptions import APART, NO_FAILOVER, ONLY_DELAYS
from splitbrain.configuration.rules.causes import DNSRR, finding
from splitbrain.configuration.rules.inputs import require_address
from splitbrain.configuration.rules.pitfalls import plain
from splitbrain.configuration.rules.reachability import (
    are_apart,
    is_bridged,
    is_loopback,
    is_machine,
)
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.settings import Guess, Platform, Workload


class PeerNetwork:
    """The servers that must reach each other, by the names that lead to them."""

    def __init__(self, servers: Sequence[Facts]) -> None:
        self.servers = servers
        self.nodes = [server.node for server in servers]
        self.apart = are_apart(self.nodes)
        self._named: dict[str, list[Facts]] = {}
        for server in servers:
            for name in server.node.workload.names:
                self._named.setdefault(name, []).append(server)

    def findings(self) -> Iterator[Diagnostic]:
        """Yield the reasons why servers cannot reach each other."""
        yield from self._address_leads_to_no_listener()
        yield from self._containers_share_no_network()
        yield from self._servers_advertise_one_address()
        for server in self.servers:
            yield from _address_is_unreachable(server)
            yield from self._server_is_only_on_loopback(server)
            yield from self._peer_port_is_not_published(server)
            yield from self._swarm_drops_idle_connections(server)
            yield from self._service_balances_over_peers(server)
            if server.quorum_probes:
                yield from _liveness_probe_needs_a_quorum(server.node, server.quorum_probes)
                yield from _readiness_probe_needs_a_quorum(server.node, server.quorum_probes)

    def guesses(self) -> Iterator[Guess]:
        """Doubt Compose services that publish one port, unless their peers are other machines."""
        if self.spans_machines():
            return
        owners: dict[object, Workload] = {}
        for node in self.nodes:
            workload = node.workload
            if workload.platform is not Platform.COMPOSE:
                continue
            if workload.virtual_ip:
                continue
            for port, _ in sorted(workload.published or ()):
                key = workload.scope, workload.machine, workload.host, port
                if owners.setdefault(key, workload).place != workload.place:
                    text = f"the services that publish port {port} use different hosts or addresses"
                    yield Guess(text, "compose/shared-port")
                    return

    def spans_machines(self) -> bool:
        """Whether a server lists the address of a machine, which need not run the other containers."""
        hosts = {peer.host for server in self.servers for peer in server.peers}
        return any(is_machine(host, self.nodes) for host in hosts)

    @rule(APART)
    def _address_leads_to_no_listener(self) -> Iterator[Diagnostic]:
        """A listed or advertised address has the wrong host or port.

        A seed host that leads nowhere is an error only if no other leads to another server.
        """
        seeds: list[Diagnostic | None] = []
        for server in self.servers:
            yield from filter(None, (self._problem(server, own) for own in server.advertised))
            for peer in server.peers:
                problem = self._loopback_peer(server, peer) or self._problem(server, peer)
                if not server.seeds:
                    yield from filter(None, [problem])
                elif problem or self._named.get(peer.host) != [server]:
                    seeds.append(problem)
        isolated = all(problem and problem.severity == "error" for problem in seeds)
        for problem in filter(None, seeds):
            if isolated:
                yield problem
            elif problem.rule != "network/loopback-peer":
                denies = APART if all(seeds) else ONLY_DELAYS
                yield evolve(problem, severity="warning", denies=denies)

    def _loopback_peer(self, server: Facts, peer: Address) -> Diagnostic | None:
        alone = len(self.servers) == 1 and server.node.workload.private_network and not server.seeds
        if not (is_loopback(peer.host) and (self.apart or alone)):
            return None
        listed = "lists only loopback" if server.seeds else "has a member listed on loopback"
        message = f"{peer.setting} {listed}, but each node has a network of its own"
        return finding("network/loopback-peer", peer.place, message, "List their host names.")

    def _problem(self, server: Facts, address: Address) -> Diagnostic | None:
        """Return why an address does not lead to a listener."""
        host = address.host
        place = address.place
        if not (named := self._named.get(host)):
            return self._unknown_pod(address) or self._unknown_container(server, address)
        target = named[0].node.workload
        if (
            all(node.workload.default_bridge for node in self.nodes)
            and server not in named
            and host in (target.name.lower(), plain(target.container_name).lower())
        ):
            message = (
                "the nodes are listed by name, but on Docker's default network no name resolves"
            )
            fix = "Put them on one network with `docker run --network`."
            fix = "Remove network_mode." if target.platform is Platform.COMPOSE else fix
            return finding("network/default-bridge", place, message, fix)
        return _wrong_port(address, named) or self._unknown_pod(address)

    def _needs_container(self, server: Facts, host: str) -> bool:
        """Whether a host name appears to resolve only if a container has exactly that name."""
        if not re.fullmatch(r"[a-z][\w-]*", host):
            return False
        if host in ("localhost", *server.node.workload.extra_hosts):
            return False
        # Compose also names a container after its project.
        if any(re.search(f"[-_]{re.escape(n.workload.name.lower())}", host) for n in self.nodes):
            return False
        return len(self.nodes) > 1 and all(map(is_bridged, self.nodes))

    def _unknown_container(self, server: Facts, address: Address) -> Diagnostic | None:
        host = address.host
        if not self._needs_container(server, host):
            return None
        workloads = [node.workload for node in self.nodes]
        hosts = {peer.host for peer in (*server.peers, *server.advertised)}
        rule_id = "network/unknown-peer"
        by_name = address in server.peers and not hosts.isdisjoint(self._named)
        message = f"{host} is listed, but no container has that name"
        fix = "List the service names."
        if by_name and len({workload.scope for workload in workloads}) > 1:
            return None  # A further project on the same network may have it.
        if not by_name and any(address.port in dict(w.published or ()) for w in workloads):
            # It may be the name of the Docker host.
            return (
                finding(rule_id, address.place, message, fix, "warning") if server.seeds else None
            )
        if host in server.node.workload.neighbours:
            message = f"{host} is listed, but that container is none of these servers"
            if server.seeds:  # It may be a client agent, through which servers can join.
                return finding(rule_id, address.place, message, fix, "warning")
        if by_name and not server.seeds and len(hosts) > len(workloads):
            return finding("network/missing-member", address.place, message, fix, "warning")
        return finding(rule_id, address.place, message, fix)

    def _unknown_pod(self, address: Address) -> Diagnostic | None:
        """Report an address that is named like a pod of these StatefulSets, if no pod has it."""
        pod, *domain = address.host.split(".")
        if not ((len(domain) == 1 or "svc" in domain) and all(node.count for node in self.nodes)):
            return None
        pods = (node.workload for node in self.nodes if node.workload.kind == "StatefulSet")
        if not (owners := [w for w in pods if re.fullmatch(rf"{re.escape(w.name)}-\d+", pod)]):
            return None
        if not any(workload.hostname == pod for workload in owners):
            message = f"{pod} is listed, but replicas is too low for it"
            return finding("network/missing-member", address.place, message, "Raise it.")
        service = domain[0]
        names = {
            ".".join(alias.split(".")[:2]) for workload in owners for alias in workload.aliases
        }
        if f"{pod}.{service}" not in names and "{" not in address.host:
            message = (
                f"{service} is not the serviceName of the StatefulSet, so its peers do not resolve"
            )
            fix = "List POD.SERVICENAME."
        elif all(workload.absent_service == service for workload in owners):
            message = f"no Service is named {service}, so the names of the pods do not resolve"
            fix = "Add a headless Service of that name."
        elif domain[2:3] == ["svc"] and _is_elsewhere(f"{pod}.{service}.", domain[1], owners):
            message = (
                f"the pods are not in the namespace {domain[1]}, so their peers do not resolve"
            )
            fix = "List the namespace of the StatefulSet."
        else:
            return None
        return finding("network/pod-name", address.place, message, fix)

    @rule(APART)
    def _containers_share_no_network(self) -> Iterator[Diagnostic]:
        """Containers on separate Docker networks cannot connect by name."""
        by_name = any(peer.host in self._named for s in self.servers for peer in s.peers)
        attached = [
            s.node.workload for s in self.servers if s.essential and s.node.workload.networks
        ]
        for one, other in combinations({(w.scope, w.networks): w for w in attached}.values(), 2):
            if by_name and one.scope == other.scope and one.networks.isdisjoint(other.networks):
                message = f"{one.name} and {other.name} share no network, so they cannot connect"
                fix = "Attach all servers to one network."
                yield finding("network/separate-networks", other.place, message, fix)
                return

    @rule(APART)
    def _servers_advertise_one_address(self) -> Iterator[Diagnostic]:
        """Only one of them is reached."""
        owners: dict[object, Facts] = {}
        for server, own in ((s, own) for s in self.servers for own in s.advertised):
            private = is_loopback(own.host) and (self.apart or server.remote)
            if private or not (own.host and own.port.isdecimal()):
                continue
            if (other := owners.setdefault((own.host, own.port), server)).node is not server.node:
                # Two plain files may be variants for one server.
                certain = (
                    other.node.count and server.node.count
                ) or other.identity != server.identity
                message = f"several servers advertise {own.host}:{own.port}, so only one is reached"
                fix = "Advertise each server's own address."
                rule_id = "network/duplicate-address"
                yield finding(rule_id, own.place, message, fix, "error" if certain else "warning")

    @rule(APART)
    def _server_is_only_on_loopback(self, server: Facts) -> Iterator[Diagnostic]:
        """No other node reaches a server that listens on loopback, or advertises it."""
        if not (self.apart or server.remote):
            return
        reached = {own.purpose for own in server.listeners if not is_loopback(own.host)}
        closed = [own for own in server.listeners if own.purpose not in reached]
        local = [own for own in server.advertised if is_loopback(own.host)]
        if closed:
            rule_id = "network/loopback-listener"
            own = closed[0]
            message = f"{own.setting} is a loopback address: the server listens only on loopback"
        elif local:
            rule_id = "network/loopback-advertised"
            own = local[0]
            message = f"{own.setting} advertises the loopback address {own.host}"
        else:
            return
        message = f"{message}, so no other node reaches it"
        fix = "Use an address that they reach."
        yield finding(rule_id, own.place, message, fix, "error" if server.essential else "warning")

    @rule(APART)
    def _peer_port_is_not_published(self, server: Facts) -> Iterator[Diagnostic]:
        """Nodes on other machines cannot connect to the container."""
        if not (is_bridged(server.node) and (published := server.node.workload.published)):
            return
        addresses = (*server.peers, *server.advertised)
        outside = {a.purpose: a for a in reversed(addresses) if is_machine(a.host, self.nodes)}
        ports = (a.port for a in server.listeners if a.purpose in outside and a.port.isdecimal())
        inner = {port for _, port in published}
        if closed := [port for port in dict.fromkeys(ports) if port not in inner]:
            message = (
                f"the nodes meet at their hosts' addresses, but port {' and '.join(closed)} of this"
                " container is not published, so the others cannot connect to it"
            )
            place = next(iter(outside.values())).place
            fix = "Publish it, or use host networking."
            yield finding("network/unpublished-port", place, message, fix, "warning")

    @rule(APART)
    def _swarm_drops_idle_connections(self, server: Facts) -> Iterator[Diagnostic]:
        """Nodes lose each other behind the virtual IP of a Swarm service."""
        for peer in server.peers:
            workloads = (named.node.workload for named in self._named.get(peer.host, ()))
            if any(w.virtual_ip and w.name.lower() == peer.host for w in workloads):
                message = (
                    "in a Swarm, the service names lead to a virtual IP, which silently drops"
                    " connections that are idle for 15 minutes, so nodes lose each other"
                )
                yield finding("network/idle-connections", peer.place, message, DNSRR, "warning")

    @rule(APART)
    def _service_balances_over_peers(self, server: Facts) -> Iterator[Diagnostic]:
        """A node reaches the wrong pod, or itself, through a Service's cluster IP."""
        for peer in server.peers:
            named = self._named.get(peer.host, ())
            # The containers of one pod have different ports.
            balanced = (s for s in named if peer.host in s.node.workload.balanced)
            pods = Counter(tuple(listener.port for listener in s.listeners) for s in balanced)
            if max(pods.values(), default=0) > 1 and not (server.seeds and len(server.peers) > 1):
                message = (
                    f"the Service {peer.host} sends each connection to any of its pods, so a node may"
                    " reach the wrong one, or itself"
                )
                fix = "List a new headless Service (clusterIP: None); clusterIP cannot be edited."
                # A seed host is tried again until it leads to another node.
                denies = ONLY_DELAYS if server.seeds else APART
                yield finding("network/virtual-ip", peer.place, message, fix, "warning", denies)


@rule(APART)
def _address_is_unreachable(server: Facts) -> Iterable[Diagnostic]:
    """The other rules see only the known addresses. An unknown one may have any of their faults."""
    require_address(server.node, *server.address_settings)
    return ()


@rule(NO_FAILOVER)
def _liveness_probe_needs_a_quorum(node: Node, needs_quorum: str) -> Iterator[Diagnostic]:
    """Once the quorum is lost, healthy pods are killed too."""
    probe = node.workload.liveness
    if probe and not probe.text.isdecimal() and re.search(needs_quorum, probe.text):
        message = (
            "the liveness probe needs a quorum, so once that is lost, healthy pods are killed too"
        )
        fix = "Probe only the local process."
        yield finding("probe/liveness-quorum", probe.place, message, fix, "warning")


@rule(APART)
def _readiness_probe_needs_a_quorum(node: Node, needs_quorum: str) -> Iterator[Diagnostic]:
    """The first pod waits for peers that start or resolve only once it is ready."""
    for gate in (node.workload.gate, *node.workload.sidecar_gates):
        if not (gate and re.search(needs_quorum, gate.text)):
            continue
        message = "the readiness probe needs a quorum, but pods start or resolve only once ready"
        fix = "Set podManagementPolicy: Parallel, and publishNotReadyAddresses on the Service."
        # A script with branches may pass without a quorum.
        branches = re.search(r"\|\|(?! *exit 1)|\b(?:if|case)\b", gate.text)
        rule_id = "probe/readiness-deadlock"
        yield finding(rule_id, gate.place, message, fix, "warning" if branches else "error")


def _is_elsewhere(prefix: str, namespace: str, pods: Sequence[Workload]) -> bool:
    """Whether pods are in another namespace. A manifest without one may be applied to any."""
    known = {a.split(".")[2] for pod in pods for a in pod.aliases if a.startswith(prefix)}
    literal = all(re.fullmatch(r"[a-z\d-]+", name) for name in (namespace, *known))
    return literal and known.isdisjoint((namespace, "default"))


def _wrong_port(address: Address, named: Sequence[Facts]) -> Diagnostic | None:
    """Report an address whose port is not among those of the containers that it names."""
    host = address.host
    port = address.port
    # A Kubernetes Service may map ports; the name of a container leads to its own.
    listeners = [[a for a in other.listeners if a.purpose == address.purpose] for other in named]
    ports = {a.port for own in listeners for a in own}
    if all(is_bridged(other.node) for other in named) and all(listeners):
        reached = {a.port for own in listeners for a in own if not is_loopback(a.host)}
        if port not in (reached or ports) and all(map(str.isdecimal, {port, *ports})):
            message = f"{address.setting} has {host}:{port}, but {host} listens on {min(ports)}"
            fix = "Use the container's own port."
            return finding("network/wrong-port", address.place, message, fix)
    return None
