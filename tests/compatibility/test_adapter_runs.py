"""Stored runs of real code keep their result, although they omit recovery phases and random draws."""

import re

import pytest

from tests.compatibility.frozen import archived

RELEASE = "8ef3e11b"
#: Each run as a schedule (.trace), an ITF trace (.json) and an exported run (.jsonl).
FILES = archived(RELEASE, "adapter-runs.tar.xz")
QUICK_RUNS = ["down-without-crashes", "random-exhaustive", "random-hunt", "stale-read"]
LONG_RUNS = [
    "goal-missed",
    "no-leader",
    "not-accepted",
    "not-applied",
    "not-committed",
    "panic",
    "random-timeouts",
]
RUNS = [*QUICK_RUNS, *(pytest.param(name, marks=pytest.mark.extended) for name in LONG_RUNS)]


@pytest.fixture
def release():
    return RELEASE


def replay(command, run, file, output):
    model = re.search(r'^model = "(.*)"', FILES[f"{run}.trace"], re.MULTILINE)[1]
    result = command.json("replay", file, "--model", model, "--out", output)
    assert result["replays"], result["reason"]
    assert result["written"] == [output]


@pytest.mark.parametrize("suffix", [".trace", ".json"])
@pytest.mark.parametrize("run", RUNS)
def test_a_stored_run_has_the_same_steps_and_recovery_phase(run, suffix, project, command):
    (project / f"run{suffix}").write_text(FILES[run + suffix], encoding="utf-8")
    if suffix == ".json":
        # Only a schedule can be exported.
        replay(command, run, "run.json", "run.trace")
    replay(command, run, "run.trace", "new.jsonl")
    exported = (project / "new.jsonl").read_text(encoding="utf-8")
    assert exported.splitlines() == FILES[f"{run}.jsonl"].splitlines()


@pytest.mark.parametrize("run", QUICK_RUNS)
def test_a_converted_run_keeps_its_result(run, project, command):
    (project / "stored").write_text(FILES[f"{run}.trace"], encoding="utf-8")
    replay(command, run, "stored", "new.json")
    replay(command, run, "new.json", "new.trace")
    replay(command, run, "new.trace", "new.jsonl")
