"""ZooKeeper in containers and under Strimzi."""

import pytest
import yaml
from attrs import evolve

from splitbrain.configuration.diagnostics import InputError
from splitbrain.spec.releases import release_of
from splitbrain.systems.zookeeper.checks import checks
from splitbrain.systems.zookeeper.clients import CLIENT
from splitbrain.systems.zookeeper.versions import open_bugs
from tests.support.systems import audited, with_unread, write
from tests.systems.zookeeper.deployments import ZOO

ADDRESSES = [f"zk{id}:2888:3888" for id in (1, 2, 3)]
LINES = " ".join(f"server.{id}={address};2181" for id, address in enumerate(ADDRESSES, 1))
OFFICIAL, BITNAMI, CONFLUENT = (
    "zookeeper:3.9",
    "bitnami/zookeeper:3.9",
    "confluentinc/cp-zookeeper:7.5.0",
)
VARIABLES = {
    OFFICIAL: ("ZOO_MY_ID", "ZOO_SERVERS", LINES),
    BITNAMI: ("ZOO_SERVER_ID", "ZOO_SERVERS", ",".join(ADDRESSES)),
    CONFLUENT: ("ZOOKEEPER_SERVER_ID", "ZOOKEEPER_SERVERS", ";".join(ADDRESSES)),
}
OFF = "-Xmx1g -Dzookeeper.forceSync=no"


def compose(folder, family, variables=(), count=3, **keys):
    id_name, list_name, servers = VARIABLES[family]
    services = {
        f"zk{id}": {
            "image": family,
            "environment": {id_name: id, list_name: servers, **dict(variables)},
            **keys,
        }
        for id in range(1, count + 1)
    }
    (cluster,) = audited(write(folder, {"compose.yml": yaml.safe_dump({"services": services})}))
    return cluster


def values(cluster):
    assert not cluster.problems
    return {name: value for name, value in cluster.checks[0].values.items() if name != "gate"}


@pytest.mark.ci
@pytest.mark.parametrize(
    ("image", "variables", "changes"),
    [
        *((image, {}, {}) for image in VARIABLES),
        (BITNAMI, {"ZOO_SERVERS": "zk3:1:2::3 zk1:1:2::1 zk2:1:2::2"}, {}),
        (OFFICIAL, {"ZOO_CFG_EXTRA": "forceSync=no"}, {"force_sync": False}),
        (OFFICIAL, {"JVMFLAGS": OFF}, {"force_sync": False}),
        (OFFICIAL, {"SERVER_JVMFLAGS": OFF}, {"force_sync": False}),
        (OFFICIAL, {"JAVA_TOOL_OPTIONS": OFF}, {"force_sync": False}),
        (OFFICIAL, {"JVMFLAGS": OFF, "ZOO_CFG_EXTRA": "forceSync=yes"}, {}),
        (OFFICIAL, {"JVMFLAGS": "-Xmx${HEAP} -Dname=${WHO}"}, {}),
        (OFFICIAL, {"KAFKA_OPTS": OFF}, {}),
        (BITNAMI, {"ZOO_CFG_forceSync": "no"}, {"force_sync": False}),
        (CONFLUENT, {"ZOOKEEPER_FORCE_SYNC": "no"}, {"force_sync": False}),
        (CONFLUENT, {"KAFKA_OPTS": OFF}, {"force_sync": False}),
        (
            CONFLUENT,
            {"ZOOKEEPER_GROUPS": "1:2:3", "ZOOKEEPER_WEIGHTS": "1;1;3"},
            {"groups": "1:2:3", "weights": "3=3"},
        ),
        (OFFICIAL, {"ZOO_MY_ID": ""}, {"myids": "1,1,1"}),
        (BITNAMI, {"ZOO_SERVER_ID": 2}, {"myids": "2,2,2"}),
    ],
)
def test_images_apply_their_variables(tmp_path, image, variables, changes):
    expected = {"nodes": 3, "observers": 0, "force_sync": True, **changes}
    assert values(compose(tmp_path, image, variables)) == expected


