"""Kafka as a system: a cluster gives checks for its topics and for its controller quorum."""

import re
from functools import partial

from attrs import evolve

from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.procedures import read_runbook
from splitbrain.configuration.sources import Source
from splitbrain.configuration.system import CheckSpec, ModelSpec, SystemSpec, Values
from splitbrain.configuration.vocabulary import Part, Vocabulary
from splitbrain.models.systems import confluent_platform
from splitbrain.models.systems.kafka import (
    advice,
    charts,
    confluent,
    fragments,
    images,
    references,
    scenarios,
    strimzi,
)
from splitbrain.models.systems.kafka.controllers import has_quorum, quorum_check
from splitbrain.models.systems.kafka.denials import DENIALS
from splitbrain.models.systems.kafka.distribution import DISTRIBUTION
from splitbrain.models.systems.kafka.facts import KafkaFacts, membership, read_facts
from splitbrain.models.systems.kafka.network import facts, findings
from splitbrain.models.systems.kafka.settings import (
    FACTOR,
    LOG_DIRS,
    MIN_ISR,
    ROLES,
    SCHEMA,
    VOTERS,
    ZOOKEEPER,
    is_server_file,
)
from splitbrain.models.systems.kafka.topics import TOPIC_REPLICAS, topic_checks

#: A server's file has at least two of these, or one if it has the usual name.
_MARKS = ("broker.id", ROLES, VOTERS, ZOOKEEPER, LOG_DIRS, FACTOR, MIN_ISR)
_WORDS = (
    "kafka",
    "cp-server",
    "confluent-local",
    "fast-data-dev",
    "kraft:",
    confluent.CONTROLLER,
    "TopicReplicationFactor",
    "defaultReplicationFactor",
    "PartitionCount:",
    "configs for",
    "CurrentVoters:",
    "LastCaughtUpTimestamp",
)


def recognise(source: Source) -> bool:
    """Whether a text is the properties file of a broker or controller."""
    if re.search(r"\.(?:ya?ml|json)\b", source.basename):
        return False
    names = set(re.findall(r"(?m)^[ \t]*([a-z][\w.]*)[ \t]*[=: ]", source.text))
    usual = source.basename.startswith("server.properties") or ROLES in names
    identified = usual or not names.isdisjoint(("broker.id", ZOOKEEPER, VOTERS))
    return identified and len(names.intersection(_MARKS)) + usual > 1 and is_server_file(names)


def checks(nodes: Cluster, given: Values) -> list[CheckSpec]:
    """Return the checks of the model that the user named, or of both."""
    cluster = read_facts(nodes)
    topics = cluster.fragments(fragments.TOPIC, fragments.TOPIC_CONFIG)
    described = any(nodes.model or topic.document.format == fragments.OUTPUT for topic in topics)
    specs = []
    if nodes.model != "kraft" and (cluster.brokers or described):
        specs += topic_checks(cluster, given)
    if nodes.model != "kafka" and has_quorum(cluster):
        quorum = quorum_check(cluster, given)
        if quorum.single and any(node in cluster.brokers for node in cluster.controllers):
            # The topics' searches assume a controller that outlives every broker.
            specs = [evolve(s, diagnostics=(*s.diagnostics, *quorum.diagnostics)) for s in specs]
        if not (quorum.single and specs and specs[0].single):
            specs.append(quorum)
    if nodes.model and not specs:
        raise InputError(nodes.place, *_nothing_to_check(cluster))
    return specs


def _nothing_to_check(cluster: KafkaFacts) -> tuple[str, str]:
    """Return the problem and the fix if the files do not concern the model that the user named."""
    if cluster.brokers:
        problem = f"{ROLES} is not set, so this cluster uses ZooKeeper and has no controller quorum"
        return problem, "Use splitbrain check kafka, and splitbrain check zab for ZooKeeper."
    if has_quorum(cluster):
        return "controllers keep no records", "Give a broker's file, or use splitbrain check kraft."
    if cluster.fragments(fragments.BROKER_CONFIG):
        fix = "Give server.properties too, or the output of kafka-configs.sh --describe --all."
        return "these are only the settings that were changed at run time", fix
    return "this is a client's file, or has no broker settings", "Give server.properties too."


#: Where the resources of Strimzi and Confluent name their Kafka.
_OWNER = (("metadata", "labels", "strimzi.io/cluster"), ("spec", "kafkaClusterRef", "name"))
SYSTEM = SystemSpec(
    title="Kafka",
    keywords="|".join(map(re.escape, (*_WORDS, *_MARKS, fragments.SERVERS))),
    vocabulary=Vocabulary(
        products="kafka",
        aliases=r"(?<![a-z])msk|confluent\.platform\.all",
        roles="kraft",
        publishers=r"confluent\w*",
        unshipped=r"(?:kafka|(?:server|broker)[-_.]?\d+)\.properties",
        parts=(Part("KafkaTopic", "Kafka", _OWNER), Part("KafkaNodePool", "Kafka", _OWNER, True)),
    ),
    schema=SCHEMA,
    models=(
        ModelSpec(
            "kafka",
            scenarios.topic_scenarios,
            reference={"nodes": 3, "min_insync_replicas": 2, scenarios.ELR: 1},
            explain=advice.explain_topic,
            fixes=advice.topic_fixes,
            facts={
                "brokers": 0,
                "ephemeral": False,
                "per_host": 0,
                "gate": "rejoined",
                TOPIC_REPLICAS: 0,
            },
            rejoin_probes=r"(?i)under.?(?:replicated|min.?isr)",
        ),
        ModelSpec(
            "kraft",
            scenarios.quorum_scenarios,
            reference={"nodes": 3},
            explain=advice.explain_quorum,
            fixes=advice.quorum_fixes,
            facts={"ephemeral": False, "per_host": 0, "gate": "rejoined"},
            rejoin_probes="kafka-metadata-quorum",
            title="KRaft",
        ),
    ),
    checks=checks,
    facts=facts,
    exempt={
        "network/idle-connections": "brokers close idle connections after 10 minutes",
    },
    findings=findings,
    membership=membership,
    grouping=references.grouping,
    references=references.references,
    newest_release=lambda node: "4.1",
    runbook=partial(read_runbook, __package__),
    rules=advice.RULES,
    denials=DENIALS,
    files=(
        "server.properties",
        "server*.properties*",
        "broker*.properties",
        "controller*.properties",
    ),
    recognise=recognise,
    format="properties",
    output=fragments.read_output,
    is_output=fragments.SENTENCES.match,
    special=fragments.special,
    state_commands="`kafka-topics --describe`",
    distribution=DISTRIBUTION,
    variables=r"KAFKA_(?:CFG_)?(?:PROCESS_ROLES|ADVERTISED_(?:LISTENERS|HOST_NAME)"
    r"|OFFSETS_TOPIC_REPLICATION_FACTOR|CONTROLLER_QUORUM_VOTERS)",
    member_sign=r"kafka_(?:cfg_)?broker_id|controller[._]quorum[._]voters"
    r"""|broker(?<!\wbroker)\.id(?: ?= ?|["'] ?[:=] *)[\d${<%]""",
    images=images.IMAGES,
    programs=images.PROGRAMS,
    command_line=images.command_line,
    reads_environment=False,
    tools=fragments.TOOLS,
    tool=fragments.tool,
    parent_charts=confluent_platform.CHART,
    chart=lambda values: [*confluent.read_values(values)] or charts.read_values(values),
    kinds=("Kafka", confluent.CONTROLLER),
    resource=lambda own, scope: (
        confluent.resource if confluent_platform.is_resource(own) else strimzi.resource
    )(own, scope),
)
