"""The checks of a cluster's topics: one for each distinct set of replication settings."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from itertools import product

from attrs import evolve, field, frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.conclusions import Choice, Origin
from splitbrain.configuration.health import facts_of, outages
from splitbrain.configuration.observations import Fact
from splitbrain.configuration.rules.assumptions import denied_questions, with_denial
from splitbrain.configuration.schema import Value, assumed, derived
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.spec.releases import release_of
from splitbrain.systems.kafka import warnings, wording
from splitbrain.systems.kafka.denials import DENIALS
from splitbrain.systems.kafka.facts import (
    KafkaFacts,
    ephemeral,
    read_topics,
    replicas_per_host,
)
from splitbrain.systems.kafka.fragments import BROKER_CONFIG, OUTPUT
from splitbrain.systems.kafka.releases import ReleaseRange
from splitbrain.systems.kafka.scenarios import ELR, UNFENCED, VERSIONS
from splitbrain.systems.kafka.settings import (
    ACKS,
    AUTO_CREATE,
    FACTOR,
    MIN_ISR,
    SCHEMA,
    TOPIC_REPLICAS,
    TOPIC_SETTINGS,
    UNCLEAN,
    literal,
    node_id,
)
from splitbrain.systems.kafka.state import topic_health

_UNCLEAN = "unclean_leader_election_enable"


@frozen
class _TopicGroup:
    """Topics that share a check: their parameters are equal, and all or none are damaged."""

    parameters: dict[str, Value]
    names: list[str] = field(factory=list)
    damage: list[Fact] = field(factory=list)


def topic_checks(cluster: KafkaFacts, given: Values) -> list[CheckSpec]:
    """Return the checks of the model `kafka`."""
    if not {"nodes", "brokers"} & {*given} and cluster.is_single:
        return [_single(cluster)]
    cluster = evolve(cluster, releases=_with_version(cluster.releases, given.get("version")))
    topics = _topics_to_check(cluster, given)
    first, *others = (_check(cluster, group, given) for group in _grouped(cluster, topics, given))
    defaults = None in topics and not given.get(TOPIC_REPLICAS)
    shared = [*warnings.of_brokers(cluster, defaults_checked=defaults, acks_given=ACKS in given)]
    denials = [finding for finding in shared if denied_questions(with_denial(finding, DENIALS))]
    others = [evolve(spec, diagnostics=(*spec.diagnostics, *denials)) for spec in others]
    return [evolve(first, diagnostics=(*first.diagnostics, *shared)), *others]


def _topics_to_check(cluster: KafkaFacts, given: Values) -> Sequence[Node | None]:
    """Return the topics. None stands for all that the files do not show."""
    topics = [*read_topics(cluster)]
    defaults_matter = not topics or given.get(TOPIC_REPLICAS) or cluster.sets_default_factor
    # Output that describes a running cluster's topics asks about these alone.
    is_described = any(topic.document.format == OUTPUT for topic in topics)
    return [None, *topics] if defaults_matter and not is_described else topics


def _grouped(
    cluster: KafkaFacts, topics: Sequence[Node | None], given: Values
) -> list[_TopicGroup]:
    observed = defaultdict(list)
    for fact in facts_of(cluster.cluster):
        observed[fact.subject].append(fact)
    groups: dict[tuple[object, ...], _TopicGroup] = {}
    for topic in topics:
        damage = observed[topic.workload.name] if topic and topic.workload.name else []
        for variant, parameters in enumerate(_combinations(cluster, topic, given), 1):
            if not topic:
                parameters |= _of_applications(cluster, parameters, given)
            key = bool(damage), *(value.value for value in parameters.values())
            group = groups.setdefault(key, _TopicGroup(parameters))
            group.names.append(wording.topic_name(topic, variant))
            group.damage.extend(damage)
    return list(groups.values())


def _single(cluster: KafkaFacts) -> CheckSpec:
    (broker,) = cluster.brokers
    return CheckSpec(
        "kafka",
        broker.place,
        {"nodes": derived(1, "the files have one broker", broker.place)},
        single=wording.SINGLE_BROKER,
        assumptions=() if cluster.complete else (wording.NO_OTHER_BROKER,),
        diagnostics=tuple(warnings.of_single_broker(cluster)),
        health=outages(facts_of(cluster.cluster)),
    )


def _with_version(found: ReleaseRange, version: str | None) -> ReleaseRange:
    """Apply `--set version`, if it names other rules than those of the newest possible release."""
    if version not in VERSIONS or version == found.rules(VERSIONS)[0]:
        return found
    return ReleaseRange(release_of(version), release_of(version))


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
    guess = wording.topics_of_applications(factor, sets_minimum=unset)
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
    text = wording.default_acks(default)
    return [value for value in values if value.place] or [assumed(default, text)]


def _values(cluster: KafkaFacts, topic: Node | None, name: str) -> list[Value]:
    """Return a setting's value on each node that may apply it to the topic."""
    release = cluster.releases.newest
    if topic and (SCHEMA.find(topic, name) or not cluster.brokers):
        if name in (MIN_ISR, FACTOR) and not SCHEMA.find(topic, name):
            raise wording.topic_lacks_setting(topic, name)
        return [SCHEMA.value(topic, name, release)]
    return [SCHEMA.value(node, name, release) for node in _default_sources(cluster, name)]


