"""MongoDB as a system."""

from functools import partial

from splitbrain.configuration.procedures import read_runbook
from splitbrain.configuration.rules.causes import PROBES
from splitbrain.configuration.system import ModelSpec, SystemSpec
from splitbrain.configuration.vocabulary import Vocabulary
from splitbrain.systems.mongodb import (
    advice,
    ansible,
    charts,
    fragments,
    images,
    operators,
    quoted,
    settings,
)
from splitbrain.systems.mongodb.checks import checks
from splitbrain.systems.mongodb.denials import DENIALS
from splitbrain.systems.mongodb.grouping import grouping
from splitbrain.systems.mongodb.network import facts
from splitbrain.systems.mongodb.pitfalls import NEWEST_RELEASE
from splitbrain.systems.mongodb.references import references
from splitbrain.systems.mongodb.replica_sets import is_cluster, membership
from splitbrain.systems.mongodb.scenarios import FACTS, REJOIN_PROBES, scenarios

_REFERENCE = {"nodes": 3, "w": "majority", "protocol_version": 1}

SYSTEM = SystemSpec(
    title="MongoDB",
    keywords=r"mongo|replSet|\brs\.(?:initiate|addArb|reconfig|(?:add|remove)\(\s*[\"'{])|arbiterOnly|stateStr"
    r"|maxBsonObjectSize|shardsvr|configsvr|defaultWriteConcern|architecture: *[\"']?replicaset",
    vocabulary=Vocabulary(products="mongo(?:db)?"),
    schema=settings.SCHEMA,
    models=tuple(
        ModelSpec(
            name,
            scenarios,
            _REFERENCE,
            advice.explain,
            advice.fixes,
            FACTS,
            rejoin_probes=REJOIN_PROBES,
            emptied={"ephemeral": "all"},
        )
        for name in ("mongodb", "mongodb-pv0")
    ),
    checks=checks,
    facts=facts,
    exempt={
        "network/idle-connections": "members send heartbeats every two seconds",
        **dict.fromkeys(PROBES, "no common probe needs a primary"),
    },
    cluster_hint=r"replica|replset|shard",
    member_sign=r"--replset\b|replsetname[\"'\]]* *[:=]|mongodb_replica_set_mode",
    is_cluster=is_cluster,
    membership=membership,
    grouping=grouping,
    newest_release=lambda node: NEWEST_RELEASE,
    runbook=partial(read_runbook, __package__),
    rules=advice.RULES,
    denials=DENIALS,
    files=("mongod.conf", "*.js"),
    recognise=settings.recognise,
    format=settings.parse,
    output=fragments.read_output,
    special=fragments.special,
    state_commands="`rs.conf()` and `rs.status()`",
    references=references,
    reference_files=quoted.FILES,
    distribution=images.DISTRIBUTION,
    variables=r"MONGODB_(?:REPLICA_SET_MODE|INITIAL_PRIMARY_HOST)",
    images=images.IMAGES,
    programs=r"mongod(?:\.exe)?(?!.* --(?:version|shutdown|repair)\b)|(?:-.* )?--replSet(?:=\S*)?",
    command_line=images.command_line,
    reads_environment=False,
    tools=fragments.TOOLS,
    tool=fragments.tool,
    kinds=(*operators.KINDS, *ansible.MODULES),
    resource=lambda found, scope: (
        ansible.task if found.kind in ansible.MODULES else operators.resource
    )(found),
    chart=charts.chart,
)
