"""Cells of the rows for rollouts, partial partitions and failed disks agree with MongoDB and Redis.

The catalogue has MongoDB's violated cell, `psa-broken-link-stalls`.
"""

import resource
import signal
import subprocess

import pytest

from splitbrain.failures.evaluation import Evaluator, Policy
from splitbrain.failures.searcher import Searcher
from splitbrain.reproduce.counterexample import restore
from splitbrain.reproduce.jobs import prepare, stage
from splitbrain.reproduce.selection import reproducible
from splitbrain.reproduce.waiting import within
from tests.reproduce.conformance import conform
from tests.support.servers import require
from tests.systems.redis.deployments import sentinel

pytestmark = pytest.mark.release
NO_FAULT = {"crashes": 0, "partitions": 0, "requests": 2}
ROLLOUT = NO_FAULT | {"rollouts": 1, "gate": "rejoined"}
ONE_CUT = NO_FAULT | {"partitions": 1}
MONGODB = {"primary": 1, "terms": 5}


@pytest.mark.parametrize(
    ("model", "parameters", "faults"),
    [
        ("mongodb", MONGODB, ROLLOUT),
        pytest.param("mongodb", MONGODB, ONE_CUT | {"cuts": ["out-of"]}, marks=pytest.mark.soak),
        ("mongodb", MONGODB | {"members": "1,1,arbiter"}, ONE_CUT | {"cuts": ["intersecting"]}),
        pytest.param(
            "redis-sentinel",
            {"replicas": 1, "epochs": 2},
            ROLLOUT | {"rollouts": "redis=1"},
            marks=pytest.mark.soak,
        ),
        pytest.param(
            "redis-cluster",
            {"replicas": 1},
            ROLLOUT | {"rollouts": "m1=1,r1=1"},
            marks=pytest.mark.soak,
        ),
    ],
    ids=["mongodb-rollout", "mongodb-one-way", "mongodb-arbiter", "sentinel", "cluster"],
)
def test_writes_resume_where_the_cell_holds(model, parameters, faults):
    require(model)
    result = conform(model, parameters, faults, seed=0)
    assert result.explained and len(result.comparisons) >= 3, str(result)
    assert result.comparisons[-1].observed, str(result)


def test_a_rollout_without_persistence_erases_the_data(tmp_path):
    require("redis-sentinel")
    (check,) = sentinel(tmp_path, both='save ""', replicas=1).checks
    evaluator = Evaluator(check, Searcher(), Policy())
    cells = evaluator.evaluate(next(check.cases()), ["rolling-restart"]).cells
    (cell,) = (cell for cell in cells if cell.status == "error")
    outcome = stage(prepare(restore(reproducible(cell.result.trace))))
    assert (cell.property_name, outcome.verdict) == ("the_data_set_survives", "reproduced"), outcome


def small_files():
    signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
    resource.setrlimit(resource.RLIMIT_FSIZE, (10_000, 10_000))


@pytest.mark.parametrize("appendfsync", ["everysec", "always"])
def test_a_failed_write_gives_misconf_or_ends_the_server(tmp_path, appendfsync):
    require("redis-sentinel")
    options = f"--port 0 --unixsocket s --appendonly yes --appendfsync {appendfsync}"

    def reply(*command):
        words = ["redis-cli", "-s", "s", *command]
        return subprocess.run(words, cwd=tmp_path, capture_output=True, text=True).stdout

    with subprocess.Popen(
        ["redis-server", *options.split()],
        cwd=tmp_path,
        stdout=subprocess.DEVNULL,
        preexec_fn=small_files,
    ) as server:
        try:
            assert within(30, lambda: "PONG" in reply("PING"))
            reply("SET", "key", "x" * 20_000)
            if appendfsync == "always":
                assert server.wait(30) == 1
            else:
                assert within(30, lambda: "MISCONF" in reply("PING"))
                assert "MISCONF" in reply("SET", "key", "x")
        finally:
            server.kill()
