"""The visited set grows towards the expected number of states."""

import pytest

from splitbrain.table.encoding.packing import RowLayout
from splitbrain.table.search import state_store
from splitbrain.table.search.state_store import StateStore
from splitbrain.table.search.workers import WorkerPool


def slots_after_growth(expected, memory=None):
    store = StateStore(RowLayout([8]), WorkerPool(1), memory=memory)
    before, store.expected = len(store.slots), expected
    store.make_room(store.room + 1)
    return len(store.slots) // before


@pytest.mark.parametrize(("expected", "factor"), [(0, 4), (40_000, 4), (60_000, 8), (10**9, 8)])
def test_a_step_of_growth_is_larger_if_the_set_would_be_outgrown(expected, factor):
    assert slots_after_growth(expected) == factor


def test_an_expectation_never_uses_scarce_memory(monkeypatch):
    monkeypatch.setattr(state_store, "resident", lambda: 0)
    assert slots_after_growth(60_000, memory=1 << 20) == 4
    assert slots_after_growth(60_000, memory=1 << 30) == 8
