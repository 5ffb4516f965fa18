"""Each parameter alone changes etcd's failure table, and reduced instances keep the verdicts."""

from functools import partial
from pathlib import Path

import pytest
from attrs import evolve

from splitbrain.failures.evaluation import Evaluator, Policy
from splitbrain.failures.searcher import Searcher
from splitbrain.systems.etcd.scenarios import scenarios
from tests.support.systems import configured, judged

FILE = Path(__file__).parent / "contract/recommended-3/etcd.conf.yml"
slow = partial(pytest.param, marks=pytest.mark.release)


def row(scenario, largest=3, **settings):
    (check,) = configured("etcd", FILE, **settings).checks
    check = evolve(check, rules=evolve(check.rules, scenarios=partial(scenarios, largest=largest)))
    return Evaluator(check, Searcher(), Policy()).evaluate(next(check.cases()), [scenario]).cells


def initials(cells):
    """Split brain, data loss and availability: holds, error, warning, not applicable."""
    return "".join(cell.status[0] for cell in cells)


@pytest.mark.parametrize(
    ("scenario", "settings", "expected", "rule"),
    [
        ("restart", {"force_new_cluster": "true"}, "eeh", "etcd/force-new-cluster"),
        ("startup", {"tokens": "a/b/c"}, "nne", "etcd/cluster-id-mismatch"),
        ("node-down", {"tokens": "a/b/b"}, "hhw", "etcd/cluster-id-mismatch"),
        ("startup", {"initial_cluster": "1,2,3//"}, "nne", "etcd/missing-members"),
        ("startup", {"existing": "true", "ephemeral": "true"}, "nne", "etcd/nothing-to-join"),
        ("restart", {"replaced": True, "ephemeral": "true"}, "nnn", None),
        ("restart-all", {"replaced": True}, "uuu", None),
        ("node-down", {"nodes": 2}, "hhw", "quorum/two-voters"),
        ("two-down", {"nodes": 4}, "nnn", None),
        ("two-down", {"nodes": 5, "tokens": "a/b/b/b/b"}, "hhw", "etcd/cluster-id-mismatch"),
        ("pause", {"nodes": 2}, "hhw", "quorum/two-voters"),
        ("partition", {"nodes": 4}, "hhw", "quorum/even-voters"),
        ("partition", {"nodes": 4, "pre_vote": False}, "hhw", "quorum/even-voters"),
        ("node-down", {"nodes": 2, "pre_vote": False}, "hhw", "quorum/two-voters"),
        ("restart", {"unsafe_no_fsync": "true"}, "hhh", None),
        ("disk-stall", {"nodes": 2}, "hhw", "quorum/two-voters"),
        ("rolling-restart", {"nodes": 2}, "hhw", "quorum/two-voters"),
        ("rolling-restart", {"replaced": True}, "nnn", None),
        slow("disk-stall", {}, "hhh", None),
        slow("rolling-restart", {"remove_on_stop": True}, "hhw", "etcd/member-removed-on-stop"),
        slow("restart-all", {"remove_on_stop": True}, "hhw", "etcd/member-removed-on-stop"),
        slow("rolling-restart", {"ephemeral": "true"}, "hhw", "etcd/ephemeral-storage"),
        slow("rolling-restart", {"nodes": 5, "ephemeral": "2"}, "hhw", "etcd/ephemeral-storage"),
        slow("rolling-restart", {"force_new_cluster": "2"}, "eew", "etcd/force-new-cluster"),
        slow("rolling-restart", {"pre_vote": False, "atomic_apply": False}, "hhh", None),
        slow(
            "rolling-restart",
            {"gate": "started", "tokens": "a/b/b"},
            "hhw",
            "etcd/cluster-id-mismatch",
        ),
        slow("partial-partition", {"pre_vote": False}, "hhh", None),
        slow("partial-partition", {"nodes": 5}, "hhw", "etcd/constrained-election"),
        slow("startup", {"initial_cluster": "1/1,2,3/1,2,3"}, "eeh", "etcd/separate-clusters"),
        slow("startup", {"initial_cluster": "1/1,2/1,2,3", "existing": "2,3"}, "hhh", None),
        slow("restart", {"ephemeral": "true"}, "eeh", "etcd/ephemeral-storage"),
        slow("restart", {"atomic_apply": False}, "heh", "etcd/inconsistent-index"),
        slow("power-loss", {"unsafe_no_fsync": "true"}, "eeh", "etcd/unsafe-no-fsync"),
        slow(
            "restart",
            {"unsafe_no_fsync": "true", "buffered_wal": True},
            "eeh",
            "etcd/unsafe-no-fsync",
        ),
        slow("host-down", {"shared_hosts": "1,2"}, "hhw", "quorum/shared-host"),
        slow("host-down", {"nodes": 5, "shared_hosts": "1,2/3,4"}, "hhh", None),
    ],
    ids=str,
)
def test_cells(scenario, settings, expected, rule):
    cells = row(scenario, **settings)
    assert initials(cells) == expected
    assert {cell.finding.rule for cell in cells if cell.finding} == {rule} - {None}


@pytest.mark.release
@pytest.mark.parametrize(
    "settings",
    [
        pytest.param({"initial_cluster": "1/2/3"}, marks=pytest.mark.ci),
        {"tokens": "a/b/c"},
        {"atomic_apply": False},
        {"existing": "true", "ephemeral": "true"},
        {"nodes": 5, "force_new_cluster": "2", "pre_vote": False},
    ],
    ids=str,
)
def test_errors_have_a_verified_fix(settings):
    (table,) = judged(configured("etcd", FILE, **settings)).tables
    assert table.fix and {*table.fix.changes} == {*settings} - {"nodes", "pre_vote"}
    assert "undetermined" not in {cell.status for cell in table.cells}


@pytest.mark.release
@pytest.mark.parametrize(
    ("scenario", "settings"),
    [
        ("node-down", {"nodes": 4}),
        ("partition", {"nodes": 4}),
        pytest.param(
            "restart",
            {"nodes": 5, "initial_cluster": "true/true/true/true/", "ephemeral": "1"},
            marks=pytest.mark.soak,
        ),
        ("node-down", {"nodes": 5}),
        pytest.param("rolling-restart", {"nodes": 4}, marks=pytest.mark.soak),
        pytest.param("two-down", {"nodes": 5}, marks=pytest.mark.soak),
        ("restart", {"nodes": 4, "ephemeral": "true"}),
        pytest.param("restart", {"nodes": 4, "force_new_cluster": "true"}, marks=pytest.mark.soak),
        pytest.param(
            "node-down", {"nodes": 5, "initial_cluster": "true/true/true//"}, marks=pytest.mark.soak
        ),
        ("restart", {"nodes": 5, "initial_cluster": "true/true/true//", "ephemeral": "1"}),
        pytest.param("restart", {"nodes": 3, "ephemeral": "2"}, marks=pytest.mark.soak),
        pytest.param(
            "restart",
            {"initial_cluster": "1/1,2/1,2,3", "existing": "2,3", "ephemeral": "1"},
            marks=pytest.mark.soak,
        ),
    ],
    ids=str,
)
def test_reduced_instance_has_the_real_verdicts(scenario, settings):
    assert initials(row(scenario, 0, **settings)) == initials(row(scenario, 5, **settings))
