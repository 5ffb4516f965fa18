"""Findings about the topics of offsets, transactions and Connect, which have their own settings."""

from collections.abc import Iterator
from functools import partial

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Denial, Diagnostic, Place
from splitbrain.configuration.rules.assumptions import UNAVAILABLE
from splitbrain.configuration.rules.inputs import require_known
from splitbrain.configuration.rules.runner import run
from splitbrain.systems.kafka.facts import KafkaFacts
from splitbrain.systems.kafka.fragments import CONNECT
from splitbrain.systems.kafka.settings import INTERNAL_FACTORS, MIN_ISR, SCHEMA, find, number

#: The feature that needs each topic, its first release, and its minimum ISR with the default.
_TOPICS = (
    ("consumer groups", (0, 8), MIN_ISR, 1),
    ("transactions", (0, 11), "transaction.state.log.min.isr", 2),
)


def internal_topics(cluster: KafkaFacts, single: bool = False) -> Iterator[Diagnostic]:
    """Yield at most one finding for each topic.

    Args:
        single: The cluster has one broker.
    """
    brokers = len(cluster.brokers) if cluster.complete or single else 0
    if not cluster.brokers:
        return
    for name in INTERNAL_FACTORS:
        check = partial(_internal_topic_lacks_replicas, cluster, name, brokers, single=single)
        yield from run("internal topic lacks replicas", UNAVAILABLE, check)
    if cluster.fragments(CONNECT):
        check = partial(_connect_topic_lacks_replicas, cluster, brokers)
        yield from run("Connect topic lacks replicas", UNAVAILABLE, check)


def _internal_topic_lacks_replicas(
    cluster: KafkaFacts, name: str, brokers: int, *, single: bool
) -> Iterator[Diagnostic]:
    """Consumer groups or transactions cannot start, or stop when one broker fails."""
    users, since, isr_name, isr_default = _TOPICS[INTERNAL_FACTORS.index(name)]
    if cluster.releases.newest < since:
        return
    node = cluster.brokers[0]
    defaults = cluster.complete and cluster.releases.newest >= (0, 11)
    factor, text, place = _number(node, name, 3 if defaults else 0)
    minimum, isr_text, isr_place = _number(node, isr_name, isr_default if defaults else 0)
    # Before 0.11, the offsets topic is created with as many replicas as there are brokers.
    if 0 < brokers < factor and cluster.releases.newest >= (0, 11):
        message = f"{text}, which needs {factor} brokers, so {users} cannot start"
        yield _too_few(place, message, brokers)
    elif 0 < factor < minimum and cluster.releases.oldest < (3, 7):
        message = f"{isr_text} and {text}, so {users} cannot commit before Kafka 3.7"
        yield _finding(place, message, "Use 3 replicas and a minimum of 2.", UNAVAILABLE)
    elif factor == 1 and not single:
        yield _finding(place, f"{text}, so one failed broker stops {users}", "Use 3.")
    elif 1 < factor <= minimum:
        message = f"{isr_text} and {text}, so one failed broker stops {users}"
        yield _finding(isr_place, message, "Use 3 replicas and a minimum of 2.")
    require_known(find(node, name))
    SCHEMA.value(node, name)  # It raises for a value that is no number of replicas.
    # The topics' own check needs the minimum ISR too, and takes it from `--set` if it is unknown.
    if isr_name != MIN_ISR:
        require_known(find(node, isr_name))


def _connect_topic_lacks_replicas(cluster: KafkaFacts, brokers: int) -> Iterator[Diagnostic]:
    """Kafka Connect cannot start, or stops when one broker fails."""
    fix = "Use 3 for all three topics."
    minimum, _, _ = _number(cluster.brokers[0], MIN_ISR, 1)
    settings = [s for node in cluster.fragments(CONNECT) for s in node.document.settings.values()]
    for factor, setting in {int(s.text): s for s in reversed(settings)}.items():
        text = f"{setting.name} is {factor}"
        if 0 < brokers < factor:
            message = f"{text}, which needs {factor} brokers, so Kafka Connect cannot start"
            yield _too_few(setting.place, message, brokers)
        elif 0 < factor < minimum and cluster.releases.oldest < (3, 7):
            effect = f"with {MIN_ISR} {minimum} Kafka Connect cannot write before Kafka 3.7"
            yield _finding(setting.place, f"{text}, so {effect}", fix, UNAVAILABLE)
        elif brokers != 1 and 0 < factor <= minimum:
            yield _finding(setting.place, f"{text}, so one failed broker stops Kafka Connect", fix)


def _number(node: Node, name: str, default: int) -> tuple[int, str, Place]:
    """Return a value, or 0 if it is unknown, with its description and location."""
    if setting := find(node, name):
        value = max(number(setting) or 0, 0)
        return value, f"{name} is {value}", setting.place
    return default, f"{name} defaults to {default}", node.place


def _too_few(place: Place, message: str, brokers: int) -> Diagnostic:
    fix = f"Add brokers, or set it to {brokers}."
    return Diagnostic("kafka/too-few-brokers", "warning", place, message, fix)


def _finding(place: Place, message: str, fix: str, denies: Denial | None = None) -> Diagnostic:
    return Diagnostic("kafka/internal-topics", "warning", place, message, fix, denies=denies)
