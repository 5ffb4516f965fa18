"""Decides whether a deployment is checked as Sentinel, as a Redis Cluster, as both, or not at all."""

from attrs import evolve

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.health import facts_of, outages
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.systems.redis import roles, snapshots, wording
from splitbrain.systems.redis.cluster.checks import checks as cluster_checks
from splitbrain.systems.redis.facts import RedisFacts, read_facts
from splitbrain.systems.redis.sentinel.checks import checks as sentinel_checks
from splitbrain.systems.redis.settings import (
    release,
    validate,
)
from splitbrain.systems.redis.state import with_masters


def checks(cluster: Cluster, given: Values) -> list[CheckSpec]:
    """Return the checks of each monitored master and each Redis Cluster."""
    facts = read_facts(cluster)
    for node in (*facts.members, *facts.sentinels):
        _require_supported_version(node)
    found: list[CheckSpec] = []
    if cluster.model == "redis-cluster":
        _require_cluster_mode(cluster, facts)
    elif facts.sentinels:
        found += sentinel_checks(facts.others, given, facts_of(cluster))
    if facts.members and cluster.model != "redis-sentinel" and not facts.is_client_only:
        shards = list(cluster_checks([*facts.members, *facts.quoted_commands], given))
        health = outages(with_masters(facts_of(cluster), several=True))
        found += (evolve(spec, health=health) for spec in shards)
    return found or _without_failover(cluster)


def _require_supported_version(node: Node) -> None:
    if (version := node.workload.version) and release(node) < (3, 0, 4):
        raise wording.unsupported_version(version)


def _require_cluster_mode(cluster: Cluster, facts: RedisFacts) -> None:
    """Raise if a plain file that is given as a node of a Redis Cluster is not one."""
    if cluster.size or facts.sentinels:
        return
    if files := facts.files_without_cluster_mode:
        validate(files[0])
        raise wording.not_a_cluster(files[0].place, cluster.model)


def _without_failover(cluster: Cluster) -> list[CheckSpec]:
    """Return a row if plain replication cannot work. Raises if the user named a model."""
    if cluster.model or roles.is_cluster(cluster):
        for node in cluster.servers:
            validate(node)
    if cluster.model:
        raise wording.not_a_cluster(cluster.place, cluster.model)
    if warning := snapshots.newer_master(cluster.servers):
        spec = CheckSpec("redis-sentinel", cluster.place, size=len(cluster.servers), title="Redis")
        return [evolve(spec, single=wording.PLAIN_REPLICATION, diagnostics=(warning,))]
    return []
