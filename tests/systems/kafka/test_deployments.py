"""Images, commands and Strimzi resources, without searching."""

import pytest
import yaml

from splitbrain.systems.kafka.spec import SYSTEM
from tests.support.systems import audited, configured, write
from tests.systems.kafka.deployments import (
    PROPERTIES,
    SAFE,
    brokers,
    compose,
    kraft,
    replication,
    rules,
    values,
)

CFG = {name.replace("KAFKA_", "KAFKA_CFG_"): value for name, value in SAFE.items()}


@pytest.mark.parametrize(
    ("image", "release"),
    [
        ("confluentinc/cp-kafka:3.1.2", "0.10"),
        ("confluentinc/cp-kafka:3.2.1", "0.10"),
        ("confluentinc/cp-kafka:3.3.0", "0.11"),
        ("confluentinc/cp-server:7.4.0", "3.4"),
        ("confluentinc/cp-kafka:latest", ""),
        ("wurstmeister/kafka:2.12-2.4.1", "2.4.1"),
        ("wurstmeister/kafka:latest", "2.8.1"),
        ("quay.io/strimzi/kafka:0.45.0-kafka-3.9.0", "3.9.0"),
    ],
)
def test_release_in_an_image(image, release):
    assert SYSTEM.image(image).version(image.partition(":")[2]) == release


@pytest.mark.ci
@pytest.mark.parametrize(
    ("image", "variables", "expected"),
    [
        ("apache/kafka:3.9.0", SAFE, (3, 2, "all")),
        ("confluentinc/cp-kafka:6.2.0", SAFE, (3, 2, "1")),
        ("confluentinc/cp-kafka:7.0.0", CFG, (1, 1, "all")),
        ("wurstmeister/kafka", SAFE, (3, 2, "1")),
        ("bitnami/kafka:3.6", CFG, (3, 2, "all")),
        ("bitnami/kafka:3.6", SAFE, (3, 1, "all")),
    ],
)
def test_variables_and_client_default(tmp_path, image, variables, expected):
    prepared = compose(tmp_path, brokers(3, image, variables))
    assert values(prepared, "nodes", "min_insync_replicas", "acks") == [expected]
    assert prepared.checks[0].spec.parameters["acks"].origin.kind == "assumed"
    assert ("kafka/ignored-variable" in rules(prepared)) == (expected[1] == 1)


@pytest.mark.parametrize(
    ("image", "folder", "expected"),
    [
        ("apache/kafka:3.9.0", "/mnt/shared/config", (3, 3)),
        ("apache/kafka:3.9.0", "/opt/kafka/config", None),
        ("bitnami/kafka:3.6", "/bitnami/kafka/config", (3, 2)),
        ("confluentinc/cp-kafka:7.4.0", "/etc/kafka", (1, 3)),
    ],
)
def test_mounted_file_against_variables(tmp_path, image, folder, expected):
    variables = {"KAFKA_MIN_INSYNC_REPLICAS": 3, "KAFKA_CFG_MIN_INSYNC_REPLICAS": 3}
    services = brokers(3, image, variables, volumes=[f"./own:{folder}/server.properties"])
    files = {"own": PROPERTIES.replace("broker.id=1", "zookeeper.connect=zk:2181")}
    prepared = compose(tmp_path, services, files)
    assert ([None] if prepared.problems else replication(prepared)) == [expected]


@pytest.mark.parametrize("program", ["/opt/kafka/bin/kafka-server-start.sh", ""])
def test_direct_start_ignores_variables(tmp_path, program):
    overrides = "--override broker.id=-1 --override=default.replication.factor=2"
    command = f"{program} /opt/kafka/config/server.properties {overrides}"
    assert replication(compose(tmp_path, brokers(command=command))) == [(2, 1)]


@pytest.mark.parametrize(
    ("image", "variables", "phrase"),
    [
        ("example/kafka:3.9.0", {}, "which is not here"),
        ("wurstmeister/kafka", {"CUSTOM_INIT_SCRIPT": "sh /x"}, "CUSTOM_INIT_SCRIPT"),
        ("apache/kafka", {"KAFKA_MIN_INSYNC_REPLICAS": "${UNSET_ISR}"}, "UNSET_ISR"),
        ("apache/kafka", {"KAFKA_UNCLEAN_LEADER_ELECTION_ENABLE": None}, "UNCLEAN"),
        ("apache/kafka", {"KAFKA_UNCLEAN_LEADER_ELECTION_ENABLED": "true"}, "did you mean"),
        ("apache/kafka", {"KAFKA_BROKER_ID": 1}, "two nodes have the id 1"),
    ],
)
def test_no_verdict(tmp_path, image, variables, phrase):
    assert phrase in str(compose(tmp_path, brokers(3, image, SAFE | variables)).problems[0])


