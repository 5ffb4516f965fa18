"""Settings and layouts outside the models that keep nodes or shards from recovering."""

from collections.abc import Iterator, Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.rules.assumptions import (
    APART,
    LOSES_DATA,
    NO_COPY,
    NO_RECOVERY,
    SEARCHED,
    UNAVAILABLE,
)
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.inputs import known_text, require_address
from splitbrain.configuration.rules.pitfalls import (
    HARMFUL,
    Pitfall,
    amount,
    by_name,
    harmful,
    mixed_versions,
    one_of,
    plain,
    short_timeout,
)
from splitbrain.configuration.rules.reachability import extra_interface, is_bridged, is_remote_ip
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.settings import Setting, items
from splitbrain.systems.elasticsearch import bootstrap, hosts, names
from splitbrain.systems.elasticsearch.nodes import eligible, holds_data
from splitbrain.systems.elasticsearch.releases import is_older_than, runs_zen2
from splitbrain.systems.elasticsearch.settings import SCHEMA

_ALLOCATION = "cluster.routing.allocation"
_CHECKS = "cluster.fault_detection"
_MULTICAST = "discovery.zen.ping.multicast"
_SEEDS = "elasticsearch/seed-hosts"
_DROPS = "removes a healthy node or master"
#: The nodes that each setting counts.
_RECOVERY_ROLES = {
    "gateway.recover_after_nodes": None,
    "gateway.recover_after_data_nodes": holds_data,
    "gateway.recover_after_master_nodes": eligible,
}
_PITFALLS = (
    Pitfall(
        f"{_ALLOCATION}.enable {_ALLOCATION}.disable_allocation",
        one_of("none", "primaries", "new_primaries", "true"),
        "the replicas of a failed node are never rebuilt",
    ),
    Pitfall(
        "action.write_consistency",
        one_of("one"),
        "a shard accepts writes with no replica active",
        denies=LOSES_DATA,
    ),
    Pitfall(
        "cluster.blocks.read_only cluster.blocks.read_only_allow_delete",
        one_of("true"),
        "every write is rejected",
    ),
    short_timeout("discovery.zen.fd.ping_timeout", 10_000, _DROPS),
    short_timeout("cluster.publish.timeout cluster.follower_lag.timeout", 10_000, _DROPS),
    short_timeout(f"{_CHECKS}.leader_check.timeout {_CHECKS}.follower_check.timeout", 5000, _DROPS),
    short_timeout(
        f"discovery.zen.fd.ping_retries {_CHECKS}.leader_check.retry_count"
        f" {_CHECKS}.follower_check.retry_count",
        2,
        _DROPS,
    ),
    short_timeout(
        "discovery.zen.ping_timeout discovery.zen.ping.timeout",
        3000,
        "hides the master from a node that looks for one",
    ),
)


