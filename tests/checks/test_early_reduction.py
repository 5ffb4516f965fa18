"""Reductions begin when a sample shows their gain, or at the memory limit."""

from weakref import WeakSet

import pytest
from attrs import evolve

from splitbrain import check
from splitbrain.checks.plan import Plan
from splitbrain.checks.reducing import auto_reduction, gain
from splitbrain.search import thresholds
from splitbrain.search.exhaustive import Explorer
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from tests.checks.dials import Dials, WithFailingClaim
from tests.support.epaxos import EPaxos


def test_a_sample_of_all_states_gives_the_exact_gain(monkeypatch):
    monkeypatch.setattr(gain, "PAIRS_PER_STATE", 100)
    system = check(EPaxos(nodes=2, ballots=1)).report.plan.system()
    start = next(system.initial_states())
    (_, asked), _ = system.successors(start)
    # Both nodes are in ballot 1 now, so each ignores the other's Prepare.
    (dueling,) = (state for action, state in system.successors(asked) if action.kind == "timeout")
    states = [dueling, evolve(dueling, flight=()), asked, evolve(asked, flight=())]
    assert gain.dead_message_gain(system, lambda at: states[int(at * 4)], 4) == (2 + 2 + 1 + 1) / 4
    assert gain.dead_message_gain(system, lambda at: start, 1) == 1


@pytest.fixture
def sampling(monkeypatch):
    monkeypatch.setattr(thresholds, "STATES_BEFORE_SAMPLE", 300)
    # The search is projected to reach this size, but ends before.
    monkeypatch.setattr(thresholds, "WORK_WORTH_PASSES", 3_001)
    monkeypatch.setattr(thresholds, "MAX_LAST_STEPS", 0)
    # A symmetry would multiply the gain.
    monkeypatch.setattr("splitbrain.checks.run.find_groups", lambda plan: ())


def reduced_after(**options):
    return check(EPaxos(ballots=2), reduce="auto", max_states=3_000, **options).report.reduced_after


@pytest.mark.release
def test_the_sample_does_not_depend_on_the_engine(sampling, monkeypatch):
    estimates = []

    def record(*arguments):
        estimates.append(gain.dead_message_gain(*arguments))
        return 1

    monkeypatch.setattr(auto_reduction, "dead_message_gain", record)
    for options in ({"engine": "reference"}, {"engine": "table", "workers": 2}):
        assert reduced_after(**options) is None
    half = len(estimates) // 2
    assert estimates[:half] == estimates[half:]
    assert max(estimates) > 1


@pytest.mark.parametrize(("estimate", "changes"), [(23, False), (24, True)])
def test_only_a_large_gain_starts_the_reductions(sampling, monkeypatch, estimate, changes):
    monkeypatch.setattr(auto_reduction, "dead_message_gain", lambda *_: estimate)
    assert (reduced_after() is not None) == changes


@pytest.mark.parametrize(
    ("estimate", "set_gain", "changes"), [(1, 1, False), (1.5, 1, True), (1, 1_000, True)]
)
def test_a_long_search_begins_again_only_for_some_gain(
    sampling, monkeypatch, estimate, set_gain, changes
):
    monkeypatch.setattr(thresholds, "WORK_WORTH_PASSES", 300)
    monkeypatch.setattr(auto_reduction, "dead_message_gain", lambda *_: estimate)
    monkeypatch.setattr("splitbrain.checks.pace.message_gain", lambda *_: set_gain)
    assert (reduced_after(network="bag") is not None) == changes


@pytest.mark.parametrize(("size", "changes"), [(99_999, False), (100_000, True)])
def test_only_a_search_that_will_be_long_changes(sampling, monkeypatch, size, changes):
    monkeypatch.setattr(thresholds, "WORK_WORTH_PASSES", 100_000)
    monkeypatch.setattr("splitbrain.checks.pace.projected", lambda totals: size)
    monkeypatch.setattr(auto_reduction, "dead_message_gain", lambda *_: 1_000)
    assert (reduced_after() is not None) == changes


@pytest.mark.release
def test_a_plain_model_changes_before_a_million_states():
    report = check(EPaxos(), reduce="auto")
    assert (report.verdict, report.distinct) == ("holds", 2_158)
    assert report.report.reduced_after < 300_000


def limit_memory(monkeypatch, states):
    def look(search):
        return StopReason("memory", 1 << 20) if len(search.visited) > states else None

    monkeypatch.setattr(Explorer, "_look", look)


@pytest.mark.parametrize(("states", "verdict"), [(50, "holds"), (20, "undetermined")])
def test_reductions_are_tried_at_the_memory_limit(monkeypatch, states, verdict):
    limit_memory(monkeypatch, states)
    report = check(Dials(), reduce="auto")
    assert (report.verdict, report.reductions) == (verdict, ["symmetry"])


def test_the_calls_that_filled_the_memory_are_freed(monkeypatch):
    limit_memory(monkeypatch, 50)
    alive = WeakSet[System]()
    new_system = Plan.system
    monkeypatch.setattr(Plan, "system", lambda plan: alive.add(made := new_system(plan)) or made)
    report = check(Dials(), reduce="auto").report
    assert [*alive] == [report.system]


def test_a_violation_before_the_memory_limit_is_kept(monkeypatch):
    limit_memory(monkeypatch, 50)
    report = check(Dials(), reduce="auto", all_properties=True, go_on=True)
    assert list(report.verdicts.values()) == ["holds", "violated", "violated"]


def test_without_reductions_the_memory_limit_ends_the_check(monkeypatch):
    limit_memory(monkeypatch, 50)
    assert check(WithFailingClaim(), reduce="auto").report.reduced_after is None
    assert check(Dials(), reduce=False).verdict == "undetermined"