def _default_sources(cluster: KafkaFacts, name: str) -> list[Node]:
    """Return the servers, or their changes at run time, that give a topic setting its default."""
    nodes = cluster.factor_sources if name == FACTOR else cluster.brokers
    if name == MIN_ISR and cluster.has_elr:
        # The active controller's value becomes a cluster-wide dynamic setting.
        nodes = cluster.controllers or nodes
    elif name in (FACTOR, UNCLEAN):
        nodes += tuple(node for node in cluster.controllers if SCHEMA.find(node, name))
    changes = [node for node in cluster.fragments(BROKER_CONFIG) if SCHEMA.find(node, name)]
    by_id = {change.workload.name: change for change in changes}
    sources = [by_id.get(str(node_id(node))) or by_id.get("") or node for node in nodes]
    sources += [change for id, change in by_id.items() if id or not cluster.complete]
    return sources


def _check(cluster: KafkaFacts, topics: _TopicGroup, given: Values) -> CheckSpec:
    parameters = dict(topics.parameters)
    health = topic_health(topics.damage, {name: value.value for name, value in parameters.items()})
    place = cluster.cluster.place
    factor = parameters["nodes"].value
    count = len(cluster.brokers) if cluster.complete else 0
    least = max(cluster.size, factor)
    rules = cluster.releases.rules(VERSIONS)
    parameters |= {
        "version": cluster.releases.value(rules[0]),
        ELR: assumed(1, wording.ELR_IS_ON)
        if cluster.has_elr
        else derived(0, "eligible leader replicas are on by default only since 4.1"),
        "brokers": derived(count, "the brokers that the files run; 0 if they do not say"),
        "per_host": derived(replicas_per_host(cluster.brokers, factor), "hosts and racks"),
    }
    if "ephemeral" not in given:
        parameters["ephemeral"] = ephemeral(cluster.brokers)
    choices = [*_version_choice(rules, parameters)]
    if cluster.kraft and parameters[_UNCLEAN].value and _UNCLEAN not in given:
        if cluster.releases.newest < (3, 9):
            where = parameters[_UNCLEAN].place
            parameters[_UNCLEAN] = derived(False, wording.UNCLEAN_IGNORED, where)
        elif cluster.releases.oldest < (3, 9):
            choices.append(wording.ANY_UNCLEAN_ELECTION)
    unspecified = {choice.knob: choice for choice in choices if choice.knob not in given}
    return CheckSpec(
        "kafka",
        place,
        {name: value for name, value in parameters.items() if name not in unspecified},
        tuple(unspecified.values()),
        subject=wording.subject(topics.names),
        size=count or (least if least > 1 else "1 or more"),
        assumptions=wording.topic_assumptions(parameters["nodes"]),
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
    if minimum > factor and rules[:2] == ["3.7", "2.1"]:
        yield wording.AROUND_3_7
    elif rules[0] not in UNFENCED and rules[-1] in UNFENCED:
        yield wording.around_2_1(rules[0])
