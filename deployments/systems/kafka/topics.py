"""The checks of a cluster's topics: one for each distinct set of replication settings."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from itertools import product

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.conclusions import Choice, Origin
from splitbrain.configuration.diagnostics import UnknownValueError
from splitbrain.configuration.health import facts_of, outages
from splitbrain.configuration.observations import Fact
from splitbrain.configuration.rules.assumptions import denied_questions, with_denial
from splitbrain.configuration.schema import Value, assumed, derived
from splitbrain.configuration.settings import Guess, with_id
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.configuration.versions import release_of
from splitbrain.models.systems.kafka import warnings
from splitbrain.models.systems.kafka.denials import DENIALS
from splitbrain.models.systems.kafka.facts import KafkaFacts, ephemeral, replicas_per_host
from splitbrain.models.systems.kafka.fragments import (
    BROKER_CONFIG,
    OUTPUT,
    TOPIC,
    TOPIC_CONFIG,
    image_topics,
)
from splitbrain.models.systems.kafka.releases import ReleaseRange
from splitbrain.models.systems.kafka.scenarios import ELR, UNFENCED, VERSIONS
from splitbrain.models.systems.kafka.settings import (
    ACKS,
    AUTO_CREATE,
    FACTOR,
    MIN_ISR,
    SCHEMA,
    TOPIC_SETTINGS,
    UNCLEAN,
    literal,
    node_id,
)
from splitbrain.models.systems.kafka.state import topic_health

#: The fact that gives the replication factor of the topics that the files do not show.
TOPIC_REPLICAS = "topic_replicas"
_UNCLEAN = "unclean_leader_election_enable"
_DEFAULTS = "default topic settings"
_SCOPE = (
    "topics that the files do not show use the brokers' defaults; the controller stays available"
)


def topic_checks(cluster: KafkaFacts, given: Values) -> list[CheckSpec]:
    """Return the checks of the model `kafka`."""
    if not {"nodes", "brokers"} & {*given} and (single := _single(cluster)):
        return [single]
    cluster = evolve(cluster, releases=_with_version(cluster.releases, given.get("version")))
    topics: list[Node | None] = [*_topics(cluster)]
    if (
        not topics
        or given.get(TOPIC_REPLICAS)
        or any(SCHEMA.find(node, FACTOR) for node in cluster.brokers)
    ):
        # Output that describes a running cluster's topics asks about these alone.
        described = any(topic and topic.document.format == OUTPUT for topic in topics)
        topics = topics if described else [None, *topics]
    facts = defaultdict(list)
    for fact in facts_of(cluster.cluster):
        facts[fact.subject].append(fact)
    found: dict[tuple[object, ...], tuple[dict[str, Value], list[str], list[Fact]]] = {}
    for topic in topics:
        damage = facts[topic.workload.name] if topic and topic.workload.name else []
        for number, parameters in enumerate(_combinations(cluster, topic, given), 1):
            if not topic:
                parameters |= _of_applications(cluster, parameters, given)
            key = bool(damage), *(value.value for value in parameters.values())
            _, names, shown = found.setdefault(key, (parameters, [], []))
            name = f"topic {topic.workload.name}" if topic else _DEFAULTS
            names.append(f"{name} (variant {number})" if number > 1 else name)
            shown += damage
    first, *others = (_check(cluster, *entry, given) for entry in found.values())
    defaults = None in topics and not given.get(TOPIC_REPLICAS)
    shared = [*warnings.of_brokers(cluster, defaults_checked=defaults, acks_given=ACKS in given)]
    denials = [finding for finding in shared if denied_questions(with_denial(finding, DENIALS))]
    others = [evolve(spec, diagnostics=(*spec.diagnostics, *denials)) for spec in others]
    return [evolve(first, diagnostics=(*first.diagnostics, *shared)), *others]


def _single(cluster: KafkaFacts) -> CheckSpec | None:
    if len(cluster.brokers) != 1:
        return None
    (broker,) = cluster.brokers
    factors = filter(None, (SCHEMA.find(node, FACTOR) for node in cluster.cluster.nodes))
    if not (cluster.complete or (cluster.is_local and all(f.text == "1" for f in factors))):
        return None
    return CheckSpec(
        "kafka",
        broker.place,
        {"nodes": derived(1, "the files have one broker", broker.place)},
        single="a single broker: no replication and no failover, which need 3 brokers",
        assumptions=() if cluster.complete else ("no other broker joins this one",),
        diagnostics=tuple(warnings.of_single_broker(cluster)),
        health=outages(facts_of(cluster.cluster)),
    )


def _with_version(found: ReleaseRange, version: str | None) -> ReleaseRange:
    """Apply `--set version`, if it names other rules than those of the newest possible release."""
    if version not in VERSIONS or version == found.rules(VERSIONS)[0]:
        return found
    return ReleaseRange(release_of(version), release_of(version))


def _topics(cluster: KafkaFacts) -> Iterator[Node]:
    """Yield the topics that the files show, with later changes applied."""
    topics = cluster.fragments(TOPIC) + [t for node in cluster.brokers for t in image_topics(node)]
    changes = cluster.fragments(TOPIC_CONFIG)
    names = {topic.workload.name for topic in topics}
    for topic in topics + [change for change in changes if change.workload.name not in names]:
        settings = dict(topic.document.settings)
        for change in changes:
            if change.workload.name == topic.workload.name:
                settings |= change.document.settings
        yield evolve(topic, document=evolve(topic.document, settings=settings))


def _combinations(
    cluster: KafkaFacts, topic: Node | None, given: Values
) -> Iterator[dict[str, Value]]:
    """Yield a topic's parameters. If brokers differ, some partition has each of their values."""
    names = {**TOPIC_SETTINGS, ACKS: ACKS}
    options = [
        [Value(given[parameter], Origin("option", "--set"))]
        if parameter in given
        else _distinct(_acks(cluster) if name == ACKS else _values(cluster, topic, name))
        for parameter, name in names.items()
    ]
    return (dict(zip(names, values, strict=True)) for values in product(*options))


