"""Kafka as a system: a cluster gives checks for its topics and for its controller quorum."""

import re
from functools import partial

from splitbrain.configuration.procedures import read_runbook
from splitbrain.configuration.sources import Source
from splitbrain.configuration.system import ModelSpec, SystemSpec
from splitbrain.configuration.vocabulary import Part, Vocabulary
from splitbrain.systems import confluent_platform
from splitbrain.systems.kafka import (
    advice,
    charts,
    confluent,
    fragments,
    images,
    references,
    scenarios,
    strimzi,
)
from splitbrain.systems.kafka.checks import checks
from splitbrain.systems.kafka.denials import DENIALS
from splitbrain.systems.kafka.distribution import DISTRIBUTION
from splitbrain.systems.kafka.facts import membership
from splitbrain.systems.kafka.network import facts, findings
from splitbrain.systems.kafka.settings import (
    FACTOR,
    LOG_DIRS,
    MIN_ISR,
    ROLES,
    SCHEMA,
    TOPIC_REPLICAS,
    VOTERS,
    ZOOKEEPER,
    is_server_file,
)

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
            emptied={"ephemeral": True},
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
            emptied={"ephemeral": True},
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
    newest_release=lambda node: "4.3",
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
