"""Addresses at which ZooKeeper servers cannot reach each other, and their volumes."""

import re
from collections.abc import Iterator, Sequence

from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.diagnostics import Diagnostic, Severity
from splitbrain.configuration.facts import Address, Directory, Facts
from splitbrain.configuration.rules.assumptions import APART
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.inputs import require_address, require_known
from splitbrain.configuration.rules.quorum import is_local
from splitbrain.configuration.rules.reachability import (
    are_apart,
    is_foreign_name,
    is_loopback,
    is_machine,
    is_remote_ip,
)
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.system import Values
from splitbrain.spec.releases import EVER
from splitbrain.systems.zookeeper import pitfalls
from splitbrain.systems.zookeeper.id_files import read_servers, unused_file_has_a_wrong_id
from splitbrain.systems.zookeeper.images import OFFICIAL
from splitbrain.systems.zookeeper.members import ServerLine
from splitbrain.systems.zookeeper.servers import ZooServer

#: Where the common images and tutorials keep the data.
_USUAL = (
    *("/data", "/datalog", "/var/lib/zookeeper/data", "/var/lib/zookeeper/log"),
    *("/bitnami/zookeeper/data", "/opt/zookeeper/data", "/zookeeper/data", "/tmp/zookeeper"),
)


def facts(cluster: Cluster, given: Values) -> Iterator[Facts]:
    """Yield the facts about each server. It listens at the address in its own line."""
    for server in read_servers(cluster):
        entries = {} if server.standalone else server.listed.entries
        local = [id for id, entry in entries.items() if is_loopback(entry.host)]
        id = local[0] if len(local) == 1 else server.id
        own = None if id is None else entries.get(id)
        yield Facts(
            server.node,
            _listeners(server, own, id, on_loopback=id in local) if own else (),
            advertised=(_address(own, id),) if own and not is_local(own.host) else (),
            peers=tuple(
                _address(e, n) for n, e in entries.items() if e is not own and e.host != "0.0.0.0"
            ),
            # Servers with the same port are on different hosts.
            remote=len(local) == 1
            and [e.port for e in entries.values()].count(entries[local[0]].port) > 1,
            directories=tuple(_directories(server)),
            quorum_probes=r"zkServer\S* status|\bMode\b|zkCli" if entries else "",
            refusals=tuple(_server_has_no_client_port(server)),
            address_settings=tuple(server.settings.get(f"server.{n}") for n in entries),
        )


def _listeners(
    server: ZooServer, own: ServerLine, id: int | None, *, on_loopback: bool
) -> tuple[Address, ...]:
    """Return the quorum and election addresses. Only one that is bound to loopback has a host."""
    bound = on_loopback and server.text("quorumListenOnAllIPs").lower() != "true"
    ports = str(own.port), pitfalls.election_port(server, id)
    host = own.host if bound else ""
    return tuple(Address(host, port, own.place, f"server.{id}") for port in ports)


def _directories(server: ZooServer) -> Iterator[Directory]:
    for name in ("dataDir", "dataLogDir"):
        if path := server.text(name):
            yield Directory(path, server.settings.get(name), usual=_USUAL)


def _address(entry: ServerLine, id: int | None) -> Address:
    return Address(entry.host, str(entry.port), entry.place, f"server.{id}")


def findings(cluster: Cluster) -> Iterator[Diagnostic]:
    """Yield further contradictions of the model's assumptions."""
    servers = read_servers(cluster)
    for server in servers:
        if not server.standalone:
            yield from _server_announces_a_wildcard(server, are_apart(cluster.servers))
            yield from _server_cannot_bind_its_address(server)
    for server in servers:
        yield from _servers_share_a_quorum_port(server)
        yield from _quorum_port_is_the_client_port(server)
        for name in ("dataDir", "clientPort"):
            yield from _servers_on_one_host_collide(server, name, servers)
    yield from _lists_have_different_quorum_ports(servers)
    yield from unused_file_has_a_wrong_id(cluster, servers)
    yield from pitfalls.findings(servers)


@rule(APART)
def _servers_share_a_quorum_port(server: ZooServer) -> Iterator[Diagnostic]:
    """Two lines of a list lead to one socket."""
    entries = server.listed.entries.values()
    addresses = [(entry.host, entry.port) for entry in entries if entry.host != "0.0.0.0"]
    if len(set(addresses)) < len(addresses) and "$" not in str(addresses):
        message = "two servers have the same host and quorum port"
        yield finding("startup/port-conflict", server.place, message, "Give each its own.")


@rule(APART)
def _quorum_port_is_the_client_port(server: ZooServer) -> Iterator[Diagnostic]:
    """An elected leader cannot bind the port for its followers."""
    entries = server.listed.entries
    if len(entries) < 2:
        return
    require_address(server.node, server.settings.get("clientPort"))
    own = [entry for id, entry in entries.items() if server.id in (None, id)]
    if all(str(entry.port) == server.text("clientPort") for entry in own):
        message = "server.N has the client port as its quorum port, which the leader cannot bind"
        yield finding("startup/port-conflict", server.place, message, "Use HOST:2888:3888.")


