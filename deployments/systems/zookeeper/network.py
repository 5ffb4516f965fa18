"""Addresses at which ZooKeeper servers cannot reach each other, and their volumes."""

import re
from collections.abc import Iterator, Sequence

from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.diagnostics import Diagnostic, Severity
from splitbrain.configuration.facts import Address, Directory, Facts
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.quorum import is_local
from splitbrain.configuration.rules.reachability import (
    are_apart,
    is_loopback,
    is_machine,
    is_remote_ip,
)
from splitbrain.configuration.system import Values
from splitbrain.configuration.versions import EVER
from splitbrain.models.systems.zookeeper import pitfalls
from splitbrain.models.systems.zookeeper.images import OFFICIAL
from splitbrain.models.systems.zookeeper.inputs import SERVER_LIST
from splitbrain.models.systems.zookeeper.members import Entry
from splitbrain.models.systems.zookeeper.servers import Server, read_server

#: Where the common images and tutorials keep the data.
_USUAL = (
    *("/data", "/datalog", "/var/lib/zookeeper/data", "/var/lib/zookeeper/log"),
    *("/bitnami/zookeeper/data", "/opt/zookeeper/data", "/zookeeper/data", "/tmp/zookeeper"),
)


def _servers(cluster: Cluster) -> list[Server]:
    fragments = [node for node in cluster.nodes if node.fragment == SERVER_LIST]
    return [read_server(node, fragments) for node in cluster.servers]


def facts(cluster: Cluster, given: Values) -> Iterator[Facts]:
    """Yield the facts about each server. It listens at the address in its own line."""
    for server in _servers(cluster):
        entries = {} if server.standalone else server.listed.entries
        local = [id for id, entry in entries.items() if is_loopback(entry.host)]
        id = local[0] if len(local) == 1 else server.id
        own = entries.get(id or -1)
        listeners: list[Address] = []
        if own:
            bound = id in local and server.text("quorumListenOnAllIPs").lower() != "true"
            ports = str(own.port), pitfalls.election_port(server, id)
            listeners += (Address(own.host * bound, p, own.place, f"server.{id}") for p in ports)
        image = server.node.process and server.node.process.image
        confluent = bool(image and "cp-zookeeper" in image.text)
        yield Facts(
            server.node,
            tuple(listeners),
            advertised=(_address(own, id),) if own and not is_local(own.host) else (),
            peers=tuple(
                _address(e, n) for n, e in entries.items() if e is not own and e.host != "0.0.0.0"
            ),
            # Servers with the same port are on different hosts.
            remote=len(local) == 1
            and [e.port for e in entries.values()].count(entries[local[0]].port) > 1,
            directories=tuple(
                Directory(
                    path, server.settings.get(name), confluent and path in _USUAL[2:4], usual=_USUAL
                )
                for name in ("dataDir", "dataLogDir")
                if (path := server.text(name))
            ),
            quorum_probes=r"zkServer\S* status|\bMode\b|zkCli" if entries else "",
            refusals=tuple(_client_port(server)),
        )


def _address(entry: Entry, id: int | None) -> Address:
    return Address(entry.host, str(entry.port), entry.place, f"server.{id}")


def findings(cluster: Cluster) -> Iterator[Diagnostic]:
    """Yield further contradictions of the model's assumptions."""
    servers = _servers(cluster)
    for server in (server for server in servers if not server.standalone):
        yield from _wildcard(server, are_apart(cluster.servers))
        yield from _foreign_address(server)
    yield from _collisions(servers)
    yield from _ports(servers)
    yield from pitfalls.findings(servers)


def _collisions(servers: Sequence[Server]) -> Iterator[Diagnostic]:
    """Report ports and directories that are used twice on one host."""
    rule = "zookeeper/may-not-start"
    fix = "Give each its own."
    first: dict[tuple[str, str], Server] = {}
    sockets = {(s.text("clientPortAddress"), s.text("clientPort")) for s in servers}
    for server in servers:
        entries = [*server.listed.entries.values()]
        addresses = [(entry.host, entry.port) for entry in entries if entry.host != "0.0.0.0"]
        if len(set(addresses)) < len(addresses) and "$" not in str(addresses):
            message = "two servers have the same host and quorum port"
            yield finding("startup/port-conflict", server.place, message, fix)
        own = [e for id, e in server.listed.entries.items() if server.id in (None, id)]
        if len(entries) > 1 and all(str(e.port) == server.text("clientPort") for e in own):
            message = (
                "server.N has the client port as its quorum port, which the leader cannot bind"
            )
            yield finding("startup/port-conflict", server.place, message, "Use HOST:2888:3888.")
        local = (
            len(entries) > 1 and not server.node.count and all(is_loopback(e.host) for e in entries)
        )
        if not local:
            continue
        for name in ("dataDir", "clientPort"):
            relative = name == "dataDir" and not re.match(r"/|\w:", server.text(name))
            if (
                server.text(name)
                and not relative
                and first.setdefault((name, server.text(name)), server) is not server
            ):
                message = f"several servers on one host have the same {name}"
                place = server.settings[name].place
                # A surplus file may be a copy that is never started.
                if name == "clientPort" and len(sockets) < len(entries) <= len(servers):
                    yield finding("startup/port-conflict", place, message, fix)
                else:
                    yield Diagnostic(rule, "warning", place, message, fix)


def _ports(servers: Sequence[Server]) -> Iterator[Diagnostic]:
    first: dict[tuple[int, str], Entry] = {}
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


def _foreign_address(server: Server) -> Iterator[Diagnostic]:
    """A server binds to the address in its own line, which a bridged container does not have."""
    own = server.listed.entries.get(server.id or -1)
    workload = server.node.workload
    bridged = workload.private_network and any(workload.published or ())
    bound = server.text("quorumListenOnAllIPs").lower() == "true"
    if own and bridged and is_remote_ip(own.host) and not (bound or server.answers_to(own.host)):
        message = (
            "a server's own line has an address that its container does not have and cannot bind"
        )
        severity: Severity = "error" if is_machine(own.host, ()) else "warning"
        yield finding(
            "startup/foreign-address",
            own.place,
            message,
            "Set quorumListenOnAllIPs=true.",
            severity,
        )
    elif (
        own and workload.virtual_ip and own.host == workload.name != workload.hostname and not bound
    ):
        message = "a server's own line names its Swarm service, whose address it cannot bind"
        yield finding(
            "startup/foreign-address",
            own.place,
            message,
            "Set hostname to the same name.",
            "warning",
        )


def _client_port(server: Server) -> Iterator[Diagnostic]:
    """The official image has not written clientPort since 3.5."""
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


def _wildcard(server: Server, apart: bool) -> Iterator[Diagnostic]:
    """Since 3.5, a server tells the others the address in its own line."""
    entries = server.listed.entries.values()
    own = next((entry for entry in entries if entry.host == "0.0.0.0"), None)
    if not (own and (apart or sum(entry.port == own.port for entry in entries) > 1)):
        return
    fix = "List its real address, and set quorumListenOnAllIPs=true."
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
