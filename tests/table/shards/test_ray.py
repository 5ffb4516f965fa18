"""`--cluster` on a real Ray. These tests need the `cluster` extra and user namespaces."""

import shutil
import subprocess
from importlib.util import find_spec

import pytest

from tests.support.isolated_ray import PYTHON


@pytest.mark.release
@pytest.mark.parametrize(
    "scenario",
    [
        "embedded",
        "lost_node",
        pytest.param("shard_counts", marks=pytest.mark.soak),
        "rejected_clusters",
        "interrupted",
        "imported_before",
        "working_directory",
        "out_of_memory",
    ],
)
def test_on_ray(scenario, tmp_path, pytestconfig):
    if find_spec("ray") is None:
        pytest.skip("Ray is not installed")
    if not shutil.which(PYTHON[0]):
        pytest.skip(f"{PYTHON[0]} is not installed")
    if subprocess.run([*PYTHON, "-c", ""], check=False).returncode:
        pytest.skip("not on this machine: cannot create the namespaces that isolate Ray")
    command = [*PYTHON, "-m", "tests.support.ray_scenarios", scenario, tmp_path]
    subprocess.run(command, cwd=pytestconfig.rootpath, check=True, timeout=900)
