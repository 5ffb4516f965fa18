"""Settings and layouts outside the models that stop replication, or send clients astray."""

from collections.abc import Iterator, Sequence
from functools import partial

from attrs import frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Denial, Diagnostic
from splitbrain.configuration.rules.assumptions import (
    APART,
    LOSES_DATA,
    NO_FAILOVER,
    NOT_A_QUESTION,
    ONLY_DELAYS,
    UNAVAILABLE,
)
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.inputs import known_text, require_known, require_whole_urls
from splitbrain.configuration.rules.pitfalls import (
    DIFFER,
    HARMFUL,
    Agreement,
    Pitfall,
    amount,
    disagreements,
    harmful,
    long_timeout,
    one_of,
    plain,
    short_timeout,
)
from splitbrain.configuration.rules.quorum import is_local, parse_address
from splitbrain.configuration.rules.reachability import (
    is_bridged,
    is_loopback,
    is_machine,
    is_remote_ip,
)
from splitbrain.configuration.rules.runner import rule, run
from splitbrain.spec.releases import release_of
from splitbrain.systems.kafka.facts import KafkaFacts
from splitbrain.systems.kafka.listeners import ADVERTISED, LISTENERS, inter_broker, listeners
from splitbrain.systems.kafka.settings import (
    INTERNAL_FACTORS,
    PROTOCOL,
    RACK,
    VOTERS,
    ZOOKEEPER,
    find,
    node_id,
)

_ADVERTISE = f"Set {ADVERTISED} to an address that the other brokers reach."
_PITFALLS = (
    Pitfall(
        "controlled.shutdown.enable",
        one_of("false"),
        "the partitions of a stopped broker have no leader until its session expires",
        denies=ONLY_DELAYS,
    ),
    Pitfall(
        "log.cleaner.enable",
        one_of("false"),
        "the offsets topic grows without limit, and its failover takes ever longer",
        denies=ONLY_DELAYS,
    ),
    Pitfall(
        "cordoned.log.dirs",
        bool,
        "no new replica is placed there, so a new topic may find too few brokers",
        "Remove it, unless these directories are being retired.",
    ),
    short_timeout("replica.socket.timeout.ms", 5000, "interrupts replication"),
    long_timeout("replica.lag.time.max.ms"),
)
_WITH_KRAFT = (
    short_timeout("controller.quorum.fetch.timeout.ms", 1000, "starts an election"),
    long_timeout("broker.session.timeout.ms"),
)
_WITH_ZOOKEEPER = (long_timeout("zookeeper.session.timeout.ms"),)
_OLD_FORMAT = Pitfall(
    "log.message.format.version message.format.version",
    lambda text: release_of(text) < (0, 11),
    "logs have no leader epochs, and a follower can truncate acknowledged records"
    " (kafka/truncation-to-high-watermark)",
    "Use the message format of 0.11 or later.",
    "kafka/old-message-format",
    LOSES_DATA,
)
_AGREEMENTS = (
    Agreement("inter.broker.listener.name", None, "the brokers cannot fetch from each other"),
    Agreement("security.inter.broker.protocol", "plaintext", "they may not reach each other"),
    Agreement(PROTOCOL, None, "a broker may not understand the controller"),
    Agreement(
        "message.max.bytes", None, "a new leader rejects records that the old one took", NO_FAILOVER
    ),
    Agreement(INTERNAL_FACTORS[0], None, "the first broker that is asked decides the replicas"),
)


@frozen
class _Order:
    """The setting `low` must not exceed `high`. Otherwise it has this effect."""

    low: str
    low_default: int
    high: str
    high_default: int
    effect: str
    denies: Denial


_ORDERS = (
    _Order(
        low="broker.heartbeat.interval.ms",
        low_default=2000,
        high="broker.session.timeout.ms",
        high_default=9000,
        effect="healthy brokers are fenced",
        denies=UNAVAILABLE,
    ),
    _Order(
        low="message.max.bytes",
        low_default=1 << 20,
        high="socket.request.max.bytes",
        high_default=(100 << 20) + 1,
        effect="a large record closes the connection",
        denies=NOT_A_QUESTION,
    ),
)


def findings(cluster: KafkaFacts) -> Iterator[Diagnostic]:
    """Yield the findings of a cluster."""
    brokers = cluster.brokers
    yield from harmful(cluster.servers, _PITFALLS, find)
    yield from harmful(cluster.servers, _WITH_KRAFT if cluster.kraft else _WITH_ZOOKEEPER, find)
    yield from disagreements(brokers, _AGREEMENTS, find)
    yield from _logs_have_no_leader_epochs(cluster)
    yield from _only_some_brokers_have_a_rack(brokers)
    yield from _broker_lists_one_zookeeper(brokers)
    yield from _clients_reach_the_wrong_broker(brokers)
    for node in brokers:
        for order in _ORDERS:
            check = partial(_setting_exceeds_its_limit, node, order)
            yield from run(f"{order.low} is above {order.high}", order.denies, check)
        if not cluster.kraft:
            yield from _broker_id_is_reserved(node)
        yield from _authorizer_locks_out_brokers(node)
        yield from _wildcard_is_advertised_by_default(node)
        yield from _default_replication_listener_is_missing(node)
        yield from _broker_advertises_loopback(node, cluster)
        yield from _broker_advertises_a_generated_name(node, cluster)


