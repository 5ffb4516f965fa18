"""Settings with which Consul servers cannot join each other."""

import re
from base64 import b64decode
from collections.abc import Iterator, Sequence
from contextlib import suppress

from attrs import evolve

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import Diagnostic, Severity
from splitbrain.configuration.facts import Address, Directory, Facts
from splitbrain.configuration.rules.assumptions import APART
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.inputs import require_address, require_comparable, require_known
from splitbrain.configuration.rules.quorum import parse_address
from splitbrain.configuration.rules.reachability import is_bridged, is_loopback, is_remote_ip
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.settings import items, unfilled
from splitbrain.configuration.system import Values
from splitbrain.systems.consul import pitfalls
from splitbrain.systems.consul.empty_mounts import guessed_empty
from splitbrain.systems.consul.servers import (
    enabled,
    expectation,
    joins,
    literal,
    own_address,
    servers_of,
)
from splitbrain.systems.consul.settings import ADDRESSES, JOINS, SCHEMA

_PEER_PORT = re.compile(r"ports\.(?:server|serf_lan)")
_QUORUM_PROBES = r"(?s)status/leader.*grep|raft list-peers"
_GOSSIP_KEY = re.compile(r"[A-Za-z0-9+/]{22,43}=*")


def facts(cluster: Cluster, given: Values) -> Iterator[Facts]:
    """Yield the facts about each server."""
    servers = servers_of(cluster)
    remote = any(is_remote_ip(host) for node in servers for host in joins(node))
    remote = remote or not _may_share_host(servers)
    joined = given.get("joined") or any(node.fragment for node in cluster.nodes)
    gossip = _shared_gossip_port(servers)
    used = [*ADDRESSES, "ports.server", "ports.serf_lan"]
    if not joined:
        used += JOINS
    for node in servers:
        settings = node.document.settings
        ports = pitfalls.ports(node)
        own = _address(node, "advertise_addr", ports[1]) or _address(node, "bind_addr", ports[1])
        bind = _address(node, "bind_addr", "") or (Address("", "", node.place, "bind_addr"),)
        directory = settings.get("data_dir")
        path = directory.text.rstrip("/") if directory and not enabled(node, "-dev") else ""
        seeds = _seeds(node, gossip)
        yield Facts(
            node,
            tuple(evolve(bind[0], port=port) for port in ports),
            _address(node, "client_addr", ""),
            own,
            () if joined else seeds,
            seeds=True,
            remote=remote,
            directories=(Directory(path, directory, path == "/consul/data"),) if path else (),
            quorum_probes=_QUORUM_PROBES if expectation(node).value > 1 else "",
            refusals=(*_address_is_invalid(node), *_gossip_key_is_invalid(node)),
            address_settings=tuple(map(settings.get, used)),
        )


def _shared_gossip_port(servers: Sequence[Node]) -> str:
    """A join's own port is not known here, so only a port that all servers share is compared."""
    ports = {pitfalls.ports(node)[1] for node in servers}
    return ports.pop() if len(ports) == 1 else ""


def _seeds(node: Node, port: str) -> tuple[Address, ...]:
    join = next(filter(None, map(node.document.settings.get, JOINS)), None)
    place, name = (join.place, join.name) if join else (node.place, JOINS[0])
    if join and join.form == "image":
        name = f"the image's default {name}"
    return tuple(Address(host, port, place, name) for host in sorted(joins(node)))


def _address(node: Node, name: str, port: str) -> tuple[Address, ...]:
    setting = node.document.settings.get(name)
    host = setting.text.lower() if setting and not setting.missing else ""
    known = is_remote_ip(host) or is_loopback(host)
    return (Address(host, port, setting.place, name),) if setting and known else ()


def findings(cluster: Cluster) -> Iterator[Diagnostic]:
    """Yield further contradictions of the model's assumptions."""
    servers = servers_of(cluster)
    yield from _servers_join_on_the_wrong_port(servers)
    for name in ("node_name", "node_id"):
        yield from _servers_share_an_identity(servers, name)
    yield from _servers_share_a_host_name(servers)
    yield from _gossip_keys_differ(servers)
    yield from pitfalls.findings(servers)


@rule(APART)
def _gossip_key_is_invalid(node: Node) -> Iterator[Diagnostic]:
    """A server exits on a key of the wrong form. A secret is taken to have the right one.

    In a file that nothing starts, an invalid key may be a placeholder.
    """
    key = node.document.settings.get("encrypt")
    if key and key.text and not (key.missing or unfilled(key.text) or re.search("[${]", key.text)):
        with suppress(ValueError):
            if len(b64decode(key.text, validate=True)) in (16, 24, 32):
                return
        message = "encrypt is not a key of 16, 24 or 32 bytes in Base64, so Consul does not start"
        severity: Severity = "error" if node.process else "warning"
        yield finding("startup/invalid-key", key.place, message, "Run consul keygen.", severity)


