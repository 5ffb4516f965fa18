"""Settings outside the model with which a member exits at its start."""

import re
from collections.abc import Iterator

from splitbrain.configuration.diagnostics import Diagnostic, Severity
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.pitfalls import by_name, plain
from splitbrain.configuration.rules.quorum import parse_address
from splitbrain.configuration.settings import Setting
from splitbrain.models.systems.etcd.grouping import lacks_environment_file
from splitbrain.models.systems.etcd.launch import BITNAMI
from splitbrain.models.systems.etcd.members import PLACEHOLDER, Server, host_of
from splitbrain.models.systems.etcd.settings import FLAG, VARIABLE

_PEERS = "listen-peer-urls"
_CLIENTS = "listen-client-urls"
_ADVERTISED = "advertise-client-urls"
_LITERAL = re.compile(r"[a-z\d.:/_-]+")


def findings(server: Server) -> Iterator[Diagnostic]:
    """Yield the reasons why a member does not start."""
    yield from _unexpanded(server)
    yield from _malformed(server)
    yield from _listeners(server)
    yield from _certificates(server)
    if _has_stock_start(server):
        yield from (_password if server.node.image is BITNAMI else _advertised)(server)


def urls(server: Server, name: str) -> Iterator[tuple[Setting, str]]:
    """Yield the URLs of a setting that have no placeholder."""
    setting = server.node.document.settings.get(name)
    if setting and not setting.missing:
        listed = (url.strip() for url in setting.text.split(","))
        yield from ((setting, url) for url in listed if _LITERAL.fullmatch(url))


def _unexpanded(server: Server) -> Iterator[Diagnostic]:
    """A reference that is not marked as unresolved reaches a container's etcd as text."""
    names = ("initial-advertise-peer-urls", _PEERS, "initial-cluster")
    if not server.node.contained:
        return
    for setting in filter(None, map(server.find, names)):
        given = setting.form in (FLAG, VARIABLE) and not setting.missing
        if given and (match := re.search(PLACEHOLDER, setting.text)):
            message = f"nothing expands {match[0]} in {setting.name}, so etcd does not start"
            fix = "In Kubernetes, write $(NAME) below the variable's definition; else use a shell."
            yield finding("startup/unexpanded-variable", setting.place, message, fix)


def _malformed(server: Server) -> Iterator[Diagnostic]:
    for name in (_PEERS, _CLIENTS, _ADVERTISED, "initial-advertise-peer-urls"):
        for setting, url in urls(server, name):
            # A single word may be a template's placeholder.
            if re.search(r"[.:]", url) and not re.fullmatch(r"https?://[^/]*:\w*|unixs?:.*", url):
                message = f"{url} in {name} is not SCHEME://HOST:PORT, so etcd does not start"
                yield finding(
                    "startup/invalid-address",
                    setting.place,
                    message,
                    "Write it as in http://10.0.0.1:2380.",
                )


def _listeners(server: Server) -> Iterator[Diagnostic]:
    node = server.node
    names = {*map(host_of, server.peers.values()), *node.workload.names} - {"localhost"}
    peers = {parse_address(url) for _, url in urls(server, _PEERS)}
    for setting, url in (*urls(server, _PEERS), *urls(server, _CLIENTS)):
        host, port = parse_address(url)
        named = host in names and re.search(r"[a-z]", host) and url.startswith("http")
        if named and server.release >= (3, 2):
            message = f"{setting.name} has a host name, with which etcd 3.2 and later do not start"
            yield finding(
                "startup/invalid-address",
                setting.place,
                message,
                "Listen on an IP address, or on 0.0.0.0.",
            )
        taken = any(p == port and (h == host or "0.0.0.0" in (h, host)) for h, p in peers)
        if setting.name == _CLIENTS and port.isdecimal() and taken:
            message = f"clients and peers share port {port}, so etcd does not start"
            yield finding(
                "startup/port-conflict", setting.place, message, "Give each listener its own port."
            )


def _has_stock_start(server: Server) -> bool:
    """Whether the files show all of a member's flags and variables."""
    node = server.node
    process = server.node.process
    if not process or process.unknown_environment or lacks_environment_file(node):
        return False
    return bool(node.image and node.image.complete) or not process.image


def _password(server: Server) -> Iterator[Diagnostic]:
    """Bitnami's setup script runs unless the command names another program."""
    process = server.node.process
    if not process or not all(re.fullmatch(BITNAMI.scripts, word.text) for word in process.argv):
        return
    names = ("ALLOW_NONE_AUTHENTICATION", "ETCD_ROOT_PASSWORD", "ETCD_ROOT_PASSWORD_FILE")
    given = (s for s in map(process.environment.get, names) if s)
    if not any(s.missing or s.text.lower() not in ("", "no", "false") for s in given):
        message = "Bitnami's image does not start without ETCD_ROOT_PASSWORD"
        yield finding(
            "startup/no-password", server.node.place, message, f"Set it, or {names[0]}=yes."
        )


def _advertised(server: Server) -> Iterator[Diagnostic]:
    settings = server.node.document.settings
    listener = settings.get(_CLIENTS)
    if listener and listener.form in (FLAG, VARIABLE) and _ADVERTISED not in settings:
        message = f"{_CLIENTS} is set without {_ADVERTISED}, so etcd does not start"
        yield finding("startup/listeners-disagree", listener.place, message, "Set both.")


def _certificates(server: Server) -> Iterator[Diagnostic]:
    """A settings file nests these options, and a chart or an operator may add them."""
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
    elif plain(by_name(node, "peer-client-cert-auth")) == "true" and len(server.peers) > 1:
        message = "peer-client-cert-auth rejects the self-signed certificates of peer-auto-tls"
        fix = "Give the members certificates of one CA."
        yield finding("security/untrusted-certificate", listener.place, message, fix, "warning")
