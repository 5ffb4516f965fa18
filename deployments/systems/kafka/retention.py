"""Findings about settings with which Kafka itself deletes records or committed offsets."""

import re
from collections.abc import Iterator
from math import inf

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.rules.assumptions import NOT_A_QUESTION
from splitbrain.configuration.rules.inputs import require_known
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.settings import Setting
from splitbrain.systems.kafka.facts import KafkaFacts
from splitbrain.systems.kafka.fragments import TOPIC, TOPIC_CONFIG
from splitbrain.systems.kafka.settings import find, number

_MINUTE = 60_000
_HOUR = 3_600_000
_DAY = 86_400_000
#: The names for the retention time, each with its unit. The first that is set applies.
_TIMES = {
    "retention.ms": 1,
    "log.retention.ms": 1,
    "log.retention.minutes": _MINUTE,
    "log.retention.hours": _HOUR,
}
_OFFSETS = "offsets.retention.minutes"
_SEGMENT_BYTES = 1 << 30
#: Topics in which Schema Registry and Connect keep their state.
_STATE = re.compile(r"_schemas|.*connect.*[-_.](?:config|offset|status)(?:s|es)?")


def retention(cluster: KafkaFacts) -> Iterator[Diagnostic]:
    """Yield the findings for the brokers' defaults and for each topic."""
    topics = cluster.fragments(TOPIC, TOPIC_CONFIG)
    for node in (*cluster.brokers[:1], *topics):
        yield from _records_expire_early(node)
        yield from _size_limit_deletes_records(node)
    if cluster.brokers:
        broker = cluster.brokers[0]
        yield from _offsets_expire_before_records(
            broker, _DAY if cluster.releases.newest < (2,) else 7 * _DAY
        )
        yield from _topics_are_compacted_by_default(broker)
    yield from _retention_deletes_service_state(cluster)


@rule(NOT_A_QUESTION)
def _topics_are_compacted_by_default(node: Node) -> Iterator[Diagnostic]:
    """Every topic keeps only the last record of each key."""
    policy = find(node, "log.cleanup.policy")
    require_known(policy)
    if policy and "compact" in policy.text:
        message = "topics are compacted by default, so only the last record of each key is kept"
        yield _finding(policy, message, "Set cleanup.policy on the topics that need it.")


@rule(NOT_A_QUESTION)
def _retention_deletes_service_state(cluster: KafkaFacts) -> Iterator[Diagnostic]:
    """Schema Registry or Connect loses its state, because its topic is not only compacted."""
    topics = cluster.fragments(TOPIC, TOPIC_CONFIG)
    policies = {t.workload.name: policy for t in topics if (policy := find(t, "cleanup.policy"))}
    for topic in cluster.fragments(TOPIC):
        name = topic.workload.name
        if _STATE.fullmatch(name) and (name not in policies or "delete" in policies[name].text):
            message = f"the topic {name} holds a service's state, which retention deletes"
            fix = "Set cleanup.policy=compact."
            yield Diagnostic("kafka/retention", "warning", topic.place, message, fix)


def _times(node: Node) -> list[tuple[Setting, float]]:
    """Return the retention times in milliseconds, by precedence."""
    require_known(*(find(node, name) for name in _TIMES))
    return [
        (setting, value * unit if value >= 0 else inf)
        for name, unit in _TIMES.items()
        if (setting := find(node, name)) and (value := number(setting)) is not None
    ]


@rule(NOT_A_QUESTION)
def _records_expire_early(node: Node) -> Iterator[Diagnostic]:
    """A consumer that is down for a while misses records."""
    times = _times(node)
    if times:
        setting, time = times[0]
        longer = [other for other, own in times if own > time and own != 7 * _DAY]
        if time <= _HOUR or longer:
            message = f"{setting.name} deletes records after {_span(time)}, read or not"
            if longer:
                message += f", and overrides {longer[0].name}"
            yield _finding(setting, message, "Keep records for longer than any consumer's outage.")


@rule(NOT_A_QUESTION)
def _size_limit_deletes_records(node: Node) -> Iterator[Diagnostic]:
    """A partition drops unread records once it exceeds a small size."""
    limit = find(node, "retention.bytes") or find(node, "log.retention.bytes")
    require_known(limit)
    if limit and (size := number(limit)) is not None and 0 <= size < _SEGMENT_BYTES:
        message = f"{limit.name} deletes a partition's records beyond {size} bytes, read or not"
        yield _finding(limit, message, "Raise it, or set it to -1.")


@rule(NOT_A_QUESTION)
def _offsets_expire_before_records(node: Node, default: int) -> Iterator[Diagnostic]:
    """An idle consumer group skips or repeats records."""
    setting = find(node, _OFFSETS)
    require_known(setting)
    minutes = number(setting) if setting else default // _MINUTE
    source, records = next(iter(_times(node)), (None, 7 * _DAY))
    # A year counts as long enough, also for records that are kept forever.
    if minutes is not None and minutes * _MINUTE < min(records, 365 * _DAY):
        message = (
            f"committed offsets expire after {_span(minutes * _MINUTE)} ({_OFFSETS}), before the"
            " records do, so an idle consumer group then skips or repeats records"
        )
        place = (setting or source or node).place
        fix = "Keep offsets as long as records."
        yield Diagnostic("kafka/retention", "warning", place, message, fix)


def _span(time: float) -> str:
    units = {"d": _DAY, "h": _HOUR, "min": _MINUTE, "s": 1000}
    return next((f"{time / n:.3g} {unit}" for unit, n in units.items() if time >= n), f"{time} ms")


def _finding(setting: Setting, message: str, fix: str) -> Diagnostic:
    return Diagnostic("kafka/retention", "warning", setting.place, message, fix)