@rule(APART)
def _address_is_invalid(node: Node) -> Iterator[Diagnostic]:
    """A server exits on a host name or a wildcard where it needs an IP address.

    Any other word than the server's own name, or one that it joins, may be a template's placeholder.
    """
    for name in (*ADDRESSES, "client_addr"):
        setting = node.document.settings.get(name)
        if not setting or setting.missing:
            continue
        host = setting.text
        names = {"localhost", *node.workload.names, *joins(node)}
        named = host in names and re.fullmatch(r"[a-z][\w.-]*", host)
        if named or (name, host) == ("advertise_addr", "0.0.0.0"):
            message = f"{name} is {host}, with which Consul does not start"
            fix = 'Use an IP address of the server, or {{ GetInterfaceIP "eth0" }}.'
            yield finding("startup/invalid-address", setting.place, message, fix)
    require_address(node, *map(node.document.settings.get, (*ADDRESSES, "client_addr")))


def _endpoint(node: Node) -> tuple[str, ...]:
    """Return the address that a server advertises, and its ports if it sets them."""
    ports = (s.text for name, s in node.document.settings.items() if _PEER_PORT.fullmatch(name))
    return own_address(node), *ports


def _may_share_host(servers: Sequence[Node]) -> bool:
    """Whether several servers can run on one host, where they need their own addresses or ports."""
    endpoints = {*map(_endpoint, servers)}
    local = any(is_loopback(host) for node in servers for host in joins(node))
    return local or len(endpoints) > 1 or any(len(endpoint) > 1 for endpoint in endpoints)


@rule(APART)
def _servers_join_on_the_wrong_port(servers: Sequence[Node]) -> Iterator[Diagnostic]:
    """No join succeeds, because the RPC and HTTP ports do not speak gossip."""
    given = [s for node in servers for name in JOINS if (s := SCHEMA.find(node, name))]
    ports = {parse_address(item)[1] for setting in given for item in items(setting)}
    moved = any("ports.serf_lan" in node.document.settings for node in servers)
    if ports and ports <= {"8300", "8500"} and not moved:
        message = "the servers join each other on the RPC or HTTP port, which does not speak gossip"
        yield finding("network/wrong-port", given[0].place, message, "Omit the port, or use 8301.")


@rule(APART)
def _servers_share_an_identity(servers: Sequence[Node], name: str) -> Iterator[Diagnostic]:
    """Servers with the same node name or id refuse to join each other."""
    values = [literal(node, name) for node in servers]
    for node, value in zip(servers, values, strict=True):
        if value and values.count(value) > 1:
            message = f"several servers have the same {name}, so they refuse to join each other"
            place = node.document.settings[name].place
            yield finding("identity/duplicate-name", place, message, "Give each its own.")
    if len(servers) > 1:
        for node in servers:
            require_address(node, SCHEMA.find(node, name))


@rule(APART)
def _servers_share_a_host_name(servers: Sequence[Node]) -> Iterator[Diagnostic]:
    """Servers without node names take their host names, and equal ones do not join."""
    unnamed = [n for n in servers if is_bridged(n) and not SCHEMA.find(n, "node_name")]
    names = [node.workload.hostname for node in unnamed]
    for node, name in zip(unnamed, names, strict=True):
        if re.fullmatch(r"[\w.-]+", name) and names.count(name) > 1:
            message = (
                f"several servers have the host name {name}, so they refuse to join each other"
            )
            yield finding(
                "identity/duplicate-name",
                node.place,
                message,
                "Give each its own hostname or node_name.",
            )


@rule(APART)
def _gossip_keys_differ(servers: Sequence[Node]) -> Iterator[Diagnostic]:
    """The servers cannot decrypt each other's gossip, and do not join."""
    keys = [node.document.settings.get("encrypt") for node in servers]
    known = [key for key in keys if key and _GOSSIP_KEY.fullmatch(key.text)]
    lacks_key = _some_server_lacks_key(servers)
    generated = [key for key in keys if key and key.form == "image" and not key.text]
    if generated and len(servers) > 1:
        message = "the image generates a gossip key for each server, so they cannot join each other"
        fix = "Set CONSUL_GOSSIP_ENCRYPTION_KEY."
        yield finding("security/key-mismatch", generated[0].place, message, fix)
    elif len({key.text for key in known}) > 1 or (known and lacks_key):
        message = "the servers do not all have the same gossip key, so they cannot join each other"
        yield finding(
            "security/key-mismatch",
            known[-1].place,
            message,
            "Set encrypt to the same value on each.",
        )
    elif lacks_key:
        require_known(*keys)
    else:
        require_comparable([key for key in keys if key])


def _some_server_lacks_key(servers: Sequence[Node]) -> bool:
    """A plain file may get its key from a flag, and a cluster may be enabling encryption."""
    keyless = (node for node in servers if not node.document.settings.get("encrypt"))
    lacking = any(node.process and not guessed_empty(node) for node in keyless)
    migrating = any("encrypt_verify_incoming" in node.document.settings for node in servers)
    return lacking and not migrating
