"""Settings and layouts outside the models that stop replication, or send clients astray."""

from collections.abc import Iterator, Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.rules.assumptions import NOT_A_QUESTION, ONLY_DELAYS, UNAVAILABLE
from splitbrain.configuration.rules.causes import finding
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
from splitbrain.configuration.versions import release_of
from splitbrain.models.systems.kafka.listeners import ADVERTISED, LISTENERS, inter_broker, listeners
from splitbrain.models.systems.kafka.settings import (
    INTERNAL_FACTORS,
    PROTOCOL,
    RACK,
    VOTERS,
    ZOOKEEPER,
    find,
    node_id,
)
from splitbrain.models.systems.kafka.topology import Topology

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
)
_AGREEMENTS = (
    Agreement("inter.broker.listener.name", None, "the brokers cannot fetch from each other"),
    Agreement("security.inter.broker.protocol", "plaintext", "they may not reach each other"),
    Agreement(PROTOCOL, None, "a broker may not understand the controller"),
    Agreement(
        "message.max.bytes",
        None,
        "a new leader rejects records that the old one took",
        denies=NOT_A_QUESTION,
    ),
    Agreement(INTERNAL_FACTORS[0], None, "the first broker that is asked decides the replicas"),
)
#: A setting with its default, the one that it must stay below, the consequence otherwise, and the
#: cells that then cannot hold.
_ORDERS = (
    (
        ("broker.heartbeat.interval.ms", 2000),
        ("broker.session.timeout.ms", 9000),
        "healthy brokers are fenced",
        UNAVAILABLE,
    ),
    (
        ("message.max.bytes", 1 << 20),
        ("socket.request.max.bytes", (100 << 20) + 1),
        "a large record closes the connection",
        NOT_A_QUESTION,
    ),
)


def findings(cluster: Topology) -> Iterator[Diagnostic]:
    """Yield the findings of a cluster."""
    brokers = cluster.brokers
    yield from harmful(cluster.servers, _PITFALLS, find)
    yield from harmful(cluster.servers, _WITH_KRAFT if cluster.kraft else _WITH_ZOOKEEPER, find)
    yield from disagreements(brokers, _AGREEMENTS, find)
    yield from _message_format(cluster)
    yield from _racks(brokers)
    yield from _zookeeper(brokers)
    yield from _client_addresses(brokers)
    for node in brokers:
        yield from _limits(node, cluster.kraft)
        yield from _authorizer(node)
        yield from _default_advertisement(node)
        yield from _route(node, cluster)


def _message_format(cluster: Topology) -> Iterator[Diagnostic]:
    """The format is ignored from inter.broker.protocol.version 3.0 on, and so with KRaft."""
    protocols = (release_of(plain(find(node, PROTOCOL))) for node in cluster.brokers)
    is_ignored = cluster.kraft or min((cluster.releases.oldest, *protocols)) >= (3,)
    # Before 0.11 there is no newer format, and the model has the rules of that release.
    if not is_ignored and cluster.releases.newest >= (0, 11):
        yield from harmful(cluster.cluster.nodes, [_OLD_FORMAT], find)


def _racks(brokers: Sequence[Node]) -> Iterator[Diagnostic]:
    racks = [find(node, RACK) for node in brokers if find(node, ZOOKEEPER)]
    if not all(racks) and (rack := next(filter(plain, racks), None)):
        message = (
            f"only some brokers have {RACK}, so replicas are not spread, or topics not created"
        )
        yield Diagnostic(DIFFER, "warning", rack.place, message, "Set it on every broker.")


def _zookeeper(brokers: Sequence[Node]) -> Iterator[Diagnostic]:
    """Warn if brokers on several machines each use one server. A name may stand for several."""
    addresses = (listeners(node, name) for node in brokers for name in (LISTENERS, ADVERTISED))
    machines = {host for found in addresses for host, _ in found.values() if is_remote_ip(host)}
    if not len(machines) > 1 < len(brokers):
        return
    for node in brokers:
        setting = find(node, ZOOKEEPER)
        host = parse_address(plain(setting))[0]
        if setting and "," not in setting.text and (is_loopback(host) or is_remote_ip(host)):
            message = f"{ZOOKEEPER} lists one server, so no partition fails over while it is down"
            if is_loopback(host):
                message += "; if each host's is standalone, the brokers form separate clusters"
            yield Diagnostic(HARMFUL, "warning", setting.place, message, "List the whole ensemble.")


