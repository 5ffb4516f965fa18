"""The topology and the deciding settings of Redis Cluster."""

import pytest

from splitbrain.errors import ConfigurationError
from tests.support.systems import configured, judged, write
from tests.systems.redis.deployments import (
    FILES,
    assert_values,
    checks_in,
    cluster,
    errors,
    nodes_conf,
)

SETTINGS = FILES / "cluster/redis.conf"
#: name: (input, parameters of the first shard, rules of the errors)
CHANGES = {
    "nothing": ({}, {"nodes": 3, "replicas": 1, "placement": ""}, ""),
    "no-failover": (
        {"lines": "cluster-slave-no-failover yes"},
        {"can_fail_over": "no"},
        "cluster-no-failover",
    ),
    "masterauth": ({"lines": "requirepass s3cret"}, {"can_replicate": "no"}, "replication-auth"),
    "primaryauth": (
        {"lines": "requirepass s3cret\nprimaryauth s3cret"},
        {"can_replicate": "yes"},
        "",
    ),
    "min-replicas": (
        {"lines": "min-replicas-to-write 1"},
        {"min_replicas_to_write": 1},
        "min-replicas",
    ),
    "save": ({"lines": 'save ""'}, {"save": False}, "empty-restart"),
    "one master": ({"shards": ["123"]}, {"nodes": 1, "replicas": 2}, "cluster-majority"),
    "two masters": ({"shards": ["13", "24"]}, {"nodes": 2}, "cluster-majority"),
    "orphan": (
        {"shards": ["14", "2", "36"]},
        {"replicas": 0, "others_replicated": True},
        "no-replica",
    ),
    "three hosts": ({"shards": ["12", "23", "31"]}, {"placement": "m1,m2+r1,m3"}, ""),
    "two sites": ({"shards": ["12", "12", "12"]}, {"placement": "m1+m2+m3,r1"}, "shared-host"),
    "own host": ({"shards": ["11", "22", "33"]}, {"placement": "m1+r1,m2,m3"}, "shared-host"),
}


@pytest.mark.parametrize("name", CHANGES)
def test_parameters(tmp_path, name):
    given, parameters, _ = CHANGES[name]
    checks = cluster(tmp_path, **given).checks
    assert len(checks) == (2 if name == "orphan" else 1)
    assert_values(checks[0], **parameters)


@pytest.mark.release
@pytest.mark.parametrize("name", CHANGES)
def test_errors(tmp_path, name):
    given, _, rules = CHANGES[name]
    assert errors(cluster(tmp_path, **given)) == set(rules.split())


def test_a_cluster_without_any_replica_gets_a_warning(tmp_path):
    judgement = judged(cluster(tmp_path, shards=["1", "2", "3"]))
    assert judgement.exit_code == 0 and "warning: unavailable (node-down)" in judgement.headline


RESTART = "replicated_updates_survive --partitions=0 --restarts=1 --requests=1"


@pytest.mark.release
@pytest.mark.parametrize(
    ("line", "options", "without", "with_it"),
    [
        pytest.param(
            "cluster-replica-validity-factor 0",
            "the_cluster_continues",
            12,
            0,
            marks=pytest.mark.ci,
        ),
        ("cluster-require-full-coverage no", "the_cluster_continues --set=replicas=0", 12, 0),
        ("min-replicas-to-write 1", "writes_are_copied", 12, 0),
        ("cluster-allow-reads-when-down yes", "stale_reads_end", 0, 12),
        ("appendfsync always", f"{RESTART} --set=power_loss=true", 12, 0),
        ("appendfsync no", RESTART, 12, 0),
        ("appendfsync no", f"{RESTART} --set=power_loss=true", 12, 12),
    ],
)
def test_a_setting_decides_a_property(tmp_path, command, line, options, without, with_it):
    for text, expected in (("", without), (line, with_it)):
        cluster(tmp_path, f"appendonly yes\n{text}")
        arguments = ("redis-cluster", "--config", tmp_path, "--property", *options.split())
        assert command("check", *arguments) == expected


