"""Warnings about URLs that lead to a peer, but not in the way that its settings require."""

import re
from collections.abc import Iterator, Sequence

from splitbrain.configuration.diagnostics import Diagnostic, Place
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.quorum import parse_address
from splitbrain.configuration.rules.reachability import is_bridged
from splitbrain.models.systems.eureka import settings as names
from splitbrain.models.systems.eureka.servers import Address, Server

_URL = re.compile(r"(https?)://(?:[^:/]*:(.*)@)?[^/@]+(/.*)?")


def warnings(servers: Sequence[Server]) -> Iterator[Diagnostic]:
    """Compare each URL with the server that it leads to. No message quotes a URL's password."""
    for caller in servers:
        for setting in (setting for setting in caller.lists() if not setting.missing):
            for url in filter(None, map(_URL.fullmatch, map(str.strip, setting.text.split(",")))):
                address = Address(*parse_address(url[0]))
                peers = [server for server in servers if server.is_at(address, caller)]
                named = [server for server in servers if address.host in server.hosts]
                if (
                    not peers
                    and len(named) == 1
                    and named[0] is not caller
                    and not is_bridged(named[0].node)
                ):
                    message = f"{address} is listed, but that server has another server.port"
                    yield finding(
                        "network/wrong-port", setting.place, message, "List its port.", "warning"
                    )
                elif len(peers) == 1 and peers[0] is not caller:
                    for rule, problem, fix in _refusals(url, peers[0]):
                        message = f"the URL of {address} {problem}, so replication to it may fail"
                        yield finding(rule, setting.place, message, fix, "warning")
                    yield from _unavailable(setting.place, address, caller, peers[0])


def _refusals(url: re.Match[str], peer: Server) -> Iterator[tuple[str, str, str]]:
    roots = [root for root in map(peer.find, names.CONTEXT_PATHS) if root]
    paths = [f"{root.text.rstrip('/')}/eureka" for root in roots] or ["/eureka"]
    if not any(root.missing for root in roots) and (url[3] or "").rstrip("/") not in paths:
        fix = "End it with the peer's context path and /eureka/."
        yield "network/wrong-path", "has the wrong path", fix
    password = next(filter(None, map(peer.find, names.PASSWORDS)), None)
    if password and not password.missing and peer.text(names.BASIC) != "false":
        if url[2] is None:
            fix = "Write http://USER:PASSWORD@HOST:PORT/eureka/."
            yield "security/no-key", "lacks the peer's credentials", fix
        elif url[2] != password.text and not re.search("[%{]", url[2] + password.text):
            yield "security/key-mismatch", "has another password than the peer", "Use the peer's."
    if url[1] == "http" and peer.find(names.KEY_STORE) and peer.text(names.TLS) in ("", "true"):
        yield "security/tls-mismatch", "uses http, but the peer serves TLS", "Use https."


def _unavailable(
    place: Place, address: Address, caller: Server, peer: Server
) -> Iterator[Diagnostic]:
    """The dashboard looks for a peer's host name among the instances of its own application."""
    ours, theirs = (s.text(names.APP_NAME) or s.text(names.APPLICATION) for s in (caller, peer))
    if ours and theirs and ours != theirs:
        cause = "has another application name"
        fix = "Give all servers one application name."
    elif peer.prefers_ip and not re.fullmatch(r"[\d.]+", address.host):
        cause = "registers with its IP address"
        fix = "List that address, or unset prefer-ip-address."
    elif not peer.prefers_ip and peer.address.host not in ("", address.host):
        cause = f"registers with another {names.HOST}"
        fix = "List it by that name."
    else:
        return
    message = f"{address} {cause}, so it is shown under unavailable-replicas. It still gets copies"
    yield Diagnostic("eureka/unavailable-replica", "warning", place, message, fix)
