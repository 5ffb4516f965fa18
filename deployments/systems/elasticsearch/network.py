"""Settings with which the nodes cannot find or join each other."""

from collections.abc import Iterator, Sequence
from contextlib import suppress

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import Diagnostic, InputError, Severity
from splitbrain.configuration.facts import Address, Directory, Facts
from splitbrain.configuration.rules.assumptions import APART
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.inputs import (
    known_text,
    require_address,
    require_comparable,
    require_known,
)
from splitbrain.configuration.rules.pitfalls import amount, by_name, plain
from splitbrain.configuration.rules.reachability import (
    are_apart,
    is_foreign_name,
    is_loopback,
    is_remote_ip,
)
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.settings import Setting, items
from splitbrain.configuration.system import Values
from splitbrain.systems.elasticsearch import bootstrap, hosts, names
from splitbrain.systems.elasticsearch.images import data_directory
from splitbrain.systems.elasticsearch.nodes import (
    data_paths,
    eligible,
    holds_data,
    in_container,
    may_be_eligible,
    standalone,
)
from splitbrain.systems.elasticsearch.releases import is_older_than, release, runs_zen2
from splitbrain.systems.elasticsearch.settings import SCHEMA, listed
from splitbrain.traces.characters import printable

_TLS = "xpack.security.transport.ssl.enabled"
_DEFAULT_NAMES = ("elasticsearch", "opensearch", "docker-cluster")


def facts(cluster: Cluster, given: Values) -> Iterator[Facts]:
    """Yield the facts about each node."""
    provided = any(SCHEMA.find(node, names.PROVIDERS) for node in cluster.servers)
    for node in cluster.servers:
        settings = node.document.settings
        ports = [*filter(None, map(settings.get, names.PORTS))]
        port = "" if any(s.missing for s in ports) else str(hosts.own_port(node))
        seeds = _known_seeds(node)
        # Before version 2, multicast also finds the nodes.
        needs_seeds = _since_2(node) and not provided
        is_voter = may_be_eligible(node)
        yield Facts(
            node,
            _addresses(node, "bind", port) or (Address("", port, node.place, ""),),
            advertised=_published(node),
            peers=seeds if needs_seeds else (),
            seeds=True,
            remote=bool(seeds) and _has_remote_seeds(node),
            directories=_directories(node),
            quorum_probes=master_probes(node) if is_voter and _may_need_quorum(node) else "",
            essential=is_voter,
            address_settings=(
                _address_setting(node, "bind"),
                _address_setting(node, "publish"),
                SCHEMA.find(node, names.HOSTS),
                SCHEMA.find(node, names.TYPE),
                *ports,
            ),
        )


def _known_seeds(node: Node) -> tuple[Address, ...]:
    setting = SCHEMA.find(node, names.HOSTS)
    try:
        if not setting or standalone(node):
            return ()
        seeds = hosts.seeds(node)
    except InputError:
        return ()  # The rules that need the seed hosts report it.
    return tuple(Address(host, str(port), setting.place, setting.name) for host, port in seeds)


def _may_need_quorum(node: Node) -> bool:
    try:
        minimum = amount(known_text(by_name(node, names.MINIMUM)))
        return minimum > 1 or len(bootstrap.entries(node)) > 1
    except InputError:
        return True


def _directories(node: Node) -> tuple[Directory, ...]:
    """A node whose roles are unknown may keep data."""
    with suppress(InputError):
        if not (eligible(node) or holds_data(node)):
            return ()
    # Several nodes take subdirectories of one path, by default before version 5.
    alone = "node.max_local_storage_nodes" not in node.document.settings
    alone &= runs_zen2(node) or not is_older_than(node, (5,))
    setting = SCHEMA.find(node, names.DATA_PATH)
    if setting and (setting.missing or setting.value is None or not in_container(node)):
        paths = [*listed(setting)]
    else:
        paths = data_paths(node)
    return tuple(Directory(path, setting, exclusive=alone) for path in paths)


