"""Files of 0.11.0 that come from `@assumes` and the search by episodes."""

import pytest

from tests.compatibility.frozen import archived

RELEASE = "130c6fc9"
RUNS = archived(RELEASE, "runs.tar.xz")

pytestmark = pytest.mark.parametrize("release", [RELEASE])


@pytest.mark.parametrize(
    ("name", "model", "violated", "steps"),
    [
        ("assumes.trace", "voters.py", "one_leader", 8),
        ("assumes.json", "voters.py", "one_leader", 8),
        ("episodes.trace", "epaxos.py:OneBallot", "same_commit", 22),
        ("episodes.json", "epaxos.py:OneBallot", "same_commit", 22),
        # `check --config` and `audit --out` wrote these for cluster/elasticsearch.yml.
        ("cluster.trace", "elasticsearch", "no_lasting_split_brain", 8),
        ("cluster.json", "elasticsearch", "no_lasting_split_brain", 8),
        ("audit.trace", "elasticsearch", "acknowledged_updates_survive", 7),
    ],
)
def test_a_stored_run_replays_whole(name, model, violated, steps, project, command):
    (project / name).write_text(RUNS[name], encoding="utf-8")
    result = command.json("replay", name, "--model", model)
    assert result["replays"], result["reason"]
    assert (result["property"], result["steps"]) == (violated, steps)


@pytest.mark.release
@pytest.mark.parametrize(
    ("name", "scope"), [("assumes", "voters.py --crashes 2"), ("raft", "raft --depth 6")]
)
def test_a_checkpoint_resumes_without_starting_again(name, scope, project, command):
    folder = project / "checkpoints" / name
    check = ("check", *scope.split(), "--workers", 1)
    resumed = command.json(*check, "--resume", folder)
    assert "searching again" not in command.err
    assert not (folder / "restarted").exists()
    whole = command.json(*check)
    for key in ("verdict", "distinct", "transitions", "depth"):
        assert resumed[key] == whole[key]