def _default_advertisement(node: Node) -> Iterator[Diagnostic]:
    """Without advertised addresses, a broker advertises its listeners."""
    setting = find(node, LISTENERS)
    bound = listeners(node, LISTENERS)
    if not (setting and bound) or node.volume or find(node, "advertised.host.name"):
        return
    if not find(node, ADVERTISED) and bound.get(inter_broker(node), ("",))[0] == "0.0.0.0":
        message = f"{ADVERTISED} is not set and would have 0.0.0.0, so Kafka does not start"
        yield finding("startup/invalid-address", setting.place, message, "Set it.", "warning")
    chosen = find(node, "inter.broker.listener.name") or find(
        node, "security.inter.broker.protocol"
    )
    if not chosen and "PLAINTEXT" not in bound:
        message = "no listener is PLAINTEXT, the default between brokers, so Kafka does not start"
        yield finding(
            "startup/listeners-disagree",
            setting.place,
            message,
            "Set inter.broker.listener.name.",
            "warning",
        )


def _limits(node: Node, kraft: bool) -> Iterator[Diagnostic]:
    for (low, low_default), (high, high_default), effect, denies in _ORDERS:
        lower = find(node, low)
        upper = find(node, high)
        least = amount(plain(lower)) if lower else low_default
        most = amount(plain(upper)) if upper else high_default
        if (setting := lower or upper) and 0 < most < least:
            message = f"{low} exceeds {high}, so {effect}"
            yield Diagnostic(
                HARMFUL, "warning", setting.place, message, f"Raise {high}.", denies=denies
            )
    limit = find(node, "reserved.broker.max.id")
    generates = find(node, "broker.id.generation.enable")
    highest = amount(plain(limit)) if limit else 1000
    if not kraft and 0 < highest < (node_id(node) or 0) and plain(generates) != "false":
        message = "broker.id exceeds reserved.broker.max.id, so the broker does not start"
        yield finding("startup/invalid-id", node.place, message, "Raise the limit.", "warning")


def _authorizer(node: Node) -> Iterator[Diagnostic]:
    setting = find(node, "authorizer.class.name")
    allows = find(node, "allow.everyone.if.no.acl.found")
    builtin = plain(setting).endswith(("aclauthorizer", ".standardauthorizer"))
    closed = not allows or plain(allows) == "false"
    variables = node.process.environment if node.process else ()
    users = find(node, "super.users") or any(name.endswith("SUPER_USERS") for name in variables)
    if setting and builtin and closed and not (node.volume or users):
        message = (
            "an authorizer is on without super.users, so the brokers may not replicate or elect"
            " leaders until an ACL grants them ClusterAction"
        )
        fix = "Add the brokers' principals to super.users."
        yield Diagnostic(HARMFUL, "warning", setting.place, message, fix)


def _client_addresses(brokers: Sequence[Node]) -> Iterator[Diagnostic]:
    """The inter-broker listener is compared elsewhere."""
    owners: dict[tuple[str, str], Node] = {}
    for node in brokers:
        setting = find(node, ADVERTISED)
        bound = listeners(node, LISTENERS)
        for name, (host, port) in listeners(node, ADVERTISED).items():
            if not (setting and host and port.isdecimal()) or name == inter_broker(node):
                continue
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


def _route(node: Node, cluster: Topology) -> Iterator[Diagnostic]:
    name = inter_broker(node)
    setting = find(node, ADVERTISED) or find(node, LISTENERS)
    advertised = (
        listeners(node, ADVERTISED) if find(node, ADVERTISED) else listeners(node, LISTENERS)
    )
    host = advertised.get(name, ("", ""))[0]
    quorum = plain(find(node, ZOOKEEPER) or find(node, VOTERS)).split(",")
    machines = {parse_address(entry.rpartition("@")[2])[0] for entry in quorum}
    fix = f"Set {ADVERTISED} to an address that the other brokers reach."
    if setting and host:
        spread = len(machines) > 1 and not any(map(is_local, machines))
        if is_loopback(host) and spread and not node.process and len(cluster.brokers) == 1:
            message = f"the inter-broker listener is {host}, but the quorum is on several hosts"
            yield finding("network/loopback-advertised", setting.place, message, fix, "warning")
    elif not (find(node, ADVERTISED) or find(node, "advertised.host.name") or node.volume):
        generated = node.workload.kind == "Deployment" and not node.workload.hostname
        remote = is_bridged(node) and not node.workload.hostname
        remote = remote and any(is_machine(m, cluster.servers) for m in machines)
        if node.image and (not setting or name in advertised) and (generated or remote):
            message = (
                f"{ADVERTISED} is not set, so the broker advertises its container's generated host"
                " name, which the others cannot resolve"
            )
            yield finding("network/generated-name", node.place, message, fix, "warning")
