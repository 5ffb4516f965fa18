"""Files of 0.12.0: runs with node names, ITF files of version 2, and checkpoints of reduced passes."""

import pytest

from tests.compatibility.frozen import archived

RELEASE = "1c455577"
RUNS = archived(RELEASE, "runs.tar.xz")

pytestmark = pytest.mark.parametrize("release", [RELEASE])


@pytest.mark.parametrize("name", ["named.trace", "named.json"])
def test_a_stored_run_keeps_the_names_of_its_nodes(name, project, command):
    """`check --config cluster/compose.yaml` wrote these files."""
    (project / name).write_text(RUNS[name], encoding="utf-8")
    assert command("replay", name) == 0
    assert "all 8 steps are steps of elasticsearch" in command.out
    assert "partition: es-alpha es-beta | es-gamma" in command.out


def test_an_itf_file_of_version_2_replays_whole(project, command):
    (project / "election.json").write_text(RUNS["election.json"], encoding="utf-8")
    result = command.json("replay", "election.json", "--model", "election.py")
    assert (result["replays"], result["property"], result["steps"]) == (True, "one_leader", 8)


@pytest.mark.parametrize(
    ("name", "scope", "stored_states", "all_states"),
    [
        pytest.param(
            "election", "election.py --nodes 5 --crashes 2", 151, 291, id="found-symmetry"
        ),
        pytest.param("raft", "raft", 1_200, 3_036, id="second-pass"),
    ],
)
def test_a_reduced_pass_continues_from_its_stored_states(
    name, scope, stored_states, all_states, project, command
):
    folder = project / "checkpoints" / name
    resume = ("check", *scope.split(), "--reduce", "--workers", 1, "--resume", folder)
    assert command.json(*resume, "--max-states", 1)["distinct"] == stored_states
    result = command.json(*resume)
    assert (result["verdict"], result["distinct"]) == ("holds", all_states)
    assert not (folder / "restarted").exists()
