"""`audit --out` writes traces that `reproduce` accepts."""

import re

import pytest

from splitbrain.reproduce.counterexample import restore
from splitbrain.runs.quiescent import racing_steps
from splitbrain.traces.formats.schedule import read
from tests.support.places import ROOT


@pytest.mark.release
def test_the_offered_traces_need_no_race(command, tmp_path):
    folder = ROOT / "tests/systems/etcd/contract/split-brain"
    assert command("audit", folder, "--jobs", 1, "--out", tmp_path) == 12
    names = re.findall(r"splitbrain reproduce (\S+\.trace)", (tmp_path / "index.html").read_text())
    assert names
    for name in names:
        example = restore(read(tmp_path / name))
        assert not racing_steps(example.system, example.states)
        assert command("replay", tmp_path / name) == 0
