"""Files of `eureka` from 0.5.0 open, although the model has gained parameters for its client.

That release wrote the checkpoints with `--depth 7`, and the traces with `replay --out`.
"""

import tarfile

import pytest

from tests.compatibility.frozen import RELEASES

STICKY = ("--set", "sticky=true", "--crashes", "server=1", "--restarts", "server=1")


@pytest.fixture
def stored(tmp_path):
    """A folder with the files of 0.5.0."""
    with tarfile.open(RELEASES / "8ef3e11b/eureka.tar.xz") as archive:
        for member in archive:
            file = tmp_path / member.name
            file.parent.mkdir(exist_ok=True)
            file.write_bytes(archive.extractfile(member).read())
    return tmp_path


@pytest.mark.parametrize(
    ("name", "options", "released_counts"),
    [
        pytest.param("default", (), (2275, 8356), marks=pytest.mark.release),
        ("sticky", STICKY, (273, 778)),
    ],
)
def test_a_checkpoint_resumes_to_the_released_counts(
    name, options, released_counts, stored, command
):
    resumed = command.json("check", "eureka", *options, "--resume", stored / name)
    assert not (stored / name / "restarted").exists()
    assert resumed["verdict"] == "holds"
    assert (resumed["distinct"], resumed["transitions"]) == released_counts


@pytest.mark.parametrize(("name", "value"), [("advances_after_404", "true"), ("reconnects", 1)])
def test_a_checkpoint_does_not_resume_under_a_new_rule(name, value, stored, command):
    options = (*STICKY, "--set", f"{name}={value}")
    assert command("check", "eureka", *options, "--resume", stored / "sticky") == 2
    assert f"parameters: {name}" in command.err


@pytest.mark.parametrize("name", ["404.trace", "404.json"])
def test_a_trace_that_keeps_its_timestamp_after_a_404_replays(name, stored, command):
    result = command.json("replay", stored / name)
    assert result["departs"] is None, result["reason"]
