"""Servers in images that are not ZooKeeper's own, or are old."""

import pytest

from tests.systems.zookeeper.deployments import APPLY, GENERATE, pulsar, rows


@pytest.mark.parametrize(
    "service",
    [
        {"image": "acme/pulsar", "command": "bin/pulsar zookeeper"},
        {"image": "registry.example/zookeeper-with-tls-3.8"},
    ],
)
def test_a_server_with_unknown_settings_is_reported(tmp_path, service):
    (row,) = rows(tmp_path, {f"zookeeper{n}": dict(service) for n in "123"})
    assert row.problems
    assert len(row.target.cluster.servers) == 3


@pytest.mark.parametrize(("version", "starts"), [("3.4.14", True), ("3.5.9", False)])
def test_standalone_enabled_is_new_in_3_5(tmp_path, version, starts):
    service = {"image": f"zookeeper:{version}", "volumes": ["./z:/conf/zoo.cfg"]}
    (row,) = rows(tmp_path, {"z": service}, z="dataDir=/d\nclientPort=1\nstandaloneEnabled=false")
    assert bool(row.problems) != starts


def test_an_image_of_both_systems_is_one_broker(tmp_path):
    (row,) = rows(tmp_path, {"kafka": {"image": "johnnypark/kafka-zookeeper:2.6.0"}})
    assert row.target.system.title == "Kafka" and row.checks[0].spec.single


@pytest.mark.parametrize(
    ("scripts", "variables", "synced"),
    [
        ((APPLY, GENERATE), {}, True),
        ((APPLY, GENERATE), {"forceSync": "no"}, False),
        ((APPLY, GENERATE), {"PULSAR_PREFIX_forceSync": "no"}, False),
        ((GENERATE,), {"forceSync": "no"}, True),
    ],
)
def test_pulsar_applies_the_scripts_that_the_command_runs(tmp_path, scripts, variables, synced):
    (row,) = pulsar(tmp_path, *scripts, **variables)
    assert not row.problems
    assert (row.checks[0].values["nodes"], row.checks[0].values["force_sync"]) == (3, synced)


def test_pulsar_without_its_scripts_is_standalone(tmp_path):
    assert [bool(row.checks[0].spec.single) for row in pulsar(tmp_path)] == [True] * 3


def test_pulsar_daemon_starts_the_same_server(tmp_path):
    script = f"{APPLY} && {GENERATE} && bin/pulsar-daemon start zookeeper && sleep infinity"
    server = {
        "image": "apachepulsar/pulsar:3.1.1",
        "command": ["bash", "-c", script],
        "environment": {"ZOOKEEPER_SERVERS": "a,b,c", "forceSync": "no"},
    }
    (row,) = rows(tmp_path, {name: server | {"hostname": name} for name in "abc"})
    assert (row.checks[0].values["nodes"], row.checks[0].values["force_sync"]) == (3, False)