def master_probes(node: Node) -> str:
    """Return a pattern for the probes that pass only once a node has a master."""
    port = plain(node.document.settings.get("readiness.port"))
    # The server opens this port only while it is in a cluster with a master.
    opened = rf"|(?<![\w.-]){port}(?![\w.])" if port.isdecimal() else ""
    return rf"(?s)^(?!.*local=true).*_cluster/health{opened}"


def _published(node: Node) -> tuple[Address, ...]:
    """A node publishes one of its addresses, and loopback only if it has no other."""
    found = _addresses(node, "publish", "")
    best = [address for address in found if not is_loopback(address.host)] or found[:1]
    return tuple(address for address in best if address.host and len(best) == 1)


def _address_setting(node: Node, use: str) -> Setting | None:
    order = (f"transport.{use}_host", "transport.host", f"network.{use}_host", "network.host")
    return next(filter(None, map(node.document.settings.get, order)), None)


def _addresses(node: Node, use: str, port: str) -> tuple[Address, ...]:
    """Return the addresses that a node binds or publishes. Special values such as _site_ are ""."""
    setting = _address_setting(node, use)
    if not (setting and setting.value) or setting.missing:
        return ()
    named = ("localhost" if host.startswith("_local") else host for host in items(setting))

    def is_known(host: str) -> bool:
        cannot_bind = use == "bind" and is_foreign_name(host, node)
        return is_loopback(host) or is_remote_ip(host) or cannot_bind

    known = (host if is_known(host) else "" for host in named)
    return tuple(Address(host, port, setting.place, setting.name) for host in known)


