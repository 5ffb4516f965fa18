"""A released folder of findings keeps its effect. test_commands.py has longer hunts with each."""

import re
import shlex
import shutil
from importlib import import_module

import pytest

from tests.compatibility.hunts import assert_new_findings_replay, assert_stay_accepted

pytestmark = pytest.mark.parametrize("release", ["894fc0d9"])


def violations(command, adapter, folder):
    hunt = ("--search", "hunt", "--workers", 1, "--walks", 1, "--findings", folder)
    properties = command.json("check", f"adapters.py:{adapter}", *hunt)["properties"]
    return [each["name"] for each in properties if each["verdict"] == "violated"]


@pytest.mark.parametrize(
    ("adapter", "violated"),
    [
        ("WithOptions", "no_panic"),
        ("ReadsLocally", "linearizable"),
        pytest.param("Panics", "no_panic", marks=pytest.mark.release),
        pytest.param("VotesTwice", "election_safety", marks=pytest.mark.release),
        pytest.param("IgnoresRejections", "recovers", marks=pytest.mark.release),
    ],
)
def test_an_open_finding_fails_until_it_is_accepted(adapter, violated, project, command):
    folder = f"findings/{adapter}-open"
    assert violated in violations(command, adapter, folder)
    # The open runs stay, so the result does not depend on a walk that finds them again.
    shutil.copytree(f"findings/{adapter}-known/accepted", f"{folder}/accepted")
    assert violations(command, adapter, folder) == []


@pytest.mark.release
def test_the_generated_test_passes_only_with_its_accepted_findings(project, command, monkeypatch):
    monkeypatch.syspath_prepend(project / "my_raft")
    generated_test = import_module("test_my_raft").test_a_hunt_finds_nothing_new
    folder = project / "my_raft/findings"
    try:
        generated_test()
    except AssertionError as failure:
        # A corrected result: other walks have found another violation.
        assert_stay_accepted(folder, str(failure))
        assert_new_findings_replay(command, folder, "my_raft/adapter.py")
        advised = re.search("splitbrain (check .* --accept)", str(failure))[1]
        command(*shlex.split(advised))
        generated_test()
    shutil.rmtree(folder)
    with pytest.raises(AssertionError):
        generated_test()
