"""A table says when its passes assume clean crashes."""

import pytest

from splitbrain.failures.cells import Cell
from splitbrain.failures.fault_notes import CLEAN_CRASH_ASSUMPTION, crash_assumptions
from splitbrain.failures.jobs import Job
from tests.support.places import ROOT
from tests.support.systems import audited, judged


@pytest.mark.parametrize(
    ("faults", "name", "verdict", "is_assumed"),
    [
        ({"crashes": 1}, "metadata_can_be_committed", "holds", True),
        ({"crashes": 1}, "metadata_can_be_committed", "violated", False),
        ({"crashes": 1}, "election_safety", "holds", False),
        ({"crashes": 1, "crash_mode": "abrupt"}, "metadata_can_be_committed", "holds", False),
        ({"partitions": 1}, "metadata_can_be_committed", "holds", False),
    ],
)
def test_only_a_pass_that_a_loss_could_break_assumes_clean_crashes(
    faults, name, verdict, is_assumed
):
    job = Job("kraft", (), tuple(faults.items()), (name,))
    cell = Cell("node-down", "availability", verdict, job=job)
    assert (CLEAN_CRASH_ASSUMPTION in crash_assumptions([cell])) == is_assumed


@pytest.mark.parametrize(("system", "is_assumed"), [("zookeeper", True), ("etcd", False)])
def test_a_table_lists_clean_crashes_among_its_assumptions(system, is_assumed):
    (prepared,) = audited(ROOT / "tests/systems" / system / "contract/recommended-3")
    assert (CLEAN_CRASH_ASSUMPTION in judged(prepared).assumptions) == is_assumed
