"""Starting points for users: a new model with its test, and the examples."""

import runpy
import sys
from pathlib import Path
from typing import Any

import pytest

from tests.support.cli_samples import Command
from tests.support.places import ROOT


@pytest.mark.release
def test_a_new_model_works_as_it_is(
    command: Command, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    assert command("new", "my-election") == 0
    assert command("check", "my_election.py") == 0
    assert "holds" in command.out and "a_leader_is_elected" in command.out
    assert command("lint", "my_election.py") == 0, command.out
    monkeypatch.setattr(sys, "path", [str(tmp_path), *sys.path])
    runpy.run_path("test_my_election.py")["test_default_properties"]()


def test_nothing_is_written_over(
    command: Command, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "test_mine.py").write_text("mine")
    assert command("new", "mine") == 2
    assert "test_mine.py already exists" in command.err
    assert [path.name for path in tmp_path.iterdir()] == ["test_mine.py"]
    for name in ("1st", "class", "a/b", ""):
        assert command("new", name) == 2 and "not a valid module name" in command.err


def test_the_queue_delivers_at_least_once(
    command: Command, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(ROOT)
    queue = "examples/job_queue.py"
    assert len([line for line in (ROOT / queue).read_text().splitlines() if line]) < 60
    assert command("check", queue) == 0 and "holds  can_be_done" in command.out
    assert "producer broker consumer" in command.out
    assert command("check", queue, "--nodes", 5) == 2
    assert "always has the nodes producer, broker, consumer" in command.err
    # A broker that never comes back keeps the job to itself.
    assert command("check", queue, "--restarts", 0) != 0
    picture = tmp_path / "twice.svg"
    assert command("check", queue, "--property", "done_once", "--out", picture) == 12
    assert "8 steps" in command.out
    assert picture.read_text() == (ROOT / "docs/images/job-queue.svg").read_text()


@pytest.mark.release
@pytest.mark.parametrize(
    ("name", "breaks", "steps", "picture"),
    [
        ("fencing_token", ("--set", "fencing=false"), 7, "fencing-token.svg"),
        ("lease", ("--drifts", 1), 3, "lease.svg"),
    ],
)
def test_examples_with_shared_components(
    name: str,
    breaks: tuple[Any, ...],
    steps: int,
    picture: str,
    command: Command,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Each holds, and is violated without the rule that it tells of."""
    monkeypatch.chdir(ROOT)
    example = f"examples/{name}.py"
    assert len([line for line in (ROOT / example).read_text().splitlines() if line]) < 60
    assert command("check", example) == 0 and "holds" in command.out
    assert command("check", example, *breaks, "--out", tmp_path / picture) == 12
    assert f"{steps} steps" in command.out
    assert (tmp_path / picture).read_text() == (ROOT / "docs/images" / picture).read_text()
