"""Addresses at which Redis nodes and sentinels cannot reach each other."""

from collections.abc import Iterator, Sequence

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import Diagnostic, Severity
from splitbrain.configuration.facts import Address, Facts
from splitbrain.configuration.rules.assumptions import (
    APART,
    NO_FAILOVER,
)
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.inputs import (
    known_text,
    require_comparable,
)
from splitbrain.configuration.rules.quorum import parse_address
from splitbrain.configuration.rules.reachability import are_apart, is_loopback, is_remote_ip
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.settings import Setting
from splitbrain.configuration.system import Values
from splitbrain.systems.redis import (
    announcements,
    pitfalls,
    replication,
    state_files,
    targets,
)
from splitbrain.systems.redis.images import has_setup_script
from splitbrain.systems.redis.restarts import looks_up_master
from splitbrain.systems.redis.roles import (
    at_address,
    is_cluster_node,
    is_sentinel,
    master_of,
)
from splitbrain.systems.redis.sentinel.instances import monitored_replica
from splitbrain.systems.redis.settings import (
    HOSTS,
    MONITOR,
    argument,
    is_placeholder,
    is_unresolved,
    last,
    named,
    text_of,
    words,
)


def facts(cluster: Cluster, given: Values) -> Iterator[Facts]:
    """Yield the facts about each instance and sentinel."""
    servers = _members(cluster.servers)
    remote = _is_remote(cluster)
    are_sentinels_apart = are_apart(filter(is_sentinel, servers))
    created = _created_members(cluster, servers[0]) if servers else []
    has_master = any(not (is_sentinel(node) or master_of(node)) for node in cluster.servers)
    caches = {
        name for node in cluster.servers if node not in servers for name in node.workload.names
    }

    def is_peer(node: Node, host: str) -> bool:
        """Whether the host that a node names as its master must be one of the servers."""
        if host.lower() in caches:
            return False
        if is_loopback(host):
            return is_sentinel(node) and are_sentinels_apart
        # The master may be a container that is not recognised.
        return has_master

    for node in servers:
        peers = [
            Address(host.lower(), port, line.place, line.name)
            for line, host, port in _named_masters(node)
            if is_peer(node, host)
        ]
        if is_cluster_node(node):
            peers += created
        yield Facts(
            node,
            _bound_addresses(node),
            advertised=tuple(announcements.announced(node)),
            peers=tuple(peers),
            remote=remote,
            address_settings=tuple(_address_settings(node)),
            directories=() if is_sentinel(node) else tuple(state_files.data_files(node)),
        )


def _created_members(cluster: Cluster, server: Node) -> list[Address]:
    """Return the addresses in the `--cluster create` commands of a server's project."""
    return [
        Address(*parse_address(word), line.place, "--cluster create")
        for node in cluster.nodes
        if node.fragment == "command" and node.workload.scope == server.workload.scope
        for line in named(node, HOSTS)
        for word in words(line)
        if not is_placeholder(word)
    ]


def _named_masters(node: Node) -> Iterator[tuple[Setting, str, str]]:
    """Yield each `sentinel monitor` and the last `replicaof`, if resolved, with host and port."""
    listed = [(line, words(line)[1:3]) for line in named(node, MONITOR)]
    if replicaof := last(node, "replicaof"):
        listed.append((replicaof, words(replicaof)))
    for line, address in listed:
        if len(address) == 2 and address[1].isdecimal() and not is_unresolved(line):
            yield line, address[0], address[1]


def _bound_addresses(node: Node) -> tuple[Address, ...]:
    default = "26379" if is_sentinel(node) else "6379"
    ports = {text_of(node, "port", default), text_of(node, "tls-port")} - {"", "0"}
    bind = _last(node, "bind")
    hosts = [host.lstrip("-") for host in " ".join(words(bind)).split()] or [""]
    place = (bind or node).place
    return tuple(Address(host, port, place, "bind") for port in sorted(ports) for host in hosts)


def _address_settings(node: Node) -> Iterator[Setting | None]:
    for name in ("bind", "port", "tls-port", "cluster-port"):
        yield last(node, name)
    for line in node.document.settings.values():
        if line.name.endswith(("announce-ip", "announce-port", "announce-bus-port")):
            yield line
    # No file could show an address that the sentinels give at run time.
    if not is_cluster_node(node) and looks_up_master(node):
        return
    if master := last(node, "replicaof"):
        yield argument(master, 0)
        yield argument(master, 1)
    for line in named(node, MONITOR):
        yield argument(line, 1)
        yield argument(line, 2)


def _is_remote(cluster: Cluster) -> bool:
    return any(is_remote_ip(host) for node in cluster.nodes for host in _peer_hosts(node))


