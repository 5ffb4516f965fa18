"""The size of an ECK node set that an autoscaler controls."""

import pytest

from tests.support.systems import audited, write

CLUSTER = """\
apiVersion: elasticsearch.k8s.elastic.co/v1
kind: Elasticsearch
metadata: {name: shop}
spec:
  version: 8.15.0
  nodeSets:
    - {name: masters, count: 3, config: {node.roles: [master]}}
    - {name: store, %s config: {node.roles: [data, ingest]}}
"""
AUTOSCALER = """\
apiVersion: autoscaling.k8s.elastic.co/v1alpha1
kind: ElasticsearchAutoscaler
metadata: {name: scaler}
spec:
  elasticsearchRef: {name: %s}
  policies: [{name: p, roles: [%s], resources: {nodeCount: {min: %d, max: %d}}}]
"""


@pytest.mark.parametrize(
    ("count", "policy", "pods"),
    [
        ("", ("shop", "ingest, data", 2, 6), 5),
        ("count: 1,", ("shop", "data, ingest", 2, 6), 5),
        ("count: 4,", ("shop", "data, ingest", 1, 1), 4),
        ("count: 4,", ("other", "data, ingest", 2, 6), 7),
        ("count: 4,", ("shop", "data, ingest", 1, 6), None),
        ("count: 4,", ("shop", "master", 3, 5), None),
        ("", ("other", "data, ingest", 2, 6), None),
    ],
)
def test_the_size_is_the_minimum_or_unknown(tmp_path, count, policy, pods):
    files = {"search/es.yaml": CLUSTER % count, "scaling/es.yaml": AUTOSCALER % policy}
    (row,) = audited(write(tmp_path, files))
    assert (None if row.problems else row.target.cluster.size) == pods
    assert all("autoscaler" in problem.message for problem in row.problems)