def findings(nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """Yield the findings of a cluster."""
    yield from harmful(nodes, _PITFALLS, _in_effect)
    yield from mixed_versions(
        nodes, 2, "a shard on a newer node gets no replica on an older one", denies=NO_COPY
    )
    for node in nodes:
        yield from _data_node_lacks_awareness_attribute(node, nodes)
    yield from _no_node_holds_data(nodes)
    yield from _seed_host_has_the_wrong_port(nodes)
    yield from _seed_hosts_lead_to_no_other_machine(nodes)
    for node in nodes:
        yield from discovery_relies_on_multicast(node, in_cluster=True)
        for name in _RECOVERY_ROLES:
            yield from _recovery_needs_every_node(node, name, nodes)
        yield from _node_may_publish_the_wrong_interface(node)
        yield from _node_has_one_seed_host(node, nodes)
    for node in nodes:
        yield from _node_bootstraps_alone(node, nodes)


def _in_effect(node: Node, name: str) -> Setting | None:
    """Version 7 accepts the timeouts of Zen, and ignores them."""
    return None if name.startswith("discovery.zen.") and runs_zen2(node) else by_name(node, name)


@rule(APART)
def discovery_relies_on_multicast(node: Node, in_cluster: bool) -> Iterator[Diagnostic]:
    """Nodes find no peers, or foreign ones, by multicast, which is the default before 2.0."""
    setting = by_name(node, f"{_MULTICAST}.enabled")
    if SCHEMA.find(node, names.TYPE) or runs_zen2(node):
        return
    seeds = SCHEMA.find(node, names.HOSTS)
    if seeds and seeds.missing:
        return  # The shared rules report the list, unless the platform fills it in.
    if hosts.comparable_seeds(node):
        return
    enabled = known_text(setting) == "true" if setting else is_older_than(node, (2,))
    forwarded = any(port == "54328" for _, port in node.workload.published or ())
    if enabled and (in_cluster or forwarded or setting):
        message = (
            "the nodes find each other only by multicast, which does not cross Docker's bridge or"
            " most cloud networks, and admits any node with the same cluster.name"
        )
        fix = f"Disable it, and set {names.HOSTS}."
        yield Diagnostic(_SEEDS, "warning", (setting or node).place, message, fix)


@rule(UNAVAILABLE)
def _data_node_lacks_awareness_attribute(node: Node, nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """A data node gets no shards without the attributes by which this node allocates them."""
    setting = by_name(node, f"{_ALLOCATION}.awareness.attributes")
    # Operators and charts add attributes of their own.
    unmanaged = [other for other in nodes if not other.volume]
    if not (setting and unmanaged and known_text(setting)):
        return
    for name in items(setting):
        keys = (f"node.attr.{name}", f"node.{name}")
        lacking = (other for other in unmanaged if other.document.settings.keys().isdisjoint(keys))
        if any(map(holds_data, lacking)):
            message = f"a data node lacks the awareness attribute {name}, so it gets no shards"
            fix = f"Set node.attr.{name} on every data node."
            yield Diagnostic(HARMFUL, "warning", setting.place, message, fix)


@rule(UNAVAILABLE)
def _no_node_holds_data(nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """No shard can be allocated.

    A Compose project is usually a whole cluster. Other formats often deploy each role apart.
    """
    if nodes and all(map(is_bridged, nodes)) and not any(map(holds_data, nodes)):
        message = "none of these nodes has a data role, so no shard can be allocated"
        yield Diagnostic(HARMFUL, "warning", nodes[0].place, message, "Add data nodes.")


def _by_address(voters: Sequence[Node]) -> dict[str, Node]:
    """Return the voters by their IP addresses, if there are several and each has its own."""
    at = {ip: node for node in voters for ip in filter(is_remote_ip, hosts.own_addresses(node))}
    return at if len({*at.values()}) >= max(2, len(voters)) else {}


@rule(APART)
def _seed_host_has_the_wrong_port(nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """A voter is not found, because it is listed only with a port on which it does not listen."""
    voters = [*filter(eligible, nodes)]
    at = _by_address(voters)
    setting = next((s for node in voters for s in SCHEMA.all(node, names.HOSTS)), None)
    if not (setting and at):
        return
    seeds = {(node, *peer) for node in voters for peer in hosts.comparable_seeds(node)}
    for host, port in sorted({(host, port) for _, host, port in seeds if host in at}):
        own = hosts.own_port(at[host])
        if port != own and not any((h, p) == (host, own) for _, h, p in seeds):
            message = f"{setting.name} leads to {host}:{port}, but that node has the port {own}"
            yield finding(
                "network/wrong-port", setting.place, message, "List it with its port.", "warning"
            )


@rule(APART)
def _seed_hosts_lead_to_no_other_machine(nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """Each voter lists only itself, or addresses that no voter has."""
    voters = [*filter(eligible, nodes)]
    at = _by_address(voters)
    setting = next((s for node in voters for s in SCHEMA.all(node, names.HOSTS)), None)
    if not (setting and at) or any(SCHEMA.find(node, names.PROVIDERS) for node in voters):
        return
    seeds = {(node, *peer) for node in voters for peer in hosts.comparable_seeds(node)}
    if not seeds:
        return
    fix = "List the addresses of all master-eligible nodes."
    if all(host == hosts.LOOPBACK or at.get(host) is node for node, host, _ in seeds):
        message = f"in {setting.name} each node lists only itself, so none finds another"
        yield finding("network/no-seeds", setting.place, message, fix)
    elif all(is_remote_ip(host) and host not in at for _, host, _ in seeds):
        message = f"no address in {setting.name} is that of a master-eligible node in the files"
        yield finding("network/unknown-peer", setting.place, message, fix, "warning")


@rule(NO_RECOVERY)
def _recovery_needs_every_node(
    node: Node, name: str, nodes: Sequence[Node]
) -> Iterator[Diagnostic]:
    """After a restart of the cluster, one missing node blocks every index."""
    setting = by_name(node, name)
    if not (setting and node.count):
        return
    has_role = _RECOVERY_ROLES[name]
    size = sum(map(has_role, nodes)) if has_role else len(nodes)
    if size > 1 and amount(known_text(setting)) == size:
        message = (
            f"{setting.name} needs all {size} nodes, so after a restart of the cluster"
            " one missing node blocks every index"
        )
        yield Diagnostic(
            HARMFUL, "warning", setting.place, message, "Lower it.", denies=NO_RECOVERY
        )


@rule(APART)
def _node_may_publish_the_wrong_interface(node: Node) -> Iterator[Diagnostic]:
    """A node with several addresses may publish one that the others do not reach."""
    peers = {host for host, _ in hosts.comparable_seeds(node)} - {hosts.LOOPBACK}
    if not peers:
        return
    address = next(filter(None, (by_name(node, name) for name in names.ADDRESSES)), None)
    any_address = not address or plain(address) in ("0.0.0.0", "0", "::", "_site_")
    if any_address and (address or node.image) and (interface := extra_interface(node)):
        message = (
            f"the node chooses among all its addresses, and may publish that of {interface}, which"
            " the others do not reach"
        )
        yield finding(
            "network/ambiguous-address",
            (address or node).place,
            message,
            "Set network.publish_host.",
            "warning",
        )


@rule(NO_RECOVERY)
def _node_has_one_seed_host(node: Node, nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """A restarted node cannot rejoin while its only seed host is down."""
    voters = [*filter(eligible, nodes)]
    peers = {host for host, _ in hosts.comparable_seeds(node)}
    reached = [voter for voter in voters if any(hosts.reaches(host, voter) for host in peers)]
    setting = SCHEMA.find(node, names.HOSTS)
    single = len(peers) == len(reached) == 1 and reached != [node]
    if setting and single and len(voters) > 2 and not node.volume:
        message = (
            f"{setting.name} lists one of {len(voters)} master-eligible nodes, so a restarted node"
            " cannot rejoin while that one is down"
        )
        yield Diagnostic(
            _SEEDS, "warning", setting.place, message, "List them all.", denies=NO_RECOVERY
        )


@rule(SEARCHED)
def _node_bootstraps_alone(node: Node, nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """A voter that has lost its data starts a second cluster.

    The searches cover only nodes that restart empty. An operator removes the list itself.
    """
    listed = SCHEMA.find(node, names.INITIAL)
    require_address(node, listed)
    if not listed or listed.missing:
        return
    voters = [*filter(eligible, nodes)]
    if node not in voters or len(voters) < 2:
        return
    setting = bootstrap.setting_of(node)
    alone = bootstrap.entries(node) == (hosts.node_name(node),)
    if setting and alone and setting.form != "operator":
        message = (
            f"{setting.name} lists only this node, so without its data it starts a second cluster"
        )
        fix = "Remove the list once the cluster has formed."
        rule_id = "elasticsearch/separate-bootstrap"
        yield Diagnostic(rule_id, "warning", setting.place, message, fix, remedy="list")
