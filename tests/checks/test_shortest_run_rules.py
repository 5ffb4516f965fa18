"""A replayed violation needs no verified symmetry, but the word "shortest" does."""

import pytest
from attrs import frozen

import splitbrain as sb
from splitbrain.search.reductions.symmetry import Symmetry
from tests.checks.dials import Dials, is_never_full


@frozen
class Undeclared(Dials):
    symmetric = sb.Protocol.symmetric


@pytest.fixture
def exhaustive(monkeypatch):
    """For each verification, whether it has covered every call."""
    calls = []
    verify = Symmetry.verify

    def recorded(symmetry, monitor, exhaustive=True, progress=None):
        calls.append(exhaustive)
        return verify(symmetry, monitor, exhaustive, progress)

    monkeypatch.setattr(Symmetry, "verify", recorded)
    return calls


@pytest.mark.parametrize("model", ["Dials", "Undeclared"])
def test_a_violation_is_reported_without_the_verification(command, exhaustive, model):
    arguments = "check", f"{__file__}:{model}", "--symmetry", "--property", is_never_full.name
    assert command(*arguments) == 12
    assert "counterexample to is_never_full" in command.out
    assert "shortest counterexample" not in command.out
    assert command.json(*arguments)["properties"][0]["shortest"] is False
    assert not any(exhaustive)


@pytest.mark.parametrize("options", [["--no-symmetry"], ["--symmetry", "--continue"]], ids=str)
def test_a_plain_or_a_complete_search_knows_the_shortest_run(command, options):
    assert command("check", f"{__file__}:Undeclared", "--all-properties", *options) == 12
    assert "shortest counterexample" in command.out
