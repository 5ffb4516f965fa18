"""The planner's reasons reach the report, and no hint advises a refused option."""

import json

import pytest

from splitbrain.checks.combinations import REFUSED, RULES
from splitbrain.checks.planner import refuse
from tests.support.places import ROOT

SERVER = ROOT / "examples/implementations/server.py"


@pytest.mark.release
@pytest.mark.parametrize(
    ("options", "reduction", "reason"),
    [
        (("--checkpoint", "saved"), "deferred-replies", "its own breadth-first search"),
        (("--depth", 4), "dead-messages", "--depth counts"),
        (("--engine", "table"), "deferred-replies", "its own breadth-first search"),
        (("--search", "dfs"), "deferred-replies", "its own breadth-first search"),
        (("--search", "random", "--walks", 1), "symmetry", "random walks"),
    ],
)
def test_a_reduction_that_an_option_turns_off_is_named(
    command, tmp_path, monkeypatch, options, reduction, reason
):
    for output in "text", "json":
        (tmp_path / output).mkdir()
        monkeypatch.chdir(tmp_path / output)
        command(
            "check", "paxos", "--nodes", 2, "--reduce", *options, *["--json"] * (output == "json")
        )
        if output == "json":
            assert reason in json.loads(command.out)["reductions_dropped"][reduction]
        else:
            assert f"not applied: {reduction}, because " in command.out


@pytest.mark.release
def test_a_property_that_an_option_turns_off_is_named(command):
    assert command("check", "two-phase-commit", "--nodes", 2, "--depth", 3) == 20
    assert "can decide recoverability" in command.out


def test_every_refusal_names_both_features():
    for rule in (rule for rule in RULES if rule.effect is REFUSED):
        subject, condition = rule.subjects[-1], rule.conditions[-1]
        with pytest.raises(rule.error, match=f"{subject} cannot be combined with {condition}"):
            refuse({subject, condition})


def test_symmetry_of_an_implementation_is_refused_as_such(command):
    assert command("check", SERVER, "--symmetry") == 22
    assert "with an implementation" in command.err


@pytest.mark.release
def test_no_hint_advises_a_refused_option(command):
    command("check", "paxos", "--max-states", 2_000)
    assert "--search hunt" in command.out
    command("check", "two-phase-commit", "--property", "everybody_can_decide", "--max-states", 5)
    assert "--search hunt" not in command.out


@pytest.mark.parametrize(
    "option", [("--symmetry",), ("--max-states", 9), ("--engine", "table"), ("--spill", "unused")]
)
def test_a_hunt_refuses_options_that_need_stored_states(command, option):
    assert command("check", "paxos", "--search", "hunt", *option) == 2
    assert "a hunt stores no states" in command.err
