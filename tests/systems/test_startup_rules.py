"""A cluster does not hold if one of its servers cannot start or join."""

import json

import pytest

from splitbrain.configuration.rules.assumptions import denial_of
from tests.support.systems import audited, with_unread, write
from tests.systems.advice_fixtures import edited
from tests.systems.projects import project as three_nodes
from tests.systems.rocketmq.deployments import compose, member
from tests.systems.zookeeper.deployments import ZOO

FOREIGN = "startup/foreign-address"


def denying(folder, files):
    """The rules that keep the availability of a start from holding."""
    (row,) = audited(write(folder, files))
    findings = [*row.problems, *(d for check in row.checks for d in check.spec.diagnostics)]
    return {
        d.rule
        for d in findings
        if d.severity == "error" or denial_of(d).covers("startup", "availability")
    }


def project(service):
    return {"compose.yml": json.dumps({"services": {"app": service}})}


def zookeeper(host, id=0, **keys):
    hosts = [host, "192.168.1.2", "192.168.1.3"]
    servers = " ".join(f"server.{n}={each}:2888:3888;2181" for n, each in enumerate(hosts, id))
    environment = {"ZOO_MY_ID": str(id), "ZOO_SERVERS": servers, **keys.pop("environment", {})}
    ports = ["2888:2888", "3888:3888"]
    return project({"image": "zookeeper:3.9", "environment": environment, "ports": ports, **keys})


@pytest.mark.parametrize("id", [0, 1])
@pytest.mark.parametrize("host", ["192.168.1.1", "vm1", "vm1.example.net", "app.example.net"])
def test_a_bridged_zookeeper_cannot_bind_the_address_of_its_machine(tmp_path, host, id):
    assert FOREIGN in denying(tmp_path, zookeeper(host, id))


@pytest.mark.ci
@pytest.mark.parametrize(
    ("host", "keys"),
    [
        ("vm1.example.net", {"hostname": "vm1.example.net"}),
        ("vm1.example.net", {"network_mode": "host"}),
        ("vm1.example.net", {"extra_hosts": ["vm1.example.net:0.0.0.0"]}),
        ("vm1.example.net", {"environment": {"ZOO_CFG_EXTRA": "quorumListenOnAllIPs=true"}}),
        ("app.shop_default", {}),
        ("shop-app-1", {}),
    ],
)
def test_a_container_binds_its_own_names(tmp_path, host, keys):
    assert FOREIGN not in denying(tmp_path, zookeeper(host, **keys))


def test_server_zero_lists_no_other_as_a_wildcard(tmp_path):
    files = {"zoo.cfg": ZOO.replace("server.3", "server.0").replace("z1", "0.0.0.0"), "myid": "0"}
    assert "network/wildcard-peer" in denying(tmp_path, files)


@pytest.mark.ci
@pytest.mark.parametrize("host", ["192.168.1.1", "vm1.example.net", "app", "0.0.0.0"])
@pytest.mark.parametrize(
    "service",
    [
        {"image": "elasticsearch:7.17.28", "environment": {"network.host": "HOST"}},
        {
            "image": "apache/kafka:3.9.1",
            "environment": {
                "KAFKA_NODE_ID": "0",
                "KAFKA_PROCESS_ROLES": "controller",
                "KAFKA_LISTENERS": "CONTROLLER://HOST:9093",
                "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
                "KAFKA_CONTROLLER_QUORUM_VOTERS": "0@a.net:9093,1@b.net:9093,2@c.net:9093",
            },
        },
    ],
)
def test_other_servers_cannot_bind_their_machine_either(tmp_path, service, host):
    text = project(service | {"ports": ["9093:9093"]})["compose.yml"].replace("HOST", host)
    is_foreign = host not in ("app", "0.0.0.0")
    assert (FOREIGN in denying(tmp_path, {"compose.yml": text})) == is_foreign


@pytest.mark.parametrize(("option", "is_foreign"), [("_all", False), (" vm1.example.net", True)])
def test_a_flag_of_mongodb_is_no_host_name(tmp_path, option, is_foreign):
    files = edited(three_nodes("MongoDB", ports=["2701#:27017"]), "_all", option)
    assert (FOREIGN in denying(tmp_path, files)) == is_foreign


def test_consul_binds_no_host_name(tmp_path):
    settings = {"server": True, "bootstrap_expect": 3, "bind_addr": "a.net"}
    files = {"consul.json": json.dumps(settings | {"retry_join": ["a.net", "b.net", "c.net"]})}
    assert "startup/invalid-address" in denying(tmp_path, files)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("old", "new", "version", "is_refused"),
    [
        ("n1", "node1", "5.3.3", True),
        ("n1", "1", "5.3.3", True),
        ("n1", "n2147483648", "5.3.3", True),
        ("n1", "b7", "5.3.3", False),
        ("-b1", "-b-1.net", "4.7.1", True),
        ("-b1", "-b-1.net", "4.8.0", False),
    ],
)
def test_a_dledger_broker_parses_its_peers(tmp_path, old, new, version, is_refused):
    files = compose(*(member(n).replace(old, new) for n in range(3)), version=version)
    assert ("input/invalid" in denying(tmp_path, files)) == is_refused


@pytest.mark.parametrize("ids", ["123", "122", "124"])
@pytest.mark.parametrize("settings", ["host{}/conf/zoo.cfg", "conf/zoo.cfg"])
def test_a_myid_in_another_folder_counts(tmp_path, settings, ids):
    files = {settings.format(n): ZOO for n in "123"}
    files |= {f"host{n}/data/myid": f"{id}\n" for n, id in enumerate(ids, 1)}
    assert bool(denying(tmp_path, files)) == (ids != "123")


def test_a_myid_is_applied_to_the_settings_of_its_host(tmp_path):
    files = {f"host{n}/conf/zoo.cfg": ZOO for n in "123"}
    files |= {f"host{n}/data/myid": id for n, id in enumerate("122", 1)}
    (row,) = audited(write(tmp_path, files))
    assert row.checks[0].spec.parameters["myids"].value == "1,2,2"


@pytest.mark.ci
@pytest.mark.parametrize("myid", ["z{}/data/myid", "z{}/conf/myid"])
def test_the_folder_of_a_listed_host_shows_that_two_ids_are_swapped(tmp_path, myid):
    files = {f"z{n}/conf/zoo.cfg": ZOO for n in "123"}
    files |= {myid.format(n): id for n, id in enumerate("213", 1)}
    (row,) = audited(write(tmp_path, files))
    assert row.checks[0].spec.parameters["myids"].value == "2,1,3"


def test_a_myid_that_no_container_mounts_changes_nothing(tmp_path):
    assert not denying(tmp_path, zookeeper("app", network_mode="host") | {"old/myid": "9"})


def test_a_myid_hides_no_unread_deployment(tmp_path):
    files = {"data/myid": "1", "hieradata/common.yaml": "zookeeper::servers: [a, b, c]\n"}
    _, (problem,) = with_unread(write(tmp_path, files))
    assert problem.location.file.endswith("common.yaml")
