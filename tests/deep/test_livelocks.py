"""A deep check does not pass if a property fails again and again in a run that never settles."""

import shlex

import pytest

MODEL = """
from attrs import evolve, frozen
from splitbrain import Id, Outcome, Protocol, Restart, at_rest, timeout, upon

@frozen
class Node:
    id: Id
    spins: bool = False
    phase: bool = False

@at_rest()
def calm(nodes):
    # It would be violated if it stayed false.
    return not any(node.spins and node.phase for node in nodes)

@frozen
class Spinner(Protocol[Node]):
    properties = (calm,)

    def initial(self, id):
        return Node(id)

    @timeout(when=lambda s: s.spins or not s.phase)
    def turn(self, s):
        return Outcome(evolve(s, phase=not s.phase))

    @upon(Restart)
    def restart(self, s):
        return Outcome(evolve(s, spins=True))
"""
ONLY_CRASHES = ("--nodes", 1, "--partitions", 0, "--pauses", 0, "--drops", 0, "--duplicates", 0)


def check_deeply(command, tmp_path, model):
    (tmp_path / "model.py").write_text(model)
    return command.json("check", tmp_path / "model.py", "--deep", "--workers", 1, *ONLY_CRASHES)


@pytest.mark.release
def test_a_livelock_is_named_in_its_row_and_in_the_verdict(command, tmp_path):
    result = check_deeply(command, tmp_path, MODEL)
    details = {row["name"]: row["detail"] for row in result["rows"]}
    assert result["verdict"] == "undetermined"
    assert "never settles" in details["restarts"]
    assert "never settle" not in details["crashes"]
    assert "in a run that never settles" in result["conclusion"]
    (note,) = [note for note in result["notes"] if "calm is undetermined" in note]
    command(*shlex.split(note.partition("splitbrain ")[2]))
    assert "possible livelock" in command.out


def test_a_livelock_of_the_base_scope_is_named(command, tmp_path):
    model = MODEL.replace("return Node(id)", "return [Node(id), Node(id, spins=True)]")
    assert "never settle" in check_deeply(command, tmp_path, model)["rows"][0]["detail"]


@pytest.mark.release
def test_a_model_that_settles_gets_no_warning(command, tmp_path):
    result = check_deeply(command, tmp_path, MODEL.replace("spins=True", "phase=True"))
    assert result["verdict"] == "passed"
    assert "never settle" not in str(result)
