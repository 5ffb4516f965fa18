"""A cluster whose files show that its nodes cannot reach each other never holds."""

import pytest
import yaml

from tests.support.systems import audited, family, judged, notable, write

ERROR, WARNING = ("network/unreachable", "error"), ("network/unreachable", "warning")
ZOO = "tickTime=2000\ninitLimit=5\nsyncLimit=2\nclientPort=2181\ndataDir=/data\n" + "".join(
    f"server.{n}=h{n}:2888:3888\n" for n in (1, 2, 3)
)
KRAFT = {
    "KAFKA_NODE_ID": "#",
    "KAFKA_PROCESS_ROLES": "broker,controller",
    "KAFKA_CONTROLLER_QUORUM_VOTERS": "1@h1:9093,2@h2:9093,3@h3:9093",
    "KAFKA_DEFAULT_REPLICATION_FACTOR": "3",
    "KAFKA_MIN_INSYNC_REPLICAS": "2",
}
ADVERTISED = "KAFKA_ADVERTISED_LISTENERS"


def compose(image, variables, **keys):
    services = {
        f"h{n}": {
            "image": image,
            "environment": {k: v.replace("#", n) for k, v in variables.items()},
        }
        | keys
        for n in "123"
    }
    return {"compose.yml": yaml.safe_dump({"services": services}, width=200)}


def sentinels(redis="", sentinel="", master="10.0.0.1"):
    files = {}
    for n in "123":
        role = "" if n == "1" else f"replicaof {master} 6379\n"
        files[f"h{n}/redis.conf"] = f"appendonly yes\n{role}{redis}\n"
        files[f"h{n}/sentinel.conf"] = f"sentinel monitor m {master} 6379 2\n{sentinel}\n"
    return files


@pytest.fixture
def findings(tmp_path):
    def read(files, keep=notable):
        clusters = audited(write(tmp_path, files))
        assert clusters and not any(cluster.problems for cluster in clusters)
        found = (d for c in clusters for check in c.checks for d in keep(check.spec.diagnostics))
        unrelated = ("known-bugs", "shared-host", "sentinel-address")
        found = (d for d in found if d.severity != "note")
        return {(family(d), d.severity) for d in found if not d.rule.endswith(unrelated)}

    return read


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ({"redis": "bind 127.0.0.1 -::1"}, {ERROR}),
        ({"redis": "bind 127.0.0.1", "master": "127.0.0.1"}, set()),
        ({"redis": "bind 127.0.0.1\nbind 0.0.0.0"}, set()),
        ({"redis": "protected-mode yes"}, {ERROR}),
        ({"redis": "replica-announce-ip 127.0.0.1"}, {ERROR}),
        ({"sentinel": "bind 127.0.0.1"}, {ERROR}),
        ({"sentinel": "bind 127.0.0.1 10.0.0.9"}, {WARNING}),
        ({"sentinel": "protected-mode yes"}, {ERROR}),
        ({"sentinel": "protected-mode yes\nrequirepass secret"}, set()),
        ({"sentinel": "sentinel announce-ip 10.0.0.9"}, {WARNING}),
        ({"sentinel": "sentinel known-slave m 10.0.0.2 6379"}, {WARNING}),
    ],
)
def test_redis(lines, expected, findings):
    assert findings(sentinels(**lines)) == expected


def test_remembered_sentinels_outnumber_those_in_the_files(findings):
    lines = (f"sentinel known-sentinel m 10.0.1.{n} 26379 {n:040}" for n in range(6))
    assert findings(sentinels(sentinel="\n".join(lines))) == {("redis/sentinel-quorum", "warning")}


@pytest.mark.parametrize(
    ("variables", "expected"),
    [
        ({ADVERTISED: "PLAINTEXT://h#:9092,OUT://localhost:#9092"}, set()),
        ({ADVERTISED: "PLAINTEXT://localhost:#9092"}, {ERROR}),
        ({ADVERTISED: "PLAINTEXT://h1:9092"}, {ERROR}),
        ({ADVERTISED: "PLAINTEXT://:9092"}, set()),
        (
            {
                ADVERTISED: "PLAINTEXT://localhost:#9092,IN://h#:9092",
                "KAFKA_INTER_BROKER_LISTENER_NAME": "IN",
            },
            set(),
        ),
        ({"KAFKA_CONTROLLER_QUORUM_VOTERS": "1@localhost:1,2@localhost:2,3@localhost:3"}, {ERROR}),
        ({"CLUSTER_ID": "id#"}, {ERROR}),
        ({"CLUSTER_ID": "id"}, set()),
        ({"KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR": "2"}, {("kafka/internal-topics", "warning")}),
        ({"KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR": "5"}, {("kafka/too-few-brokers", "warning")}),
        ({"KAFKA_TRANSACTION_STATE_LOG_MIN_ISR": "3"}, {("kafka/internal-topics", "warning")}),
    ],
)
def test_kafka(variables, expected, findings):
    assert findings(compose("apache/kafka:3.8.0", KRAFT | variables)) == expected


