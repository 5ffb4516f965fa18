"""ZooKeeper's failure table, and its reduced instances."""

from functools import partial
from pathlib import Path

import pytest
from attrs import evolve

from splitbrain.errors import ModelError
from splitbrain.failures.evaluation import Evaluator, Policy
from splitbrain.failures.searcher import Searcher
from splitbrain.models.zab.model import Zab
from splitbrain.models.zab.quorums import is_quorum
from splitbrain.systems.zookeeper.scenarios import scenarios
from tests.support.systems import configured

THREE = Path(__file__).parent / "contract/recommended-3/zoo.cfg"
GROWING = "1:2:3/1:2:3" + "/1:2:3:4:5" * 3
slow = partial(pytest.param, marks=pytest.mark.release)


def violated(scenario, changes, largest=3):
    (check,) = configured("zab", THREE).checks
    check = evolve(check, rules=evolve(check.rules, scenarios=partial(scenarios, largest=largest)))
    evaluator = Evaluator(check, Searcher(), Policy())
    cells = evaluator.evaluate(check.complete(changes), [scenario]).cells
    assert "undetermined" not in {cell.verdict for cell in cells}
    return " ".join(cell.question for cell in cells if cell.verdict == "violated")


@pytest.mark.release
@pytest.mark.parametrize(
    ("scenario", "changes", "expected"),
    [
        pytest.param("startup", {"myids": "1,1,1"}, "availability", marks=pytest.mark.ci),
        ("startup", {"myids": "1,1,3"}, ""),
        ("startup", {"nodes": 2, "server_lists": "1/2"}, "split-brain data-loss"),
        ("node-down", {"myids": "1,2,0"}, "availability"),
        ("node-down", {"nodes": 2}, "availability"),
        ("node-down", {"groups": "1:2:3", "weights": "1=3"}, "availability"),
        pytest.param("host-down", {"shared_hosts": "1,2"}, "availability", marks=pytest.mark.ci),
        ("host-down", {"nodes": 5, "shared_hosts": "1,2/3,4"}, ""),
        ("host-down", {"nodes": 5, "shared_hosts": "1,2,3"}, "availability"),
        ("restart", {"nodes": 1, "force_sync": False}, "data-loss"),
        ("restart", {"nodes": 2, "ephemeral": "all"}, ""),
        ("disk-stall", {}, ""),
        ("disk-stall", {"nodes": 2}, "availability"),
        slow("partial-partition", {}, ""),
        slow("partial-partition", {"nodes": 5}, "availability"),
        slow("rolling-restart", {"force_sync": False}, ""),
        slow("rolling-restart", {"ephemeral": "all"}, "data-loss"),
        slow("restart", {"ephemeral": "1"}, "data-loss"),
        slow("restart", {"force_sync": False, "synced": "2,3"}, "data-loss"),
        slow("restart", {"force_sync": False, "synced": "1,2,3"}, ""),
        slow("partition", {"nodes": 4}, "availability"),
        slow("partition", {"server_lists": "1:2:3/1:2:3/1:2:3@3=3"}, "split-brain data-loss"),
        slow("startup", {"nodes": 5, "server_lists": GROWING}, "split-brain data-loss"),
        slow("restart-all", {"epoch_first": True}, "data-loss"),
    ],
)
def test_each_fact_changes_its_cell(scenario, changes, expected):
    assert violated(scenario, changes) == expected


@pytest.mark.release
@pytest.mark.parametrize(
    ("scenario", "changes"),
    [
        pytest.param("node-down", {"nodes": 4}, marks=pytest.mark.ci),
        ("node-down", {"nodes": 5}),
        pytest.param("node-down", {"nodes": 4, "myids": "1,2,3,0"}, marks=pytest.mark.soak),
        pytest.param("node-down", {"nodes": 4, "groups": "1:2,3:4"}, marks=pytest.mark.soak),
        ("host-down", {"nodes": 4, "shared_hosts": "1,2"}),
        pytest.param("restart", {"nodes": 4, "force_sync": False}, marks=pytest.mark.soak),
        pytest.param("restart", {"nodes": 4, "ephemeral": "all"}, marks=pytest.mark.soak),
        pytest.param("partition", {"nodes": 4}, marks=pytest.mark.soak),
    ],
)
def test_reduced_and_real_ensembles_agree(scenario, changes):
    assert violated(scenario, changes) == violated(scenario, changes, largest=5)


@pytest.mark.parametrize(
    ("present", "groups", "weights", "expected"),
    [
        ((1, 2, 4, 5), "1:2:3,4:5:6,7:8:9", "", True),
        ((1, 4, 7, 8), "1:2:3,4:5:6,7:8:9", "", False),
        ((1,), "1:2:3", "1=3", True),
        ((2, 3), "1:2:3", "1=2", False),
        ((1, 2), "1:2,3:4", "3=0,4=0", True),
        ((1, 2), "1:2,3:4", "", False),
    ],
)
def test_a_quorum_by_weight(present, groups, weights, expected):
    """The ZooKeeper Administrator's Guide, group and weight; QuorumHierarchical.containsQuorum."""
    assert is_quorum(present, groups, weights) == expected


@pytest.mark.parametrize(
    "parameters", [{"groups": "1:2"}, {"groups": "1:2:3,3"}, {"groups": "a"}, {"weights": "1=2"}]
)
def test_groups_that_zookeeper_refuses(parameters):
    with pytest.raises(ModelError, match=r"groups|weights"):
        Zab(**parameters)
