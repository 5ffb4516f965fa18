"""RocketMQ as a system: one check for each broker group, in its mode, and one for its controllers."""

import re
from collections.abc import Sequence
from functools import partial

from attrs import evolve

from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.procedures import read_runbook
from splitbrain.configuration.rules.causes import PROBES
from splitbrain.configuration.settings import require_variables
from splitbrain.configuration.sources import Source
from splitbrain.configuration.system import CheckSpec, ModelSpec, SystemSpec, Values
from splitbrain.configuration.vocabulary import Vocabulary
from splitbrain.models.rocketmq.releases import TRIMMED
from splitbrain.models.systems.rocketmq import (
    advice,
    brokers,
    charts,
    launch,
    network,
    operator,
    quorums,
    scenarios,
)
from splitbrain.models.systems.rocketmq.denials import DENIALS
from splitbrain.models.systems.rocketmq.facts import (
    BROKER_MARKS,
    CONTROLLER_MARKS,
    ServerGroup,
    groups,
    modes,
)
from splitbrain.models.systems.rocketmq.grouping import grouping, membership
from splitbrain.models.systems.rocketmq.pitfalls import findings
from splitbrain.models.systems.rocketmq.settings import (
    CONTROLLER_MODE,
    DLEDGER_MODE,
    ID,
    NAME,
    SCHEMA,
    RocketmqServer,
    parse,
)
from splitbrain.traces.characters import printable

_MARKS = (*BROKER_MARKS, *CONTROLLER_MARKS)


def recognise(source: Source) -> bool:
    """Whether a text is the properties file of a broker or controller. ActiveMQ has brokerName too."""
    if re.search(r"\.(?:ya?ml|json|js|toml|tf)\b", source.basename):
        return False
    if source.name == operator.COMMON and NAME + "=" not in source.text:
        return False  # It is read with the Broker resource that uses it.
    names = set(re.findall(r"(?:^|[\r\n])[ \t]*(\w+)[=: \t]", source.text))
    return not (names - {NAME}).isdisjoint(_MARKS) or {NAME, ID} <= names


def checks(cluster: Cluster, given: Values) -> list[CheckSpec]:
    """Return the checks of all groups. `--nodes` counts brokers if there are any."""
    controller_groups = groups(cluster, given, "controller")
    controllers = [server for group in controller_groups for server in group.servers]
    specs = [_named(_check(g, controllers), g) for g in groups(cluster, given, "broker")]
    if not (specs and "nodes" in given):
        specs += [_named(quorums.controllers(group), group) for group in controller_groups]
    if cluster.model == "rocketmq" and {cluster.model} < {spec.model for spec in specs}:
        message = "these files mix master-slave groups with other modes"
        raise InputError(cluster.place, message, "Use splitbrain audit, which checks each group.")
    if len(specs) > 1 and cluster.model:
        return [evolve(spec, subject=spec.subject or f"group {spec.name}") for spec in specs]
    return specs


def _named(spec: CheckSpec, group: ServerGroup) -> CheckSpec:
    warnings = dict.fromkeys(warning for server in group.servers for warning in server.discarded())
    return evolve(spec, name=printable(group.name), diagnostics=(*spec.diagnostics, *warnings))


def _check(group: ServerGroup, controllers: Sequence[RocketmqServer]) -> CheckSpec:
    if group.name:
        require_variables(filter(None, (server.node.workload.replicas for server in group.servers)))
    mode = modes(group.servers[0])
    for server in group.servers:
        if len(modes(server)) > 1:
            message = f"the broker exits: {CONTROLLER_MODE} and {DLEDGER_MODE} cannot both be true"
            raise InputError(server.value(DLEDGER_MODE).place or server.node.place, message)
        if modes(server) != mode:
            message = "this broker uses another replication mode than the rest of its group"
            raise InputError(server.node.place, message, related=(group.place,))
    if DLEDGER_MODE in mode:
        return quorums.dledger(group)
    _require_one_name(group)
    return brokers.controlled(group, controllers) if mode else brokers.master_slave(group)


def _require_one_name(group: ServerGroup) -> None:
    names = {s.value: s for server in group.servers if (s := SCHEMA.find(server.node, NAME))}
    if len(names) > 1 and any(not s.version or s.predates(TRIMMED) for s in group.servers):
        place = next(setting.place for name, setting in names.items() if name != group.name)
        message = f"{NAME} ends in white space, which makes it another group before {TRIMMED}"
        raise InputError(place, message, "Remove the white space.")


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
        ),
        ModelSpec(
            "rocketmq-dledger",
            scenarios.dledger,
            reference={"nodes": 3},
            explain=advice.explain,
            fixes=advice.dledger_fixes,
            facts=scenarios.FACTS,
            title="RocketMQ DLedger",
        ),
        ModelSpec(
            "rocketmq-controller",
            scenarios.controlled,
            reference={"nodes": 2},
            explain=advice.explain,
            fixes=advice.controlled_fixes,
            facts=scenarios.FACTS,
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
    newest_release=lambda node: "5.3",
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
