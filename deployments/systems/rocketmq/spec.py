"""RocketMQ as a system: one check for each broker group, in its mode, and one for its controllers."""

import re
from functools import partial

from splitbrain.configuration.procedures import read_runbook
from splitbrain.configuration.rules.causes import PROBES
from splitbrain.configuration.sources import Source
from splitbrain.configuration.system import ModelSpec, SystemSpec
from splitbrain.configuration.vocabulary import Vocabulary
from splitbrain.systems.rocketmq import advice, charts, launch, network, operator, scenarios
from splitbrain.systems.rocketmq.checks import checks
from splitbrain.systems.rocketmq.denials import DENIALS
from splitbrain.systems.rocketmq.facts import BROKER_MARKS, CONTROLLER_MARKS
from splitbrain.systems.rocketmq.grouping import grouping, membership
from splitbrain.systems.rocketmq.pitfalls import findings
from splitbrain.systems.rocketmq.settings import ID, NAME, SCHEMA, parse

_MARKS = (*BROKER_MARKS, *CONTROLLER_MARKS)


def recognise(source: Source) -> bool:
    """Whether a text is the properties file of a broker or controller. ActiveMQ has brokerName too."""
    if re.search(r"\.(?:ya?ml|json|js|toml|tf)\b", source.basename):
        return False
    if source.name == operator.COMMON and NAME + "=" not in source.text:
        return False  # It is read with the Broker resource that uses it.
    names = set(re.findall(r"(?:^|[\r\n])[ \t]*(\w+)[=: \t]", source.text))
    return not (names - {NAME}).isdisjoint(_MARKS) or {NAME, ID} <= names


SYSTEM: SystemSpec = SystemSpec(
    title="RocketMQ",
    keywords="|".join(
        (
            "rocketmq",
            "mqbroker",
            "mqcontroller",
            "mqadmin",
            "nameserver:",
            r"broker:\s+size:",
            *_MARKS,
        )
    ),
    member_sign=r"brokerrole\W{1,6}slave|dlegerpeers[\"'\]]* *[:=]",
    vocabulary=Vocabulary(products="rocketmq"),
    schema=SCHEMA,
    models=(
        ModelSpec(
            "rocketmq",
            scenarios.master_slave,
            reference={"nodes": 2},
            explain=advice.explain,
            fixes=advice.master_slave_fixes,
            facts=scenarios.FACTS,
            emptied={"ephemeral": True},
        ),
        ModelSpec(
            "rocketmq-dledger",
            scenarios.dledger,
            reference={"nodes": 3},
            explain=advice.explain,
            fixes=advice.dledger_fixes,
            facts=scenarios.FACTS,
            emptied={"ephemeral": True},
            title="RocketMQ DLedger",
        ),
        ModelSpec(
            "rocketmq-controller",
            scenarios.controlled,
            reference={"nodes": 2},
            explain=advice.explain,
            fixes=advice.controlled_fixes,
            facts=scenarios.FACTS,
            emptied={"ephemeral": True},
        ),
    ),
    checks=checks,
    facts=network.facts,
    exempt={
        "network/idle-connections": "replicas send heartbeats every few seconds",
        **dict.fromkeys(PROBES, "no common probe needs a quorum"),
    },
    membership=membership,
    grouping=grouping,
    findings=findings,
    newest_release=lambda node: "5.5",
    runbook=partial(read_runbook, __package__),
    rules=advice.RULES,
    denials=DENIALS,
    files=(
        "broker.conf",
        "broker*.conf",
        "broker*.properties",
        "controller*.conf",
        "namesrv*.conf",
    ),
    recognise=recognise,
    format=parse,
    images=launch.IMAGES,
    programs=launch.PROGRAMS,
    launch=lambda process, workspace: launch.launch(SYSTEM, process),
    reads_environment=False,
    tools=launch.TOOLS,
    tool=launch.tool,
    kinds=("Broker", "Controller"),
    resource=operator.resource,
    chart=charts.chart,
)
