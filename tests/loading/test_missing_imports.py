"""An error for a missing or misplaced import says which import to write."""

import pytest

import splitbrain
from splitbrain.spec.inspection.missing_imports import import_advice
from tests.support.cli_samples import write_model


@pytest.mark.parametrize("name", ["check", "simulate"])
@pytest.mark.parametrize(
    ("old", "new", "advice"),
    [
        ("from attrs import", "from splitbrain import", "from attrs import evolve"),
        ("evolve, frozen", "evolve", "from attrs import frozen"),
        ("evolve, frozen", "frozen", "from attrs import evolve"),
        ("timeout, upon", "timeout", "from splitbrain import upon"),
        ("Send, timeout", "timeout", "from splitbrain import Send"),
        ("rounds: int", 'rounds: "Count"', "from splitbrain import Count"),
        ("@frozen\nclass Token", "@attrs.frozen\nclass Token", "import attrs"),
    ],
)
def test_the_error_names_the_import(command, tmp_path, name, old, new, advice):
    assert command(name, write_model(tmp_path, (old, new))) == 75
    assert f"`{advice}`" in command.out + command.err


def test_a_program_can_still_probe_for_a_name_of_attrs():
    assert not hasattr(splitbrain, "frozen")


@pytest.mark.release
@pytest.mark.parametrize("name", [*splitbrain.__all__, "Contenders"])
def test_lazy_and_unlisted_exports_are_known(name):
    error = NameError(f"name {name!r} is not defined", name=name)
    assert f"from splitbrain import {name}" in import_advice(error)


def test_an_unknown_name_gets_no_advice():
    assert import_advice(NameError("name 'votes' is not defined", name="votes")) == ""


def test_an_unassigned_variable_gets_no_advice():
    assert import_advice(NameError("cannot access free variable 'step'", name="step")) == ""