def findings(cluster: Cluster) -> Iterator[Diagnostic]:
    """Yield further contradictions of the models' assumptions."""
    servers = _members(cluster.servers)
    if are_apart(servers) or _is_remote(cluster):
        for node in servers:
            yield from _old_node_connects_from_loopback(node)
            yield from _protected_mode_rejects_peers(node)
            yield from _default_protected_mode_rejects_peers(node)
    yield from _node_connects_from_other_loopback(servers)
    sentinels = [node for node in servers if is_sentinel(node)]
    yield from announcements.findings(cluster, servers)
    yield from targets.findings(cluster)
    yield from state_files.findings(cluster, servers)
    yield from replication.findings(servers)
    yield from pitfalls.findings(cluster, servers)
    yield from _node_connects_without_tls(servers)
    yield from _master_has_several_names(sentinels)
    yield from _retired_sentinels_still_count(sentinels)
    yield from _replica_monitored_as_second_master(servers)
    yield from _no_master_monitored(sentinels, servers)


def _members(servers: Sequence[Node]) -> list[Node]:
    """Leave out caches that merely run in the same deployment."""
    monitored = [words(line)[1:3] for node in servers for line in named(node, MONITOR)]
    masters = [n for a in monitored if len(a) == 2 for n in at_address(servers, (a[0], a[1]))]
    return [
        node
        for node in servers
        if is_sentinel(node)
        or is_cluster_node(node)
        or master_of(node)
        or node in masters
        or not node.process
    ]


@rule(APART)
def _replica_monitored_as_second_master(servers: Sequence[Node]) -> Iterator[Diagnostic]:
    """A second monitored address has no replica, so it may be a replica of the first."""
    followed = {address for node in servers if (address := master_of(node))}
    for node in servers:
        lines = [line for line in named(node, MONITOR) if not is_unresolved(line)]
        alone = [s for s in lines if tuple(map(str.lower, words(s)[1:3])) not in followed]
        if len(alone) >= len(lines):
            continue
        for line in alone:
            message = (
                "no instance in the files replicates this address; if it is a replica of the other"
                " master, the two monitors undo each other's failovers"
            )
            fix = "Monitor only masters."
            yield Diagnostic("redis/sentinel-address", "warning", line.place, message, fix)


@rule(APART)
def _no_master_monitored(
    sentinels: Sequence[Node], servers: Sequence[Node]
) -> Iterator[Diagnostic]:
    """All sentinels start with a replica's address. The model covers a single one that does."""
    instances = [node for node in servers if not is_sentinel(node)]
    lines = [s for node in sentinels for s in named(node, MONITOR) if len(words(s)) > 2]
    for name in dict.fromkeys(words(line)[0] for line in lines):
        own = [line for line in lines if words(line)[0] == name]
        addresses = [(words(line)[1].lower(), words(line)[2]) for line in own]
        if all(monitored_replica(a, instances) for a in addresses) and not any(
            map(is_unresolved, own)
        ):
            message = (
                "the monitored master starts as a replica, so clients are sent to a read-only node,"
                " and the sentinels can turn replication into a loop"
            )
            # After a failover, the instances' files may be older than the sentinels'.
            epochs = (s for node in sentinels for s in named(node, "sentinel config-epoch"))
            severity: Severity = (
                "warning" if any(words(s)[-1:] != ("0",) for s in epochs) else "error"
            )
            yield finding(
                "network/wrong-role",
                own[0].place,
                message,
                "Monitor the instance without replicaof.",
                severity,
            )


@rule(APART)
def _master_has_several_names(sentinels: Sequence[Node]) -> Iterator[Diagnostic]:
    """Sentinels that name one master differently do not vote together."""
    for lines in zip(*(named(node, MONITOR) for node in sentinels), strict=False):
        require_comparable([argument(line, 0) for line in lines])
    names: dict[tuple[str, ...], str] = {}
    for line in (line for node in sentinels for line in named(node, MONITOR)):
        name, *address = words(line)[:3]
        if not is_unresolved(line) and names.setdefault(tuple(address), name) != name:
            message = (
                "this master is monitored under several names, and sentinels vote only with those"
                " that use the same one"
            )
            fix = "Use one name on every sentinel."
            yield Diagnostic("redis/sentinel-address", "warning", line.place, message, fix)


@rule(APART)
def _node_connects_without_tls(servers: Sequence[Node]) -> Iterator[Diagnostic]:
    """A node connects without TLS to servers that only accept it."""
    instances = [node for node in servers if not is_sentinel(node)]
    if not instances or any(text_of(node, "port") != "0" for node in instances):
        return
    for node in servers:
        needed = ["tls-replication"]
        if is_cluster_node(node):
            needed.append("tls-cluster")
        # Bitnami's images set these from variables that are not read.
        scripted = has_setup_script(node) and not named(node, "tls-cert-file")
        if scripted or node.volume:
            continue
        for name in needed:
            if known_text(node.document.settings.get(name)) in ("", "no"):
                message = f"the instances only accept TLS, but without {name} this node omits it"
                yield finding("security/tls-mismatch", node.place, message, f"Set {name} yes.")


