"""Each row of `splitbrain regress --slow` is a case."""

import pytest

from splitbrain.catalogue.catalogue import plan_of_scope, read
from splitbrain.catalogue.regression import run
from splitbrain.loading.registry import installed
from tests.tiers.markers import marked

CATALOGUES = [read(model) for model in installed() if model.catalogue]
#: CI has each model's smallest bug, unless its control takes more transitions.
CI_TRANSITIONS = 10_000


def smallest_bug(catalogue):
    small = [bug for bug in catalogue.bugs if bug.control_transitions <= CI_TRANSITIONS]
    return min(small, key=lambda bug: (bug.slow, bug.control_transitions), default=None)


SMALLEST = [each.full_name(bug) for each in CATALOGUES if (bug := smallest_bug(each))]
SLOW = [each.full_name(row) for each in CATALOGUES for row in each.rows if row.slow]
ALL = [each.full_name(row) for each in CATALOGUES for row in each.rows]
SMALL = [name for name in SMALLEST if name not in SLOW]
SMALL_SCOPES = [
    each.full_name(row)
    for each in CATALOGUES
    for row in each.scopes
    if not row.slow
    and row.transitions < 100_000
    and plan_of_scope(each.model, row).environment.budget.has_crashes
]
#: The README's tier has these.
TINY = {"bully/one-link-deposes-leader", "consul/commit-with-half", "raft/commit-index-falls"}


@pytest.mark.parametrize("name", marked(SMALL, ci=set(SMALL) - TINY))
def test_the_smallest_bug_of_a_model_is_as_expected(name):
    assert not run(*name.split("/")).problems


@pytest.mark.release
@pytest.mark.parametrize(
    "name",
    marked(
        [name for name in ALL if name not in SMALLEST + SLOW],
        ci=[
            "etcd-membership/second-member-never-starts",
            "non-blocking-commit/three",
            "redis-cluster/one-master-stops-all",
        ],
    ),
)
def test_a_row_is_as_expected(name):
    assert not run(*name.split("/")).problems


@pytest.mark.release
@pytest.mark.parametrize("name", SMALL_SCOPES)
def test_a_shipped_pass_does_not_rest_on_a_crashed_node(name, monkeypatch):
    exemption = "splitbrain.checks.provisional.crashed_nodes.is_shipped_check"
    monkeypatch.setattr(exemption, lambda protocol, properties: False)
    assert not run(*name.split("/")).problems


# Only a row that takes over a minute may be left to the soak.
@pytest.mark.release
@pytest.mark.parametrize("name", marked(SLOW, soak=["kafka/five-reduced", "mongodb/five-reduced"]))
def test_a_slow_row_is_as_expected(name):
    assert not run(*name.split("/")).problems
