"""Redis and Valkey, with Sentinel or as a Redis Cluster."""

from functools import partial

from attrs import evolve

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.health import facts_of, outages
from splitbrain.configuration.procedures import read_runbook
from splitbrain.configuration.rules.causes import PROBES
from splitbrain.configuration.system import CheckSpec, ModelSpec, SystemSpec, Values
from splitbrain.configuration.vocabulary import Vocabulary
from splitbrain.models.systems.redis import command, operators, roles, snapshots
from splitbrain.models.systems.redis.advice import RULES
from splitbrain.models.systems.redis.charts import chart
from splitbrain.models.systems.redis.cluster import advice as cluster_advice
from splitbrain.models.systems.redis.cluster import mentions
from splitbrain.models.systems.redis.cluster import scenarios as cluster_table
from splitbrain.models.systems.redis.cluster.checks import cluster_checks
from splitbrain.models.systems.redis.denials import DENIALS
from splitbrain.models.systems.redis.distribution import DISTRIBUTION
from splitbrain.models.systems.redis.grouping import grouping
from splitbrain.models.systems.redis.images import IMAGES
from splitbrain.models.systems.redis.network import facts, findings
from splitbrain.models.systems.redis.replies import is_output, read_output
from splitbrain.models.systems.redis.searches import REJOIN_PROBES
from splitbrain.models.systems.redis.sentinel import advice as sentinel_advice
from splitbrain.models.systems.redis.sentinel import scenarios as sentinel_table
from splitbrain.models.systems.redis.sentinel.checks import sentinel_checks
from splitbrain.models.systems.redis.settings import (
    SCHEMA,
    newest_release,
    release,
    renamed,
    validate,
)
from splitbrain.models.systems.redis.state import with_masters

_NOT_A_CLUSTER = {
    "redis-sentinel": (
        "there is no sentinel monitor, so no sentinel replaces this master",
        "Also give sentinel.conf, or the output of SENTINEL masters.",
    ),
    "redis-cluster": (
        "cluster-enabled is not yes, so this is not a node of a Redis Cluster",
        "Give a node's settings and the output of CLUSTER NODES; for Sentinel, check redis-sentinel.",
    ),
}


def checks(cluster: Cluster, given: Values) -> list[CheckSpec]:
    """Return the checks of each monitored master and each Redis Cluster."""
    members = [node for node in cluster.nodes if roles.is_cluster_node(node)]
    others = [node for node in cluster.nodes if node not in members]
    sentinels = [node for node in others if roles.is_sentinel(node)]
    for node in (*members, *sentinels):
        _require_supported_version(node)
    found: list[CheckSpec] = []
    if sentinels and cluster.model != "redis-cluster":
        found += sentinel_checks(others, given, facts_of(cluster))
    if cluster.model == "redis-cluster" and not cluster.size and not sentinels:
        for node in others:
            if not (node.fragment or node.process):
                validate(node)
                raise InputError(node.place, *_NOT_A_CLUSTER[cluster.model])
    client_only = all(node.fragment == "command" for node in cluster.nodes) and not cluster.model
    if members and cluster.model != "redis-sentinel" and not client_only:
        quoted = [node for node in others if node.fragment == mentions.MENTION]
        shards = [*cluster_checks(members + quoted, given)]
        health = outages(with_masters(facts_of(cluster), several=True))
        found += (evolve(spec, health=health) for spec in shards)
    if not found and (cluster.model or roles.is_cluster(cluster)):
        for node in cluster.servers:
            validate(node)
        if cluster.model:
            raise InputError(cluster.place, *_NOT_A_CLUSTER[cluster.model])
    if not found and (warning := snapshots.newer_master(cluster.servers)):
        sentence = "replication without sentinels: it has no failover"
        spec = CheckSpec("redis-sentinel", cluster.place, size=len(cluster.servers), title="Redis")
        return [evolve(spec, single=sentence, diagnostics=(warning,))]
    return found


def _is_reported(cluster: Cluster) -> bool:
    """Plain replication elects nothing, so it gets a row only if it cannot work."""
    return roles.is_cluster(cluster) or bool(snapshots.newer_master(cluster.servers))


def _require_supported_version(node: Node) -> None:
    if (version := node.workload.version) and release(node) < (3, 0, 4):
        raise UnknownValueError(
            version.place,
            f"Redis {version.text} predates the modelled rules, and releases before 3.0.4 have failover"
            " bugs such as redis-sentinel/replica-of-itself",
            "Upgrade it.",
        )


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