@rule(NO_FAILOVER)
def _retired_sentinels_still_count(sentinels: Sequence[Node]) -> Iterator[Diagnostic]:
    """Remembered sentinels raise the majority.

    Plain files do not show whether the sentinels that they remember still run.
    """
    for node in sentinels:
        if node.count:
            continue
        lines = named(node, "sentinel known-sentinel")
        known = 1 + len({words(line)[1:3] for line in lines})
        if 1 < len(sentinels) <= known // 2:
            message = (
                f"{known} sentinels are known, but the files show {len(sentinels)}; if the others"
                " are gone, no failover gets a majority"
            )
            fix = "Run SENTINEL RESET on each sentinel in turn."
            yield Diagnostic("redis/sentinel-quorum", "warning", lines[0].place, message, fix)


def _peer_hosts(node: Node) -> Iterator[str]:
    yield from (master_of(node) or ())[:1]
    if is_cluster_node(node):
        yield from words(_last(node, "bind"))
    yield from (host for line in named(node, MONITOR) for host in words(line)[1:2])
    yield from (parse_address(word)[0] for line in named(node, HOSTS) for word in words(line))


def _last(node: Node, *names: str) -> Setting | None:
    lines = named(node, *names)
    return lines[-1] if lines and not is_unresolved(lines[-1]) else None


def _bound_to_loopback(node: Node) -> list[bool]:
    return [is_loopback(host.lstrip("-")) for host in " ".join(words(_last(node, "bind"))).split()]


def _is_redis_7(node: Node) -> bool:
    """Redis 7 changed the source address of outgoing connections, and protected mode."""
    return bool(node.workload.version) and node.workload.release >= (7,)


@rule(APART)
def _old_node_connects_from_loopback(node: Node) -> Iterator[Diagnostic]:
    """A node connects from the first address that it binds, which reaches no other host."""
    if _is_redis_7(node) or not (is_sentinel(node) or is_cluster_node(node)):
        return
    bind = _last(node, "bind")
    local = _bound_to_loopback(node)
    if bind and not all(local) and local[0]:
        message = "before Redis 7, connections to other nodes fail if bind starts with loopback"
        fix = "Put this node's own address first."
        severity: Severity = "error" if node.workload.version else "warning"
        yield finding("network/source-address", bind.place, message, fix, severity)


@rule(APART)
def _protected_mode_rejects_peers(node: Node) -> Iterator[Diagnostic]:
    """A node without a password accepts only local connections."""
    local = _bound_to_loopback(node)
    if (local and all(local)) or (named(node, "bind") and not _is_redis_7(node)):
        return
    users = [line for line in named(node, "user") if "nopass" not in words(line)]
    if users or text_of(node, "requirepass") or named(node, "aclfile"):
        return
    protected = last(node, "protected-mode")
    if protected and known_text(protected) == "yes":
        message = "protected mode without a password rejects every node on another host"
        yield finding("security/protected-mode", protected.place, message, "Set requirepass.")


@rule(APART)
def _node_connects_from_other_loopback(servers: Sequence[Node]) -> Iterator[Diagnostic]:
    """Peers look for a node at 127.0.0.1, although it binds another loopback address."""
    for node in filter(is_cluster_node, servers):
        bind = _last(node, "bind")
        other = all(host.startswith("127.") and host != "127.0.0.1" for host in words(bind))
        sourced = named(node, "bind-source-addr", "cluster-announce-ip")
        if bind and other and not sourced and node.workload.release >= (7,):
            message = "since Redis 7, this node connects from 127.0.0.1, and is not found there"
            yield finding(
                "network/source-address", bind.place, message, "Set bind-source-addr.", "warning"
            )


@rule(APART)
def _default_protected_mode_rejects_peers(node: Node) -> Iterator[Diagnostic]:
    """A node that sets neither bind nor a password accepts only local connections.

    Only versions before 5 write `known-slave`. The official image turns the default off.
    """
    if node.image or node.volume or named(node, "bind", "protected-mode", "requirepass"):
        return
    outside_container = text_of(node, "daemonize") == "yes"
    if outside_container and not (is_sentinel(node) or named(node, "user", "aclfile")):
        message = (
            "protected mode is on by default, and without bind or a password it rejects every"
            " node on another host"
        )
        yield finding("security/protected-mode", node.place, message, "Set requirepass.", "warning")
    recent = named(node, "sentinel known-replica", "sentinel resolve-hostnames")
    possibly_old = named(node, "daemonize") if outside_container and not recent else []
    if is_sentinel(node) and (old := named(node, "sentinel known-slave") or possibly_old):
        message = "in 3.2 and 4.0, protected mode rejects other sentinels unless bind is set"
        fix = "Bind this node's own address."
        rule_id = "security/protected-mode"
        yield Diagnostic(rule_id, "warning", old[0].place, message, fix, remedy="bind")
