"""Inferred fields change no verdict, and no length of a shortest trace."""

from itertools import islice

import pytest

from splitbrain.semantics.merged_views import MergedViews
from splitbrain.spec.properties import Property
from tests.oracle import test_reductions as reductions
from tests.oracle.plain_models import STYLES, PlainModel
from tests.oracle.quorum_models import QuorumModel
from tests.oracle.test_oracle import assert_agreement, results, solved


@pytest.fixture(autouse=True)
def identity_is_allowed(monkeypatch):
    """Confirmation refuses a use of `is` that its sample meets, which would hide a wrong verdict."""
    confirm = "splitbrain.checks.confirmation.confirm"
    monkeypatch.setattr(f"{confirm}.ask_again", lambda *_: None)
    monkeypatch.setattr(f"{confirm}.walk_again", lambda *_: None)
    monkeypatch.setattr(f"{confirm}._verify_set_order", lambda *_: ())


@pytest.mark.parametrize("models", [len(STYLES), pytest.param(700, marks=pytest.mark.slow)])
def test_plain_properties(models):
    assert_agreement(0, models, PlainModel)


@pytest.mark.parametrize(
    ("seed", "owner", "rule"),
    [
        pytest.param(19, Property, "__attrs_post_init__", id="new function"),
        pytest.param(32, MergedViews, "may_recognise", id="constant"),
        pytest.param(45, MergedViews, "may_recognise", id="stored"),
        pytest.param(51, MergedViews, "_refute", id="printed"),
        pytest.param(57, MergedViews, "_refute", id="computed name"),
    ],
)
def test_the_oracle_notices_a_missing_rule(seed, owner, rule, monkeypatch):
    case, expected = next(solved(seed, PlainModel))
    assert results(case, "reference") == expected
    monkeypatch.setattr(owner, rule, lambda *_: False)
    assert results(PlainModel(seed), "reference") != expected


@pytest.mark.parametrize("models", [4, pytest.param(150, marks=pytest.mark.slow)])
def test_reduced_searches_without_declarations(models, monkeypatch):
    monkeypatch.setattr("splitbrain.search.deferred.explorer.TRIAL_STATES", 10**9)
    solved = [*islice(reductions.small(0), models)]
    monkeypatch.setattr("splitbrain.spec.properties.declared_fields", lambda fields: None)
    for declared, expected in solved:
        assert not reductions.disagreement(QuorumModel(declared.seed), expected)
