"""Rollouts, failed disks and lasting partitions in the tables of Sentinel and Redis Cluster."""

import pytest

from splitbrain import check
from splitbrain.failures.evaluation import Evaluator, Policy
from splitbrain.failures.searcher import Searcher
from splitbrain.models.redis_cluster.model import RedisCluster
from splitbrain.models.redis_sentinel.model import RedisSentinel
from tests.support.systems import judged
from tests.systems.redis.deployments import cluster, sentinel

ALWAYS = "appendonly yes\nappendfsync always"


def cell(prepared, row, question):
    (found,) = prepared.checks
    cells = Evaluator(found, Searcher(), Policy()).evaluate(next(found.cases()), [row]).cells
    (one,) = (each for each in cells if each.question == question)
    return one.status, one.finding and one.finding.rule


@pytest.mark.release
@pytest.mark.parametrize(
    ("lines", "row", "question", "expected"),
    [
        ("", "disk-stall", "availability", ("known limit", "redis/cluster-disk-error")),
        (ALWAYS, "disk-stall", "availability", ("holds", None)),
        ('save ""', "disk-stall", "availability", ("holds", None)),
        ("", "partition", "availability", ("known limit", "redis/cluster-minority")),
        ("", "partial-partition", "availability", ("not applicable", None)),
        ("", "rolling-restart", "availability", ("holds", None)),
        ('save ""', "rolling-restart", "data-loss", ("error", "redis/empty-restart")),
    ],
)
def test_cluster(tmp_path, lines, row, question, expected):
    assert cell(cluster(tmp_path, lines), row, question) == expected


@pytest.mark.parametrize(
    ("given", "row", "expected"),
    [
        ({"replicas": 1}, "disk-stall", ("holds", None)),
        pytest.param(
            {"replicas": 1, "replica": "replica-priority 0"},
            "disk-stall",
            ("error", "redis/replica-priority"),
            marks=pytest.mark.release,
        ),
        pytest.param(
            {"replicas": 2, "both": "min-replicas-to-write 1"},
            "partition",
            ("warning", "redis/min-replicas"),
            marks=pytest.mark.release,
        ),
    ],
)
def test_availability_with_sentinel(tmp_path, given, row, expected):
    assert cell(sentinel(tmp_path, **given), row, "availability") == expected


@pytest.mark.release
def test_quorum_1_gets_one_warning_with_a_trace(tmp_path):
    findings = judged(sentinel(tmp_path, quorum=1, replicas=1)).findings
    (warning,) = (f for f in findings if f.diagnostic.rule == "redis/sentinel-low-quorum")
    assert warning.diagnostic.severity == "warning" and warning.cells


def verdict(model, name, **faults):
    faults = {"crashes": 0, "partitions": 0, **faults}
    return str(check(model, properties=[name], **faults).verdicts[name])


@pytest.mark.parametrize(
    ("model", "master"),
    [(RedisSentinel(replicas=0, nodes=1), "redis1=1"), (RedisCluster(replicas=0), "m1=1")],
    ids=["sentinel", "cluster"],
)
def test_an_orderly_stop_saves_the_writes_that_a_crash_loses(model, master):
    name = "acknowledged_writes_survive"
    assert verdict(model, name, requests=1, rollouts=master) == "holds"
    assert verdict(model, name, requests=1, crashes=master, restarts=1) == "violated"


@pytest.mark.release
def test_no_replica_syncs_from_a_master_that_restarts_as_an_empty_replica():
    model = RedisSentinel(
        replicas=1,
        candidates=1,
        persistence="none",
        data_set=True,
        restarts_as_replica=True,
        replica_validity=True,
    )
    assert verdict(model, "the_data_set_survives", crashes="redis1=1", restarts=1) == "holds"


@pytest.mark.release
@pytest.mark.parametrize(("lines", "stops"), [("", False), (ALWAYS, True)])
def test_the_table_says_whether_a_failed_disk_stops_the_process(tmp_path, lines, stops):
    (found,) = cluster(tmp_path, lines).checks
    evaluator = Evaluator(found, Searcher(), Policy())
    notes = evaluator.evaluate(next(found.cases()), ["disk-stall"]).notes
    assert any("hangs; a process that cannot write stops" in note for note in notes) == stops
