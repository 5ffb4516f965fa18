"""When a sweep checks a point again with reductions."""

import pytest

from splitbrain import Simulation
from splitbrain.cli.commands import sweep
from tests.support.counting import Counting


@pytest.mark.parametrize(
    ("threshold_states", "may_reduce", "states"), [(5, True, 10), (5, False, 27), (100, True, 27)]
)
def test_only_a_large_point_is_reduced(monkeypatch, threshold_states, may_reduce, states):
    # Three nodes with three terms each have 27 states, or 10 up to symmetry.
    monkeypatch.setattr(sweep, "STATES_BEFORE_REDUCTIONS", threshold_states)
    plan = Simulation(Counting(nodes=3)).plan.searched(engine="reference")
    _, report = sweep._checked(plan, progress=None, may_reduce=may_reduce)
    assert (report.verdict, report.exploration.counts.distinct) == ("holds", states)