def test_each_value_of_differing_brokers_is_checked(tmp_path):
    services = brokers()
    del services["b2"]["environment"]["KAFKA_MIN_INSYNC_REPLICAS"]
    prepared = compose(tmp_path, services)
    assert replication(prepared) == [(3, 2), (3, 1)] and "kafka/nodes-differ" in rules(prepared)


@pytest.mark.ci
@pytest.mark.parametrize(("version", "minimum"), [("3.9.0", 2), ("4.1.0", 1)])
def test_controllers_decide_min_isr_since_4_1(tmp_path, version, minimum):
    prepared = compose(tmp_path, kraft(*["controller"] * 3, *["broker"] * 4, version=version))
    assert values(prepared, "brokers", "min_insync_replicas") == [(4, minimum)]
    assert values(prepared, "nodes", model="kraft") == [(3,)]


@pytest.mark.parametrize(("version", "effective"), [("3.8.0", False), ("3.9.0", True)])
def test_kraft_elects_uncleanly_since_3_9(tmp_path, version, effective):
    services = kraft(*["broker,controller"] * 3, version=version)
    for service in services.values():
        service["environment"]["KAFKA_UNCLEAN_LEADER_ELECTION_ENABLE"] = "true"
    assert values(compose(tmp_path, services), "unclean_leader_election_enable") == [(effective,)]


@pytest.mark.ci
def test_one_host_of_a_cluster_is_no_single_node(tmp_path):
    prepared = compose(tmp_path, {"k1": kraft(*["broker,controller"] * 3)["k1"]})
    assert values(prepared, "nodes", "brokers") == [(3, 0)]


@pytest.mark.ci
def test_combined_single_node_is_one_check(tmp_path):
    (check,) = compose(tmp_path, {"kafka": {"image": "apache/kafka"}}).checks
    assert "single broker" in check.spec.single


@pytest.mark.ci
def test_tmpfs_is_ephemeral(tmp_path):
    prepared = compose(tmp_path, brokers(tmpfs=["/tmp"]))
    assert values(prepared, "ephemeral") == [(True,)] and "kafka/ephemeral-storage" in rules(
        prepared
    )


@pytest.mark.ci
@pytest.mark.parametrize(
    ("racks", "expected"), [("aabbcc", 1), ("aabb", 2), ("aab", 2), ("aaa", 0)]
)
def test_replicas_per_rack(tmp_path, racks, expected):
    services = brokers(len(racks))
    for service, rack in zip(services.values(), racks, strict=True):
        service["environment"]["KAFKA_BROKER_RACK"] = rack
    assert values(compose(tmp_path, services), "per_host") == [(expected,)]


@pytest.mark.ci
@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("topics.sh --create --topic a --replication-factor 2", [(3, 2), (2, 2)]),
        ("topics.sh --create --topic=a --config=min.insync.replicas=1", [(3, 2), (3, 1)]),
        ("topics.sh --create --topic a --replica-assignment 1:2,2:3", [(3, 2), (2, 2)]),
        ("topics.sh --create --topic $$(date) --config retention.ms=$$(date)", [(3, 2)]),
        ("topics.sh --list", [(3, 2)]),
        ("configs.sh --alter --topic a --add-config min.insync.replicas=1", [(3, 2), (3, 1)]),
        ("configs.sh --alter --broker-defaults --add-config min.insync.replicas=1", [(3, 1)]),
        ("topics.sh --create --topic a --replication-factor $$(date)", None),
        ("topics.sh --create --topic a $$(date)", None),
        ("configs.sh --alter --topic a --add-config-file more", None),
    ],
)
def test_commands(tmp_path, command, expected):
    script = f"kafka-{command} --bootstrap-server b1:9092"
    setup = {"image": "apache/kafka:3.9.0", "command": ["sh", "-c", script]}
    prepared = compose(tmp_path, {**brokers(), "setup": setup})
    assert (None if prepared.problems else replication(prepared)) == expected


