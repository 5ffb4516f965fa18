"""A command that only starts the image's own server keeps each default, and so each finding."""

import pytest
import yaml

from splitbrain.systems.redis.data import effective
from tests.support.systems import audited, write
from tests.systems.kafka.deployments import brokers, compose, kraft

BITNAMI = "/opt/bitnami/scripts/kafka"


def delayed(command):
    return ["sh", "-c", f"sleep 5 && exec {command}"]


def rules(row):
    assert row.checks, row.problems
    return {d.rule for check in row.checks for d in check.spec.diagnostics}


@pytest.mark.parametrize("count", [1, 2])
@pytest.mark.parametrize("key", ["command", "entrypoint"])
@pytest.mark.parametrize(
    ("image", "script"),
    [
        ("confluentinc/cp-kafka:7.8.0", "/etc/confluent/docker/run"),
        ("apache/kafka:3.9.0", "/etc/kafka/docker/run"),
    ],
)
def test_internal_topics_need_three_brokers(tmp_path, image, script, key, count):
    services = brokers(count, image, {}, **{key: delayed(script)})
    assert "kafka/too-few-brokers" in rules(compose(tmp_path, services))


@pytest.mark.parametrize(("lines", "too_few"), [("", True), ("{}=1\n{}=1\n", False)])
def test_a_named_file_decides_the_internal_topics(tmp_path, lines, too_few):
    names = ("offsets.topic.replication.factor", "transaction.state.log.replication.factor")
    files = {"s": "broker.id=1\nzookeeper.connect=zk\n" + lines.format(*names)}
    services = brokers(1, variables={}, volumes=["./s:/s"], command="kafka-server-start.sh /s")
    assert ("kafka/too-few-brokers" in rules(compose(tmp_path, services, files))) == too_few


@pytest.mark.parametrize(
    ("image", "file"),
    [
        ("apache/kafka:3.9.0", "/opt/kafka/config/server.properties"),
        ("strimzi/kafka:0.20.0-kafka-2.6.0", "config/server.properties"),
        ("debezium/kafka:2.5", "/kafka/config/server.properties"),
    ],
)
def test_a_stock_file_needs_one_broker(tmp_path, image, file):
    command = f"bin/kafka-server-start.sh {file} --override zookeeper.connect=zk:2181"
    row = compose(tmp_path, {"kafka": {"image": image, "command": command}})
    assert "kafka/too-few-brokers" not in rules(row)


@pytest.mark.parametrize(
    ("before", "differs"), [("sleep 5", True), ("kafka-storage.sh format -t ID -c /c", False)]
)
def test_bitnami_makes_up_a_cluster_id(tmp_path, before, differs):
    services = kraft(*["broker,controller"] * 3)
    for service in services.values():
        variables = service["environment"].items()
        service["environment"] = {k.replace("KAFKA_", "KAFKA_CFG_"): v for k, v in variables}
        service["image"] = "bitnami/kafka:3.6.0"
        service["entrypoint"] = ["sh", "-c", f"{before}; {BITNAMI}/entrypoint.sh {BITNAMI}/run.sh"]
    assert ("identity/cluster-differs" in rules(compose(tmp_path, services))) == differs


@pytest.mark.parametrize(
    ("before", "stays"),
    [
        ("sleep 5", True),
        ("rm -rf /data/lost+found", False),
        ("rmdir /data/lost+found", False),
        ("if [ -d /data/lost+found ]; then rm -r /data/lost+found; fi", False),
    ],
)
def test_lost_and_found_stays_unless_it_is_removed(tmp_path, before, stays):
    variables = {"KAFKA_ZOOKEEPER_CONNECT": "zk:2181", "KAFKA_LOG_DIRS": "/data"}
    container = {
        "name": "kafka",
        "image": "confluentinc/cp-kafka:7.8.0",
        "command": ["sh", "-c", f"{before}; exec /etc/confluent/docker/run"],
        "env": [{"name": name, "value": value} for name, value in variables.items()],
        "volumeMounts": [{"name": "data", "mountPath": "/data"}],
    }
    spec = {
        "replicas": 3,
        "template": {"spec": {"containers": [container]}},
        "volumeClaimTemplates": [{"metadata": {"name": "data"}}],
    }
    manifest = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "kafka"}}
    (row,) = audited(write(tmp_path, {"kafka.yaml": yaml.dump(manifest | {"spec": spec})}))
    assert ("kafka/may-not-start" in rules(row)) == stays


@pytest.mark.parametrize(
    ("arguments", "saves"), [("", True), ("--port 6379", False), ("/empty.conf", False)]
)
def test_only_an_argument_of_the_server_disables_the_snapshots_of_redis_5(
    tmp_path, arguments, saves
):
    service = {
        "image": "redis:5.0.14",
        "entrypoint": f"docker-entrypoint.sh redis-server {arguments}",
        "volumes": ["./empty.conf:/empty.conf"],
    }
    sentinel = {"image": "redis:5.0.14", "command": "redis-sentinel /s", "volumes": ["./s:/s"]}
    files = {"empty.conf": "# empty\n", "s": "sentinel monitor m master 6379 1\n"}
    row = compose(tmp_path, {"master": service, "sentinel": sentinel}, files)
    (master,) = (node for node in row.target.cluster.nodes if node.workload.name == "master")
    assert bool(effective(master, "save", {}).value) == saves
