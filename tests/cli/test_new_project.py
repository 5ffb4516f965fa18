"""`splitbrain new --adapter` for libraries, and `--refresh`."""

import json
import shutil
from hashlib import sha256
from pathlib import Path

import pytest
import yaml

from splitbrain.cli.commands.projects import PROJECTS


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def snapshot():
    return {path: path.read_bytes() for path in Path().rglob("*") if path.is_file()}


@pytest.mark.parametrize("kind", PROJECTS)
@pytest.mark.parametrize("root", [".", "my-hunt"])
def test_the_workflow_is_at_the_root_of_the_repository(command, kind, root):
    if root == ".":
        Path(".git").mkdir()
    assert command("new", "my-hunt", "--adapter", kind) == 0
    job = yaml.safe_load(Path(root, ".github/workflows/my-hunt.yml").read_text())["jobs"]["hunt"]
    folder = Path(root, job["defaults"]["run"]["working-directory"])
    assert f"class {PROJECTS[kind].adapter_class}(" in (folder / "adapter.py").read_text()
    assert Path(root, job["steps"][-1]["with"]["path"]) == folder / "findings"


def test_a_refresh_replaces_only_the_harness(command):
    command("new", "hunt", "--adapter=tokio")
    Path("hunt/driver.rs").write_text("old")
    Path("hunt/harness/notes").write_text("mine")
    expected = snapshot()
    file = Path("hunt/harness/manifest.json")
    manifest = json.loads(file.read_text())
    for name in ("lib.rs", "obsolete.rs", "../driver.rs"):
        Path("hunt/harness", name).write_text("old")
        manifest["files"][name] = sha256(b"old").hexdigest()
    file.write_text(json.dumps(manifest))
    assert command("new", "hunt", "--refresh") == 0
    assert snapshot() == expected


def test_a_refresh_restores_a_deleted_harness(command):
    command("new", "hunt", "--adapter=java")
    expected = snapshot()
    shutil.rmtree("hunt/harness")
    assert command("new", "hunt", "--refresh", "--adapter=java") == 0
    assert snapshot() == expected


@pytest.mark.parametrize(
    ("arguments", "emptied", "problem"),
    [
        ("hunt --adapter=go", "", "already exists"),
        ("../hunt --adapter=go", "", "not a valid project name"),
        ("other --refresh", "", "not a folder"),
        (". --refresh", "", "has no folder harness"),
        (". --refresh --adapter=python", "", "no harness to refresh"),
        ("hunt --refresh --adapter=rust", "", "was written for go"),
        ("hunt --refresh", "host.go", "host.go was edited"),
        ("hunt --refresh", "manifest.json", "missing or invalid"),
    ],
)
def test_a_refused_command_changes_nothing(command, arguments, emptied, problem):
    command("new", "hunt", "--adapter=go")
    if emptied:
        Path("hunt/harness", emptied).write_text("")
    before = snapshot()
    assert command("new", *arguments.split()) == 2
    assert problem in command.err
    assert snapshot() == before
