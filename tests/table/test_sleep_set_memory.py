"""Sleep sets reserve large blocks only if the address space allows it."""

import sys

import pytest

from splitbrain.host.memory import growth_limit
from splitbrain.table.encoding.capacities import NORMAL
from splitbrain.table.search.sleep_sets import SleepSets


@pytest.mark.skipif(
    sys.platform != "linux", reason="not on this machine: only Linux enforces the limit"
)
def test_two_levels_fit_into_a_small_address_space():
    masks = SleepSets(NORMAL, enabled=True)
    with growth_limit(40 << 20):
        masks.begin_level(0, 50_000)
        masks.begin_level(50_000, 150_000)
    assert len(masks.of_new(150_000, 400_000)) == 250_000
