"""Findings about brokers that need no search."""

from collections.abc import Iterator

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic, Severity
from splitbrain.configuration.rules.assumptions import (
    LOSES_DATA,
    NO_KNOWN_EFFECT,
    NOT_A_QUESTION,
    SEARCHED,
    UNAVAILABLE,
    UNSTABLE,
)
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.inputs import require_comparable, require_known
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.schema import Value
from splitbrain.systems.kafka.facts import KafkaFacts, ephemeral
from splitbrain.systems.kafka.fragments import APPLICATION, TOPIC, image_topics
from splitbrain.systems.kafka.internal_topics import internal_topics
from splitbrain.systems.kafka.releases import known_bugs
from splitbrain.systems.kafka.retention import retention
from splitbrain.systems.kafka.settings import (
    AUTO_CREATE,
    FACTOR,
    MIN_ISR,
    SCHEMA,
    TOPIC_SETTINGS,
    UNCLEAN,
    find,
    literal,
    number,
    property_name,
)
from splitbrain.systems.kafka.volumes import claim_roots, generated_names

#: The shortest default that any release has had for these timeouts, in milliseconds.
_SHORTEST = {
    "zookeeper.session.timeout.ms": 6000,
    "broker.session.timeout.ms": 9000,
    "replica.lag.time.max.ms": 10000,
}


def of_brokers(
    cluster: KafkaFacts, defaults_checked: bool, acks_given: bool
) -> Iterator[Diagnostic]:
    """Yield the findings that all topics of a cluster share."""
    yield from _of_any_size(cluster)
    yield from internal_topics(cluster)
    yield from _topic_defaults_differ(cluster)
    for node in cluster.fragments(APPLICATION):
        yield from _producer_does_not_wait_for_replicas(node, acks_given=acks_given)
    yield from known_bugs(cluster.releases, cluster.kraft, cluster.cluster.place)
    if not cluster.brokers:
        return
    node = cluster.brokers[0]
    for name in _SHORTEST:
        yield from _broker_timeout_is_short(node, name)
    yield from _large_record_stops_replication(node, cluster)
    if not defaults_checked:
        yield from _new_topics_have_one_replica(node)


@rule(LOSES_DATA)
def _producer_does_not_wait_for_replicas(node: Node, *, acks_given: bool) -> Iterator[Diagnostic]:
    """Acknowledged records are lost when a leader fails."""
    acks = node.document.settings[APPLICATION].text
    message = f"this application's acks={acks} loses acknowledged records when a leader fails"
    fix = f"Use all, or see its table with --set acks={acks}."
    denies = SEARCHED if acks_given else LOSES_DATA
    yield Diagnostic("kafka/acks", "warning", node.place, message, fix, denies=denies)


@rule(NOT_A_QUESTION)
def _new_topics_have_one_replica(node: Node) -> Iterator[Diagnostic]:
    """A topic that is created automatically is lost with its broker."""
    if not SCHEMA.find(node, FACTOR) and literal(node, AUTO_CREATE).lower() != "false":
        message = f"{FACTOR} is not set, so automatically created topics have one replica"
        yield Diagnostic("kafka/one-replica", "warning", node.place, message, "Set it to 3.")


def of_single_broker(cluster: KafkaFacts) -> Iterator[Diagnostic]:
    """Report the settings that one broker cannot meet."""
    yield from _of_any_size(cluster)
    yield from internal_topics(cluster, single=True)
    yield from claim_roots(cluster)
    yield from _only_broker_restarts_empty(cluster)
    effects = {FACTOR: "such topics cannot be created"}
    if cluster.releases.newest < (3, 7):
        effects[MIN_ISR] = "writes with acks=all are rejected"
    for name, effect in effects.items():
        yield from _topics_need_more_than_one_broker(cluster, name, effect)


@rule(NO_KNOWN_EFFECT)
def _only_broker_restarts_empty(cluster: KafkaFacts) -> Iterator[Diagnostic]:
    """A restart loses all records."""
    return of_storage(ephemeral(cluster.brokers))


