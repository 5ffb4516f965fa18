"""Settings outside the model with which a member exits at its start."""

import re
from collections.abc import Iterator

from splitbrain.configuration.diagnostics import Diagnostic, Severity
from splitbrain.configuration.rules.assumptions import APART
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.inputs import known_text, require_known, require_whole_urls
from splitbrain.configuration.rules.pitfalls import by_name
from splitbrain.configuration.rules.quorum import parse_address
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.settings import Setting
from splitbrain.systems.etcd.grouping import lacks_environment_file
from splitbrain.systems.etcd.launch import BITNAMI
from splitbrain.systems.etcd.members import PLACEHOLDER, EtcdServer, host_of
from splitbrain.systems.etcd.settings import FLAG, VARIABLE

_PEERS = "listen-peer-urls"
_CLIENTS = "listen-client-urls"
_ADVERTISED = "advertise-client-urls"
_LITERAL = re.compile(r"[a-z\d.:/_-]+")


def findings(server: EtcdServer) -> Iterator[Diagnostic]:
    """Yield the reasons why a member does not start."""
    yield from _variable_is_not_expanded(server)
    for name in (_PEERS, _CLIENTS, _ADVERTISED, "initial-advertise-peer-urls"):
        yield from _url_is_malformed(server, name)
    yield from _listener_has_a_host_name(server)
    yield from _clients_and_peers_share_a_port(server)
    yield from _peers_have_no_usable_certificate(server)
    if not _has_stock_start(server):
        return
    if server.node.image is BITNAMI:
        yield from _root_password_is_missing(server)
    else:
        yield from _client_urls_are_not_advertised(server)


def urls(server: EtcdServer, name: str) -> Iterator[tuple[Setting, str]]:
    """Yield the URLs of a setting that have no placeholder."""
    setting = server.node.document.settings.get(name)
    if setting and not setting.missing:
        listed = (url.strip() for url in setting.text.split(","))
        yield from ((setting, url) for url in listed if _LITERAL.fullmatch(url))


@rule(APART)
def _variable_is_not_expanded(server: EtcdServer) -> Iterator[Diagnostic]:
    """A member exits on a URL that still has a variable.

    A reference that is not marked as unresolved reaches a container's etcd as text.
    """
    names = ("initial-advertise-peer-urls", _PEERS, "initial-cluster")
    if not server.node.contained:
        return
    for setting in filter(None, map(server.find, names)):
        given = setting.form in (FLAG, VARIABLE) and not setting.missing
        if given and (match := re.search(PLACEHOLDER, setting.text)):
            message = f"nothing expands {match[0]} in {setting.name}, so etcd does not start"
            fix = "In Kubernetes, write $(NAME) below the variable's definition; else use a shell."
            yield finding("startup/unexpanded-variable", setting.place, message, fix)


@rule(APART)
def _url_is_malformed(server: EtcdServer, name: str) -> Iterator[Diagnostic]:
    """A member exits on a URL that lacks its scheme or its port."""
    for setting, url in urls(server, name):
        # A single word may be a template's placeholder.
        if re.search(r"[.:]", url) and not re.fullmatch(r"https?://[^/]*:\w*|unixs?:.*", url):
            message = f"{url} in {name} is not SCHEME://HOST:PORT, so etcd does not start"
            fix = "Write it as in http://10.0.0.1:2380."
            yield finding("startup/invalid-address", setting.place, message, fix)
    require_whole_urls(server.node, by_name(server.node, name))


@rule(APART)
def _listener_has_a_host_name(server: EtcdServer) -> Iterator[Diagnostic]:
    """Since 3.2, a member exits unless it listens on IP addresses."""
    if server.release < (3, 2):
        return
    names = {*map(host_of, server.peers.values()), *server.node.workload.names} - {"localhost"}
    for setting, url in (*urls(server, _PEERS), *urls(server, _CLIENTS)):
        host, _ = parse_address(url)
        if host in names and re.search(r"[a-z]", host) and url.startswith("http"):
            message = f"{setting.name} has a host name, with which etcd 3.2 and later do not start"
            fix = "Listen on an IP address, or on 0.0.0.0."
            yield finding("startup/invalid-address", setting.place, message, fix)


