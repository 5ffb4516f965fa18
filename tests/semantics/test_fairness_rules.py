"""What a model's `fairness` method may return."""

import pytest

from splitbrain import Environment, strong, weak
from splitbrain.errors import ModelError
from splitbrain.semantics.fair_steps import Fairness
from splitbrain.semantics.system import System
from tests.support.counting import variant


def declare(conditions):
    model = variant(fairness=lambda self: conditions)(nodes=1)
    return Fairness(System(model, Environment()).model_cache)


@pytest.mark.parametrize("sequence", [tuple, list])
def test_fairness_is_a_sequence_of_conditions(sequence):
    assert declare(sequence()).is_strong == []
    assert declare(sequence([weak("tick"), strong("tick")])).is_strong == [False, True]


@pytest.mark.parametrize("conditions", [None, weak("tick"), ("tick",), (weak("tick"), "tick")])
def test_any_other_value_is_a_model_error(conditions):
    with pytest.raises(ModelError, match="must return a tuple of weak"):
        declare(conditions)


def test_an_iterator_is_refused_because_validation_would_consume_its_conditions():
    with pytest.raises(ModelError, match="must return a tuple of weak"):
        declare(iter([strong("tick")]))
