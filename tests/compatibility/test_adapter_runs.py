"""Stored runs of real code keep their result, although they omit recovery phases and random draws."""

import re

import pytest

from splitbrain import Simulation
from splitbrain.loading.registry import find
from splitbrain.traces.formats import schedule
from tests.compatibility.frozen import archived

#: Each run as a schedule (.trace), an ITF trace (.json) and an exported run (.jsonl).
FILES = {
    release: archived(release, "adapter-runs.tar.xz")
    for release in ("8ef3e11b", "894fc0d9", "8e0d6be5")
}
QUICK_RUNS = [
    "down-without-crashes",
    "random-exhaustive",
    "random-hunt",
    "stale-read",
    "goal-missed",
    "no-leader",
    "not-accepted",
    "not-applied",
    "not-committed",
    "panic",
    "random-timeouts",
]
FINDINGS = ["panic", "second-stall", "stale-read", "stall", "two-leaders"]
RUNS = [
    *(("8ef3e11b", name) for name in QUICK_RUNS),
    ("894fc0d9", "options"),
    *(pytest.param("894fc0d9", name, marks=pytest.mark.release) for name in FINDINGS),
    ("8e0d6be5", "failover"),
    ("8e0d6be5", "leader-stays-down"),
]


def replay(command, release, run, file, output):
    model = re.search(r'^model = "(.*)"', FILES[release][f"{run}.trace"], re.MULTILINE)[1]
    result = command.json("replay", file, "--model", model, "--out", output)
    assert result["replays"], result["reason"]
    assert result["written"] == [output]


@pytest.mark.parametrize("suffix", [".trace", ".json"])
@pytest.mark.parametrize(("release", "run"), RUNS)
def test_a_stored_run_has_the_same_steps_and_recovery_phase(release, run, suffix, project, command):
    (project / f"run{suffix}").write_text(FILES[release][run + suffix], encoding="utf-8")
    if suffix == ".json":
        # Only a schedule can be exported.
        replay(command, release, run, "run.json", "run.trace")
    replay(command, release, run, "run.trace", "new.jsonl")
    exported = (project / "new.jsonl").read_text(encoding="utf-8")
    assert exported.splitlines() == FILES[release][f"{run}.jsonl"].splitlines()


@pytest.mark.parametrize("release", ["8ef3e11b"])
@pytest.mark.parametrize("run", QUICK_RUNS)
def test_a_converted_run_keeps_its_result(release, run, project, command):
    (project / "stored").write_text(FILES[release][f"{run}.trace"], encoding="utf-8")
    replay(command, release, run, "stored", "new.json")
    replay(command, release, run, "new.json", "new.trace")
    replay(command, release, run, "new.trace", "new.jsonl")


@pytest.mark.release
@pytest.mark.parametrize("release", ["894fc0d9"])
def test_a_simulation_reports_the_stored_one_of_several_stalls(release, project):
    stored = schedule.load(FILES[release]["second-stall.trace"])
    simulation = Simulation.from_trace(stored, find(stored.model))
    with pytest.raises(AssertionError) as failure:
        simulation.assert_holds()
    assert "did not commit a new write" in " ".join(str(failure.value).split())