def _shares_its_host(server: ZooServer) -> bool:
    """Whether it is a plain file of an ensemble that runs on one machine."""
    hosts = [entry.host for entry in server.listed.entries.values()]
    return len(hosts) > 1 and not server.node.count and all(map(is_loopback, hosts))


@rule(APART)
def _servers_on_one_host_collide(
    server: ZooServer, name: str, servers: Sequence[ZooServer]
) -> Iterator[Diagnostic]:
    """A server does not start, because an earlier one has its directory or its client port."""
    value = server.text(name)
    if not (value and len(servers) > 1 and _shares_its_host(server)):
        return
    require_address(server.node, server.settings.get(name))
    if name == "dataDir" and not re.match(r"/|\w:", value):
        return
    first = next(s for s in servers if s.text(name) == value and _shares_its_host(s))
    if first is server:
        return
    message = f"several servers on one host have the same {name}"
    place = server.settings[name].place
    fix = "Give each its own."
    sockets = {(s.text("clientPortAddress"), s.text("clientPort")) for s in servers}
    # A surplus file may be a copy that is never started.
    if name == "clientPort" and len(sockets) < len(server.listed.entries) <= len(servers):
        yield finding("startup/port-conflict", place, message, fix)
    else:
        yield Diagnostic("zookeeper/may-not-start", "warning", place, message, fix)


@rule(APART)
def _lists_have_different_quorum_ports(servers: Sequence[ZooServer]) -> Iterator[Diagnostic]:
    """Some servers cannot follow a leader, because they connect to the wrong port."""
    first: dict[tuple[int, str], ServerLine] = {}
    for id, entry in (item for server in servers for item in server.listed.entries.items()):
        if (
            not is_local(entry.host)
            and first.setdefault((id, entry.host), entry).port != entry.port
        ):
            message = f"the servers list different quorum ports for server.{id}"
            yield finding(
                "network/lists-differ",
                entry.place,
                message,
                "Give every server the same list.",
                "warning",
            )


@rule(APART)
def _server_cannot_bind_its_address(server: ZooServer) -> Iterator[Diagnostic]:
    """A server binds to the address in its own line, which a bridged container does not have."""
    own = server.own_line
    workload = server.node.workload
    # Among the names of other services, one that is unknown is `network/unknown-peer`.
    lists_services = any(e.host in workload.neighbours for e in server.listed.entries.values())
    bridged = workload.private_network and any(workload.published or ())
    bound = server.text("quorumListenOnAllIPs").lower() == "true"
    if own and bridged and is_remote_ip(own.host) and not (bound or server.answers_to(own.host)):
        message = (
            "a server's own line has an address that its container does not have and cannot bind"
        )
        severity: Severity = "error" if is_machine(own.host, ()) else "warning"
        fix = "Set quorumListenOnAllIPs=true."
        yield finding("startup/foreign-address", own.place, message, fix, severity)
    elif own and not bound and is_foreign_name(own.host, server.node) and not lists_services:
        message = (
            f"a server's own line has {own.host}, which is no name of its container, so it cannot"
            " bind that address"
        )
        fix = "Set quorumListenOnAllIPs=true."
        yield finding("startup/foreign-address", own.place, message, fix, "warning")
    elif (
        own and workload.virtual_ip and own.host == workload.name != workload.hostname and not bound
    ):
        message = "a server's own line names its Swarm service, whose address it cannot bind"
        fix = "Set hostname to the same name."
        yield finding("startup/foreign-address", own.place, message, fix, "warning")


@rule(APART)
def _server_has_no_client_port(server: ZooServer) -> Iterator[Diagnostic]:
    """No client can connect: the official image has not written clientPort since 3.5."""
    entries = server.listed.entries.values()
    ports = [
        *(e.client_port for e in entries),
        *map(server.text, ("clientPort", "secureClientPort")),
    ]
    listed = any(entry.place != server.node.place for entry in entries)
    if server.node.image is OFFICIAL and server.release >= (3, 5) and listed and not any(ports):
        message = "no client port is set, so since 3.5 the servers accept no clients"
        severity: Severity = "warning" if server.release == EVER else "error"
        yield finding(
            "network/no-client-port",
            server.place,
            message,
            "Add ;2181 to each server's entry.",
            severity,
        )


@rule(APART)
def _server_announces_a_wildcard(server: ZooServer, apart: bool) -> Iterator[Diagnostic]:
    """The others cannot connect: since 3.5, a server tells them the address in its own line."""
    entries = server.listed.entries.values()
    own = next((entry for entry in entries if entry.host == "0.0.0.0"), None)
    if not (own and (apart or sum(entry.port == own.port for entry in entries) > 1)):
        return
    fix = "List its real address, and set quorumListenOnAllIPs=true."
    require_known(server.settings.get("reconfigEnabled"))
    if server.text("reconfigEnabled").lower() == "true":
        message = (
            "with reconfigEnabled, all servers adopt one list, with 0.0.0.0 as a peer's address"
        )
        yield finding("network/wildcard-peer", own.place, message, fix)
    elif (3, 5) <= server.release < (3, 7) or (
        server.node.image is OFFICIAL and server.release == EVER
    ):
        message = "in 3.5 and 3.6, a server listed as 0.0.0.0 may not rejoin after an election"
        yield finding("network/wildcard-peer", own.place, message, fix, "warning")