def test_members_name_the_processes():
    (check,) = configured("redis-cluster", SETTINGS, FILES / "cluster/nodes.conf").checks
    assert check.spec.hosts == ("redis-a", "redis-b", "redis-c", "redis-d")


def test_problems_of_a_running_cluster_are_warnings():
    check, _ = configured("redis-cluster", SETTINGS, FILES / "cluster/cluster-nodes.txt").checks
    text = " ".join(diagnostic.message for diagnostic in check.spec.diagnostics)
    for phrase in ("shares configEpoch 7", "marked as failing", "migrating a slot", "all 4 nodes"):
        assert phrase in text


def created(folder, command):
    script = write(folder, {"create.sh": f"#!/bin/sh\n{command}\n"}) / "create.sh"
    return configured("redis-cluster", SETTINGS, script).checks[0].values


@pytest.mark.parametrize(
    ("text", "masters", "replicas"),
    [
        (
            "redis-cli --cluster create a:1 b:1 c:1 d:1 e:1 f:1 --cluster-replicas 1 && echo x:1",
            3,
            1,
        ),
        ("echo yes | valkey-cli --cluster create a:1 b:1 \\\n c:1 -a x:1 --cluster-yes", 3, 0),
        ("redis-trib.rb create --replicas 1 a:1 b:1 c:1 d:1 e:1 f:1 g:1 h:1", 4, 1),
        ("redis-cli -a x --cluster create $MEMBERS --cluster-replicas 2", None, 2),
        ("redis-cli --cluster create $IP:1 $IP:2 $IP:3", 3, 0),
        ("redis-cli --cluster check a:1", None, 1),
    ],
)
def test_the_create_command_gives_the_size(tmp_path, text, masters, replicas):
    values = created(tmp_path, text)
    assert (values.get("nodes"), values["replicas"]) == (masters, replicas)


def test_too_few_nodes_make_no_cluster(tmp_path):
    with pytest.raises(ConfigurationError, match="make 2 masters, but redis-cli needs at least 3"):
        created(tmp_path, "redis-cli --cluster create a:1 b:1 c:1 d:1 --cluster-replicas 1")


@pytest.mark.parametrize(
    ("line", "parameter"),
    [("appendonly no", "appendonly"), ("cluster-replica-no-failover yes", "can_fail_over")],
)
def test_nodes_with_unknown_roles_are_checked_with_each_value(tmp_path, line, parameter):
    write(tmp_path, {"other.conf": f"cluster-enabled yes\nappendonly yes\n{line}"})
    (check,) = configured("redis-cluster", SETTINGS, tmp_path / "other.conf", nodes=3).checks
    assert [(choice.knob, len(choice.values)) for choice in check.spec.unspecified] == [
        (parameter, 2)
    ]


def test_settings_belong_to_the_member_with_that_port(tmp_path):
    ports = [f"70{shard}{node}" for shard in "123" for node in "01"]
    files = {f"{port}/redis.conf": f"cluster-enabled yes\nport {port}\n" for port in ports}
    files["7021/redis.conf"] += "cluster-replica-no-failover yes"
    files["7010/nodes.conf"] = nodes_conf("14", "25", "36").replace("master", "myself,master", 1)
    sound, barred = checks_in(tmp_path, files)
    assert_values(sound, can_fail_over="yes")
    assert_values(barred, can_fail_over="yes,no")
    assert barred.spec.subject == "shard of 192.0.2.2:7020"


def test_nodes_with_different_passwords_may_not_replicate(tmp_path):
    files = {f"{n}.conf": f"cluster-enabled yes\nrequirepass p{n}\nmasterauth p{n}" for n in "12"}
    (check,) = configured(
        "redis-cluster", *sorted(write(tmp_path, files).iterdir()), nodes=3
    ).checks
    (choice,) = check.spec.unspecified
    assert (choice.knob, list(choice.values)) == ("can_replicate", ["yes", "no"])


def test_a_list_of_members_suffices_if_persistence_is_given():
    (check,) = configured("redis-cluster", FILES / "cluster/nodes.conf", appendonly="true").checks
    assert_values(check, nodes=3, appendonly=True)
    assert "settings that are not given have their defaults" in check.spec.assumptions