def _of_applications(
    cluster: KafkaFacts, defaults: dict[str, Value], given: Values
) -> dict[str, Value]:
    """Return the parameters that applications choose for the topics that they create."""
    if given.get(TOPIC_REPLICAS) and "nodes" not in given:
        return {"nodes": derived(given[TOPIC_REPLICAS], TOPIC_REPLICAS)}
    automatic = (literal(node, AUTO_CREATE).lower() != "false" for node in cluster.brokers)
    if not cluster.brokers or any(automatic) or defaults["nodes"].value > 1 or "nodes" in given:
        return {}
    factor = min(cluster.size, 3) if cluster.complete else 3
    minimum = "min_insync_replicas"
    unset = factor == 3 and defaults[minimum].origin.kind == "default"
    chosen = {"nodes": factor, **({minimum: 2} if unset else {})}
    with_minimum = f" and {MIN_ISR}=2" if unset else ""
    text = (
        f"applications create their topics with {factor} replicas{with_minimum}"
        f" ({AUTO_CREATE} is false; --set {TOPIC_REPLICAS}=...)"
    )
    guess = Guess(text, "client/topic-settings")
    return {name: assumed(value, guess) for name, value in chosen.items()}


def _distinct(values: Iterable[Value]) -> list[Value]:
    first: dict[object, Value] = {}
    for value in sorted(values, key=lambda value: value.place is None):
        first.setdefault(value.value, value)
    return list(first.values())


def _acks(cluster: KafkaFacts) -> list[Value]:
    nodes = cluster.cluster.nodes
    values = [SCHEMA.value(node, ACKS, cluster.releases.newest) for node in nodes]
    default = values[0].value
    period = "since" if default == "all" else "before"
    text = f"producers use acks={default}, the Java client's default {period} 3.0 (--set acks=...)"
    return [value for value in values if value.place] or [assumed(default, text)]


