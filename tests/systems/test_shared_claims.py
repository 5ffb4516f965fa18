"""Helm values that give one claim to several pods get no verdict."""

import pytest

from splitbrain.configuration.discovery.inventory import Inventory
from tests.support.systems import SYSTEMS, write

CLAIM = "persistence: {existingClaim: data}"
#: @ stands for the storage of a group of servers, and # for its size.
CHARTS = {
    "zookeeper": "image: {repository: bitnami/zookeeper}\nreplicaCount: #\n@",
    "zookeeper as a subchart": "replicaCount: 1\nzookeeper: {replicaCount: #, @}",
    "etcd": "image: {repository: bitnami/etcd}\nreplicaCount: #\n@",
    "consul": "image: {repository: bitnami/consul}\nreplicaCount: #\n@",
    "old kafka": "image: {repository: bitnami/kafka}\nreplicaCount: #\n@",
    "kafka controllers": "image: {repository: bitnami/kafka}\ncontroller: {replicaCount: #, @}",
    "kafka brokers": "image: {repository: bitnami/kafka}\nbroker: {replicaCount: #, @}",
    "elasticsearch masters": (
        "image: {repository: bitnami/elasticsearch, tag: 8.15.0}\nmaster: {replicaCount: #, @}"
    ),
    "elasticsearch data": (
        "image: {repository: bitnami/elasticsearch, tag: 8.15.0}\ndata: {replicaCount: #, @}"
    ),
    "mongodb": "architecture: replicaset\nreplicaCount: #\n@",
    "redis": "sentinel: {enabled: true}\nreplica: {replicaCount: #, @}",
    "redis cluster": "redis: {}\ncluster: {nodes: #, replicas: 0}\n@",
    "rocketmq": (
        "broker: {image: {repository: apache/rocketmq}, replicaCount: 1}\nnameserver: {}\n"
        "controller: {enabled: true, replicas: #, @}"
    ),
}


@pytest.fixture
def is_refused(tmp_path_factory):
    def read(chart, replicas, storage=CLAIM):
        text = CHARTS[chart].replace("#", replicas).replace("@", storage)
        folder = write(tmp_path_factory.mktemp("chart"), {"values.yaml": text})
        found = Inventory(SYSTEMS).read([str(folder)]).found
        problems = [problem.message for problem in found.problems]
        assert found.nodes or problems
        return any("existingClaim" in message for message in problems)

    return read


@pytest.mark.parametrize("chart", CHARTS)
def test_one_claim_is_refused_only_for_several_pods(is_refused, chart):
    assert is_refused(chart, "3")
    assert not is_refused(chart, "1")
    assert not is_refused(chart, "3", 'persistence: {existingClaim: ""}')


@pytest.mark.parametrize("chart", ["kafka controllers", "elasticsearch masters", "redis"])
def test_the_default_size_of_a_chart_counts(is_refused, chart):
    assert is_refused(chart, "null")


def test_zookeeper_also_has_a_claim_for_its_log(is_refused):
    assert is_refused("zookeeper", "3", "persistence: {dataLogDir: {existingClaim: log}}")


def test_a_claim_that_is_not_mounted_is_not_shared(is_refused):
    assert not is_refused("zookeeper", "3", "persistence: {enabled: false, existingClaim: data}")