@rule(UNAVAILABLE)
def _topics_need_more_than_one_broker(
    cluster: KafkaFacts, name: str, effect: str
) -> Iterator[Diagnostic]:
    """A single broker cannot create a topic, or rejects its writes."""
    (broker,) = cluster.brokers
    servers = cluster.factor_sources if name == FACTOR else (broker,)
    nodes = (*cluster.fragments(TOPIC), *image_topics(broker), *servers)
    settings = [setting for node in nodes if (setting := SCHEMA.find(node, name))]
    # Without automatic creation, applications may choose the factor of every topic.
    manual = literal(broker, AUTO_CREATE).lower() == "false"
    unused = [SCHEMA.find(node, name) for node in servers] if manual and name == FACTOR else []
    if setting := next((s for s in settings if (number(s) or 0) > 1), None):
        message = f"{name} is {setting.text}, but there is one broker: {effect}"
        fix = "Add brokers, or set it to 1."
        severity: Severity = "warning" if setting in unused else "error"
        yield finding("writes/too-few-replicas", setting.place, message, fix, severity)
    require_known(*settings)


def of_storage(ephemeral: Value | None) -> Iterator[Diagnostic]:
    """Warn about ephemeral storage, which may survive the single restart of the default table."""
    if ephemeral and ephemeral.value and ephemeral.place:
        message = (
            "brokers restart empty, so all records are lost if their pods are replaced together"
        )
        fix = "Use persistent volumes."
        yield Diagnostic("kafka/ephemeral-storage", "warning", ephemeral.place, message, fix)


def _of_any_size(cluster: KafkaFacts) -> Iterator[Diagnostic]:
    yield from _image_ignores_a_variable(cluster)
    yield from generated_names(cluster)
    yield from retention(cluster)


@rule(UNSTABLE)
def _broker_timeout_is_short(node: Node, name: str) -> Iterator[Diagnostic]:
    """A short pause removes a broker from the ISR."""
    setting = find(node, name)
    require_known(setting)
    if setting and 0 < (number(setting) or 0) < _SHORTEST[name]:
        message = f"{name} is {setting.text}, so a short pause removes a broker from the ISR"
        fix = "Use the default."
        yield Diagnostic("kafka/replication-limits", "warning", setting.place, message, fix)


@rule(UNSTABLE)
def _large_record_stops_replication(node: Node, cluster: KafkaFacts) -> Iterator[Diagnostic]:
    """In old releases, a follower cannot fetch a record that exceeds its fetch size."""
    largest = find(node, "message.max.bytes")
    fetch = find(node, "replica.fetch.max.bytes")
    if not largest or cluster.releases.oldest >= (0, 10):
        return
    require_comparable([largest, fetch])
    limit = number(fetch) if fetch else 1 << 20
    if limit and limit < (number(largest) or 0):
        message = (
            "message.max.bytes exceeds replica.fetch.max.bytes, so before Kafka 0.10.1 a large"
            " record stops replication"
        )
        fix = "Raise the fetch size too."
        yield Diagnostic("kafka/replication-limits", "warning", largest.place, message, fix)


@rule(SEARCHED)
def _image_ignores_a_variable(cluster: KafkaFacts) -> Iterator[Diagnostic]:
    """Topics do not get the replicas or the guarantees that the variable asks for."""
    ignored = {
        name: variable.place
        for node in reversed(cluster.servers)
        if node.process
        for name, variable in node.process.environment.items()
        if property_name(name) in TOPIC_SETTINGS.values() and literal(node, name) != variable.text
    }
    for name, place in ignored.items():
        yield Diagnostic(
            "kafka/ignored-variable",
            "warning",
            place,
            f"{name} has no effect with this image and command",
            "Bitnami's start script reads KAFKA_CFG_* unless a file is mounted; others read KAFKA_*.",
        )


@rule(SEARCHED)
def _topic_defaults_differ(cluster: KafkaFacts) -> Iterator[Diagnostic]:
    """The guarantees of a topic depend on which node creates or leads it."""
    for name, default in ((FACTOR, "1"), (MIN_ISR, "1"), (UNCLEAN, "false")):
        controllers_decide = name == MIN_ISR and cluster.releases.newest >= (4, 1)
        nodes = cluster.servers if controllers_decide else cluster.brokers
        if name == FACTOR:
            nodes = cluster.factor_sources
        values = {literal(node, name).lower() or default: node for node in nodes}
        if len(values) > 1:
            first, *others = (values[value].place for value in sorted(values))
            message = f"{name} differs between nodes ({', '.join(sorted(values))})"
            if controllers_decide and cluster.controllers:
                message += "; since 4.1 the active controller's value applies to all brokers"
            fix = "Set it on every node."
            yield Diagnostic("kafka/nodes-differ", "warning", first, message, fix, tuple(others))
