"""Random fault schedules on real servers: the model must allow every outcome."""

import pytest

from tests.reproduce.conformance import conform
from tests.support.servers import require
from tests.tiers.markers import marked

NO_FAULT = {"crashes": 0, "restarts": 0, "partitions": 0, "requests": 5}
RESTART = NO_FAULT | {"crashes": 1, "restarts": 1}
PARTITION = NO_FAULT | {"partitions": 1}
CRASHES = NO_FAULT | {"crashes": 2, "restarts": 2}
PARTITIONS = NO_FAULT | {"partitions": 2}
MIXED = RESTART | {"partitions": 1}
PAUSE = RESTART | {"pauses": 1}
ZAB, MONGODB, CONSUL = {"epochs": 8}, {"primary": 1}, {"terms": 6, "pre_vote": False}
ETCD = {"timers": "detector", "first_leader": 1, "terms": 5, "late_appends": True}
KAFKA = {"slow_followers": False, "epochs": 12}
ELR, MIN_ISR_1 = {"eligible_leader_replicas_version": 1}, {"min_insync_replicas": 1}
BROKER, BROKERS = ({"crashes": f"n={n}", "restarts": f"n={n}"} for n in (1, 2))
KRAFT = {"timers": "detector", "first_leader": 1, "epochs": 4}
TIMELY = {"timing": "synchronous"}
ZEN = {"established": 1, "minimum_master_nodes": 2, "gateway": True}
ZEN2 = {"established": 1}
PATRONI = {"ttl": 20, "loop_wait": 2, "retry_timeout": 4, "watchdog_mode": "off"}
SYNCHRONOUS = PATRONI | {"synchronous_mode": True}
EUREKA = {"nodes": 3, "sticky": True, "timestamps": 1}
EVICTING = EUREKA | {"enable_self_preservation": False}
REGISTRY = {"crashes": "server=1", "restarts": "server=1"}
STEADY = {"slow_slaves": False}
SCENARIOS = {
    "redis-sentinel": [
        ({}, RESTART),
        ({"min_replicas_to_write": 1}, PARTITION),
        ({"appendonly": True, "replica_priority": "100,100,10"}, RESTART),
        ({}, PARTITION),
    ],
    "redis-cluster": [
        ({"replicas": 2}, RESTART),
        ({"replicas": 1}, PARTITION),
        ({"replicas": 1, "appendonly": True, "min_replicas_to_write": 1}, RESTART),
        ({"replicas": 2}, PARTITION),
    ],
    "etcd": [
        (ETCD, CRASHES),
        (ETCD, MIXED),
        (ETCD, PARTITION | {"pauses": 1}),
        (ETCD, RESTART | {"lost_disks": 1}),
    ],
    "zab": [
        (ZAB, CRASHES),
        (ZAB, PARTITIONS),
        (ZAB, PAUSE),
        (ZAB | {"nodes": 2, "observers": 1}, MIXED),
        (ZAB | {"groups": "1:2:3", "weights": "3=2"}, MIXED),
    ],
    "mongodb": [
        (MONGODB, CRASHES),
        (MONGODB, PARTITIONS),
        (MONGODB | {"members": "2,1,0"}, PAUSE),
        (MONGODB | {"members": "1,1,arbiter", "w": "majority"}, MIXED),
        (MONGODB | {"members": "1,1,nonvoting"}, MIXED),
    ],
    "consul": [
        (CONSUL, CRASHES),
        (CONSUL, PARTITIONS),
        (CONSUL, MIXED),
        (CONSUL | {"cleanup_dead_servers": False}, PAUSE),
        (CONSUL | {"min_quorum": 3}, CRASHES),
    ],
    "kafka-failover": [
        (KAFKA, NO_FAULT | BROKERS),
        (KAFKA | MIN_ISR_1 | {"acks": "1"}, PARTITION | BROKER),
        (KAFKA | ELR, PARTITIONS | {"cuts": ["intersecting", "star"]}),
        (KAFKA | MIN_ISR_1 | {"unclean_leader_election_enable": True}, PARTITION | BROKER),
        (KAFKA | ELR, NO_FAULT | BROKER | {"pauses": "n=1", "lost_disks": "n=1"}),
    ],
    "kraft": [
        (KRAFT, RESTART | TIMELY),
        (KRAFT, PARTITION | TIMELY),
        (KRAFT, PARTITION | TIMELY | {"cuts": ["intersecting"]}),
        (KRAFT | {"kraft_version": 1}, NO_FAULT | TIMELY | {"pauses": 1}),
    ],
    "elasticsearch": [
        (ZEN, CRASHES),
        (ZEN, PARTITIONS),
        (ZEN | {"gateway": False}, MIXED),
        (ZEN | {"minimum_master_nodes": -1}, PARTITION),
        (ZEN, PAUSE),
    ],
    "elasticsearch-zen2": [
        (ZEN2, CRASHES),
        (ZEN2, PARTITIONS),
        (ZEN2, MIXED),
        (ZEN2 | {"initial_master_nodes": "none"}, RESTART | {"lost_disks": 1}),
        (ZEN2, PAUSE),
    ],
    "patroni": [
        (PATRONI, MIXED),
        (SYNCHRONOUS, PARTITIONS),
        (SYNCHRONOUS | {"nodes": 2, "synchronous_mode_strict": True}, CRASHES),
        (PATRONI | {"failsafe_mode": True}, PARTITIONS),
        (SYNCHRONOUS, PAUSE),
    ],
    "eureka": [
        (EUREKA, REGISTRY | {"partitions": 1}),
        (EVICTING | {"nodes": 2}, {"partitions": 2, "cuts": ["symmetric", "intersecting"]}),
        (EVICTING | {"peers": "2/3/1"}, REGISTRY),
        (EUREKA | {"nodes": 2, "peers_found": False}, REGISTRY),
        (EVICTING | {"nodes": 2, "registry_sync_retries": 0}, REGISTRY | {"pauses": "server=1"}),
    ],
    "rocketmq": [
        ({}, MIXED),
        ({"nodes": 2, "broker_role": "ASYNC_MASTER"}, RESTART | {"lost_disks": 1}),
        ({"nodes": 2}, PAUSE),
        ({"nodes": 2, "in_sync_replicas": 1}, PARTITIONS),
    ],
    "rocketmq-controller": [
        (STEADY | {"nodes": 2}, CRASHES),
        (STEADY | {"nodes": 2}, PARTITIONS),
        (STEADY | {"min_in_sync_replicas": 2}, MIXED),
        (STEADY | {"nodes": 2, "all_ack": False, "in_sync_replicas": 1}, MIXED),
        (STEADY | {"nodes": 2, "unclean_election": True}, PAUSE),
        (STEADY | {"nodes": 2}, RESTART | {"lost_disks": 1}),
    ],
}
#: Schedules of these models take minutes, so they get fewer.
SCHEDULES = {"elasticsearch": 10, "elasticsearch-zen2": 10, "patroni": 10, "eureka": 10}
SCHEDULES |= {"rocketmq": 4, "rocketmq-controller": 6}


@pytest.mark.soak
@pytest.mark.parametrize(
    ("model", "seed"),
    marked(
        [(model, seed) for model in SCENARIOS for seed in range(SCHEDULES.get(model, 20))],
        release=[(model, 0) for model in SCENARIOS],
    ),
)
def test_the_model_allows_the_behaviour_of_the_servers(model, seed):
    require(model)
    result = conform(model, *SCENARIOS[model][seed % len(SCENARIOS[model])], seed)
    assert result.explained, str(result)
    assert len(result.comparisons) >= 3
