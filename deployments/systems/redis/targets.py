"""Addresses in `replicaof`, `sentinel monitor` and `--cluster create` that lead to the wrong node."""

from collections.abc import Iterator, Sequence

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.rules.assumptions import (
    APART,
)
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.quorum import parse_address
from splitbrain.configuration.rules.reachability import is_loopback, is_remote_ip
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.settings import Platform, Setting
from splitbrain.systems.redis.roles import at_address, is_cluster_node, is_sentinel
from splitbrain.systems.redis.settings import (
    HOSTS,
    MONITOR,
    is_unresolved,
    last,
    named,
    text_of,
    upstream,
    words,
)


def findings(cluster: Cluster) -> Iterator[Diagnostic]:
    """Yield the addresses at which the files run no suitable server."""
    instances = [node for node in cluster.servers if not is_sentinel(node)]
    monitors = [s for n in cluster.servers for s in named(n, MONITOR) if not is_unresolved(s)]
    for node in instances:
        line = last(node, "replicaof")
        if (
            line
            and not is_unresolved(line)
            and len(words(line)) == 2
            and (address := upstream(line))
        ):
            yield from _instance_replicates_itself(node, line, *address, monitors)
    yield from _member_lacks_cluster_mode(cluster, instances)


@rule(APART)
def _member_lacks_cluster_mode(cluster: Cluster, instances: Sequence[Node]) -> Iterator[Diagnostic]:
    """`--cluster create` fails on a listed server that is no cluster node."""
    for line in (line for node in cluster.nodes for line in named(node, HOSTS)):
        for host, port in (parse_address(word.lower()) for word in words(line)):
            found = at_address(instances, (host, str(port)))
            if (
                len(found) == 1
                and host in found[0].workload.names
                and not is_cluster_node(found[0])
            ):
                message = f"{host} lacks cluster-enabled yes, so the cluster cannot be created"
                yield finding(
                    "network/wrong-role", found[0].place, message, "Set it on every member."
                )


@rule(APART)
def _instance_replicates_itself(
    node: Node, line: Setting, host: str, port: str, monitors: Sequence[Setting]
) -> Iterator[Diagnostic]:
    """An instance waits for itself as its master, and rejects writes."""
    own = {*words(node.document.settings.get("bind")), *node.workload.names}
    remote = any(is_remote_ip("".join(words(monitor)[1:2])) for monitor in monitors)
    local = is_loopback(host) and (remote or node.workload.private_network)
    # A Service, or a pod's own name in a shared file, may lead to another node later.
    named_itself = (
        host in own and not is_loopback(host) and node.workload.platform is not Platform.KUBERNETES
    )
    if port == text_of(node, "port", "6379") and (local or named_itself):
        message = f"{line.name} names this instance itself, so it has no master and rejects writes"
        fix = "Name the master, and omit the line on the master."
        yield finding("network/wrong-role", line.place, message, fix, "warning")
