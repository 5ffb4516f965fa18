"""Causes of incidents that the files show without a search."""

import pytest
import yaml

from tests.support.systems import audited, family, notable, write

LIST = " ".join(f"server.{n}=z{n}:2888:3888;2181" for n in (1, 2, 3))
UNREACHABLE = "network/unreachable"


def ensembles(folder, count=3, servers=LIST, connect=(), variables=None, **keys):
    services = {
        f"z{n}": {
            "image": "zookeeper:3.9.4",
            "environment": ({"ZOO_MY_ID": n, "ZOO_SERVERS": servers} if servers else {})
            | (variables or {}),
            **keys,
        }
        for n in range(1, count + 1)
    }
    for n, hosts in enumerate(connect):
        services[f"b{n}"] = {"image": "app", "environment": {"KAFKA_ZOOKEEPER_CONNECT": hosts}}
    found = audited(write(folder, {"compose.yml": yaml.dump({"services": services}, width=200)}))
    return [check.spec for prepared in found for check in prepared.checks]


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ({"connect": ["z1:2181,z2:2181,z3:2181/kafka"]}, set()),
        ({"connect": ["z1:2181"]}, {"zookeeper/one-server-used"}),
        ({"servers": LIST.replace(";2181", "")}, {UNREACHABLE}),
        ({"servers": LIST.replace("=z", "=10.0.0."), "ports": ["2888:2888"]}, {UNREACHABLE}),
        ({"servers": LIST.replace("=z", "=zoo")}, {UNREACHABLE}),
        ({"variables": {"ZOO_TICK_TIME": 200}}, {"zookeeper/short-timeout"}),
        ({"variables": {"ZOO_CFG_EXTRA": "peerType=observer"}}, {"zookeeper/observers"}),
        ({"volumes": ["./a:/data", "./b:/datalog"]}, {"storage/shared-directory"}),
        ({"volumes": ["/data"]}, {"storage/no-volume"}),
    ],
)
def test_findings(tmp_path, options, expected):
    (spec,) = ensembles(tmp_path, **options)
    assert {*map(family, notable(spec.diagnostics))} == expected


@pytest.mark.parametrize(("connect", "sizes"), [(["z1:2181,z2:2181"], [2]), (["z1", "z2"], [1, 1])])
def test_standalone_servers_in_one_connection_string_are_one_cluster(tmp_path, connect, sizes):
    specs = ensembles(tmp_path, 2, "", connect)
    assert [spec.parameters["nodes"].value for spec in specs] == sizes


def test_brokers_with_one_server(tmp_path):
    (spec,) = ensembles(tmp_path, 1, "", ["z1:2181"] * 2)
    assert "zookeeper/one-server-used" in {found.rule for found in spec.diagnostics}


def test_start_scripts_in_a_folder_for_each_host(tmp_path):
    settings = "dataDir=/data\ninitLimit=5\nsyncLimit=2\n" + LIST.replace(" ", "\n")
    files = {f"kafka{n}/zookeeper.properties": settings for n in (1, 2, 3)}
    files |= {
        f"kafka{n}/run.sh": "zookeeper-server-start.sh zookeeper.properties" for n in (1, 2, 3)
    }
    assert len(audited(write(tmp_path, files))) == 1


@pytest.mark.parametrize(
    ("image", "id", "variables"),
    [
        ("quay.io/debezium/zookeeper:2.7", "SERVER_ID", {"SERVER_COUNT": 3}),
        (
            "digitalwonderland/zookeeper",
            "ZOOKEEPER_ID",
            {f"ZOOKEEPER_SERVER_{n}": f"zookeeper-{n}" for n in (1, 2, 3)},
        ),
    ],
)
def test_images(tmp_path, image, id, variables):
    services = {
        f"zookeeper-{n}": {"image": image, "environment": variables | {id: n}} for n in (1, 2, 3)
    }
    (prepared,) = audited(write(tmp_path, {"compose.yml": yaml.dump({"services": services})}))
    assert prepared.checks[0].values["nodes"] == 3 and "myids" not in prepared.checks[0].values