@pytest.mark.parametrize(
    ("image", "variables", "message"),
    [
        *((image, {names[1]: "${EVERYBODY}"}, "EVERYBODY") for image, names in VARIABLES.items()),
        (OFFICIAL, {"JVMFLAGS": "-Xmx1g ${MORE_FLAGS}"}, "MORE_FLAGS"),
        (OFFICIAL, {"JVMFLAGS": "-Dzookeeper.forceSync=${SYNC}"}, "SYNC"),
        (OFFICIAL, {"ZOO_CFG_EXTRA": "${EXTRA}"}, "EXTRA"),
        (OFFICIAL, {"ZOO_MY_ID": 4}, "myid 4 is not in the server list"),
        (CONFLUENT, {"ZOOKEEPER_SERVER_ID": ""}, "without ZOOKEEPER_SERVER_ID"),
    ],
)
def test_unknown_or_invalid_variables_give_no_verdict(tmp_path, image, variables, message):
    assert message in compose(tmp_path, image, variables).problems[0].message


def test_a_mounted_file_replaces_the_variables(tmp_path):
    write(tmp_path, {"zoo.cfg": "dataDir=/data\nclientPort=2181\n"})
    assert (
        values(compose(tmp_path, OFFICIAL, count=1, volumes=["./zoo.cfg:/conf/zoo.cfg"]))["nodes"]
        == 1
    )


def test_a_listed_service_may_be_missing(tmp_path):
    assert values(compose(tmp_path, OFFICIAL, count=2))["myids"] == "1,2,0"
    # One service is taken for one host's share of the ensemble.
    assert "myids" not in values(compose(tmp_path, OFFICIAL, count=1))


def test_replicas_without_a_list_are_all_standalone(tmp_path):
    cluster = compose(tmp_path, BITNAMI, {"ZOO_SERVERS": "a:1:2"}, 1, deploy={"replicas": 3})
    assert values(cluster)["server_lists"] == "1/2/3"


@pytest.mark.ci
@pytest.mark.parametrize(("path", "lost"), [("/data", "all"), ("/datalog", "all"), ("/logs", None)])
def test_both_data_directories_must_persist(tmp_path, path, lost):
    assert values(compose(tmp_path, OFFICIAL, tmpfs=path)).get("ephemeral") == lost


def test_ephemeral_storage_without_autocreate_gives_no_verdict(tmp_path):
    cluster = compose(tmp_path, OFFICIAL, {"ZOO_CFG_EXTRA": "db.autocreate=false"}, tmpfs="/data")
    assert "db.autocreate=false is not modelled" in cluster.problems[0].message


def test_a_clients_settings_are_no_ensemble(tmp_path):
    cluster = compose(tmp_path, OFFICIAL).target.cluster
    client = evolve(cluster.nodes[0], fragment=CLIENT)
    with pytest.raises(InputError, match="these are a client's settings"):
        checks(evolve(cluster, nodes=(client,)), {})


def test_an_idle_server_beside_a_leader_is_down(tmp_path):
    replies = "zk_server_state leader\nThis ZooKeeper instance is not currently serving requests\n"
    (cluster,) = audited(write(tmp_path, {"zoo.cfg": ZOO, "mntr.txt": replies}))
    assert "a server has no leader" in str(cluster.checks[0].spec.health.losses)


@pytest.mark.parametrize(
    ("text", "sizes"),
    [
        ("replicaCount: 1\nzookeeper: {replicaCount: 3}", [3]),
        ("replicaCount: 1\nzookeeper: {replicaCount: 3}\nkraft: {enabled: true}", []),
        ("zookeeper: {replicaCount: 3, enabled: true}\nenabled: false", []),
        ("zookeeper: {replicaCount: 3, enabled: false}", []),
        ("zookeeper: {replicaCount: 3, enabled: true, image: {repository: acme/zk}}", []),
    ],
)
def test_bitnamis_subchart_runs_only_if_enabled(tmp_path, text, sizes):
    clusters = audited(write(tmp_path, {"values.yaml": text}))
    ensembles = [found for found in clusters if found.target.system.title == "ZooKeeper"]
    assert [values(found)["nodes"] for found in ensembles] == sizes


