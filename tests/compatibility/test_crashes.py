"""Files of 0.10.0 that have abrupt crashes, `holds` and `--invariant`."""

import shlex

import pytest

from tests.compatibility.frozen import archived, recorded

RELEASE = "a75c0728"
RUNS = archived(RELEASE, "runs.tar.xz")

pytestmark = pytest.mark.parametrize("release", [RELEASE])


@pytest.mark.release
@pytest.mark.parametrize("suffix", [".trace", ".json"])
@pytest.mark.parametrize("old", recorded(RELEASE, "runs.json"), ids=lambda old: old["name"])
def test_a_stored_run_replays_whole(old, suffix, project, command):
    file = project / (old["name"] + suffix)
    file.write_text(RUNS[file.name], encoding="utf-8")
    result = command.json("replay", file, "--model", old["model"])
    assert result["replays"], result["reason"]
    assert (result["property"], result["steps"]) == (old["property"], old["steps"])


@pytest.mark.parametrize("file", ["invariant.trace", "invariant.json"])
def test_a_stored_expression_is_evaluated_only_if_it_is_passed_again(file, project, command):
    expression = "sum(n.delivered for n in nodes) <= 1"
    replay = ("replay", file, "--model", "broadcast.py:BestEffort")
    assert command(*replay) == 2
    assert expression in command.err
    result = command.json(*replay, "--invariant", expression)
    assert result["replays"], result["reason"]
    assert (result["property"], result["steps"]) == ("invariant", 2)


#: The arguments of `check` that wrote each checkpoint, without `--depth`.
CHECKPOINTS = {
    "holds": "quorums.py:WithMajority --property ends_ready --crashes 2",
    "invariant": (
        "broadcast.py:Eager --crash-mode abrupt --crashes 1"
        " --invariant 'nodes[0].delivered or not nodes[1].delivered'"
    ),
}


@pytest.mark.release
@pytest.mark.parametrize("name", CHECKPOINTS)
def test_a_checkpoint_resumes_without_starting_again(name, project, command):
    folder = project / "checkpoints" / name
    check = ("check", *shlex.split(CHECKPOINTS[name]), "--workers", 1)
    resumed = command.json(*check, "--resume", folder)
    assert "searching again" not in command.err
    assert not (folder / "restarted").exists()
    whole = command.json(*check)
    for key in ("verdict", "distinct", "transitions", "depth"):
        assert resumed[key] == whole[key]
