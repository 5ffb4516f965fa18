"""Settings and layouts outside the model that keep etcd members from forming or keeping a quorum."""

from collections.abc import Iterator, Sequence

from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.rules.assumptions import APART
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.pitfalls import (
    Agreement,
    Pitfall,
    below,
    disagreements,
    harmful,
    short_timeout,
)
from splitbrain.configuration.rules.quorum import parse_address
from splitbrain.configuration.rules.reachability import is_loopback, is_remote_ip
from splitbrain.configuration.rules.runner import rule
from splitbrain.systems.etcd.members import EtcdServer, host_of
from splitbrain.systems.etcd.refusals import urls

_PITFALLS = (
    short_timeout("election-timeout", 500, "or a slow fsync starts an election"),
    Pitfall(
        "quota-backend-bytes",
        below(1 << 30),
        "the cluster rejects all writes once its history reaches that size",
        "Raise it, and set auto-compaction-retention.",
    ),
)
_AGREEMENTS = (
    Agreement("heartbeat-interval", "100", "a healthy leader may be replaced"),
    Agreement("election-timeout", "1000", "a healthy leader may be replaced"),
    Agreement("quota-backend-bytes", "2147483648", "the smallest quota stops all writes"),
)


def findings(servers: Sequence[EtcdServer]) -> Iterator[Diagnostic]:
    """Yield the findings of a cluster."""
    nodes = [server.node for server in servers if not server.node.fragment]
    yield from harmful(nodes, _PITFALLS)
    yield from disagreements(nodes, _AGREEMENTS)
    yield from _members_share_a_client_port(servers)


@rule(APART)
def _members_share_a_client_port(servers: Sequence[EtcdServer]) -> Iterator[Diagnostic]:
    """Only one of the members on a machine starts."""
    first: dict[object, EtcdServer] = {}
    for server in filter(machine, servers):
        for setting, url in urls(server, "listen-client-urls"):
            if (
                other := first.setdefault((machine(server), url.rstrip("/")), server)
            ).name != server.name:
                message = (
                    f"{server.name} and {other.name} have the same {setting.name} on"
                    f" {machine(server)}, so only one of them starts"
                )
                yield finding("startup/port-conflict", setting.place, message, "Give each its own.")


def machine(server: EtcdServer) -> str:
    """Return the address of a member that runs directly on its machine, if the files show it."""
    own = server.peers.get(server.name)
    if not own or server.node.contained or not server.resolved("initial-cluster"):
        return ""
    host = host_of(own)
    direct = server.node.process or parse_address(server.text("listen-peer-urls"))[0] == host
    return host if direct and (is_remote_ip(host) or is_loopback(host)) else ""
