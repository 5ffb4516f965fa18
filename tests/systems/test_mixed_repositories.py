"""Layouts of repositories that deploy Redis, Kafka, ZooKeeper, Elasticsearch or Eureka."""

import json

import pytest

from splitbrain.audit.checking import describe
from splitbrain.configuration.secrets import Secrets
from tests.support.systems import audited, write

SHARDED = {"image": "redis:7.2", "command": "redis-server --cluster-enabled yes"}


def compose(**services):
    return json.dumps({"services": services}, indent=1)


def rows_in(folder, files):
    return audited(write(folder, files))


def size(row):
    assert not row.problems
    return describe(row, Secrets()).nodes


@pytest.mark.parametrize(("count", "guessed"), [(1, True), (2, True), (6, False), (9, True)])
def test_an_assumed_replica_is_a_guess_unless_six_nodes_run(tmp_path, count, guessed):
    services = {f"n{n}": SHARDED for n in range(count)}
    (row,) = rows_in(tmp_path, {"compose.yml": compose(**services)})
    assert row.checks[0].target.cluster.guesses == ("each master has one replica",) * guessed


def test_a_zookeeper_mode_file_is_no_copy_of_a_kraft_cluster(tmp_path):
    shared = {
        "KAFKA_PROCESS_ROLES": "broker,controller",
        "KAFKA_CONTROLLER_QUORUM_VOTERS": "1@k1:9093,2@k2:9093,3@k3:9093",
        "KAFKA_DEFAULT_REPLICATION_FACTOR": 3,
    }
    services = {
        f"k{n}": {"image": "apache/kafka:3.7.0", "environment": {"KAFKA_NODE_ID": n, **shared}}
        for n in (1, 2, 3)
    }
    old = "broker.id=1\nzookeeper.connect=zk:2181\ndefault.replication.factor=3\n"
    rows = rows_in(tmp_path, {"compose.yml": compose(**services), "config/server.properties": old})
    assert sorted(row.checks[0].spec.mode for row in rows) == ["KRaft", "ZooKeeper"]