@rule(APART)
def _clients_and_peers_share_a_port(server: EtcdServer) -> Iterator[Diagnostic]:
    """A member exits because it cannot bind its second listener."""
    peers = {parse_address(url) for _, url in urls(server, _PEERS)}
    for setting, url in urls(server, _CLIENTS):
        host, port = parse_address(url)
        taken = any(p == port and (h == host or "0.0.0.0" in (h, host)) for h, p in peers)
        if port.isdecimal() and taken:
            message = f"clients and peers share port {port}, so etcd does not start"
            fix = "Give each listener its own port."
            yield finding("startup/port-conflict", setting.place, message, fix)


def _has_stock_start(server: EtcdServer) -> bool:
    """Whether the files show all of a member's flags and variables."""
    node = server.node
    process = server.node.process
    if not process or process.unknown_environment or lacks_environment_file(node):
        return False
    return bool(node.image and node.image.complete) or not process.image


@rule(APART)
def _root_password_is_missing(server: EtcdServer) -> Iterator[Diagnostic]:
    """Bitnami's image exits without a password.

    Bitnami's setup script runs unless the command names another program.
    """
    process = server.node.process
    if not process or not all(re.fullmatch(BITNAMI.scripts, word.text) for word in process.argv):
        return
    names = ("ALLOW_NONE_AUTHENTICATION", "ETCD_ROOT_PASSWORD", "ETCD_ROOT_PASSWORD_FILE")
    if not process.variable(*names[1:]):
        require_known(process.variable(names[0]))
    given = (s for s in map(process.environment.get, names) if s)
    if not any(s.missing or s.text.lower() not in ("", "no", "false") for s in given):
        message = "Bitnami's image does not start without ETCD_ROOT_PASSWORD"
        yield finding(
            "startup/no-password", server.node.place, message, f"Set it, or {names[0]}=yes."
        )


@rule(APART)
def _client_urls_are_not_advertised(server: EtcdServer) -> Iterator[Diagnostic]:
    """A member exits if it has client listeners and advertises none."""
    settings = server.node.document.settings
    listener = settings.get(_CLIENTS)
    if listener and listener.form in (FLAG, VARIABLE) and _ADVERTISED not in settings:
        message = f"{_CLIENTS} is set without {_ADVERTISED}, so etcd does not start"
        yield finding("startup/listeners-disagree", listener.place, message, "Set both.")


@rule(APART)
def _peers_have_no_usable_certificate(server: EtcdServer) -> Iterator[Diagnostic]:
    """A member with https exits, or its peers reject it.

    A settings file nests these options, and a chart or an operator may add them.
    """
    node = server.node
    listener = server.find(_PEERS)
    if not (listener and "https:" in listener.text and listener.form in (FLAG, VARIABLE)):
        return
    # Another scheme in the list is the likelier mistake, and is reported elsewhere.
    listed = "https:" in server.text("initial-cluster") or not server.peers
    if not (node.process and listed) or node.volume or by_name(node, "peer-cert-file"):
        return
    severity: Severity = "error" if _has_stock_start(server) else "warning"
    if not by_name(node, "peer-auto-tls"):
        message = "the peer listener uses https without peer-cert-file, so etcd does not start"
        fix = "Set a certificate, or peer-auto-tls."
        yield finding("security/no-certificate", listener.place, message, fix, severity)
    elif len(server.peers) > 1 and known_text(by_name(node, "peer-client-cert-auth")) == "true":
        message = "peer-client-cert-auth rejects the self-signed certificates of peer-auto-tls"
        fix = "Give the members certificates of one CA."
        yield finding("security/untrusted-certificate", listener.place, message, fix, "warning")
