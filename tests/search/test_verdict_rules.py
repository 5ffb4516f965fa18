"""The verdict of a monitor whose records and states are built by hand."""

from types import SimpleNamespace

import pytest
from attrs import evolve

from splitbrain.search.lasso import Lasso, ProgressResult
from splitbrain.search.monitor import Monitor, Verdict
from splitbrain.semantics.environment import Environment
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.spec.refinement import Refinement
from tests.support.counting import Counting

HOLDS, VACUOUS, UNDETERMINED, VIOLATED = Verdict
LASSO = Lasso((), 0, None)
RECOVERED = ProgressResult(met=True, asked=True)


def of_kind(kind, **fields):
    return Property("p", kind, bool, "", "", **fields)


INVARIANT = of_kind("invariant")
GOAL = of_kind("reachable")
RESTING = of_kind("at_rest")


@pytest.mark.parametrize(
    ("prop", "verdict"),
    [(INVARIANT, HOLDS), (GOAL, VACUOUS), (of_kind("recovery"), UNDETERMINED)],
)
def test_an_undecided_property_has_a_verdict_only_after_a_complete_search(prop, verdict):
    monitor = Monitor(None, [prop])
    assert monitor.verdict(prop, complete=True) is verdict
    assert monitor.verdict(prop, complete=False) is UNDETERMINED


@pytest.mark.parametrize(("prop", "verdict"), [(INVARIANT, VIOLATED), (GOAL, HOLDS)])
def test_a_decided_property_needs_no_complete_search(prop, verdict):
    monitor = Monitor(None, [prop])
    monitor.decide(prop)
    assert monitor.verdict(prop, complete=False) is verdict


@pytest.mark.parametrize("prop", [RESTING, of_kind("invariant", about=GOAL)])
def test_a_conditional_property_holds_only_if_it_applies_in_some_state(prop):
    monitor = Monitor(None, [prop])
    assert monitor.verdict(prop, complete=True) is VACUOUS
    monitor.non_vacuous.add(prop.name)
    assert monitor.verdict(prop, complete=True) is HOLDS


def test_a_refinement_holds_only_if_some_step_changes_the_mapped_state():
    prop = Refinement("p", "step", bool, "", "", spec=None)
    monitor = Monitor(None, [prop])
    assert monitor.verdict(prop, complete=True) is VACUOUS
    monitor.moved.add(prop.name)
    assert monitor.verdict(prop, complete=True) is HOLDS


@pytest.mark.parametrize(("lasso", "verdict"), [(LASSO, VIOLATED), (None, UNDETERMINED)])
def test_a_run_that_never_settles_withdraws_holds_at_rest(lasso, verdict):
    monitor = Monitor(None, [RESTING])
    monitor.non_vacuous.add(RESTING.name)
    monitor.recoveries[RESTING.name] = ProgressResult(lasso=lasso)
    assert monitor.verdict(RESTING, complete=True) is verdict


@pytest.mark.parametrize(
    ("found", "is_complete", "verdict"),
    [
        (RECOVERED, True, HOLDS),
        (RECOVERED, False, UNDETERMINED),
        (None, True, UNDETERMINED),
        (evolve(RECOVERED, stopped=StopReason("held")), True, UNDETERMINED),
        (evolve(RECOVERED, suspect=("a run",)), True, UNDETERMINED),
        (evolve(RECOVERED, lasso=LASSO), False, VIOLATED),
        (evolve(RECOVERED, met=False, lasso=LASSO), True, VACUOUS),
        (evolve(RECOVERED, asked=False), True, VACUOUS),
    ],
)
def test_progress_holds_only_after_a_complete_analysis_without_a_trap(found, is_complete, verdict):
    prop = of_kind("recoverable")
    monitor = Monitor(None, [prop])
    if found:
        monitor.recoveries[prop.name] = found
    assert monitor.verdict(prop, is_complete) is verdict


def test_leads_to_holds_only_if_its_cause_occurs():
    prop = of_kind("leads_to", about=GOAL)
    monitor = Monitor(None, [prop])
    monitor.recoveries[prop.name] = RECOVERED
    assert monitor.verdict(prop, complete=True) is VACUOUS
    monitor.non_vacuous.add(prop.name)
    assert monitor.verdict(prop, complete=True) is HOLDS


def system_of_views(*, is_undisturbed=True):
    """A system whose states are quiescent, and are their own views."""
    return SimpleNamespace(
        merged_views=System(Counting(nodes=1), Environment()).merged_views,
        views=lambda state: state,
        at_rest=lambda state: True,
        undisturbed=lambda state: is_undisturbed,
    )


@pytest.mark.parametrize(
    ("healed", "is_undisturbed", "verdict"),
    [(True, True, VIOLATED), (True, False, VACUOUS), (False, False, VIOLATED)],
)
def test_a_property_that_waits_for_healing_skips_only_partitions(healed, is_undisturbed, verdict):
    prop = Property("p", "at_rest", lambda views: False, "", "", healed=healed)
    monitor = Monitor(system_of_views(is_undisturbed=is_undisturbed), [prop])
    monitor.on_state((0,))
    assert monitor.verdict(prop, complete=True) is verdict


@pytest.mark.parametrize(("view", "verdict"), [(1, HOLDS), (2, VIOLATED), (True, VIOLATED)])
def test_a_step_is_skipped_only_if_its_views_keep_their_values_and_types(view, verdict):
    prop = Property("p", "step", lambda before, after: False, "", "")
    monitor = Monitor(system_of_views(), [prop])
    monitor.on_step((1,), (view,))
    assert monitor.verdict(prop, complete=True) is verdict


def test_a_search_may_end_early_only_if_it_has_properties_and_has_decided_them():
    assert not Monitor(None, []).all_decided
    monitor = Monitor(None, [INVARIANT])
    assert not monitor.all_decided
    monitor.decide(INVARIANT)
    assert monitor.all_decided
