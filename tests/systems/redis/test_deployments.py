"""Containers, operators and Helm values."""

import pytest
import yaml

from splitbrain.configuration.cluster import Cluster
from splitbrain.errors import ConfigurationError
from tests.configuration.platforms.projects import workload
from tests.support.systems import configured, inventory, write
from tests.systems.redis.deployments import MONITOR, assert_values, checks_in, cluster, problems_in


def compose(**services):
    return {"compose.yml": yaml.safe_dump({"services": services})}


def server(options="", tag="8.0"):
    return {"image": f"redis:{tag}", "command": f"redis-server {options}"}


def bitnami(**variables):
    return {"image": "bitnami/redis:7.4", "environment": variables}


def sentinels(host="store"):
    image, variables = "bitnami/redis-sentinel:7.4", {"REDIS_MASTER_HOST": host}
    return {"image": image, "environment": variables, "deploy": {"replicas": 3}}


REPLICA = server("--replicaof store 6379")


@pytest.mark.ci
@pytest.mark.parametrize(
    "files",
    [
        compose(cache=server('--save ""')),
        compose(cache=server("/absent.conf")),
        compose(store=server(), copy=REPLICA),
        compose(shell={"image": "redis", "command": "redis-cli -h sentinel ping"}),
        {"redis.conf": "appendonly true\n"},
        {"nginx.conf": "user redis;\ninclude mime.types;\n"},
        {"application.yml": "feign:\n  sentinel:\n    enabled: true\n"},
    ],
)
def test_bystanders_are_no_cluster(tmp_path, files):
    assert checks_in(tmp_path, files) == []


@pytest.mark.release
@pytest.mark.parametrize(
    ("master", "expected"),
    [
        (server("--port 6379", "6.0"), {"save": False}),
        (server("--port 6379", "6.2"), {"save": True}),
        (server("", "6.0"), {"save": True}),
        (server() | {"tmpfs": ["/data"]}, {"persistence": "none,rdb", "ephemeral": True}),
        (server("--dir /srv") | {"tmpfs": ["/data"]}, {"ephemeral": False}),
        (bitnami(REDIS_AOF_ENABLED="no"), {"persistence": "none,rdb"}),
        (bitnami(REDIS_AOF_ENABLED="no", REDIS_RDB_POLICY="900#1 60#5"), {"save": True}),
        (bitnami(REDIS_DISABLE_COMMANDS="FLUSHDB,CONFIG"), {"accepts_commands": "no,yes"}),
        (bitnami(REDIS_EXTRA_FLAGS="--min-replicas-to-write 1"), {"min_replicas": "1,0"}),
        (bitnami(REDIS_PASSWORD_FILE="/run/secrets/x"), {"can_replicate": "yes,no"}),
        (bitnami() | {"command": "redis-server"}, {"appendonly": False}),
        (
            {"image": "redis/redis-stack", "environment": {"REDIS_ARGS": "--appendonly yes"}},
            {"appendonly": True},
        ),
    ],
)
def test_settings_of_the_master(tmp_path, master, expected):
    files = compose(store=master, copy=REPLICA, watch=sentinels(), cache=server("--appendonly yes"))
    assert_values(*checks_in(tmp_path, files), nodes=3, replicas=1, **expected)


def test_a_master_behind_a_published_port_is_found(tmp_path):
    files = compose(store=server('--save ""'), copy=REPLICA, watch=sentinels("192.0.2.1"))
    assert_values(*checks_in(tmp_path, files), persistence="none,rdb")


@pytest.mark.ci
def test_two_groups_with_one_master_name_are_separate(tmp_path):
    files = compose(store=server(), copy=REPLICA, watch=sentinels(), x=server(), y=sentinels("x"))
    sizes = [(c.values["nodes"], c.values["replicas"]) for c in checks_in(tmp_path, files)]
    assert sizes == [(3, 1), (3, 0)]


@pytest.mark.ci
def test_one_folder_per_host_is_one_cluster(tmp_path):
    files = {f"sentinel{number}/sentinel.conf": MONITOR for number in (1, 2, 3)}
    files |= {"master/redis.conf": 'save ""', "slave/redis.conf": "slaveof 192.0.2.1 6379"}
    assert_values(*checks_in(tmp_path, files), nodes=3, persistence="none,rdb")