@pytest.mark.parametrize(("mode", "expected"), [("bridge", {ERROR}), ("host", set())])
def test_containers_share_loopback_only_on_the_hosts_network(mode, expected, findings):
    servers = " ".join(f"server.{n}=localhost:{n}2888:{n}3888;{n}2181" for n in "123")
    variables = {"ZOO_MY_ID": "#", "ZOO_SERVERS": servers}
    assert findings(compose("zookeeper:3.9", variables, network_mode=mode)) == expected


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (ZOO.replace("h1", "127.0.0.1"), {ERROR}),
        (ZOO.replace("h1", "127.0.0.1") + "quorumListenOnAllIPs=true\n", set()),
        (ZOO.replace("h1", "0.0.0.0"), set()),
        (ZOO.replace("h1", "0.0.0.0") + "reconfigEnabled=true\n", {ERROR}),
        (ZOO.replace("/data", "/tmp/zookeeper"), {("storage/temporary-directory", "warning")}),
    ],
)
def test_zookeeper(text, expected, findings):
    assert findings({"zoo.cfg": text}) == expected


def test_availability_is_undetermined_and_the_line_is_named_once(tmp_path):
    files = compose("apache/kafka:4.1.0", KRAFT | {"CLUSTER_ID": "id#"})
    (cluster,) = audited(write(tmp_path, files))
    judgement = judged(cluster)
    (error,) = [f.diagnostic for f in judgement.findings if f.diagnostic.severity == "error"]
    assert "id2" in files["compose.yml"].splitlines()[error.location.line - 1]
    cells = [cell for table in judgement.tables for cell in table.cells]
    assert {cell.question for cell in cells if cell.verdict == "undetermined"} == {"availability"}
    assert judgement.exit_code == 20


@pytest.mark.parametrize(
    ("target", "hidden"), [("/var/lib/kafka", True), ("/var/lib/kafka/data", False)]
)
def test_a_volume_above_that_of_the_image(target, hidden, findings):
    files = compose("confluentinc/cp-kafka:7.8.0", KRAFT, volumes=[f"/srv/kafka:{target}"])
    assert (("storage/hidden-volume", "warning") in findings(files)) == hidden


@pytest.mark.parametrize("variables", [{}, {"KAFKA_LOG_DIRS": "/kafka/log"}])
def test_a_log_directory_that_is_named_after_the_container(variables, findings):
    own = {"KAFKA_ZOOKEEPER_CONNECT": "zk:2181", **variables}
    files = compose("wurstmeister/kafka", own, volumes=["/srv/kafka:/kafka"])
    assert (("kafka/ephemeral-storage", "warning") in findings(files)) == (not variables)


def test_a_cluster_node_that_binds_loopback_first(findings):
    assert findings({"redis.conf": "cluster-enabled yes\nbind 127.0.0.1 10.0.0.1\n"}) == {WARNING}


def test_a_second_monitor_without_replicas(tmp_path):
    files = sentinels(sentinel="sentinel monitor other 10.0.0.2 6379 2")
    checks = [check for cluster in audited(write(tmp_path, files)) for check in cluster.checks]
    found = [d for check in checks for d in check.spec.diagnostics if "undo" in d.message]
    # It denies the failovers of both masters.
    assert [d.location.line for d in found] == [2, 2]


@pytest.mark.release
@pytest.mark.parametrize(
    ("image", "volumes", "lost"),
    [
        ("confluentinc/cp-kafka:7.6.0", [], True),
        ("confluentinc/cp-kafka:7.6.0", ["data:/var/lib/kafka/data"], False),
        ("apache/kafka:3.9.0", ["data:/var/lib/kafka/data"], True),
        ("zookeeper:3.9", ["data:/data"], True),
        ("zookeeper:3.9", ["data:/data", "./log:/datalog"], False),
    ],
)
def test_a_single_container_needs_a_volume_at_its_data_directory(findings, image, volumes, lost):
    service = {"image": image, "environment": {"KAFKA_BROKER_ID": "1"}, "volumes": volumes}
    files = {"compose.yml": yaml.safe_dump({"services": {"one": service}})}
    assert (("storage/no-volume", "warning") in findings(files, list)) == lost
