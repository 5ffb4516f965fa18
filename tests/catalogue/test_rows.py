"""Each row of `splitbrain regress --slow` is a case, so that a run can resume between rows."""

import pytest

from splitbrain.catalogue.catalogue import read
from splitbrain.catalogue.regression import run
from splitbrain.loading.registry import installed

ROWS = [(model.name, row) for model in installed() if model.catalogue for row in read(model).rows]


@pytest.mark.sampled(0, extended=50, rest="release")
@pytest.mark.parametrize("name", [f"{model}/{row.name}" for model, row in ROWS if not row.slow])
def test_a_row_is_as_expected(name):
    assert not run(*name.split("/")).problems


@pytest.mark.slow
@pytest.mark.parametrize("name", [f"{model}/{row.name}" for model, row in ROWS if row.slow])
def test_a_slow_row_is_as_expected(name):
    assert not run(*name.split("/")).problems