def test_pravega(tmp_path):
    resource = {"apiVersion": "zookeeper.pravega.io/v1beta1", "kind": "ZookeeperCluster"}
    resource |= {"metadata": {"name": "zk"}, "spec": {"replicas": 5, "storageType": "ephemeral"}}
    (prepared,) = audited(write(tmp_path, {"zk.yaml": yaml.dump(resource)}))
    assert [prepared.checks[0].values[name] for name in ("nodes", "ephemeral")] == [5, "all"]


def test_an_unknown_image_may_add_the_servers_in_its_variables(tmp_path):
    service = {"image": "me/zookeeper", "environment": {"ZOO_SERVERS": LIST}}
    service["volumes"] = ["./zoo.cfg:/conf/zoo.cfg"]
    files = {"compose.yml": yaml.dump({"services": {"z1": service}}), "zoo.cfg": "dataDir=/data"}
    (prepared,) = audited(write(tmp_path, files))
    assert "ZOO_SERVERS" in prepared.problems[0].message


def test_a_standalone_server_needs_no_known_directory(tmp_path):
    (spec,) = ensembles(tmp_path, 1, "", variables={"ZOO_DATA_DIR": "${UNSET_DIRECTORY}"})
    assert spec.single


def test_servers_whose_image_ignores_their_list_are_one_cluster(tmp_path):
    (spec,) = ensembles(tmp_path, image="wurstmeister/zookeeper")
    assert spec.parameters["server_lists"].value == "1/2/3"
    assert "zookeeper/standalone" in {found.rule for found in spec.diagnostics}


@pytest.mark.parametrize(
    ("entry", "copies"),
    [("h#:2181:3888", 1), ("localhost:2888:3888", 1), ("localhost:288#:388#", 3)],
)
def test_ports_and_directories_that_collide(tmp_path, entry, copies):
    text = "dataDir=/d\ninitLimit=5\nsyncLimit=2\nclientPort=2181\n"
    text += "".join(f"server.{n}={entry.replace('#', n)}\n" for n in "123")
    (prepared,) = audited(write(tmp_path, {f"zoo{n + 1}.cfg": text for n in range(copies)}))
    rule = UNREACHABLE if copies == 1 else "zookeeper/may-not-start"
    assert rule in {*map(family, prepared.checks[0].spec.diagnostics)}


def test_a_local_image_is_built_from_the_folder_of_its_last_word(tmp_path):
    services = {
        f"z{n}": {"image": "shop-zookeeper", "environment": {"ZOO_MY_ID": n}} for n in (1, 2, 3)
    }
    recipe = f'FROM zookeeper:3.9.3\nENV ZOO_SERVERS="{LIST}"\n'
    files = {"compose.yml": yaml.dump({"services": services}), "zookeeper/Dockerfile": recipe}
    (prepared,) = audited(write(tmp_path, files))
    assert prepared.checks[0].values["nodes"] == 3


def test_a_mirror_of_the_official_image(tmp_path):
    (spec,) = ensembles(tmp_path, image="mirror.example/hub/docker.io/zookeeper:3.9.3")
    assert spec.parameters["nodes"].value == 3


def test_claim_templates_of_one_name_are_separate_volumes(tmp_path):
    def member(number):
        servers = " ".join(f"server.{n}=zk{n}:2888:3888;2181" for n in "123")
        container = {
            "image": "zookeeper:3.9",
            "env": [
                {"name": "ZOO_MY_ID", "value": number},
                {"name": "ZOO_SERVERS", "value": servers},
            ],
            "volumeMounts": [{"name": "data", "mountPath": path} for path in ("/data", "/datalog")],
        }
        spec = {
            "template": {"spec": {"containers": [container]}},
            "volumeClaimTemplates": [{"metadata": {"name": "data"}}],
        }
        metadata = {"name": f"zk{number}"}
        return {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": metadata, "spec": spec}

    (row,) = audited(write(tmp_path, {"zk.yaml": yaml.dump_all(map(member, "123"))}))
    assert row.checks[0].values["nodes"] == 3
    assert "storage/shared-directory" not in str(row)
