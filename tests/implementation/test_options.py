"""`option`: the parameter values that a hunt may choose, and models that share one driver."""

import pytest
from attrs import frozen

from splitbrain import Protocol, Simulation, option
from splitbrain.errors import ModelError
from splitbrain.spec.real_code.harness import Harness
from splitbrain.spec.subject import subject_of
from tests.implementation import echoes
from tests.implementation.echoes import Echo
from tests.implementation.voters import Voter


def options_of(model, given=()):
    return subject_of(model).hunt_options(given)


def test_the_first_value_is_the_default():
    model = Echo.model()
    assert (model.batch, model.ticks) == (1, True)
    assert options_of(model) == {"batch": (1, 1, 8), "ticks": (True, False), "nodes": (3, 3, 5)}


def test_given_parameters_do_not_vary():
    model = subject_of(Echo.model(batch=1)).with_harness(Harness("varied", 2))
    assert options_of(model, ["nodes"]) == {"ticks": (True, False)}


def test_nothing_varies_without_an_option():
    assert options_of(Voter.model()) == {}
    assert options_of(Protocol()) == {}


def test_a_plain_value_in_a_subclass_fixes_an_option():
    class Fixed(Echo):
        batch = 4
        nodes = 3

    assert Fixed.model().batch == 4
    assert options_of(Fixed.model()) == {"ticks": (True, False)}


def test_the_number_of_nodes_can_be_an_option():
    class Sized(Voter):
        nodes: int = option(2, 4)

    assert Sized.model().nodes == 2
    assert options_of(Sized.model()) == {"nodes": (2, 4)}


@pytest.mark.parametrize(
    ("name", "values", "message"),
    [
        ("ticks", (False, 1), "1 is not true or false"),
        ("batch", (1, "8"), "'8' is not an integer"),
        ("nodes", (3, 0), "at least 1"),
        ("batch", ([1, 8],), "at least one other value"),
        ("window", (1, 8), "annotate it"),
    ],
)
def test_an_invalid_option_is_reported_with_its_line(name, values, message):
    with pytest.raises(ModelError, match=rf"test_options.py:\d+: .*{message}"):
        type("Invalid", (Echo,), {name: option(*values)}).model()


def test_a_model_cannot_have_an_option():
    with pytest.raises(ModelError, match=r"test_options.py:\d+: Plain.fast uses option"):

        @frozen
        class Plain(Protocol):
            fast: bool = option(False, True)


def test_show_lists_the_values(command):
    assert command("show", echoes.__file__) == 0
    assert "(a hunt tries 1, 8)" in command.out
    assert "(a hunt tries 3, 5)" in command.out


def test_other_parameters_use_the_same_driver_and_harness():
    model = subject_of(Echo.model()).with_harness(Harness("varied", 2))
    other = subject_of(model).with_parameters({"batch": 8, "nodes": 5})
    assert subject_of(other).harness == Harness("varied", 2)
    assert not subject_of(other).merges_states
    view = Simulation(other).views["n5"]
    assert view.batch == 8
    assert view.pid == Simulation(model).views["n1"].pid


def test_guards_follow_the_parameters_although_the_replies_are_equal():
    subject = subject_of(Echo.model())
    for values, timeouts in ({}, 3), ({"ticks": False}, 0), ({"nodes": 5}, 5):
        simulation = Simulation(subject.with_parameters(values))
        assert len(simulation.enabled("timeout", "n1")) == timeouts