def test_chart_values_that_may_change_force_sync_are_reported(tmp_path):
    write(tmp_path, {"values.yaml": f"replicaCount: 3\nminServerId: 1\njvmFlags: {OFF}"})
    clusters, problems = with_unread(tmp_path)
    assert not clusters
    assert "may change the settings that the chart generates" in problems[0].message


def test_a_kafka_image_can_run_zookeeper(tmp_path):
    write(
        tmp_path,
        {"zk.properties": "dataDir=/d\ninitLimit=5\nsyncLimit=2\n" + LINES.replace(" ", "\n")},
    )
    keys = {
        "image": "quay.io/strimzi/kafka:0.40.0-kafka-3.7.0",
        "volumes": ["./zk.properties:/zk.properties"],
    }
    start = "bin/zookeeper-server-start.sh "
    found = values(
        compose(tmp_path, OFFICIAL, {"KAFKA_OPTS": OFF}, command=start + "/zk.properties", **keys)
    )
    assert (found["nodes"], found["force_sync"]) == (3, False)
    (tmp_path / "zk.properties").unlink()
    stock = compose(
        tmp_path,
        OFFICIAL,
        count=1,
        command=start + "config/zookeeper.properties",
        image=keys["image"],
    )
    assert stock.checks[0].spec.single


def test_an_exporter_is_no_server(tmp_path):
    assert not audited(
        write(tmp_path, {"compose.yml": "services:\n  e:\n    image: zookeeper-exporter:1\n"})
    )


@pytest.mark.parametrize(("replicas", "myids"), [(3, None), (1, "1,0,0")])
def test_the_kubernetes_tutorials_script(tmp_path, replicas, myids):
    text = f"""apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: zk
spec:
  replicas: {replicas}
  template:
    spec:
      containers:
        - name: zk
          image: kubernetes-zookeeper:1.0-3.4.10
          command: [sh, -c, start-zookeeper --servers=3]
"""
    found = values(*audited(write(tmp_path, {"zk.yaml": text})))
    assert (found["nodes"], found["ephemeral"], found.get("myids")) == (3, "all", myids)
    assert found["epoch_first"]


@pytest.mark.ci
def test_an_absent_java_env_gives_no_verdict(tmp_path):
    assert compose(tmp_path, OFFICIAL, volumes=["./java.env:/conf/java.env"]).problems


def test_strimzi(tmp_path):
    text = """apiVersion: kafka.strimzi.io/v1beta2
kind: Kafka
metadata: {name: events}
spec:
  kafka: {replicas: 1, storage: {type: ephemeral}}
  zookeeper:
    replicas: 5
    storage: {type: ephemeral}
    config: {forceSync: "no", server.9: "x:1:2"}
"""
    clusters = audited(write(tmp_path, {"kafka.yaml": text}))
    (cluster,) = [found for found in clusters if found.target.system.title == "ZooKeeper"]
    assert values(cluster) == {"nodes": 5, "observers": 0, "force_sync": False, "ephemeral": "all"}


@pytest.mark.ci
@pytest.mark.parametrize(
    ("version", "affected"),
    [
        ("3.6.3", True),
        ("3.8.4", True),
        ("3.8.5", False),
        ("3.8", False),
        ("3.9.1", True),
        ("3.9.2", False),
    ],
)
def test_fixes_are_counted_by_branch(tmp_path, version, affected):
    assert (4643 in open_bugs(release_of(version))) == affected
    (check,) = compose(tmp_path, OFFICIAL, image=f"zookeeper:{version}").checks
    assert ("epoch_first" in check.values) == ("4643" in str(check.spec.diagnostics)) == affected
