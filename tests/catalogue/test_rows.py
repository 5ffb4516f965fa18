"""Each row of `splitbrain regress --slow` is a case."""

import pytest

from splitbrain.catalogue.catalogue import read
from splitbrain.catalogue.regression import run
from splitbrain.loading.registry import installed

CATALOGUES = [read(model) for model in installed() if model.catalogue]
#: The README's tier has each model's smallest bug, unless its control takes more transitions.
README_TRANSITIONS = 10_000


def smallest_bug(catalogue):
    small = [bug for bug in catalogue.bugs if bug.control_transitions <= README_TRANSITIONS]
    return min(small, key=lambda bug: (bug.slow, bug.control_transitions), default=None)


SMALLEST = [each.full_name(bug) for each in CATALOGUES if (bug := smallest_bug(each))]
SLOW = [each.full_name(row) for each in CATALOGUES for row in each.rows if row.slow]
ALL = [each.full_name(row) for each in CATALOGUES for row in each.rows]


@pytest.mark.ci(readme=8)
@pytest.mark.parametrize("name", [name for name in SMALLEST if name not in SLOW])
def test_the_smallest_bug_of_a_model_is_as_expected(name):
    assert not run(*name.split("/")).problems


@pytest.mark.release(ci=4)
@pytest.mark.parametrize("name", [name for name in ALL if name not in SMALLEST + SLOW])
def test_a_row_is_as_expected(name):
    assert not run(*name.split("/")).problems


# Only a row that takes over a minute may be left to the soak.
@pytest.mark.release(ci=1, soak=["kafka/five-reduced", "mongodb/five-reduced"])
@pytest.mark.parametrize("name", SLOW)
def test_a_slow_row_is_as_expected(name):
    assert not run(*name.split("/")).problems
