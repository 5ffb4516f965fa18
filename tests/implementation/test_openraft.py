"""The adapter for openraft. Its builds take several minutes."""

import json
import sys

import pytest

from tests.support.toolchains import copy_example, require, run

pytestmark = pytest.mark.release


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = copy_example("openraft", tmp_path_factory.mktemp("rust"))
    require(["cargo", "fetch"], folder)
    return folder


def hunt(folder, arguments):
    words = f"-m splitbrain check --search hunt --workers 1 --time-limit 3600 --json {arguments}"
    return json.loads(run([sys.executable, *words.split()], folder).stdout)


@pytest.mark.parametrize(
    "adapter", ["openraft.py", pytest.param("openraft_old.py", marks=pytest.mark.soak)]
)
def test_it_serves_clients_and_its_runs_repeat(folder, adapter):
    options = "--ci --walks 60 --property linearizable --set changes=0 --set late_flush=false"
    report = hunt(folder, f"{adapter} {options}")
    assert report["exit_code"] == 0
    assert report["tallies"]["answered"] > 0


@pytest.mark.parametrize(
    ("scenario", "symptom"),
    [
        ("diverge", "[Some(2), Some(1), Some(1)]"),
        ("restart", "invalid state"),
        ("remove", "Only leader is allowed"),
        ("snapshot", "expect submitted"),
    ],
)
def test_a_finding_occurs_without_the_checker(folder, scenario, symptom):
    command = ["cargo", "run", "--quiet", "--target-dir=target", "--example=findings", scenario]
    result = run(command, folder)
    assert "BUG:" in result.stdout, result.stderr
    assert symptom in result.stdout + result.stderr
    assert run([*command, "control"], folder).returncode == 0
