"""The servers of a datacenter: their identity, validity, bootstrap mode and storage."""

import re
from collections.abc import Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.conclusions import Membership
from splitbrain.configuration.diagnostics import InputError, UnknownValueError, refusal
from splitbrain.configuration.process import Storage
from splitbrain.configuration.rules.quorum import is_local
from splitbrain.configuration.rules.reachability import is_remote_ip
from splitbrain.configuration.schema import Value
from splitbrain.configuration.settings import integer
from splitbrain.systems.consul.files import is_server, join_targets
from splitbrain.systems.consul.settings import (
    ADDRESSES,
    AUTO_JOIN,
    EXPECT,
    OTHER_EXTENSION,
    SCHEMA,
    ZONES,
)


def enabled(node: Node, name: str) -> bool:
    """Return the value of a switch."""
    return bool(SCHEMA.value(node, name).value)


def literal(node: Node, name: str) -> str:
    """Return a name or an address, or "" if it is unset, computed or a placeholder."""
    setting = SCHEMA.find(node, name)
    known = setting and not setting.missing and re.fullmatch(r"[\w.:-]+", setting.text)
    return known[0].lower() if known and not re.fullmatch(r"__\w+__", known[0]) else ""


def joins(node: Node) -> frozenset[str]:
    """Return the hosts and cloud auto-join queries through which a server joins."""
    return join_targets(node.document)


def addresses(node: Node) -> frozenset[str]:
    """Return the names under which other servers may join a server."""
    names = {literal(node, name) for name in ("node_name", *ADDRESSES)} | node.workload.names
    return frozenset(name for name in names if name and not is_local(name))


def membership(node: Node) -> Membership:
    """Servers of one datacenter belong together. A development agent needs a join for that."""
    if node.fragment:
        peers = node.document.settings.values()
        return Membership(peers=frozenset(name for p in peers for name in (p.name, p.text)))
    datacenter = literal(node, "datacenter") if SCHEMA.find(node, "datacenter") else "dc1"
    if enabled(node, "-dev") or not node.document.settings:
        datacenter = ""
    names = (literal(node, name) for name in ("node_name", *ADDRESSES))
    name = next((name for name in names if name and not is_local(name)), "")
    name = name or ("" if node.process else node.workload.hostname)
    return Membership(name, addresses(node), joins(node), cluster=datacenter)


def servers_of(cluster: Cluster) -> list[Node]:
    """Return the servers. Raises InputError if Consul would refuse to start one."""
    servers: list[Node] = []
    for node in cluster.servers:
        if not is_server(node.document):
            continue
        _validate(node)
        if node.count or all(node.document != other.document for other in servers):
            servers.append(node)
    return servers


_REFUSES = "Consul refuses to start: {}"


def _validate(node: Node) -> None:
    _validate_bootstrap(node)
    _refuse_removed_features(node)
    factor = node.document.settings.get("performance.raft_multiplier")
    if factor and not factor.missing and not 1 <= integer(factor) <= 10:
        raise refusal(factor.place, f"{factor.name} must be 1 to 10", claim=_REFUSES)
    zones = SCHEMA.find(node, ZONES)
    if zones and zones.text and (zones.missing or _has_metadata(node, zones.text)):
        raise UnknownValueError(
            zones.place,
            "redundancy zones choose the voters at run time, and are not modelled",
            "Check the output of consul operator raft list-peers instead.",
        )


def _validate_bootstrap(node: Node) -> None:
    expect = SCHEMA.value(node, EXPECT)
    bootstrap = SCHEMA.value(node, "bootstrap")
    # A plain file may get -server from a command that is not in the files.
    client = (node.process or SCHEMA.find(node, "server")) and not enabled(node, "server")
    several = expect.value > 1  # Consul turns 1 into bootstrap mode before it validates.
    refusals = {
        "'bootstrap = true' requires 'server = true'": bootstrap.value and client,
        "'bootstrap_expect > 0' requires 'server = true'": expect.value and client,
        "'bootstrap_expect > 0' not allowed in dev mode": several and enabled(node, "-dev"),
        "'bootstrap_expect > 0' and 'bootstrap = true' are mutually exclusive": several
        and bootstrap.value,
    }
    for message, applies in refusals.items():
        if applies:
            place = expect.place or bootstrap.place or node.place
            raise refusal(place, message, claim=_REFUSES)


def _refuse_removed_features(node: Node) -> None:
    path = node.document.settings.get(OTHER_EXTENSION)
    if path and not (node.workload.version and node.workload.release < (1,)):
        raise InputError(path.place, f"{path.text} must end in .hcl or .json since Consul 1.0")
    released = node.workload.version or node.contained
    modern = released and node.workload.release >= (1,)
    if modern:
        for name, setting in node.document.settings.items():
            if old := re.match(AUTO_JOIN, name):
                raise InputError(setting.place, f"Consul refuses to start: 1.0 removed {old[0]}")


def _has_metadata(node: Node, key: str) -> bool:
    """A server without the zone's key is in no zone, and votes."""
    return not node.document.settings.keys().isdisjoint(("node_meta", f"node_meta.{key.lower()}"))


def expectation(node: Node) -> Value:
    """Return a server's `bootstrap_expect`, which is 1 in bootstrap or development mode."""
    modes = (SCHEMA.value(node, name) for name in ("bootstrap", "-dev"))
    return next((evolve(mode, value=1) for mode in modes if mode.value), SCHEMA.value(node, EXPECT))


def is_in_bootstrap_mode(node: Node) -> bool:
    """Whether a server elects itself without waiting for others."""
    return bool(expectation(node).value == 1)


def storage(node: Node) -> Storage:
    """Return the storage of a server's Raft log."""
    if enabled(node, "-dev"):
        return Storage("ephemeral", "memory (-dev)", SCHEMA.value(node, "-dev").place or node.place)
    if not node.contained:
        given = SCHEMA.find(node, "data_dir")
        return node.host_storage(given.text if given else "")
    if not (directory := SCHEMA.value(node, "data_dir").value):
        raise InputError(node.place, "Consul refuses to start: data_dir cannot be empty")
    return node.storage(f"{directory.rstrip('/')}/raft")


def unmatched_joins(servers: Sequence[Node]) -> frozenset[str]:
    """Return the join addresses that name none of these servers."""
    targets = frozenset(host for node in servers for host in joins(node))
    return targets.difference(*map(addresses, servers))


def own_address(node: Node) -> str:
    """Return the address that an agent advertises, or "" if it is unset or computed."""
    return literal(node, "advertise_addr") or literal(node, "bind_addr")


def are_addressed(servers: Sequence[Node]) -> bool:
    """Whether each server has its own IP address, which is not a loopback address."""
    own = {*map(own_address, servers)}
    return len(own) == len(servers) and all(map(is_remote_ip, own))