@rule(LOSES_DATA)
def _logs_have_no_leader_epochs(cluster: KafkaFacts) -> Iterator[Diagnostic]:
    """With an old message format, a follower can truncate acknowledged records.

    The format is ignored from inter.broker.protocol.version 3.0 on, and so with KRaft.
    """
    protocols = (release_of(plain(find(node, PROTOCOL))) for node in cluster.brokers)
    is_ignored = cluster.kraft or min((cluster.releases.oldest, *protocols)) >= (3,)
    # Before 0.11 there is no newer format, and the model has the rules of that release.
    if not is_ignored and cluster.releases.newest >= (0, 11):
        yield from harmful(cluster.cluster.nodes, [_OLD_FORMAT], find)


@rule(UNAVAILABLE)
def _only_some_brokers_have_a_rack(brokers: Sequence[Node]) -> Iterator[Diagnostic]:
    """Replicas are not spread, or topics are not created."""
    racks = [find(node, RACK) for node in brokers if find(node, ZOOKEEPER)]
    if not all(racks) and (rack := next(filter(plain, racks), None)):
        message = (
            f"only some brokers have {RACK}, so replicas are not spread, or topics not created"
        )
        yield Diagnostic(DIFFER, "warning", rack.place, message, "Set it on every broker.")
    elif not all(racks):
        require_known(*racks)


@rule(UNAVAILABLE)
def _broker_lists_one_zookeeper(brokers: Sequence[Node]) -> Iterator[Diagnostic]:
    """No partition fails over while that server is down. A host name may stand for several."""
    addresses = (listeners(node, name) for node in brokers for name in (LISTENERS, ADVERTISED))
    machines = {host for found in addresses for host, _ in found.values() if is_remote_ip(host)}
    if len(machines) < 2 or len(brokers) < 2:
        return
    for node in brokers:
        setting = find(node, ZOOKEEPER)
        host = parse_address(plain(setting))[0]
        if setting and "," not in setting.text and (is_loopback(host) or is_remote_ip(host)):
            message = f"{ZOOKEEPER} lists one server, so no partition fails over while it is down"
            if is_loopback(host):
                message += "; if each host's is standalone, the brokers form separate clusters"
            yield Diagnostic(HARMFUL, "warning", setting.place, message, "List the whole ensemble.")


def _own_listeners(node: Node) -> dict[str, tuple[str, str]]:
    """Return a broker's listeners, unless a chart or an older setting decides what it advertises."""
    if node.volume or find(node, "advertised.host.name"):
        return {}
    require_whole_urls(node, find(node, LISTENERS))
    return listeners(node, LISTENERS)


@rule(APART)
def _wildcard_is_advertised_by_default(node: Node) -> Iterator[Diagnostic]:
    """Without advertised addresses, a broker advertises its listeners, and exits on 0.0.0.0."""
    setting = find(node, LISTENERS)
    if not setting or find(node, ADVERTISED):
        return
    host, _ = _own_listeners(node).get(inter_broker(node), ("", ""))
    if host == "0.0.0.0":
        message = f"{ADVERTISED} is not set and would have 0.0.0.0, so Kafka does not start"
        yield finding("startup/invalid-address", setting.place, message, "Set it.", "warning")


@rule(APART)
def _default_replication_listener_is_missing(node: Node) -> Iterator[Diagnostic]:
    """A broker exits if it has no PLAINTEXT listener, and chooses no other for replication."""
    if find(node, "inter.broker.listener.name") or find(node, "security.inter.broker.protocol"):
        return
    setting = find(node, LISTENERS)
    bound = _own_listeners(node)
    if setting and bound and "PLAINTEXT" not in bound:
        message = "no listener is PLAINTEXT, the default between brokers, so Kafka does not start"
        fix = "Set inter.broker.listener.name."
        yield finding("startup/listeners-disagree", setting.place, message, fix, "warning")


def _setting_exceeds_its_limit(node: Node, order: _Order) -> Iterator[Diagnostic]:
    lower = find(node, order.low)
    upper = find(node, order.high)
    least = amount(known_text(lower)) if lower else order.low_default
    most = amount(known_text(upper)) if upper else order.high_default
    if (setting := lower or upper) and 0 < most < least:
        message = f"{order.low} exceeds {order.high}, so {order.effect}"
        fix = f"Raise {order.high}."
        yield Diagnostic(HARMFUL, "warning", setting.place, message, fix, denies=order.denies)


