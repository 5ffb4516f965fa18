"""Settings and layouts outside the models that prevent a failover or a rejoin."""

import re
from collections.abc import Iterator, Sequence

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.rules.assumptions import (
    APART,
    FORGETS,
    LOSES_DATA,
    NO_COPY,
    NO_FAILOVER,
    NO_KNOWN_EFFECT,
    NO_RECOVERY,
    NO_REJOIN,
    ONLY_DELAYS,
    SECOND_WRITER,
)
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.pitfalls import (
    HARMFUL,
    Agreement,
    Pitfall,
    amount,
    disagreements,
    harmful,
    long_timeout,
    one_of,
    plain,
)
from splitbrain.configuration.rules.quorum import parse_address
from splitbrain.configuration.rules.reachability import is_bridged, is_machine, is_remote_ip
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.settings import Setting
from splitbrain.systems.redis import data, snapshots
from splitbrain.systems.redis.images import has_setup_script
from splitbrain.systems.redis.roles import (
    is_cluster_node,
    is_sentinel,
    is_service_name,
)
from splitbrain.systems.redis.settings import (
    HOSTS,
    argument,
    last,
    named,
    release,
    words,
)

_FACTOR = "cluster-replica-validity-factor"
_TIMEOUT = "cluster-node-timeout"
_PITFALLS = (
    long_timeout(_TIMEOUT),
    Pitfall(
        "repl-backlog-size",
        lambda text: re.fullmatch(r"\d{1,3}kb?|\d{1,6}", text),
        "a short interruption forces a full synchronisation",
        denies=ONLY_DELAYS,
    ),
    Pitfall(
        "aof-load-truncated",
        one_of("no"),
        "a node may not start again after a crash",
        denies=NO_REJOIN,
    ),
    Pitfall(
        "preload-file",
        bool,
        "every restart loads this file instead of the node's own, and loses all later writes",
        "Once the data is restored and saved, remove it before the next restart.",
        denies=FORGETS,
    ),
    Pitfall(
        "shutdown-timeout",
        one_of("0"),
        "a master stops before its replicas have caught up",
        denies=LOSES_DATA,
    ),
    Pitfall(
        "replica-ignore-maxmemory",
        one_of("no"),
        "a replica evicts keys that its master has",
        denies=LOSES_DATA,
    ),
    Pitfall(
        "cluster-migration-barrier",
        one_of("0"),
        "a master can lose its last replica to another",
        denies=NO_FAILOVER,
    ),
)
_AGREEMENTS = (
    Agreement(
        _TIMEOUT,
        "15000",
        "a master can be replaced before it stops accepting writes",
        denies=SECOND_WRITER,
    ),
)
_FEWER_DATABASES = "a replica with fewer cannot load its master's data"


def _master_option(node: Node, name: str) -> Setting | None:
    line = last(node, f"sentinel {name}")
    return argument(line, 1) if line else None


def findings(cluster: Cluster, servers: Sequence[Node]) -> Iterator[Diagnostic]:
    """Yield the findings of the sentinels and instances, or of the nodes of a Redis Cluster."""
    instances = [node for node in servers if not is_sentinel(node)]
    yield from harmful(instances, _PITFALLS, last)
    yield from disagreements(instances, _AGREEMENTS, last)
    yield from _replica_lacks_databases(instances)
    yield from snapshots.replica_cannot_load_snapshot(instances)
    sentinels = [node for node in servers if is_sentinel(node)]
    yield from harmful(sentinels, [long_timeout("down-after-milliseconds")], _master_option)
    yield from _sentinels_ignore_announced_name(sentinels, servers)
    created = [word for node in cluster.nodes for s in named(node, HOSTS) for word in words(s)]
    for node in servers:
        if is_cluster_node(node):
            yield from _stale_replica_never_takes_over(node)
            yield from _peers_keep_container_addresses(
                node, servers, [parse_address(w)[0] for w in created]
            )


def _replica_lacks_databases(instances: Sequence[Node]) -> Iterator[Diagnostic]:
    """A master can have keys in a database that its replica lacks.

    A cluster node ignores `databases`. It has only database 0, or in Valkey 9 `cluster-databases`.
    """
    unsharded = [node for node in instances if not is_cluster_node(node)]
    databases = Agreement("databases", "16", _FEWER_DATABASES, denies=NO_COPY)
    yield from disagreements(unsharded, [databases], last)
    in_cluster = Agreement("cluster-databases", "1", _FEWER_DATABASES, denies=NO_COPY)
    yield from disagreements([*filter(is_cluster_node, instances)], [in_cluster], last)


@rule(APART)
def _sentinels_ignore_announced_name(
    sentinels: Sequence[Node], servers: Sequence[Node]
) -> Iterator[Diagnostic]:
    """Since 6.2, Sentinel ignores an instance or a sentinel that announces a name, by default."""
    strict = (n for n in sentinels if release(n) >= (6, 2) and not (n.volume or n.fragment))
    if all(named(node, "sentinel resolve-hostnames") for node in strict):
        return
    for node in servers:
        line = last(node, "sentinel announce-ip" if is_sentinel(node) else "replica-announce-ip")
        if line and plain(line) and is_service_name(plain(line)):
            message = (
                f"{line.name} is a host name, which sentinels without resolve-hostnames ignore, so"
                " this node takes no part in a failover"
            )
            fix = "Add: sentinel resolve-hostnames yes"
            yield Diagnostic("redis/sentinel-address", "warning", line.place, message, fix)


@rule(NO_KNOWN_EFFECT)
def _stale_replica_never_takes_over(node: Node) -> Iterator[Diagnostic]:
    """A replica that was out of contact does not replace its master.

    The default is the vendor's choice, and so no warning.
    """
    factor = last(node, _FACTOR)
    timeout = last(node, _TIMEOUT)
    times = amount(plain(factor)) if factor else 10
    if times > 2 and (milliseconds := amount(plain(timeout)) if timeout else 15_000):
        message = (
            f"with {_FACTOR} {times}, a replica that was out of contact for about"
            f" {times * milliseconds // 1000} s, or has not synchronised since a restart, never"
            " replaces its master"
        )
        fix = "Set it to 0 if availability matters more than recent data."
        yield Diagnostic(HARMFUL, "note", (factor or node).place, message, fix)


@rule(APART)
def _peers_keep_container_addresses(
    node: Node, servers: Sequence[Node], created: Sequence[str]
) -> Iterator[Diagnostic]:
    """Nodes record addresses that other hosts cannot reach, or that Docker assigns anew."""
    announces = named(node, "cluster-announce-ip", "cluster-announce-hostname")
    if announces or not is_bridged(node) or has_setup_script(node):
        return
    if any(is_machine(host, servers) for host in created):
        message = (
            "the nodes meet at their hosts' addresses, but without cluster-announce-ip they tell"
            " each other and their clients the containers' addresses"
        )
        fix = "Set it, or use host networking."
        yield finding("network/container-address", node.place, message, fix, "warning")
    elif data.storage(node).kind == "persistent" and not any(
        map(is_remote_ip, node.workload.aliases)
    ):
        message = (
            "nodes.conf records the containers' IP addresses, which Docker assigns anew; if all"
            " restart together, the nodes may not find each other again"
        )
        fix = (
            "Give each container a fixed ipv4_address, on a network that declares its subnet."
            " In a Swarm, which has no fixed addresses, use the network host."
        )
        yield Diagnostic(
            "redis/state-file", "warning", node.place, message, fix, denies=NO_RECOVERY
        )
