"""A new finding comes with a command that accepts it."""

import re
import shlex
from pathlib import Path

import pytest

from splitbrain import check
from tests.search.hunt import ballots

LIMITS = {"search": "hunt", "walks": 40, "time_limit": 3600, "findings": "my findings"}


@pytest.fixture(autouse=True)
def faulty_code(monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("BUGS", "hasty")
    monkeypatch.setattr("splitbrain.search.hunt.findings.EXTRA_WALKS", 0)


def advised_arguments(text):
    return shlex.split(re.search("to accept the findings as known bugs: splitbrain (.*)", text)[1])


def test_the_advised_command_makes_a_hunt_pass(command):
    hunt = ("check", ballots.__file__, "--search=hunt", "--walks=40", "--time-limit=3600")
    hunt += ("--workers=1", "--ci", "--findings", "my findings")
    assert command(*hunt) == 12
    assert command(*advised_arguments(command.err)) == 0
    assert command(*hunt) == 0
    assert "to accept" not in command.err


@pytest.mark.release
def test_the_advised_command_makes_a_test_pass(command, monkeypatch):
    def hunt():
        model = ballots.Ballot.model(hasty=True, nodes=3)
        faults = {"crashes": 0, "partitions": 1, "cuts": ["symmetric", "one-way"]}
        check(model, properties=["election_safety"], seed=7, **faults, **LIMITS).assert_passes()

    with pytest.raises(AssertionError) as failure:
        hunt()
    arguments = advised_arguments(str(failure.value))
    for option in ("hasty=true", "nodes=3", "--seed 7", "--crashes 0", "--walks 40", "--property"):
        assert option in " ".join(arguments)
    Path("elsewhere").mkdir()
    with monkeypatch.context() as patch:
        patch.chdir("elsewhere")
        assert command(*arguments) == 20
    hunt()


@pytest.mark.release
def test_no_command_is_advised_for_an_adapter_that_it_cannot_load():
    class Local(ballots.Ballot):
        pass

    with pytest.raises(AssertionError, match="move their files into my findings"):
        check(Local.model(), **LIMITS).assert_passes()