def _values(cluster: KafkaFacts, topic: Node | None, name: str) -> list[Value]:
    """Return a setting's value on each node that may apply it to the topic."""
    release = cluster.releases.newest
    if topic and (SCHEMA.find(topic, name) or not cluster.brokers):
        if name in (MIN_ISR, FACTOR) and not SCHEMA.find(topic, name):
            lacking = "its replication factor" if name == FACTOR else name
            message = f"the topic {topic.workload.name} does not show {lacking}"
            command = "topics.sh --describe" if name == FACTOR else "configs.sh --describe --all"
            fix = f"Give server.properties too, or the output of kafka-{command}."
            raise UnknownValueError(topic.place, message, fix)
        return [SCHEMA.value(topic, name, release)]
    nodes = cluster.brokers
    if name == MIN_ISR and _has_elr(cluster):
        # The active controller's value becomes a cluster-wide dynamic setting.
        nodes = cluster.controllers or nodes
    elif name in (FACTOR, UNCLEAN):
        nodes += tuple(node for node in cluster.controllers if SCHEMA.find(node, name))
    changes = [node for node in cluster.fragments(BROKER_CONFIG) if SCHEMA.find(node, name)]
    by_id = {change.workload.name: change for change in changes}
    sources = [by_id.get(str(node_id(node))) or by_id.get("") or node for node in nodes]
    sources += [change for id, change in by_id.items() if id or not cluster.complete]
    return [SCHEMA.value(node, name, release) for node in sources]


def _has_elr(cluster: KafkaFacts) -> bool:
    return cluster.kraft and cluster.releases.oldest >= (4, 1)


def _check(
    cluster: KafkaFacts,
    parameters: dict[str, Value],
    topics: Sequence[str],
    facts: Sequence[Fact],
    given: Values,
) -> CheckSpec:
    health = topic_health(facts, {name: value.value for name, value in parameters.items()})
    place = cluster.cluster.place
    factor = parameters["nodes"].value
    count = len(cluster.brokers) if cluster.complete else 0
    least = max(cluster.size, factor)
    rules = cluster.releases.rules(VERSIONS)
    parameters |= {
        "version": cluster.releases.value(rules[0]),
        ELR: assumed(1, "eligible leader replicas are on, as in clusters created with 4.1 or later")
        if _has_elr(cluster)
        else derived(0, "eligible leader replicas are on by default only since 4.1"),
        "brokers": derived(count, "the brokers that the files run; 0 if they do not say"),
        "per_host": derived(replicas_per_host(cluster.brokers, factor), "hosts and racks"),
    }
    if "ephemeral" not in given:
        parameters["ephemeral"] = ephemeral(cluster.brokers)
    choices = [*_version_choice(rules, parameters)]
    if cluster.kraft and parameters[_UNCLEAN].value and _UNCLEAN not in given:
        why = f"KRaft ignored {UNCLEAN} before 3.9"
        if cluster.releases.newest < (3, 9):
            parameters[_UNCLEAN] = derived(False, why, parameters[_UNCLEAN].place)
        elif cluster.releases.oldest < (3, 9):
            values = {True: "true (3.9 or later)", False: "without effect (before 3.9)"}
            choices.append(Choice(_UNCLEAN, values, why, f"--set {_UNCLEAN}=..."))
    unspecified = {choice.knob: choice for choice in choices if choice.knob not in given}
    return CheckSpec(
        "kafka",
        place,
        {name: value for name, value in parameters.items() if name not in unspecified},
        tuple(unspecified.values()),
        subject=_subject(topics),
        size=count or (least if least > 1 else "1 or more"),
        assumptions=(_SCOPE, *with_id([parameters["nodes"].origin.text], "client/topic-settings")),
        mode=cluster.mode,
        # For `topic_fixes`: whether the release may be older than 2.1.
        context=given.get("version", rules[-1]) in UNFENCED,
        diagnostics=tuple(warnings.of_storage(parameters.get("ephemeral"))),
        health=health,
    )


def _version_choice(rules: Sequence[str], parameters: dict[str, Value]) -> Iterator[Choice]:
    """Leave the release open if the files allow several and it can decide the verdict."""
    minimum = parameters["min_insync_replicas"].value
    factor = parameters["nodes"].value
    if 1 in (minimum, factor) or parameters[_UNCLEAN].value or parameters[ACKS].value != "all":
        return
    values = {rules[0]: "2.1 or later"}
    if minimum > factor and rules[:2] == ["3.7", "2.1"]:
        values = {"3.7": "3.7 or later", "2.1": "2.1 to 3.6"}
    elif rules[0] not in UNFENCED and rules[-1] in UNFENCED:
        values["2.0"] = "before 2.1"
    if len(values) > 1:
        yield Choice("version", values, "the files do not give the release", "--set version=...")


def _subject(topics: Sequence[str]) -> str:
    first, *others = dict.fromkeys(topics)
    return f"{first} and {len(others)} more" if others and first != _DEFAULTS else first