def findings(nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """Yield further contradictions of the model's assumptions."""
    for node in nodes:
        yield from _node_listens_on_loopback_by_default(node)
        yield from _node_publishes_its_bridge_address(node, nodes)
    yield from _cluster_names_differ(nodes)
    yield from _only_some_nodes_use_tls(nodes)
    for node in nodes:
        yield from _security_is_on_without_tls(node, nodes)
    for node in nodes:
        yield from _node_publishes_address_of_another(node, nodes)
    yield from _nodes_have_no_discovery(nodes)
    yield from _restarted_node_has_no_seed_hosts(nodes)
    yield from _master_service_does_not_exist(nodes)
    if not any(SCHEMA.find(node, names.PROVIDERS) for node in nodes):
        yield from _seed_hosts_have_the_http_port(nodes) or _seed_hosts_lead_to_no_other_container(
            nodes
        )


def _has_remote_seeds(node: Node) -> bool:
    peers = [peer for peer in hosts.comparable_seeds(node) if not is_loopback(peer[0])]
    # Nodes with the same port are on different hosts.
    return len({port for _, port in peers}) < len(peers) or any(is_remote_ip(h) for h, _ in peers)


@rule(APART)
def _node_listens_on_loopback_by_default(node: Node) -> Iterator[Diagnostic]:
    """No other machine reaches the node.

    Only a warning: the address may be an option of a command that is not in the files.
    """
    unset = not any(map(node.document.settings.get, names.ADDRESSES))
    if unset and not in_container(node) and _since_2(node) and _has_remote_seeds(node):
        message = "network.host is not set, so the node listens only on loopback"
        yield finding(
            "network/loopback-listener", node.place, message, "Set network.host.", "warning"
        )


def _since_2(node: Node) -> bool:
    return runs_zen2(node) or release(node) >= (2,)


@rule(APART)
def _seed_hosts_have_the_http_port(nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """No node discovers another.

    One working seed host is enough. Before version 2, multicast also finds the nodes.
    """
    voters = [*filter(eligible, nodes)]
    peers = {peer for node in voters for peer in hosts.comparable_seeds(node)}
    setting = next((s for node in voters for s in SCHEMA.all(node, names.HOSTS)), None)
    unicast = all(map(_since_2, voters))
    if not (setting and peers and unicast):
        return
    http = {s.text if (s := n.document.settings.get("http.port")) else "9200" for n in voters}
    transport = {str(hosts.own_port(node)) for node in voters}
    if any(str(port) in transport for _, port in peers):
        return
    require_known(*(node.document.settings.get("http.port") for node in voters))
    if all(str(port) in http for _, port in peers):
        message = f"{setting.name} lists the HTTP port, on which nodes do not discover each other"
        yield finding(
            "network/wrong-port",
            setting.place,
            message,
            "List the transport port, by default 9300.",
        )


@rule(APART)
def _seed_hosts_lead_to_no_other_container(nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """Each container lists only itself, or names that do not resolve."""
    setting = next((s for node in nodes for s in SCHEMA.all(node, names.HOSTS)), None)
    seeds = [(node, *peer) for node in nodes for peer in hosts.comparable_seeds(node)]
    if not (setting and seeds and are_apart(nodes) and all(map(_since_2, nodes))):
        return
    if not all(node.workload.aliases and node.workload.private_network for node in nodes):
        return
    if any(other is not node and _has(other, host) for node, host, _ in seeds for other in nodes):
        return
    unmatched = {host for _, host, _ in seeds if not any(_has(other, host) for other in nodes)}
    if not unmatched:
        message = f"in {setting.name} each node lists only itself, so none finds another"
        yield finding("network/no-seeds", setting.place, message, "List all master-eligible nodes.")
    elif unmatched <= {node.workload.hostname for node in nodes if _is_pod(node)}:
        message = f"{setting.name} lists bare pod names, which Kubernetes does not resolve"
        yield finding(
            "network/pod-name", setting.place, message, "List POD.SERVICE, or the headless Service."
        )


def _is_pod(node: Node) -> bool:
    return any(alias.endswith(".svc") for alias in node.workload.aliases)


def _has(node: Node, host: str) -> bool:
    """Whether a name resolves to a container. A pod's bare name resolves only in that pod."""
    workload = node.workload
    return host in workload.aliases and not (_is_pod(node) and host == workload.hostname)


@rule(APART)
def _master_service_does_not_exist(nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """The nodes find no master.

    The official charts look for the Service of the node group `master`, unless told otherwise.
    """
    services = {f"{node.workload.name}-headless" for node in nodes}
    chart_seeds = [s for node in nodes if node.volume for s in SCHEMA.all(node, names.HOSTS)]
    for seed in chart_seeds:
        is_default = seed.form == "image" and seed.text.endswith("-headless")
        if is_default and seed.text not in services and any(map(eligible, nodes)):
            message = (
                f"the nodes look for the Service {printable(seed.text)}, which none of these"
                " releases creates"
            )
            fix = "Set masterService to CLUSTERNAME-NODEGROUP of the master-eligible nodes."
            yield finding("network/unknown-peer", seed.place, message, fix, "warning")


@rule(APART)
def _node_publishes_its_bridge_address(node: Node, nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """Nodes on other machines cannot reach a Docker container at its own address."""
    workload = node.workload
    settings = node.document.settings
    peers = {host for host, _ in hosts.comparable_seeds(node)} - {hosts.LOOPBACK}
    remote = peers and all(is_remote_ip(h) and not any(_has(n, h) for n in nodes) for h in peers)
    bridged = workload.private_network and workload.published is not None and len(nodes) == 1
    if remote and bridged and not any(name.endswith("publish_host") for name in settings):
        message = (
            "network.publish_host is not set, so the node publishes its container's address, which"
            " other machines do not reach"
        )
        yield finding(
            "network/container-address",
            node.place,
            message,
            "Set it to the host's address.",
            "warning",
        )


@rule(APART)
def _node_publishes_address_of_another(node: Node, nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """The others connect to the wrong container."""
    setting = next(filter(None, map(node.document.settings.get, names.ADDRESSES)), None)
    if not (setting and node.workload.private_network):
        return
    require_address(node, setting)
    host = setting.text.lower()
    if not (setting.missing or _has(node, host)) and any(_has(other, host) for other in nodes):
        message = f"{setting.name} is the address of another node"
        fix = "Use the node's own."
        yield finding("network/wrong-advertised", setting.place, message, fix, "warning")


@rule(APART)
def _nodes_have_no_discovery(nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """Before version 7, nodes without seed hosts may each become the master of their own cluster."""
    finders = (names.HOSTS, names.PROVIDERS, names.TYPE)
    if len(nodes) < 2:
        return
    if any(runs_zen2(n) or any(SCHEMA.find(n, f) for f in finders) for n in nodes):
        return
    # The images for Kubernetes look for a Service by default.
    if any(n.process and n.process.image and "kubernetes" in n.process.image.text for n in nodes):
        return
    multicast = nodes[0].document.settings.get("discovery.zen.ping.multicast.enabled")
    require_known(multicast)
    if multicast:
        is_isolated = multicast.text == "false"
    else:
        is_isolated = are_apart(nodes) and _since_2(nodes[0])
    if is_isolated:
        message = f"{names.HOSTS} is not set and multicast is off, so no node finds another host"
        place = (multicast or nodes[0]).place
        yield finding("network/no-seeds", place, message, "List the master-eligible nodes.")


@rule(APART)
def _restarted_node_has_no_seed_hosts(nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """Nodes that have a master stop probing, so one that restarts must find them itself."""
    finders = (names.HOSTS, names.PROVIDERS, names.TYPE)
    blind = [node for node in nodes if not any(SCHEMA.find(node, name) for name in finders)]
    if len(blind) >= len(nodes):
        return
    for node in blind:
        others = [other for other in nodes if other is not node and eligible(other)]
        if others and _since_2(node) and all(are_apart((node, other)) for other in others):
            message = "this node has no seed hosts, so after a restart it cannot find the others"
            fix = "List the master-eligible nodes on every node."
            yield Diagnostic("elasticsearch/seed-hosts", "warning", node.place, message, fix)


def _tls_settings(nodes: Sequence[Node]) -> dict[Node, Setting | None]:
    """Charts, operators and Bitnami's images configure TLS themselves, and are left out."""
    own = (n for n in nodes if not (n.volume or n.fragment or "bitnami" in data_directory(n)))
    return {node: node.document.settings.get(_TLS) for node in own}


@rule(APART)
def _only_some_nodes_use_tls(nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """Nodes with and without TLS cannot connect to each other."""
    settings = _tls_settings(nodes)
    if any(s and s.text == "true" for s in settings.values()):
        for node, setting in settings.items():
            if setting and (setting.missing or setting.text == "true"):
                continue
            message = f"{_TLS} is true only on some nodes, which cannot connect to the others"
            severity: Severity = "error" if eligible(node) and node.process else "warning"
            fix = "Set it on every node."
            yield finding("security/tls-mismatch", node.place, message, fix, severity)
    require_comparable([*settings.values()])


@rule(APART)
def _security_is_on_without_tls(node: Node, nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """The node fails a bootstrap check, and does not start."""
    security = node.document.settings.get("xpack.security.enabled")
    if not (security and runs_zen2(node)):
        return
    settings = _tls_settings(nodes)
    if node not in settings or any(s and s.text == "true" for s in settings.values()):
        return
    require_known(security)
    if security.text == "true":
        require_known(settings[node])
        message = f"{security.name} is true without {_TLS}, which fails a bootstrap check"
        fix = "Enable TLS between the nodes."
        yield finding("security/no-certificate", security.place, message, fix, "warning")


@rule(APART)
def _cluster_names_differ(nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """The other nodes reject a voter that lacks their cluster name."""
    voters = filter(eligible, nodes)
    found = {node: SCHEMA.find(node, names.CLUSTER) for node in voters if hosts.node_name(node)}
    custom = any(s and not s.missing and s.text not in _DEFAULT_NAMES for s in found.values())
    for node, setting in found.items():
        if custom and not setting:
            message = f"this node lacks the {names.CLUSTER} of the others, so they reject it"
            yield finding("identity/cluster-differs", node.place, message, "Set it on every node.")
    require_comparable([SCHEMA.find(node, names.CLUSTER) for node in nodes])
