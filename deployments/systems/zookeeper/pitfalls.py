"""Settings and layouts outside the model that keep ZooKeeper servers from forming a quorum."""

import re
from collections.abc import Iterator, Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.rules.assumptions import (
    APART,
    NO_REJOIN,
    NOT_A_QUESTION,
    NOT_A_SCENARIO,
)
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.inputs import known_text
from splitbrain.configuration.rules.pitfalls import (
    HARMFUL,
    Agreement,
    Pitfall,
    below,
    by_name,
    disagreements,
    harmful,
    plain,
    short_timeout,
)
from splitbrain.configuration.rules.reachability import is_loopback
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.settings import Platform, Setting
from splitbrain.spec.releases import EVER
from splitbrain.systems.zookeeper.servers import ZooServer
from splitbrain.systems.zookeeper.settings import PROPERTY

_PITFALLS = (
    short_timeout("cnxTimeout", 1000, "fails a connection for an election"),
    short_timeout("maxSessionTimeout", 6000, "expires sessions, with their locks and leaders"),
    Pitfall(
        "maxClientCnxns",
        below(10),
        "further connections from one host are refused",
        denies=NOT_A_QUESTION,
    ),
    Pitfall(
        "clientPortAddress",
        is_loopback,
        "clients on other hosts cannot fail over to it",
        is_address=True,
    ),
)
_AGREEMENTS = (
    Agreement("tickTime", None, "one server times out before another sends its heartbeat"),
    Agreement("jute.maxbuffer", "1048575", "a large write keeps a follower from synchronising"),
    Agreement("quorum.auth.serverRequireSasl", None, "some servers may reject the others"),
    Agreement(
        "reconfigEnabled",
        "false",
        "a membership change works only under some leaders",
        denies=NOT_A_SCENARIO,
    ),
)


def _find(node: Node, name: str) -> Setting | None:
    return by_name(node, name) or by_name(node, PROPERTY + name) or by_name(node, f"-D{name}")


def findings(servers: Sequence[ZooServer]) -> Iterator[Diagnostic]:
    """Yield the findings of an ensemble."""
    nodes = [server.node for server in servers]
    yield from harmful(nodes, _PITFALLS, _find)
    yield from disagreements(nodes, _AGREEMENTS, _find)
    has_tls = any(server.release >= (3, 5, 5) for server in servers)
    if has_tls and not any(server.text("portUnification").lower() == "true" for server in servers):
        tls = Agreement("sslQuorum", "false", "they cannot connect to each other")
        yield from disagreements(nodes, [tls], _find)
    yield from _election_port_is_wrong(servers)
    yield from _peer_is_listed_as_a_wildcard(servers)
    for server in servers:
        if server.standalone:
            continue
        yield from _server_cannot_bind_its_service_address(server)
        yield from _probe_sends_a_forbidden_command(server)
        yield from _peers_are_resolved_only_once(server)


def election_port(server: ZooServer, id: int | None) -> str:
    """Return the last port in a line of a server's list."""
    return "".join(re.findall(r":\s*(\d+)", re.split("[;|]", server.text(f"server.{id}"))[0])[-1:])


@rule(APART)
def _election_port_is_wrong(servers: Sequence[ZooServer]) -> Iterator[Diagnostic]:
    """Votes do not arrive at a port that has another use, or that differs between the lists."""
    listed: dict[tuple[int, str], str] = {}
    for server in servers:
        if server.standalone:
            continue
        owners: dict[tuple[str, str], int] = {}
        for id, entry in server.listed.entries.items():
            port = election_port(server, id)
            problem = ""
            if entry.host == "0.0.0.0" or "$" in entry.host:
                continue
            if owners.setdefault((entry.host, port), id) != id:
                rule_id = "startup/port-conflict"
                problem = "belongs to another server on that host"
            elif port == server.text("clientPort") and server.id in (None, id):
                rule_id = "startup/port-conflict"
                problem = "is also the client port"
            elif not is_loopback(entry.host) and listed.setdefault((id, entry.host), port) != port:
                rule_id = "network/lists-differ"
                problem = "differs between the lists"
            if problem:
                message = f"the election port of server.{id} {problem}, so its votes do not arrive"
                yield finding(
                    rule_id, entry.place, message, "Give it one port of its own.", "warning"
                )


@rule(APART)
def _peer_is_listed_as_a_wildcard(servers: Sequence[ZooServer]) -> Iterator[Diagnostic]:
    """A server connects to itself in place of a peer.

    Only a server's own line may have 0.0.0.0. Servers with one port are on different hosts.
    """
    owners: dict[int, ZooServer] = {}
    for server in servers:
        entries = server.listed.entries
        if len({e.port for e in entries.values()}) != 1:
            continue
        for id, entry in entries.items():
            if entry.host == "0.0.0.0" and (
                server.id != id if server.myid else owners.setdefault(id, server) is not server
            ):
                message = f"another server lists server.{id} as 0.0.0.0, and so connects to itself"
                fix = "Use 0.0.0.0 only in a server's own line."
                yield finding("network/wildcard-peer", entry.place, message, fix, "warning")


@rule(APART)
def _server_cannot_bind_its_service_address(server: ZooServer) -> Iterator[Diagnostic]:
    """A pod does not have the cluster IP of its Service, so it opens no port for its peers."""
    own = server.own_line
    workload = server.node.workload
    bound = server.text("quorumListenOnAllIPs").lower() == "true"
    if own and own.host in workload.balanced and own.host != workload.hostname and not bound:
        message = "a server's own line names a Service's cluster IP, which it cannot bind"
        yield finding(
            "startup/foreign-address", own.place, message, "Set quorumListenOnAllIPs=true."
        )


@rule(APART)
def _probe_sends_a_forbidden_command(server: ZooServer) -> Iterator[Diagnostic]:
    """No pod becomes ready: since 3.5.3, only srvr is answered by default."""
    gate = server.node.workload.gate
    allowed = _find(server.node, "4lw.commands.whitelist")
    word = gate and re.search(r"\becho \W?(ruok|mntr|stat)\b", gate.text)
    if not (gate and word):
        return
    known = (
        known_text(allowed) if allowed else server.node.image and (3, 5, 3) <= server.release < EVER
    )
    if known and not re.search(rf"\*|{word[1]}", plain(allowed)):
        message = (
            f"the readiness probe sends {word[1]}, which is not in 4lw.commands.whitelist, and pods"
            " start or resolve only once ready"
        )
        yield finding(
            "probe/readiness-deadlock", gate.place, message, "Add it to the list.", "warning"
        )


@rule(NO_REJOIN)
def _peers_are_resolved_only_once(server: ZooServer) -> Iterator[Diagnostic]:
    """A pod with a new address cannot rejoin."""
    version = server.node.workload.version
    is_pod = server.node.workload.platform is Platform.KUBERNETES
    if version and is_pod and server.release < (3, 4, 7):
        message = (
            "before 3.4.7, a server resolves its peers once (ZOOKEEPER-1506), so a pod with a new"
            " address cannot rejoin"
        )
        yield Diagnostic(
            HARMFUL,
            "warning",
            version.place,
            message,
            "Upgrade to the latest patch of a maintained series.",
            denies=NO_REJOIN,
        )
