"""Settings and layouts outside the models that keep nodes or shards from recovering."""

from collections.abc import Iterator, Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.rules.assumptions import LOSES_DATA, NO_COPY, NO_RECOVERY
from splitbrain.configuration.rules.causes import finding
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
from splitbrain.configuration.settings import Setting, items
from splitbrain.models.systems.elasticsearch import bootstrap, hosts, names
from splitbrain.models.systems.elasticsearch.nodes import eligible, holds_data
from splitbrain.models.systems.elasticsearch.releases import release, runs_zen2
from splitbrain.models.systems.elasticsearch.settings import SCHEMA

_ALLOCATION = "cluster.routing.allocation"
_CHECKS = "cluster.fault_detection"
_MULTICAST = "discovery.zen.ping.multicast"
_SEEDS = "elasticsearch/seed-hosts"
_DROPS = "removes a healthy node or master"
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
    """Yield the findings of a cluster. Raises InputError for an unresolved value."""
    voters = [*filter(eligible, nodes)]
    yield from harmful(nodes, _PITFALLS, _in_effect)
    yield from mixed_versions(
        nodes, 2, "a shard on a newer node gets no replica on an older one", denies=NO_COPY
    )
    yield from _awareness(nodes)
    yield from _roles(nodes)
    yield from _machines(voters)
    for node in nodes:
        yield from multicast(node, in_cluster=True)
        yield from _recovery(node, nodes)
        yield from _interface(node)
        yield from _one_seed(node, voters)
    for node in voters:
        yield from _lone_bootstrap(node, voters)


def _in_effect(node: Node, name: str) -> Setting | None:
    """Version 7 accepts the timeouts of Zen, and ignores them."""
    return None if name.startswith("discovery.zen.") and runs_zen2(node) else by_name(node, name)


def multicast(node: Node, in_cluster: bool) -> Iterator[Diagnostic]:
    """Warn if a node that is meant to have peers relies on multicast, the default before 2.0."""
    setting = by_name(node, f"{_MULTICAST}.enabled")
    enabled = plain(setting) == "true" if setting else () < release(node) < (2,)
    forwarded = any(port == "54328" for _, port in node.workload.published or ())
    other = hosts.seeds(node) or SCHEMA.find(node, names.TYPE) or runs_zen2(node)
    if enabled and not other and (in_cluster or forwarded or setting):
        message = (
            "the nodes find each other only by multicast, which does not cross Docker's bridge or"
            " most cloud networks, and admits any node with the same cluster.name"
        )
        fix = f"Disable it, and set {names.HOSTS}."
        yield Diagnostic(_SEEDS, "warning", (setting or node).place, message, fix)


def _awareness(nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    settings = filter(None, (by_name(n, f"{_ALLOCATION}.awareness.attributes") for n in nodes))
    # Operators and charts add attributes of their own.
    data = [node for node in nodes if holds_data(node) and not node.volume]
    for setting in filter(plain, settings):
        for name in items(setting):
            if any(
                not (by_name(n, f"node.attr.{name}") or by_name(n, f"node.{name}")) for n in data
            ):
                message = f"a data node lacks the awareness attribute {name}, so it gets no shards"
                fix = f"Set node.attr.{name} on every data node."
                yield Diagnostic(HARMFUL, "warning", setting.place, message, fix)


def _roles(nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """A Compose project is usually a whole cluster. Other formats often deploy each role apart."""
    if nodes and all(map(is_bridged, nodes)) and not any(map(holds_data, nodes)):
        message = "none of these nodes has a data role, so no shard can be allocated"
        yield Diagnostic(HARMFUL, "warning", nodes[0].place, message, "Add data nodes.")


def _machines(voters: Sequence[Node]) -> Iterator[Diagnostic]:
    """Compare the seed hosts with voters that each have an IP address of their own."""
    at = {ip: node for node in voters for ip in filter(is_remote_ip, hosts.own_addresses(node))}
    setting = next((s for node in voters for s in SCHEMA.all(node, names.HOSTS)), None)
    if not setting or len({*at.values()}) < max(2, len(voters)):
        return
    seeds = {(node, *peer) for node in voters for peer in hosts.seeds(node)}
    for host, port in sorted({(host, port) for _, host, port in seeds if host in at}):
        own = hosts.own_port(at[host])
        if port != own and not any((h, p) == (host, own) for _, h, p in seeds):
            message = f"{setting.name} leads to {host}:{port}, but that node has the port {own}"
            yield finding(
                "network/wrong-port", setting.place, message, "List it with its port.", "warning"
            )
    fix = "List the addresses of all master-eligible nodes."
    if any(SCHEMA.find(node, names.PROVIDERS) for node in voters) or not seeds:
        return
    if all(host == hosts.LOOPBACK or at.get(host) is node for node, host, _ in seeds):
        message = f"in {setting.name} each node lists only itself, so none finds another"
        yield finding("network/no-seeds", setting.place, message, fix)
    elif all(is_remote_ip(host) and host not in at for _, host, _ in seeds):
        message = f"no address in {setting.name} is that of a master-eligible node in the files"
        yield finding("network/unknown-peer", setting.place, message, fix, "warning")


def _recovery(node: Node, nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    sizes = {
        "": nodes,
        "data_": [*filter(holds_data, nodes)],
        "master_": [*filter(eligible, nodes)],
    }
    if not node.count:
        return
    for role, members in sizes.items():
        setting = by_name(node, f"gateway.recover_after_{role}nodes")
        if setting and amount(plain(setting)) == len(members) > 1:
            message = (
                f"{setting.name} needs all {len(members)} nodes, so after a restart of the cluster"
                " one missing node blocks every index"
            )
            yield Diagnostic(
                HARMFUL, "warning", setting.place, message, "Lower it.", denies=NO_RECOVERY
            )


def _interface(node: Node) -> Iterator[Diagnostic]:
    peers = {host for host, _ in hosts.seeds(node)} - {hosts.LOOPBACK}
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


def _one_seed(node: Node, voters: Sequence[Node]) -> Iterator[Diagnostic]:
    peers = {host for host, _ in hosts.seeds(node)}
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


def _lone_bootstrap(node: Node, voters: Sequence[Node]) -> Iterator[Diagnostic]:
    """The searches cover only nodes that restart empty. An operator removes the list itself."""
    setting = bootstrap.setting_of(node)
    alone = voters[1:] and bootstrap.entries(node) == (hosts.node_name(node),)
    if setting and alone and setting.form != "operator":
        message = (
            f"{setting.name} lists only this node, so without its data it starts a second cluster"
        )
        fix = "Remove the list once the cluster has formed."
        yield Diagnostic("elasticsearch/separate-bootstrap", "warning", setting.place, message, fix)