@pytest.mark.parametrize(
    ("master", "message"),
    [
        (server("/absent.conf"), "not here"),
        (server("--include /absent.conf"), "is included"),
        (server("--port 6379 ${MORE_OPTIONS}"), "MORE_OPTIONS|unresolved"),
        (server("--save ${SAVE_POINTS}"), "SAVE_POINTS"),
        (bitnami(REDIS_EXTRA_FLAGS="${MORE_OPTIONS}"), "MORE_OPTIONS"),
        ({"image": "example/redis"}, "of the image"),
    ],
)
def test_an_unknown_master_prevents_a_verdict(tmp_path, master, message):
    text = problems_in(tmp_path, compose(store=master, copy=REPLICA, watch=sentinels()))
    assert any(phrase in text for phrase in message.split("|"))


def test_config_set_prevents_a_verdict_only_for_a_cluster(tmp_path):
    job = {"image": "redis", "command": "redis-cli -h store CONFIG SET save ''"}
    assert not problems_in(tmp_path, compose(store=server(), job=job))
    files = compose(store=server(), copy=REPLICA, watch=sentinels(), job=job)
    assert "at run time" in problems_in(tmp_path, files)


def resource(kind, spec, group="redis.redis.opstreelabs.in"):
    return f"---\napiVersion: {group}/v1\nkind: {kind}\nmetadata: {{name: a}}\nspec: {{{spec}}}\n"


def failover(spec):
    return resource("RedisFailover", spec, "databases.spotahome.com")


CLAIM = "storage: {volumeClaimTemplate: {spec: {}}}"
WATCH = resource("RedisSentinel", "redisSentinelConfig: {redisReplicationName: a, quorum: '3'}")
EXTRA = "redisConfig: {additionalRedisConfig: more}"
CONFIG_MAP = """---
apiVersion: v1
kind: ConfigMap
metadata: {name: more}
data: {redis-additional.conf: min-replicas-to-write 1}
"""
BITNAMI = "architecture: replication\nsentinel: {enabled: true}\n"


@pytest.mark.ci
@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (failover(""), {"nodes": 3, "replicas": 2, "ephemeral": True, "restarts_as_replica": True}),
        (failover("sentinel: {replicas: 5}, redis: {replicas: 1}"), {"quorum": 3, "replicas": 0}),
        (failover("sentinel: {replicas: 1, customConfig: [quorum 3]}"), {"nodes": 1, "quorum": 3}),
        (failover("redis: {storage: {persistentVolumeClaim: {}}}"), {"ephemeral": False}),
        (failover("redis: {customConfig: [replica-priority 0]}"), {"replica_priority": "0"}),
        (
            failover("redis: {customCommandRenames: [{from: config, to: x}]}"),
            {"accepts_commands": "no"},
        ),
        (resource("RedisCluster", f"clusterSize: 4, {CLAIM}"), {"nodes": 4, "ephemeral": True}),
        (resource("RedisCluster", f"persistenceEnabled: true, {CLAIM}"), {"ephemeral": False}),
        (resource("RedisCluster", "redisFollower: {replicas: 6}"), {"nodes": 3, "replicas": 2}),
        (resource("RedisCluster", "redisFollower: {replicas: 2}"), {"replicas": 0}),
        (resource("RedisCluster", EXTRA) + CONFIG_MAP, {"min_replicas_to_write": 1}),
        (resource("RedisReplication", "clusterSize: 2, sentinel: {size: 2}"), {"nodes": 2}),
        (
            WATCH + resource("RedisReplication", f"clusterSize: 4, {CLAIM}"),
            {"quorum": 3, "replicas": 3},
        ),
        (
            WATCH + resource("RedisReplication", "kubernetesConfig: {redisSecret: {name: x}}"),
            {"accepts_commands": "no"},
        ),
        (BITNAMI + "replica: {replicaCount: 2}", {"nodes": 2, "replicas": 1, "appendonly": True}),
        (BITNAMI + "replica: {persistence: {enabled: false}}", {"ephemeral": True}),
        (BITNAMI + "commonConfiguration: save ''", {"appendonly": False, "save": False}),
        ("redis: {masterGroupName: m}\nreplicas: 2", {"replicas": 1, "min_replicas_to_write": 1}),
        ("redis: {masterGroupName: m, config: {save: '\"\"'}}", {"save": False}),
        ("cluster: {nodes: 9, replicas: 2}\nredis: {}", {"nodes": 3, "replicas": 2}),
    ],
)
def test_resources_and_values(tmp_path, text, expected):
    assert_values(*checks_in(tmp_path, {"redis.yaml": text}), **expected)


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (failover("redis: {command: [/start.sh]}"), "command may change"),
        (failover("redis: {replicas: 1000000000}"), "from 0 to 100"),
        (resource("RedisCluster", EXTRA), "ConfigMap"),
        (resource("RedisCluster", "env: [{name: DATA_DIR, value: /tmp}]"), "env may change"),
        (resource("RedisCluster", "", "example.org"), "not supported"),
        (BITNAMI + "existingConfigmap: x", "existingConfigmap may change"),
        ("redis: {masterGroupName: m, customConfig: x}", "customConfig may change"),
    ],
)
def test_overrides_that_are_not_applied_prevent_a_verdict(tmp_path, text, message):
    assert message in problems_in(tmp_path, {"redis.yaml": text})