def test_topics_of_the_wurstmeister_image(tmp_path):
    services = brokers(3, "wurstmeister/kafka", {"KAFKA_CREATE_TOPICS": "a:6:3,b:1:2:compact"})
    prepared = compose(tmp_path, services)
    assert replication(prepared) == [(3, 1), (2, 1)] and "kafka/one-replica" in rules(prepared)


def test_known_bugs_follow_the_release(tmp_path):
    spec = compose(tmp_path, brokers(3, "wurstmeister/kafka:2.12-2.4.1")).checks[0].spec
    (note,) = (found for found in spec.diagnostics if found.rule == "kafka/known-bugs")
    assert "KAFKA-9769" in note.message and "KIP-320" not in note.message


def strimzi(kind, name, cluster="main", **spec):
    metadata = {"name": name, "labels": {"strimzi.io/cluster": cluster}}
    fields = {"apiVersion": "kafka.strimzi.io/v1", "kind": kind, "metadata": metadata, "spec": spec}
    return yaml.dump(fields, explicit_start=True)


def pool(role, replicas, storage="persistent-claim"):
    jbod = {"type": "jbod", "volumes": [{"type": storage}]}
    return strimzi("KafkaNodePool", role, roles=[role], replicas=replicas, storage=jbod)


KAFKA = strimzi(
    "Kafka", "main", kafka={"config": {"default.replication.factor": 3, "min.insync.replicas": 2}}
)


def test_strimzi_across_files(tmp_path):
    topics = strimzi("KafkaTopic", "a", replicas=4, config={"min.insync.replicas": 3})
    topics += strimzi("KafkaTopic", "b", "other", replicas=1)
    pools = pool("controller", 3, "ephemeral") + pool("broker", 5)
    (prepared,) = audited(write(tmp_path, {"a.yaml": KAFKA, "b.yaml": pools, "c.yaml": topics}))
    assert replication(prepared) == [(3, 2), (4, 3)]
    assert values(prepared, "brokers", "ephemeral") == [(5, False)] * 2
    assert values(prepared, "nodes", "ephemeral", model="kraft") == [(3, True)]


@pytest.mark.ci
def test_strimzi_variants_of_one_name_stay_apart(tmp_path):
    write(
        tmp_path, {f"{n}.yaml": KAFKA + pool("controller", 3) + pool("broker", n) for n in (3, 4)}
    )
    assert [values(prepared, "brokers") for prepared in audited(tmp_path)] == [[(3,)], [(4,)]]


@pytest.mark.parametrize(
    ("pools", "phrase"),
    [
        ("", "KafkaNodePools"),
        (pool("broker", 10**9), "from 0 to 100"),
        (pool("broker", 3, "x"), "storage"),
    ],
)
def test_strimzi_without_a_verdict(tmp_path, pools, phrase):
    (prepared,) = audited(write(tmp_path, {"kafka.yaml": KAFKA + pools}))
    assert phrase in str(prepared.problems[0])


@pytest.mark.ci
@pytest.mark.parametrize(
    ("count", "image", "expected"),
    [
        (1, "apache/kafka:3.9.0", {"kafka/too-few-brokers"}),
        (2, "confluentinc/cp-kafka:7.6.0", {"kafka/too-few-brokers"}),
        (3, "apache/kafka:3.9.0", set()),
        (1, "wurstmeister/kafka", set()),
        (3, "wurstmeister/kafka", {"kafka/internal-topics"}),
    ],
)
def test_offsets_topic_with_the_images_default(count, image, expected, tmp_path):
    found = rules(compose(tmp_path, brokers(count, image, {})))
    assert found & {"kafka/too-few-brokers", "kafka/internal-topics"} == expected


def test_the_folder_of_the_distribution_gives_the_release(tmp_path):
    text = PROPERTIES.replace("/data", "/srv/kafka_2.12-2.0.1/records")
    write(tmp_path, {"server.properties": text})
    (case,) = configured("kafka", tmp_path / "server.properties").checks[0].cases()
    assert (case["version"], case["acks"]) == ("2.0", "1")


@pytest.mark.parametrize(("line", "minimum"), [("", 2), ("min.insync.replicas=1\n", 1)])
def test_without_automatic_topics_three_replicas_are_assumed(tmp_path, line, minimum):
    text = f"broker.id=1\nlog.dirs=/data\nauto.create.topics.enable=false\n{line}"
    (prepared,) = audited(write(tmp_path, {"server.properties": text}))
    assert replication(prepared) == [(3, minimum)]
    assert prepared.checks[0].spec.parameters["nodes"].origin.kind == "assumed"
