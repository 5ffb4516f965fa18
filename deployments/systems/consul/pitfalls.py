"""Settings and layouts outside the model that keep Consul servers from forming a quorum."""

import re
from collections.abc import Iterator, Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.rules.assumptions import APART, NO_REJOIN
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.pitfalls import (
    Agreement,
    Pitfall,
    below,
    by_name,
    disagreements,
    harmful,
    plain,
)
from splitbrain.configuration.rules.reachability import extra_interface, is_bridged, is_machine
from splitbrain.configuration.rules.runner import rule
from splitbrain.systems.consul.servers import joins
from splitbrain.systems.consul.settings import ADDRESSES

_PLACEHOLDER = re.compile(r"[A-Z_]*IP[A-Z_]*\d*")
_PITFALLS = (
    Pitfall(
        "retry_max", below(10), "a starting server exits after that many failed retries to join"
    ),
    Pitfall(
        "raft_protocol",
        below(3),
        "a server that returns with another address counts as a new voter",
        denies=NO_REJOIN,
    ),
)
_AGREEMENTS = (
    Agreement("primary_datacenter", None, "they disagree on who holds the ACLs and the CA"),
)


def findings(servers: Sequence[Node]) -> Iterator[Diagnostic]:
    """Yield the findings of a datacenter."""
    yield from harmful(servers, _PITFALLS)
    yield from disagreements(servers, _AGREEMENTS)
    for node in servers:
        yield from _port_is_published_under_another_number(node, servers)
        yield from _server_advertises_its_bridge_address(node, servers)
        yield from _server_has_several_private_addresses(node)


def ports(node: Node) -> list[str]:
    """Return a server's ports for Raft and for gossip."""
    defaults = {"ports.server": "8300", "ports.serf_lan": "8301"}
    return [plain(s) if (s := by_name(node, name)) else port for name, port in defaults.items()]


@rule(APART)
def _server_advertises_its_bridge_address(
    node: Node, servers: Sequence[Node]
) -> Iterator[Diagnostic]:
    """Servers on other machines cannot reach a Docker container at its own address."""
    advertised = by_name(node, "advertise_addr")
    peers = joins(node)
    fix = "Set advertise_addr."
    remote = is_bridged(node) and any(is_machine(host, servers) for host in peers)
    if remote and not advertised:
        message = "the server joins other machines, but advertises its container's address"
        yield finding("network/container-address", node.place, message, fix, "warning")


@rule(APART)
def _server_has_several_private_addresses(node: Node) -> Iterator[Diagnostic]:
    """A server exits unless it is told which address to advertise."""
    variables = node.process.environment if node.process else {}
    chosen = (s for name in ADDRESSES if (s := by_name(node, name)) and plain(s) != "0.0.0.0")
    fix = "Set advertise_addr."
    interface = node.process and extra_interface(node)
    if interface and not (any(chosen) or "CONSUL_BIND_INTERFACE" in variables):
        message = (
            f"with {interface}, the server has several private addresses, and does not start"
            " unless one is chosen"
        )
        yield finding("network/ambiguous-address", node.place, message, fix, "warning")


@rule(APART)
def _port_is_published_under_another_number(
    node: Node, servers: Sequence[Node]
) -> Iterator[Diagnostic]:
    """The others connect to a port of the host that does not lead to the server.

    A server advertises its own port numbers, also with the address of its host.
    """
    advertised = by_name(node, "advertise_addr")
    published = node.workload.published or ()
    host = plain(advertised)
    outside = is_machine(host, servers) or _PLACEHOLDER.fullmatch(
        advertised.text if advertised else ""
    )
    if not (advertised and outside and is_bridged(node)):
        return
    translated = any(name.startswith("advertise_addrs.") for name in node.document.settings)
    if translated:
        return
    for port in ports(node):
        outer = {number for number, inner in published if inner == port}
        if outer and port not in outer and all(map(str.isdecimal, outer)):
            message = (
                f"the server advertises port {port} of its host, but publishes it as {min(outer)}"
            )
            yield finding(
                "network/wrong-advertised",
                advertised.place,
                message,
                "Use the same number on both sides.",
            )
