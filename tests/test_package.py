"""The distribution is complete, and installs only one top-level package."""

import os
import re
import runpy
import shutil
import subprocess
import sys
from configparser import ConfigParser
from pathlib import Path

import pytest

from tests.support.places import ROOT

RUN = "import sys; from splitbrain.cli.main import run; sys.exit(run(sys.argv[1:]))"


@pytest.mark.smoke
def test_every_package_is_found_for_installation(monkeypatch):
    setup = ConfigParser()
    setup.read(ROOT / "setup.cfg")
    folders = dict(
        line.split(" = ") for line in setup["options"]["package_dir"].strip().splitlines()
    )
    found = {
        ".".join((package, *file.parent.relative_to(ROOT / folder).parts))
        for package, folder in folders.items()
        for file in (ROOT / folder).rglob("__init__.py")
    }
    for file in (ROOT / "deployments").glob("*/__init__.py"):
        assert file.parent.relative_to(ROOT).as_posix() in folders.values()
    arguments = {}
    monkeypatch.setattr(pytest.importorskip("setuptools"), "setup", arguments.update)
    monkeypatch.chdir(ROOT)
    runpy.run_path("setup.py")
    assert set(arguments["packages"]) == found


@pytest.mark.smoke
def test_folders_of_the_user_may_have_any_name(tmp_path: Path) -> None:
    for name in ("checker", "models", "properties", "traces", "tests"):
        (tmp_path / name).mkdir()
        (tmp_path / name / "__init__.py").write_text("raise ImportError('this is mine')\n")
    (tmp_path / "vote.py").write_text((ROOT / "examples/majority_vote.py").read_text())
    env = {**os.environ, "PYTHONPATH": str(tmp_path)}
    for model in ("bully", "vote.py"):
        command = [sys.executable, "-c", RUN, "check", model, "--max-states", "50"]
        done = subprocess.run(command, capture_output=True, text=True, env=env, cwd=tmp_path)
        assert done.returncode == 20, done.stderr


@pytest.fixture
def tracked_files():
    """The paths that Git tracks, relative to the root."""
    if not (ROOT / ".git").exists() or not shutil.which("git"):
        pytest.skip("needs Git and a clone")
    listing = subprocess.run(["git", "ls-files", "-z"], cwd=ROOT, capture_output=True, text=True)
    if listing.returncode != 0:
        pytest.skip(f"Git cannot read the clone: {listing.stderr}")
    return {name for name in listing.stdout.split("\0") if (ROOT / name).is_file()}


def test_the_sdist_has_every_tracked_file_and_no_build_results(tracked_files, tmp_path):
    build_results = {
        "examples/implementations/etcd_raft/driver",
        "examples/implementations/starters/go_threads/overlay/overlay.json",
        "examples/implementations/starters/rust/Cargo.lock",
        "examples/implementations/starters/rust/target/debug/driver.d",
        "tests/__pycache__/conftest.pyc",
    }
    # Empty files suffice, because only their names decide.
    for name in tracked_files | build_results:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch()
    for name in ("MANIFEST.in", "pyproject.toml", "setup.cfg", "setup.py"):
        shutil.copyfile(ROOT / name, tmp_path / name)

    command = [sys.executable, "setup.py", "egg_info"]
    subprocess.run(command, cwd=tmp_path, check=True)

    sources = (tmp_path / "splitbrain.egg-info/SOURCES.txt").read_text("utf-8").splitlines()
    assert {name for name in sources if ".egg-info/" not in name} == tracked_files


def test_the_index_of_the_examples_lists_each_one(tracked_files):
    index = (ROOT / "examples/README.md").read_text("utf-8")
    linked = [Path("examples", link) for link in re.findall(r"\]\(([^)#]+)", index)]
    assert [path for path in linked if not (ROOT / path).exists()] == []
    for name in tracked_files:
        if name.startswith("examples/") and not name.endswith(("README.md", ".gitignore")):
            assert any(Path(name).is_relative_to(path) for path in linked), name
