"""Packed replies, and the chain that replaces them when a reply's number does not fit."""

import pytest
from attrs import evolve

from splitbrain import Budget
from splitbrain.loading.registry import find
from splitbrain.search.api import Limits
from tests.support.table_samples import Question, assert_agreement, told


@pytest.mark.parametrize("drops", [0, 1])
@pytest.mark.parametrize("bits", [0, 18, 60], ids=["chained", "mixed", "packed"])
def test_the_width_of_replies_changes_no_result(bits, drops, monkeypatch):
    monkeypatch.setattr("splitbrain.table.tabulate.tables.REPLY_BITS", bits)
    model = find("redis-sentinel").protocol()
    environment = evolve(model.environment, budget=Budget(crashes=1, drops=drops))
    assert_agreement(Question(model, environment, (), limits=Limits(states=200)))


@pytest.mark.release
def test_the_coarse_replies_of_sentinel_change_no_result():
    model = find("redis-sentinel").protocol()

    class WithFullReplies(type(model)):
        def repairs(self, one, others):
            return super().repairs(one, others)

    budget = Budget(crashes=1, partitions=1)
    environment = evolve(model.environment, budget=budget)
    coarse, full = (
        Question(one, environment, (), limits=Limits(states=30_000)).tables()
        for one in (model, WithFullReplies())
    )
    assert told(coarse) == told(full)
