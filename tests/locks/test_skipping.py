"""The search agrees with one that skips no poll or instant, on random programs."""

import pytest

from tests.locks.random_programs import random_program
from tests.locks.support import violations
from tests.tiers.markers import marked


def violated(model):
    return set(violations(model, all_properties=True))


# The violation of the first program needs a fault that ends at a deadline.
@pytest.mark.soak
@pytest.mark.parametrize("seed", marked(range(200), release=range(16, 32)))
def test_branching_at_every_poll_and_tick_finds_no_further_violation(seed):
    unbounded = random_program(seed, repeats=None, tick_ms=500)
    assert violated(random_program(seed)) == violated(unbounded)


def test_an_outage_can_end_just_before_its_first_request_times_out():
    assert "exclusive" in violated(random_program(198))


@pytest.mark.release
@pytest.mark.parametrize("fault", ["slow_calls", "pauses", "outages"])
def test_a_short_delay_shows_an_overlap_that_a_long_one_would_excuse(fault):
    """The program checks the lock before it takes it, and no race is allowed to show that."""
    budgets = {"slow_calls": 0, fault: 1}
    assert "exclusive" in violated(random_program(126, **budgets))


def reachable_symptoms(model):
    graph = model.state_graph
    visited = {graph.start}
    frontier = [graph.start]
    while frontier:
        new = graph.successors(frontier.pop()).keys() - visited
        visited |= new
        frontier += new
    return {graph.states[key].symptoms(model.calibration.timing) for key in visited}


@pytest.mark.soak
@pytest.mark.parametrize("seed", marked(range(40), ci=range(2), release=range(2, 8)))
def test_joining_forced_steps_and_merging_states_hides_no_symptom(seed, monkeypatch):
    joined = reachable_symptoms(random_program(seed))
    monkeypatch.setattr("splitbrain.locks.graph.MAX_EDGE_STEPS", 1)
    monkeypatch.setattr("splitbrain.locks.state.LockState.forget_unused", lambda state: None)
    assert joined == reachable_symptoms(random_program(seed))
