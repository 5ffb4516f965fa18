"""Which samples of a random run show that a property is not vacuous."""

from types import SimpleNamespace

import pytest

import splitbrain as sb
from splitbrain.search.hunt.plans.ops import LOOK_STEP, Sample
from splitbrain.search.hunt.sampling.suspicions import Screening
from tests.support.counting import Node


@sb.history(0)
def highest_term(seen, before, after):
    return max(seen, after.term)


@sb.reachable(folds=(highest_term,))
def has_advanced(views, highest):
    """Some node has left its first term."""
    return highest > 0


@sb.invariant(about=has_advanced)
def low(views):
    """Terms stay below 3."""
    return all(view.term < 3 for view in views)


@pytest.mark.parametrize(("steps_before_recovery", "applicable"), [(1, []), (2, ["low"])])
def test_a_precondition_sees_the_history_up_to_the_last_step_before_recovery(
    steps_before_recovery, applicable
):
    id = sb.Id("n", 1)
    samples = [Sample(1, (Node(id, term=0),)), Sample(2, (Node(id, term=1),))]
    walk = SimpleNamespace(trail=[LOOK_STEP, LOOK_STEP], samples=samples, panic="", failure=None)
    screening = Screening(walk, [low], length=steps_before_recovery)
    assert list(screening.applicable(known=set())) == applicable
