"""A standalone reproduction prints "BUG:" and exits with 1 while its library has the bug."""

import shutil
import sys

import pytest

from tests.support.places import ROOT
from tests.support.toolchains import copy_example, require, run

EXAMPLES = ROOT / "examples/implementations"


def assert_bugs(result, count):
    output = result.stdout + result.stderr
    assert output.count("BUG:") == count, output
    assert "setup:" not in output
    assert result.returncode == (1 if count else 0)


def test_pysyncobj(tmp_path):
    require([sys.executable, "-m", "pip", "install", "--target=.", "pysyncobj==0.3.17"], tmp_path)
    for script in "syncobj_lost_write.py", "syncobj_stuck.py", "syncobj_falling_commit.py":
        shutil.copy(EXAMPLES / script, tmp_path)
        assert_bugs(run([sys.executable, script, "40000"], tmp_path), 1)
        assert_bugs(run([sys.executable, script, "100"], tmp_path), 0)
    late_reply = shutil.copy(EXAMPLES / "syncobj_late_reply.py", tmp_path)
    assert_bugs(run([sys.executable, late_reply], tmp_path), 1)
    assert_bugs(run([sys.executable, late_reply, "control"], tmp_path), 0)


@pytest.mark.release
def test_etcd_raft():
    folder = EXAMPLES / "etcd_raft/store"
    require(["go", "mod", "download"], folder)
    assert_bugs(run(["go", "test", "-vet=off", "-run=LeaderLeaves|RemovedLeader"], folder), 2)
    assert_bugs(run(["go", "test", "-vet=off", "-run=PreVote|RetriedRead"], folder), 0)


@pytest.mark.release
def test_hashicorp_raft_at_a_restart():
    folder = EXAMPLES / "hashicorp_raft"
    require(["go", "mod", "download"], folder)
    assert_bugs(run(["go", "test", "./findings", "-run=Restore|Monotonic"], folder), 2)


@pytest.mark.release
def test_raft_rs(tmp_path):
    folder = copy_example("raft_rs", tmp_path)
    require(["cargo", "fetch"], folder)
    controls = {
        "lost_write": "no-request",
        "no_leader": "control",
        "stale_read": "control",
        "stuck": "control",
    }
    for program, control in controls.items():
        command = ["cargo", "run", "--quiet", "--config=profile.dev.opt-level=0", "--bin", program]
        assert_bugs(run(command, folder), 1)
        assert_bugs(run([*command, control], folder), 0)
