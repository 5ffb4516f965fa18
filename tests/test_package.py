"""The installation is one package, which leaves other top-level names to its users."""

import os
import subprocess
import sys
from configparser import ConfigParser
from pathlib import Path

import pytest

from tests.support.places import ROOT

pytestmark = pytest.mark.smoke

RUN = "import sys; from splitbrain.cli.main import run; sys.exit(run(sys.argv[1:]))"


def test_every_package_is_listed_for_installation():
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
    assert set(setup["options"]["packages"].split()) == found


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
