"""Warnings about URLs that lead to a peer, but not in the way that its settings require."""

import re
from collections.abc import Iterator, Sequence

from attrs import evolve, frozen

from splitbrain.configuration.diagnostics import Diagnostic, Place
from splitbrain.configuration.rules.assumptions import (
    APART,
    NOT_A_QUESTION,
)
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.inputs import (
    require_known,
)
from splitbrain.configuration.rules.quorum import parse_address
from splitbrain.configuration.rules.reachability import is_bridged
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.settings import Setting, require_variables
from splitbrain.systems.eureka import settings as names
from splitbrain.systems.eureka.servers import EurekaServer, ServerAddress

_URL = re.compile(r"(https?)://(?:[^:/]*:(.*)@)?[^/@]+(/.*)?")


@frozen
class _Link:
    """One URL in a list of peers. `password` is None if it has no credentials."""

    setting: Setting
    address: ServerAddress
    scheme: str
    password: str | None
    path: str

    def part(self, text: str) -> Setting:
        """Return a part of the URL, with only its own unset variables."""
        missing = tuple(name for name in self.setting.missing if name in text)
        return evolve(self.setting, value=text, missing=missing)

    def refusal(self, rule_id: str, problem: str, fix: str) -> Diagnostic:
        """Return the warning that the peer does not answer at this URL."""
        message = f"the URL of {self.address} {problem}, so replication to it may fail"
        return finding(rule_id, self.setting.place, message, fix, "warning")


def warnings(servers: Sequence[EurekaServer]) -> Iterator[Diagnostic]:
    """Compare each URL with the server that it leads to. No message quotes a URL's password."""
    for caller in servers:
        for link in _links(caller):
            peers = [server for server in servers if server.is_at(link.address, caller)]
            if not peers:
                yield from _peer_has_another_port(link, caller, servers)
            elif len(peers) == 1 and peers[0] is not caller:
                yield from _peer_has_another_path(link, peers[0])
                yield from _peer_rejects_credentials(link, peers[0])
                yield from _peer_requires_tls(link, peers[0])
                yield from _peer_shown_as_unavailable(
                    link.setting.place, link.address, caller, peers[0]
                )


def _links(server: EurekaServer) -> Iterator[_Link]:
    for setting in server.lists():
        for text in setting.text.split(","):
            if url := _URL.fullmatch(text.strip()):
                yield _Link(
                    setting, ServerAddress(*parse_address(url[0])), url[1], url[2], url[3] or ""
                )


@rule(APART)
def _peer_has_another_port(
    link: _Link, caller: EurekaServer, servers: Sequence[EurekaServer]
) -> Iterator[Diagnostic]:
    """Nothing listens at the listed port of a peer."""
    named = [server for server in servers if link.address.host in server.hosts]
    if len(named) == 1 and named[0] is not caller and not is_bridged(named[0].node):
        require_known(link.part(link.address.port))
        message = f"{link.address} is listed, but that server has another server.port"
        yield finding(
            "network/wrong-port", link.setting.place, message, "List its port.", "warning"
        )


@rule(APART)
def _peer_has_another_path(link: _Link, peer: EurekaServer) -> Iterator[Diagnostic]:
    """A peer serves its registry under another context path."""
    roots = [root for root in map(peer.find, names.CONTEXT_PATHS) if root]
    paths = [f"{root.text.rstrip('/')}/eureka" for root in roots] or ["/eureka"]
    if link.path.rstrip("/") not in paths:
        require_known(link.part(link.path), *roots)
        fix = "End it with the peer's context path and /eureka/."
        yield link.refusal("network/wrong-path", "has the wrong path", fix)


@rule(APART)
def _peer_rejects_credentials(link: _Link, peer: EurekaServer) -> Iterator[Diagnostic]:
    """A peer requires a password that the URL lacks."""
    password = next(filter(None, map(peer.find, names.PASSWORDS)), None)
    if not password or peer.text(names.BASIC) == "false":
        return
    if link.password is None:
        fix = "Write http://USER:PASSWORD@HOST:PORT/eureka/."
        yield link.refusal("security/no-key", "lacks the peer's credentials", fix)
    elif link.password != password.text:
        require_variables([link.part(link.password), password])
        # An escaped or hashed password may still be the same.
        if not re.search("[%{]", link.password + password.text):
            yield link.refusal(
                "security/key-mismatch", "has another password than the peer", "Use the peer's."
            )


@rule(APART)
def _peer_requires_tls(link: _Link, peer: EurekaServer) -> Iterator[Diagnostic]:
    """A peer with a key store does not answer plain HTTP."""
    if (
        link.scheme == "http"
        and peer.find(names.KEY_STORE)
        and peer.text(names.TLS) in ("", "true")
    ):
        yield link.refusal(
            "security/tls-mismatch", "uses http, but the peer serves TLS", "Use https."
        )


@rule(NOT_A_QUESTION)
def _peer_shown_as_unavailable(
    place: Place, address: ServerAddress, caller: EurekaServer, peer: EurekaServer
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
