"""etcd and Consul do what the cells of `rolling-restart` and `partial-partition` say."""

from functools import partial

import pytest

from splitbrain.failures.evaluation import Evaluator, Policy
from splitbrain.failures.searcher import Searcher
from splitbrain.loading.registry import find_installed
from splitbrain.reproduce.counterexample import restore
from splitbrain.reproduce.jobs import prepare, stage
from splitbrain.reproduce.sandbox import run_isolated
from splitbrain.reproduce.servers import driver_for
from tests.reproduce import samples
from tests.reproduce.conformance import conform
from tests.support.places import ROOT
from tests.support.servers import require
from tests.support.systems import configured
from tests.tiers.markers import marked

pytestmark = pytest.mark.release
FILES = {
    "etcd": ROOT / "tests/systems/etcd/contract/recommended-3/etcd.conf.yml",
    "consul": ROOT / "tests/systems/consul/contract/recommended-3",
}
#: The packaged Consul has no pre-vote.
SETTINGS = {"etcd": {}, "consul": {"pre_vote": False, "bootstrap_expect": "all"}}
#: Server 0 is the leader. With three servers, a star is one broken link.
CUTS = {
    "link": {(0, 1), (1, 0)},
    "into-leader": {(1, 0), (2, 0)},
    "out-of-leader": {(0, 1), (0, 2)},
    "into-follower": {(0, 1), (2, 1)},
    "out-of-follower": {(1, 0), (1, 2)},
}


def cells(system, row, **settings):
    (check,) = configured(system, FILES[system], **SETTINGS[system], **settings).checks
    return Evaluator(check, Searcher(), Policy()).evaluate(next(check.cases()), [row]).cells


@pytest.mark.parametrize(
    ("system", "row", "settings"),
    [
        ("etcd", "rolling-restart", {"ephemeral": "true"}),
        pytest.param("etcd", "partial-partition", {"nodes": 4}, marks=pytest.mark.soak),
        pytest.param("consul", "rolling-restart", {"gate": "started"}, marks=pytest.mark.soak),
    ],
    ids=str,
)
def test_a_violated_cell_reproduces(system, row, settings):
    require(system)
    *_, availability = cells(system, row, **settings)
    outcome = stage(prepare(restore(availability.result.trace)))
    assert outcome.verdict == "reproduced", outcome


@pytest.mark.soak
@pytest.mark.parametrize("system", marked(FILES, release=["etcd"]))
def test_a_rollout_that_holds_keeps_a_writer_and_its_keys(system):
    require(system)
    assert {cell.verdict for cell in cells(system, "rolling-restart")} == {"holds"}
    timely = {"timers": "detector", "first_leader": 1} if system == "etcd" else {}
    world = {"crashes": 0, "restarts": 0, "requests": 3, "rollouts": 1, "gate": "rejoined"}
    result = conform(system, {**SETTINGS[system], **timely, "terms": 6}, world, seed=0)
    assert result.explained, str(result)
    assert [step.input.kind for step in result.comparisons].count("ready") == 3
    assert all(len(step.observed) == 1 for step in result.comparisons), str(result)


@pytest.mark.parametrize("system", FILES)
def test_partial_partitions_hold(system):
    assert {cell.verdict for cell in cells(system, "partial-partition")} == {"holds"}


@pytest.mark.soak
@pytest.mark.parametrize("cut", marked(CUTS, release=["link"]))
@pytest.mark.parametrize("system", FILES)
def test_writes_resume_during_a_partial_partition(system, cut):
    require(system)
    model = find_installed(system)
    driver = driver_for(model, model.build(SETTINGS[system]))
    violations = run_isolated(partial(samples.under_cut, driver, CUTS[cut]))
    assert not any(violations), violations
