"""Redis and Valkey, with Sentinel or as a Redis Cluster."""

from functools import partial

from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.procedures import read_runbook
from splitbrain.configuration.rules.causes import PROBES
from splitbrain.configuration.system import ModelSpec, SystemSpec
from splitbrain.configuration.vocabulary import Vocabulary
from splitbrain.systems.redis import command, operators, roles, snapshots
from splitbrain.systems.redis.advice import RULES
from splitbrain.systems.redis.charts import chart
from splitbrain.systems.redis.checks import checks
from splitbrain.systems.redis.cluster import advice as cluster_advice
from splitbrain.systems.redis.cluster import mentions
from splitbrain.systems.redis.cluster import scenarios as cluster_table
from splitbrain.systems.redis.denials import DENIALS
from splitbrain.systems.redis.distribution import DISTRIBUTION
from splitbrain.systems.redis.grouping import grouping
from splitbrain.systems.redis.images import IMAGES
from splitbrain.systems.redis.network import facts, findings
from splitbrain.systems.redis.replies import is_output, read_output
from splitbrain.systems.redis.searches import REJOIN_PROBES
from splitbrain.systems.redis.sentinel import advice as sentinel_advice
from splitbrain.systems.redis.sentinel import scenarios as sentinel_table
from splitbrain.systems.redis.settings import (
    SCHEMA,
    newest_release,
    renamed,
)


def _is_reported(cluster: Cluster) -> bool:
    """Plain replication elects nothing, so it gets a row only if it cannot work."""
    return roles.is_cluster(cluster) or bool(snapshots.newer_master(cluster.servers))


SYSTEM = SystemSpec(
    title="Redis",
    keywords=r"redis|valkey|sentinel|appendonly|replicaof|slaveof|cluster-enabled|\d connected"
    r"|cluster_known_nodes|replication-offset|Performing Cluster Check"
    r"|master-link-status|connected_slaves",
    vocabulary=Vocabulary(
        products="redis|valkey|sentinel",
        forks="valkey",
        roles="sentinel",
        ambiguous="sentinel",
        publishers=r"dandy\w*",
        node_files="redis|valkey|sentinel",
    ),
    schema=SCHEMA,
    models=(
        ModelSpec(
            "redis-sentinel",
            sentinel_table.scenarios,
            sentinel_table.REFERENCE,
            sentinel_advice.explain,
            sentinel_advice.fixes,
            facts={"ephemeral": False, "placement": "", "gate": "rejoined"},
            title="Redis Sentinel",
            failover_required=True,
            rejoin_probes=REJOIN_PROBES,
            emptied={"ephemeral": True},
        ),
        ModelSpec(
            "redis-cluster",
            cluster_table.scenarios,
            cluster_table.REFERENCE,
            cluster_advice.explain,
            cluster_advice.fixes,
            facts={
                "ephemeral": False,
                "placement": "",
                "others_replicated": False,
                "gate": "rejoined",
            },
            title="Redis Cluster",
            failover_required=cluster_advice.failover_required,
            rejoin_probes=REJOIN_PROBES,
            emptied={"ephemeral": True},
        ),
    ),
    checks=checks,
    facts=facts,
    renamed=renamed,
    exempt={
        "network/idle-connections": "nodes ping each other every second",
        **dict.fromkeys(PROBES, "nodes meet by IP address, which needs no readiness"),
    },
    findings=findings,
    is_cluster=_is_reported,
    cluster_hint=roles.CLUSTER_HINT,
    member_sign=r"sentinel monitor \S+ \S+ \S+ [\d${<%]|cluster-enabled\W{1,6}yes"
    r"|--cluster\W{1,6}create",
    membership=roles.membership,
    grouping=grouping,
    variables=r"(?:REDIS_)?SENTINEL_QUORUM",
    newest_release=newest_release,
    runbook=partial(read_runbook, __package__),
    rules=RULES,
    denials=DENIALS,
    files=("redis.conf", "*.conf"),
    recognise=roles.recognise,
    format="directives",
    output=read_output,
    is_output=is_output,
    state_commands="`INFO replication` from every instance, or of `CLUSTER NODES`",
    distribution=DISTRIBUTION,
    references=mentions.references,
    reference_files=("*.md",),
    images=IMAGES,
    programs=command.PROGRAMS,
    command_line=command.command_line,
    reads_environment=False,
    tools=command.TOOLS,
    tool=command.tool,
    kinds=operators.KINDS,
    resource=operators.resource,
    chart=chart,
)