@rule(APART)
def _broker_id_is_reserved(node: Node) -> Iterator[Diagnostic]:
    """A broker exits if its id is in the range from which ids are generated."""
    if plain(find(node, "broker.id.generation.enable")) == "false":
        return
    limit = find(node, "reserved.broker.max.id")
    highest = amount(known_text(limit)) if limit else 1000
    if 0 < highest < (node_id(node) or 0):
        message = "broker.id exceeds reserved.broker.max.id, so the broker does not start"
        yield finding("startup/invalid-id", node.place, message, "Raise the limit.", "warning")


@rule(UNAVAILABLE)
def _authorizer_locks_out_brokers(node: Node) -> Iterator[Diagnostic]:
    """The brokers may not replicate or elect leaders until an ACL allows it."""
    setting = find(node, "authorizer.class.name")
    allows = find(node, "allow.everyone.if.no.acl.found")
    variables = node.process.environment if node.process else ()
    users = find(node, "super.users") or any(name.endswith("SUPER_USERS") for name in variables)
    if not setting or node.volume or users:
        return
    if allows and known_text(allows) != "false":
        return
    if known_text(setting).endswith(("aclauthorizer", ".standardauthorizer")):
        message = (
            "an authorizer is on without super.users, so the brokers may not replicate or elect"
            " leaders until an ACL grants them ClusterAction"
        )
        fix = "Add the brokers' principals to super.users."
        yield Diagnostic(HARMFUL, "warning", setting.place, message, fix)


@rule(APART)
def _clients_reach_the_wrong_broker(brokers: Sequence[Node]) -> Iterator[Diagnostic]:
    """Clients miss a broker's partitions, because it advertises a wrong address.

    The inter-broker listener is compared elsewhere.
    """
    owners: dict[tuple[str, str], Node] = {}
    for node in brokers:
        setting = find(node, ADVERTISED)
        bound = listeners(node, LISTENERS)
        for name, (host, port) in listeners(node, ADVERTISED).items():
            if not (setting and host and port.isdecimal()) or name == inter_broker(node):
                continue
            if "{" in host:
                continue  # Each broker may get its own.
            own = bound.get(name, (host, port))[1]
            outer = sorted(o for o, inner in node.workload.published or () if inner == own)
            fix = "Advertise each broker's own address and published port."
            if node_id(owners.setdefault((host, port), node)) != node_id(node):
                message = f"several brokers advertise {host}:{port}, so clients reach the wrong one"
                yield finding("network/duplicate-address", setting.place, message, fix, "warning")
            elif outer and port not in outer and (is_loopback(host) or is_machine(host, brokers)):
                message = (
                    f"a broker advertises {host}:{port}, but is published on port {outer[0]}, so"
                    " clients miss the partitions that it leads"
                )
                yield finding("network/wrong-advertised", setting.place, message, fix, "warning")


def _quorum_hosts(node: Node) -> set[str]:
    entries = plain(find(node, ZOOKEEPER) or find(node, VOTERS)).split(",")
    return {parse_address(entry.rpartition("@")[2])[0] for entry in entries}


@rule(APART)
def _broker_advertises_loopback(node: Node, cluster: KafkaFacts) -> Iterator[Diagnostic]:
    """Brokers on several hosts that share this file each fetch from themselves."""
    setting = find(node, ADVERTISED) or find(node, LISTENERS)
    if not setting or node.process or len(cluster.brokers) != 1:
        return
    host, _ = listeners(node, setting.name).get(inter_broker(node), ("", ""))
    machines = _quorum_hosts(node)
    if is_loopback(host) and len(machines) > 1 and not any(map(is_local, machines)):
        message = f"the inter-broker listener is {host}, but the quorum is on several hosts"
        yield finding("network/loopback-advertised", setting.place, message, _ADVERTISE, "warning")


@rule(APART)
def _broker_advertises_a_generated_name(node: Node, cluster: KafkaFacts) -> Iterator[Diagnostic]:
    """The other brokers cannot resolve the host name that a container gets by default."""
    if find(node, ADVERTISED) or find(node, "advertised.host.name"):
        return
    if node.volume or node.workload.hostname or not node.image:
        return
    if find(node, LISTENERS):
        own = listeners(node, LISTENERS).get(inter_broker(node))
        if not own or own[0]:
            return
    remote = is_bridged(node) and any(is_machine(h, cluster.servers) for h in _quorum_hosts(node))
    if remote or node.workload.kind == "Deployment":
        message = (
            f"{ADVERTISED} is not set, so the broker advertises its container's generated host"
            " name, which the others cannot resolve"
        )
        yield finding("network/generated-name", node.place, message, _ADVERTISE, "warning")