def test_a_release_before_the_modelled_rules_gets_no_verdict(tmp_path):
    files = compose(node=server("--cluster-enabled yes", "3.0.3"))
    assert "Redis 3.0.3 predates the modelled rules" in problems_in(tmp_path, files)


def test_a_client_that_creates_a_cluster_elsewhere_gets_no_check(tmp_path):
    job = {"image": "redis", "command": "redis-cli --cluster create a:1 b:1 c:1"}
    found = inventory(write(tmp_path, compose(job=job))).found.nodes
    system, command = next(pair for pair in found if pair[1].fragment == "command")
    assert system.checks(Cluster((command,)), {}) == []


def test_equal_instances_may_become_replicas_at_run_time(tmp_path):
    (check,) = checks_in(tmp_path, compose(store=server() | {"scale": 3}, watch=sentinels()))
    (choice,) = check.spec.unspecified
    assert (choice.knob, list(choice.values)) == ("replicas", [0, 2])
    assert choice.why == "no instance has replicaof, but the command may be given at run time"


@pytest.mark.ci
def test_a_replicaof_command_for_an_absent_instance_changes_no_role(tmp_path):
    job = {"image": "redis", "command": "redis-cli -h absent replicaof store 6379"}
    files = compose(store=server(), other=server(), watch=sentinels(), job=job)
    assert_values(*checks_in(tmp_path, files), replicas=0)


def test_a_monitored_replica_of_an_absent_master_stands_in_for_it(tmp_path):
    (check,) = checks_in(tmp_path, compose(copy=REPLICA, watch=sentinels("copy")))
    assert "the master has the settings of its replicas" in check.spec.assumptions


def test_pinned_containers_give_the_placement(tmp_path):
    def on(host):
        return {"deploy": {"placement": {"constraints": [f"node.hostname == {host}"]}}}

    files = compose(store=server() | on("a"), copy=REPLICA | on("b"), watch=sentinels() | on("a"))
    assert_values(*checks_in(tmp_path, files), placement="sentinel1+redis1,redis2")


@pytest.mark.ci
@pytest.mark.parametrize(("projects", "is_joined"), [(["blue"], True), (["blue", "green"], False)])
def test_sentinels_join_another_project_only_if_one_fits(tmp_path, projects, is_joined):
    for name in projects:
        write(tmp_path / name, compose(store=server("--appendonly yes"), copy=REPLICA))
    write(tmp_path / "watch", compose(watch=sentinels()))
    assert_values(*checks_in(tmp_path, {}), appendonly=is_joined)


@pytest.mark.parametrize(("seconds", "is_reported"), [(10, True), (11, False)])
def test_the_replication_timeout_must_exceed_the_ping_period(tmp_path, seconds, is_reported):
    (check,) = cluster(tmp_path, f"repl-timeout {seconds}\n").checks
    assert any("idle links time out" in d.message for d in check.spec.diagnostics) == is_reported


@pytest.mark.parametrize(
    ("options", "is_reported"), [("", True), ("--cluster-announce-ip 192.0.2.1", False)]
)
def test_a_persistent_nodes_conf_keeps_stale_pod_addresses(tmp_path, options, is_reported):
    command = f"redis-server --cluster-enabled yes --cluster-config-file /data/nodes.conf {options}"
    pods = workload(
        spec={"replicas": 6, "volumeClaimTemplates": [{"metadata": {"name": "data"}}]},
        image="redis:8.0",
        command=[*command.split(), "--save", ""],
        volumeMounts=[{"name": "data", "mountPath": "/data"}],
    )
    (check,) = checks_in(tmp_path, {"redis.yaml": yaml.safe_dump(pods)})
    assert any("records pod IP" in d.message for d in check.spec.diagnostics) == is_reported


@pytest.mark.ci
def test_the_values_of_an_unknown_chart_must_be_rendered(tmp_path):
    text = "replicaCount: 3\nimage: {repository: example/redis-sentinel, tag: '7.2'}\n"
    with pytest.raises(ConfigurationError, match=r"unknown chart .* Render the chart"):
        configured("redis-sentinel", write(tmp_path, {"values.yaml": text}) / "values.yaml")
