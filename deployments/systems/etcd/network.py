"""Peer URLs at which etcd members cannot reach each other."""

from collections.abc import Iterable, Iterator

from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.facts import Address, Directory, Facts
from splitbrain.configuration.rules.assumptions import APART
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.quorum import is_local, parse_address
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.system import Values
from splitbrain.systems.etcd import pitfalls, refusals
from splitbrain.systems.etcd.members import EtcdServer, host_of, read_server
from splitbrain.systems.etcd.rollouts import REJOIN_PROBES

_LISTEN = "listen-peer-urls"
_PEER_ADDRESSES = (_LISTEN, "initial-advertise-peer-urls", "initial-cluster")


def facts(cluster: Cluster, given: Values) -> Iterator[Facts]:
    """Yield the facts about each member."""
    for server in map(read_server, cluster.servers):
        listed = server.peers if len(server.peers) > 1 else {}
        own = _addresses(server, "initial-cluster", listed.get(server.name, ()))
        urls = (url for name in listed if name != server.name for url in listed[name])
        listeners, bound, advertised = (
            _addresses(server, name, (url for _, url in refusals.urls(server, name)))
            for name in (_LISTEN, "listen-client-urls", "initial-advertise-peer-urls")
        )
        announced = advertised if own else ()
        yield Facts(
            server.node,
            listeners,
            bound,
            tuple({(a.host, a.port): a for a in (*announced, *own)}.values()),
            _addresses(server, "initial-cluster", urls),
            machine=pitfalls.machine(server),
            directories=tuple(_directories(server)),
            quorum_probes=REJOIN_PROBES if listed else "",
            refusals=tuple(refusals.findings(server)),
            address_settings=tuple(map(server.find, _PEER_ADDRESSES)),
        )


def _addresses(server: EtcdServer, name: str, urls: Iterable[str]) -> tuple[Address, ...]:
    """In a list of members, a wildcard leads to loopback."""
    found = (parse_address(url) for url in sorted(urls))
    place = (server.node.document.settings.get(name) or server.node).place
    return tuple(
        Address(
            "localhost" if is_local(host) and "listen" not in name else host,
            port,
            place,
            name,
        )
        for host, port in found
    )


def _directories(server: EtcdServer) -> Iterator[Directory]:
    """The default directory is named after the member."""
    path = server.text("data-dir") or f"{server.name}.etcd"
    known = server.resolved("data-dir") and bool(server.find("data-dir") or server.name)
    yield Directory(path, server.find("data-dir"), exclusive=known)
    if wal := server.text("wal-dir"):
        # With the data on a volume, the finding names this directory.
        usual = (path,) if path.startswith("/") else ()
        is_known = server.resolved("wal-dir")
        yield Directory(wal, server.find("wal-dir"), exclusive=is_known, usual=usual)


def findings(cluster: Cluster) -> Iterator[Diagnostic]:
    """Yield further contradictions of the model's assumptions."""
    servers = [*map(read_server, cluster.servers)]
    yield from pitfalls.findings(servers)
    for server in servers:
        if server.name in server.peers and server.find(_LISTEN):
            yield from _listener_differs_from_peer_url(server)


@rule(APART)
def _listener_differs_from_peer_url(server: EtcdServer) -> Iterator[Diagnostic]:
    """The others connect with a scheme or a port that the member does not accept."""
    own = server.peers[server.name]
    bound = server.text(_LISTEN).split(",")
    schemes = [{url.strip().partition(":")[0] for url in urls} for urls in (own, bound)]
    ports = [{parse_address(url)[1] for url in urls} for urls in (own, bound)]
    # At any other address, a published port or a Service may lead to the listener.
    direct = host_of(own) in {parse_address(url)[0] for url in bound}
    fix = f"Use the same scheme and port in {_LISTEN} and initial-cluster."
    if schemes in ([{"http"}, {"https"}], [{"https"}, {"http"}]):
        message = f"a member is listed with {min(schemes[0])}, but listens with {min(schemes[1])}"
        yield finding("security/tls-mismatch", server.place(_LISTEN), message, fix)
    elif direct and ports[0].isdisjoint(ports[1]) and all(map(str.isdecimal, ports[0] | ports[1])):
        message = (
            f"a member is listed with port {min(ports[0])}, on which it does not listen for peers"
        )
        yield finding("network/wrong-port", server.place(_LISTEN), message, fix)
