"""Reduced instances give the verdicts of the real sizes."""

from itertools import product

import pytest

from splitbrain.failures.evaluation import Evaluator, Policy
from splitbrain.failures.searcher import Searcher
from splitbrain.systems.redis.cluster import scenarios as cluster_table
from splitbrain.systems.redis.searches import reduce_replicas
from splitbrain.systems.redis.sentinel import scenarios as sentinel_table
from tests.systems.redis.deployments import cluster, sentinel
from tests.tiers.markers import marked


def test_a_failover_is_authorised_after_the_same_losses():
    for nodes, quorum, phantoms, lost in product(range(4, 10), range(1, 11), range(4), range(5)):
        real = {"nodes": nodes, "quorum": quorum, "phantoms": phantoms}
        small, failed = sentinel_table.reduce_sentinels(
            real | {"quorums": "", "isolated": 0, "same_master": True}, lost
        )
        authorised = nodes - lost >= quorum and 2 * (nodes - lost) > nodes + phantoms
        assert (3 - failed >= max(2, small["quorum"])) == authorised


def test_replicas_meet_the_same_thresholds():
    def comparisons(nodes):
        replicas, required = len(nodes) - 1, int(nodes[0]["min_replicas"])
        return replicas >= required, replicas > required, replicas > 2 * required

    for replicas, required in product(range(9), range(6)):
        nodes = [{"min_replicas": str(required)}] * (replicas + 1)
        kept = reduce_replicas(nodes, "partition")
        assert len(kept) <= 4 and comparisons(kept) == comparisons(nodes)


@pytest.fixture
def compare(monkeypatch):
    def verdicts(check):
        evaluator = Evaluator(check, Searcher(), Policy())
        parts = evaluator.evaluate(
            next(check.cases()), ["node-down", "partition", "host-down"]
        ).parts
        return sorted((part.scenario, part.property_name, part.verdict) for part in parts)

    def run(prepared):
        (check,) = prepared.checks
        reduced = verdicts(check)
        monkeypatch.setattr(sentinel_table, "reduce_sentinels", lambda values, lost=0: ({}, lost))
        monkeypatch.setattr(cluster_table, "reduce_masters", lambda size, row, lost: (size, lost))
        monkeypatch.setattr(sentinel_table, "reduce_replicas", lambda n, *_: dict(enumerate(n)))
        assert verdicts(check) == reduced

    return run


@pytest.mark.soak
@pytest.mark.parametrize(
    ("nodes", "quorum"),
    marked([*((4, q) for q in range(1, 6)), (5, 3), (5, 4), (5, 5)], release=[(4, 1), (4, 2)]),
)
def test_sentinels(tmp_path, compare, nodes, quorum):
    compare(sentinel(tmp_path, nodes=nodes, quorum=quorum, placement="sentinel1+sentinel2+redis1"))


@pytest.mark.release
@pytest.mark.parametrize(
    ("replicas", "required"),
    [
        pytest.param(3, 0, marks=pytest.mark.ci),
        (3, 2),
        pytest.param(3, 3, marks=pytest.mark.soak),
        pytest.param(4, 1, marks=pytest.mark.soak),
        pytest.param(4, 2, marks=pytest.mark.soak),
    ],
)
def test_replicas(tmp_path, compare, replicas, required):
    compare(
        sentinel(
            tmp_path,
            nodes=1,
            quorum=1,
            placement="redis1",
            replicas=replicas,
            min_replicas_to_write=required,
        )
    )


@pytest.mark.release
@pytest.mark.parametrize(
    "nodes",
    [
        pytest.param(4, marks=pytest.mark.ci),
        pytest.param(5, marks=pytest.mark.soak),
        pytest.param(6, marks=pytest.mark.soak),
    ],
)
def test_masters(tmp_path, compare, nodes):
    compare(cluster(tmp_path, nodes=nodes, elections=1, placement="m1+m2,m3+m4+m5"))
