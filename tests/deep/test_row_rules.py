"""The rules by which a row holds, or is complete to some depth, on results built by hand."""

import pytest

from splitbrain.checks.grades import Grade
from splitbrain.checks.verdicts import ENDLESS_REPORTS
from splitbrain.deep.rows import FULL_SCOPE, CutOffSearch, DeepRow, Shortfall
from splitbrain.deep.space import TrialScope
from splitbrain.deep.trials import Trial, TrialOutcome, TrialResult, Undecided

TRIAL = Trial(TrialScope(rules=(("crashes", 1),)), ("a", "b"), work=1)
OTHER_TRIAL = TRIAL._replace(scope=TrialScope(rules=(("crashes", 2),)))
COMPLETE = TrialResult(states=9, is_complete=True)
CUT_OFF = TrialResult(states=9, covered_steps=4, covered=("a",))
SMALLER = Shortfall(missing_nodes=1)
OPEN_A = Undecided("a", "undetermined", "why")
OPEN_B = Undecided("b", "undetermined", "why")


@pytest.fixture
def row():
    return DeepRow("crashes", "crash", "crashes")


def add(row, result=COMPLETE, trial=TRIAL, required=("a",), **options):
    row.add(trial, result, {*required}, {"a", "b"}, **options)


@pytest.mark.parametrize(
    ("changes", "grade"),
    [
        ({}, Grade.HOLDS),
        ({"is_complete": False}, Grade.SAMPLED),
        ({"unspent": ("crashes",)}, Grade.VACUOUS),
        ({"unspent": ("pauses",)}, Grade.HOLDS),
        ({"missing": ("crash",)}, Grade.VACUOUS),
        ({"undecided": (OPEN_A,)}, Grade.UNDETERMINED),
        ({"undecided": (OPEN_B,)}, Grade.HOLDS),
    ],
)
def test_a_row_needs_a_complete_search_with_its_fault_and_required_properties(row, changes, grade):
    add(row, COMPLETE._replace(**changes))
    assert row.grade is grade


@pytest.mark.parametrize(("required", "holds"), [(("a", "b"), True), (("a", "c"), False)])
def test_a_search_must_include_every_required_property(row, required, holds):
    add(row, required=required)
    assert (row.grade is Grade.HOLDS) == holds


def test_a_search_that_decides_nothing_does_not_make_a_row_hold(row):
    add(row, COMPLETE._replace(undecided=(OPEN_A, OPEN_B)), required=())
    assert row.grade is Grade.UNDETERMINED


def test_no_search_shows_an_undecidable_property(row):
    row.undecidable = (OPEN_A,)
    add(row)
    assert row.grade is Grade.UNDETERMINED


@pytest.mark.parametrize(("exempt", "grade"), [({"a", "b"}, Grade.VACUOUS), ({"a"}, Grade.HOLDS)])
def test_a_row_is_vacuous_if_every_decided_property_is_exempt(row, exempt, grade):
    add(row, exempt=exempt)
    assert row.grade is grade


def test_a_search_of_two_nodes_is_only_a_sample(row):
    add(row, shortfall=Shortfall(is_only_a_pair=True))
    assert row.grade is Grade.SAMPLED


@pytest.mark.parametrize(
    ("shortfall", "grade"), [(FULL_SCOPE, Grade.REFUSED), (SMALLER, Grade.UNDETERMINED)]
)
def test_only_a_refusal_at_full_size_refuses_the_row(row, shortfall, grade):
    add(row, TrialResult(TrialOutcome.REFUSED, reason="no"), shortfall=shortfall)
    assert row.grade is grade


@pytest.mark.parametrize(("reason", "lacks_losses"), [(ENDLESS_REPORTS, True), ("why", False)])
def test_a_row_remembers_that_a_search_lacked_losses(row, reason, lacks_losses):
    add(row, COMPLETE._replace(undecided=(OPEN_B._replace(reason=reason),)))
    add(row)
    assert row.lacks_losses == lacks_losses


@pytest.mark.parametrize(
    ("first", "second", "deciding"),
    [
        (SMALLER, FULL_SCOPE, OTHER_TRIAL),
        (FULL_SCOPE, SMALLER, TRIAL),
        (FULL_SCOPE, FULL_SCOPE, OTHER_TRIAL),
    ],
)
def test_the_latest_search_with_the_least_shortfall_decides(row, first, second, deciding):
    add(row, shortfall=first)
    add(row, trial=OTHER_TRIAL, shortfall=second)
    assert row.held == deciding.scope


def test_a_smaller_scope_that_holds_hides_no_undetermined_result(row):
    add(row, shortfall=SMALLER)
    add(row, COMPLETE._replace(undecided=(OPEN_A,)))
    add(row, shortfall=SMALLER)
    assert row.grade is Grade.UNDETERMINED


@pytest.mark.parametrize(("checked", "steps", "covered"), [({"a", "b"}, 4, ("a",)), ({"b"}, 0, ())])
def test_a_depth_applies_only_to_the_covered_properties(row, checked, steps, covered):
    row.add_full_size(TRIAL, CUT_OFF, checked)
    assert row.full_size == CutOffSearch(TRIAL.scope, 9, steps, covered, ("b",))


@pytest.mark.parametrize(
    "changes", [{"outcome": TrialOutcome.SUSPECTED}, {"for_any_voters": True}, {"states": 0}]
)
def test_a_search_with_a_doubt_or_without_states_shows_no_depth(row, changes):
    row.add_full_size(TRIAL, CUT_OFF._replace(**changes), {"a"})
    assert row.full_size is None


@pytest.mark.parametrize(
    ("steps", "states", "kept"),
    [(5, 8, OTHER_TRIAL), (4, 10, OTHER_TRIAL), (4, 9, TRIAL), (3, 10, TRIAL)],
)
def test_only_a_deeper_or_larger_search_replaces_the_known_depth(row, steps, states, kept):
    row.add_full_size(TRIAL, CUT_OFF, {"a"})
    row.add_full_size(OTHER_TRIAL, CUT_OFF._replace(covered_steps=steps, states=states), {"a"})
    assert row.full_size.scope == kept.scope


def test_a_complete_search_removes_the_depth(row):
    row.add_full_size(TRIAL, CUT_OFF, {"a"})
    row.add_full_size(TRIAL, COMPLETE, {"a"})
    assert row.full_size is None
